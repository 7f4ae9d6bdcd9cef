"""A mesh routes requests to a subset of a Service that is empty or undefined.

A subset is a set of labels: https://istio.io/latest/docs/reference/config/networking/destination-rule/#Subset
"""

from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.explained_alerts import find_unexplained_alerts
from incident_agents._diagnosis.symptoms.impact import find_affected_workloads
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.logs.addresses import Address
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_GROUP = "networking.istio.io"
_MAX_LISTED_ITEMS = 3


@dataclass(frozen=True, slots=True)
class _Route:
    """One destination of a VirtualService."""

    source: Object
    path: str
    subset: str
    unconditional: bool
    """Whether the route has no match conditions."""


def find_broken_subsets(case: Case) -> Iterator[Finding]:
    """Yield a finding per subset that receives requests but has no pods."""
    mesh = [obj for obj in get_resources(case).values() if fields.text(obj, "apiVersion").startswith(f"{_GROUP}/")]
    rules = group_by(_list_destination_rules(case, mesh), lambda pair: pair[0])
    for service_ref, routes in group_by(_list_subset_routes(case, mesh), lambda pair: pair[0]).items():
        service = next(s for s in case.services(service_ref.split("/")[1]) if reference(s) == service_ref)
        defined = [(rule, n, obj) for _, rule in rules.get(service_ref, ()) for n, obj in _list_subsets(rule)]
        for name, subset_routes in group_by((route for _, route in routes), lambda route: route.subset).items():
            definition = next((entry for entry in defined if fields.text(entry[2], "name") == name), None)
            if definition is not None:
                yield from _check_empty_subset(case, service, subset_routes[0], *definition)
            elif any(fields.text(obj, "kind") == "DestinationRule" for obj in mesh):
                yield _report_undefined_subset(
                    case, service, subset_routes[0], [fields.text(obj, "name") for _, _, obj in defined]
                )


def _list_subsets(rule: Object) -> Iterator[tuple[int, Object]]:
    yield from enumerate(fields.items(rule, "spec", "subsets"))


def _list_destination_rules(case: Case, mesh: list[Object]) -> Iterator[tuple[str, Object]]:
    """Yield each DestinationRule with the reference of its Service."""
    for rule in mesh:
        host = fields.text(rule, "spec", "host")
        if (
            fields.text(rule, "kind") == "DestinationRule"
            and (service := _resolve_service(case, rule, host)) is not None
        ):
            yield reference(service), rule


def _list_subset_routes(case: Case, mesh: list[Object]) -> Iterator[tuple[str, _Route]]:
    """Yield each subset destination with the reference of its Service, skipping those with weight 0."""
    for obj in mesh:
        for protocol in ("http", "tcp", "tls") if fields.text(obj, "kind") == "VirtualService" else ():
            for n, rule in enumerate(fields.items(obj, "spec", protocol)):
                for m, target in enumerate(fields.items(rule, "route")):
                    subset = fields.text(target, "destination", "subset")
                    service = (
                        _resolve_service(case, obj, fields.text(target, "destination", "host")) if subset else None
                    )
                    if service is not None and fields.integer(target, "weight") != 0:
                        yield (
                            reference(service),
                            _Route(obj, f"spec.{protocol}[{n}].route[{m}].destination", subset, not rule.get("match")),
                        )


def _resolve_service(case: Case, source: Object, host: str) -> Object | None:
    return case.service_at(Address(host, None), fields.namespace(source)) if host else None


def _check_empty_subset(
    case: Case, service: Object, route: _Route, rule: Object, n: int, subset: Object
) -> Iterator[Finding]:
    """Yield a finding if a DestinationRule subset that receives traffic matches no running pod."""
    selector = fields.strings(subset, "labels")
    running = [pod for pod in case.topology.pods_of(service) if fields.text(pod, "status", "phase") == "Running"]
    if not selector or not running or any(selects(selector, fields.strings(p, "metadata", "labels")) for p in running):
        return
    labels = fields.strings(running[0], "metadata", "labels")
    required = _format_labels(selector)
    actual = _format_labels({key: labels.get(key, "") for key in selector if labels.get(key) != selector[key]})
    backend = find_service_backend(case, service)
    owner = backend.short_ref if backend is not None else f"Service {fields.name(service)}"
    yield _build_finding(
        case,
        rule,
        service,
        f"subset {route.subset} of DestinationRule {fields.name(rule)} is empty: it requires the label {required}, "
        "and the "
        f"pods of {owner} have {actual}; {_format_name(route.source)} sends requests there",
        [citing.cite_object(rule, f"spec.subsets[{n}].labels"), citing.cite_object(running[0], "metadata.labels")],
        route,
        Remedy(
            f"Restore the label {required} on the pods of {owner}, or change subset {route.subset} of "
            f"DestinationRule {fields.name(rule)} to match their labels: {actual}.",
            target=owner,
        ),
    )


def _report_undefined_subset(case: Case, service: Object, route: _Route, defined: list[str]) -> Finding:
    """Build the finding for a route to a subset that no DestinationRule defines."""
    names = ", ".join(defined[:_MAX_LISTED_ITEMS])
    detail = f"the defined subsets are {names}" if names else "the Service has no subsets"
    return _build_finding(
        case,
        route.source,
        service,
        f"{_format_name(route.source)} sends requests to subset {route.subset} of {fields.name(service)}, which no "
        f"DestinationRule defines: {detail}",
        [],
        route,
        f"Define subset {route.subset} in a DestinationRule for {fields.name(service)}, or use an existing subset in "
        f"{_format_name(route.source)}.",
    )


def _format_name(source: Object) -> str:
    return f"{fields.text(source, 'kind')} {fields.name(source)}"


def _format_labels(labels: dict[str, str]) -> str:
    return ", ".join(
        f"{key}={value}" if value else f"no {key}" for key, value in list(labels.items())[:_MAX_LISTED_ITEMS]
    )


def _build_finding(
    case: Case,
    faulty: Object,
    service: Object,
    summary: str,
    citations: list[Citation],
    route: _Route,
    remedy: str,
) -> Finding:
    """Build the finding for a broken mesh subset, scored by its impact."""
    backend = find_service_backend(case, service)
    has_impact = (backend is not None and find_affected_workloads(case, backend)) or find_unexplained_alerts(case)
    return build_object_finding(
        Cause.GATEWAY_MISROUTED,
        faulty,
        confidence=estimate(Basis.REPORTED, has_impact, impact=has_impact or route.unconditional),
        summary=summary,
        evidence=[*citations, citing.cite_object(route.source, route.path)],
        facts={"route": fields.name(service), "backend": route.subset, "remedy": remedy},
        affected=[service, backend],
    )
