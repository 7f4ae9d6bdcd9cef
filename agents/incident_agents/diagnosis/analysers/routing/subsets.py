"""A mesh sends requests to a part of a Service's pods that is empty, or that nobody has defined.

A subset is a set of labels: https://istio.io/latest/docs/reference/config/networking/destination-rule/#Subset
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents.diagnosis.analysers.custom.ties import resources
from incident_agents.diagnosis.case import Case, grouped
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.explained_alerts import unexplained
from incident_agents.diagnosis.symptoms.suffering import felt
from incident_agents.diagnosis.topology.stores import behind_service
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.addresses import Address
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.owners import selects
from incident_commander.ports import Object

_GROUP = "networking.istio.io"
_FELT, _ALWAYS, _UNFELT = 92, 84, 46
"""Somebody suffers, or an alert has no other reason; all requests go there; else it may be for a trial that is over."""
_SHOWN = 3


@dataclass(frozen=True, slots=True)
class _Route:
    """One destination of a VirtualService."""

    source: Object
    path: str
    subset: str
    always: bool
    """Whether requests go there whatever they ask for."""


def misplaced(case: Case) -> Iterator[Finding]:
    """One finding for each subset that requests are sent to, and that no pod is in."""
    mesh = [one for one in resources(case).values() if fields.text(one, "apiVersion").startswith(f"{_GROUP}/")]
    rules = grouped(_rules(case, mesh), lambda pair: pair[0])
    for at, routes in grouped(_routes(case, mesh), lambda pair: pair[0]).items():
        service = next(s for s in case.services(at.split("/")[1]) if reference(s) == at)
        defined = [(rule, n, one) for _, rule in rules.get(at, ()) for n, one in _subsets(rule)]
        for name, users in grouped((route for _, route in routes), lambda route: route.subset).items():
            meant = next((found for found in defined if fields.text(found[2], "name") == name), None)
            if meant is not None:
                yield from _empty(case, service, users[0], *meant)
            elif any(fields.text(one, "kind") == "DestinationRule" for one in mesh):
                yield _undefined(case, service, users[0], [fields.text(one, "name") for _, _, one in defined])


def _subsets(rule: Object) -> Iterator[tuple[int, Object]]:
    yield from enumerate(fields.items(rule, "spec", "subsets"))


def _rules(case: Case, mesh: list[Object]) -> Iterator[tuple[str, Object]]:
    """Each DestinationRule with its Service."""
    for rule in mesh:
        host = fields.text(rule, "spec", "host")
        if fields.text(rule, "kind") == "DestinationRule" and (service := _service(case, rule, host)) is not None:
            yield reference(service), rule


def _routes(case: Case, mesh: list[Object]) -> Iterator[tuple[str, _Route]]:
    """Each destination that names a subset, with its Service; not one that gets no requests."""
    for one in mesh:
        for protocol in ("http", "tcp", "tls") if fields.text(one, "kind") == "VirtualService" else ():
            for n, part in enumerate(fields.items(one, "spec", protocol)):
                for m, to in enumerate(fields.items(part, "route")):
                    subset = fields.text(to, "destination", "subset")
                    service = _service(case, one, fields.text(to, "destination", "host")) if subset else None
                    if service is not None and fields.integer(to, "weight") != 0:
                        yield (
                            reference(service),
                            _Route(one, f"spec.{protocol}[{n}].route[{m}].destination", subset, not part.get("match")),
                        )


def _service(case: Case, source: Object, host: str) -> Object | None:
    return case.service_at(Address(host, None), fields.namespace(source)) if host else None


def _empty(case: Case, service: Object, route: _Route, rule: Object, n: int, subset: Object) -> Iterator[Finding]:
    wanted = fields.strings(subset, "labels")
    there = [pod for pod in case.topology.pods_of(service) if fields.text(pod, "status", "phase") == "Running"]
    if not wanted or not there or any(selects(wanted, fields.strings(p, "metadata", "labels")) for p in there):
        return
    has = fields.strings(there[0], "metadata", "labels")
    asked = _written(wanted)
    found = _written({key: has.get(key, "") for key in wanted if has.get(key) != wanted[key]})
    behind = behind_service(case, service)
    who = behind.short if behind is not None else f"Service {fields.name(service)}"
    yield _finding(
        case,
        rule,
        service,
        f"subset {route.subset} of DestinationRule {fields.name(rule)} is empty: it wants the label {asked}, and the "
        f"pods of {who} have {found}; {_name(route.source)} sends requests there",
        [citing.of_object(rule, f"spec.subsets[{n}].labels"), citing.of_object(there[0], "metadata.labels")],
        route,
        Remedy(
            f"Give the pods of {who} the label {asked} again, or let subset {route.subset} of "
            f"DestinationRule {fields.name(rule)} select what they have: {found}.",
            target=who,
        ),
    )


def _undefined(case: Case, service: Object, route: _Route, defined: list[str]) -> Finding:
    known = ", ".join(defined[:_SHOWN])
    has = f"there are {known}" if known else "it has none"
    return _finding(
        case,
        route.source,
        service,
        f"{_name(route.source)} sends requests to subset {route.subset} of {fields.name(service)}, which no "
        f"DestinationRule defines: {has}",
        [],
        route,
        f"Define subset {route.subset} in a DestinationRule for {fields.name(service)}, or name one that exists in "
        f"{_name(route.source)}.",
    )


def _name(source: Object) -> str:
    return f"{fields.text(source, 'kind')} {fields.name(source)}"


def _written(labels: dict[str, str]) -> str:
    return ", ".join(f"{key}={value}" if value else f"no {key}" for key, value in list(labels.items())[:_SHOWN])


def _finding(
    case: Case,
    wrong: Object,
    service: Object,
    summary: str,
    cited: list[Citation],
    route: _Route,
    remedy: str,
) -> Finding:
    behind = behind_service(case, service)
    missed = (behind is not None and felt(case, behind)) or unexplained(case)
    return of_object(
        Cause.GATEWAY_MISROUTED,
        wrong,
        confidence=_FELT if missed else _ALWAYS if route.always else _UNFELT,
        summary=summary,
        evidence=[*cited, citing.of_object(route.source, route.path)],
        facts={"route": fields.name(service), "backend": route.subset, "remedy": remedy},
        about=[service, behind],
    )
