"""The status of a Gateway API route or listener shows that it is rejected or has unresolved references.

Reasons: https://gateway-api.sigs.k8s.io/reference/spec/ (``RouteConditionReason``, ``ListenerConditionReason``)
"""

from collections.abc import Iterator, Mapping
from typing import Any

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.backends import iter_route_backends
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_GROUP = "gateway.networking.k8s.io"
_ROUTE_KINDS = ("HTTPRoute", "GRPCRoute", "TLSRoute", "TCPRoute", "UDPRoute")
_ROUTE_REMEDIES: Mapping[str, str] = {
    "NotAllowedByListeners": Remedy(
        "Allow routes from namespace {namespace} on the listener of Gateway {gateway}: set "
        "spec.listeners[].allowedRoutes.namespaces to from: All, or to a Selector that matches this namespace.",
        target="Gateway/{gateway}",
    ),
    "NoMatchingListenerHostname": Remedy(
        "Make spec.hostnames of {kind} {name} matchthe hostname of a listener of "
        "Gateway {gateway}, or add a listener for it.",
        target="{kind}/{name}",
    ),
    "NoMatchingParent": Remedy(
        "Correct sectionName and port in spec.parentRefs of {kind} {name}: Gateway {gateway} has no such listener.",
        target="{kind}/{name}",
    ),
    "InvalidKind": Remedy(
        "Correct kind and group in backendRefs of {kind} {name}: the gateway does not support that kind.",
        target="{kind}/{name}",
    ),
    "BackendNotFound": Remedy(
        "Create the Service referenced in backendRefs of {kind} {name}, or correct the reference.",
        target="{kind}/{name}",
    ),
    "UnsupportedProtocol": "Correct appProtocol of the Service behind {kind} {name}: the gateway does not support it.",
    "UnsupportedValue": Remedy(
        "Remove the field named in the status message from {kind} {name}: this gateway does not support it.",
        target="{kind}/{name}",
    ),
    "IncompatibleFilters": Remedy(
        "Keep only one of the incompatible filters in {kind} {name}.", target="{kind}/{name}"
    ),
}
_LISTENER_REMEDIES: Mapping[str, str] = {
    "InvalidCertificateRef": Remedy(
        "Create the TLS Secret, with tls.crt and tls.key, that listener {listener} of Gateway {name} references in "
        "certificateRefs.",
        target="Gateway/{name}",
    ),
    "RefNotPermitted": (
        "Create a ReferenceGrant in {target_namespace} from Gateways in namespace {namespace} to {kind}s. Or move "
        "the {kind} to the Gateway's namespace."
    ),
    "HostnameConflict": Remedy(
        "Use different hostnames for listeners of Gateway {name} that share a port.", target="Gateway/{name}"
    ),
    "ProtocolConflict": Remedy(
        "Use one protocol for listeners of Gateway {name} that share a port, or use different ports.",
        target="Gateway/{name}",
    ),
    "PortUnavailable": Remedy(
        "Give listener {listener} of Gateway {name} another port: this one is in use or not supported.",
        target="Gateway/{name}",
    ),
    "InvalidRouteKinds": Remedy(
        "Correct allowedRoutes.kinds of listener {listener} of Gateway {name}.", target="Gateway/{name}"
    ),
    "UnsupportedProtocol": Remedy(
        "Correct the protocol of listener {listener} of Gateway {name}.", target="Gateway/{name}"
    ),
}
_REJECTED = {("Accepted", "False"), ("ResolvedRefs", "False")}
_FAILED_CONDITIONS = {"parents": _REJECTED, "listeners": _REJECTED | {("Programmed", "False"), ("Conflicted", "True")}}


def find_rejected_routes(case: Case) -> Iterator[Finding]:
    """Yield a finding per failing route and per Gateway with a failing listener."""
    objects = [*case.evidence.list_objects(kinds.HTTP_ROUTE), *get_resources(case).values()]
    for obj in (o for o in objects if fields.text(o, "apiVersion").startswith(f"{_GROUP}/")):
        if fields.text(obj, "kind") in _ROUTE_KINDS:
            failure = next(_list_failed_conditions(obj, "parents"), None)
            finding = (
                _report_route_condition(case, obj, *failure) if failure is not None else _find_missing_grant(case, obj)
            )
            if finding is not None:
                yield finding
        elif fields.text(obj, "kind") == "Gateway":
            yield from _check_listeners(obj)


def _list_failed_conditions(obj: Object, status_key: str) -> Iterator[tuple[str, Object, Object]]:
    """Yield the field path, parent or listener, and condition of each failure in the current generation."""
    generation = fields.integer(obj, "metadata", "generation") or 0
    for n, entry in enumerate(fields.items(obj, "status", status_key)):
        for m, condition in enumerate(fields.items(entry, "conditions")):
            current = (fields.integer(condition, "observedGeneration") or generation) >= generation
            failed = (fields.text(condition, "type"), fields.text(condition, "status")) in _FAILED_CONDITIONS[
                status_key
            ]
            if current and failed and condition.get("reason") != "Pending":
                yield f"status.{status_key}[{n}].conditions[{m}]", entry, condition


def _report_route_condition(case: Case, route: Object, path: str, parent: Object, condition: Object) -> Finding:
    """Build the finding for a failed condition in a Gateway API route's status."""
    reason, message = fields.text(condition, "reason"), clean_line(fields.text(condition, "message"))
    if reason == "RefNotPermitted" and (missing_grant := _find_missing_grant(case, route)) is not None:
        return _build_finding(
            route,
            reason,
            message,
            estimate(Basis.REPORTED),
            [citing.cite_object(route, f"{path}.message"), *missing_grant.evidence],
            missing_grant.facts,
        )
    names = {
        "gateway": fields.text(parent, "parentRef", "name"),
        "namespace": fields.namespace(route),
        "kind": fields.text(route, "kind"),
        "name": fields.name(route),
    }
    remedy = _ROUTE_REMEDIES.get(
        reason, Remedy("Fix the error reported in the status of {kind} {name}.", target="{kind}/{name}")
    ).format_map(names)
    return _build_finding(
        route,
        reason,
        message,
        estimate(Basis.REPORTED),
        [citing.cite_object(route, f"{path}.message")],
        {"remedy": remedy},
    )


def _build_finding(
    route: Object, reason: str, message: str, confidence: int, evidence: list[Citation], facts: Mapping[str, str]
) -> Finding:
    """Build the finding for a Gateway API route that does not route traffic."""
    kind = fields.text(route, "kind")
    host = next(iter(fields.get_strings(route, "spec", "hostnames")), fields.name(route))
    return build_object_finding(
        Cause.GATEWAY_MISROUTED,
        route,
        confidence=confidence,
        summary=f"{kind} {fields.name(route)} does not route traffic ({reason}): {message}",
        evidence=evidence,
        facts={"route": host, **facts},
    )


def _find_missing_grant(case: Case, route: Object) -> Finding | None:
    """Detect a backend in another namespace that no ReferenceGrant permits.

    https://gateway-api.sigs.k8s.io/api-types/referencegrant/
    """
    grants = [o for o in get_resources(case).values() if fields.text(o, "kind") == "ReferenceGrant"]
    if f"referencegrants.{_GROUP}" not in case.evidence.objects:
        return None
    kind, route_namespace = fields.text(route, "kind"), fields.namespace(route)
    for backend in iter_route_backends(route):
        namespace, name = backend.namespace, backend.name
        candidates = [grant for grant in grants if fields.namespace(grant) == namespace]
        if namespace == route_namespace or any(
            _is_granted(grant, kind, route_namespace, backend.ref) for grant in candidates
        ):
            continue
        closest = next(
            (g for g in candidates if any(t.get("kind") == "Service" for t in fields.items(g, "spec", "to"))), None
        )
        sources = ", ".join(sorted({fields.text(f, "namespace") for f in fields.items(closest, "spec", "from")}))
        if closest is not None:
            detail = (
                f"ReferenceGrant {fields.name(closest)} there permits {sources or 'no namespace'}, not "
                f"{route_namespace}"
            )
            remedy: str = Remedy(
                f"Add namespace {route_namespace} to spec.from of ReferenceGrant {fields.name(closest)} in "
                f"{namespace}.",
                target=f"ReferenceGrant/{fields.name(closest)}",
            )
        else:
            detail = f"no ReferenceGrant there permits {route_namespace}"
            remedy = f"Create a ReferenceGrant in {namespace} from {kind}s in namespace {route_namespace} to Services."
        return _build_finding(
            route,
            "RefNotPermitted",
            f"it references Service {name} in namespace {namespace}, but {detail}",
            estimate(Basis.OBSERVED),
            [
                citing.cite_object(route, backend.path),
                *([citing.cite_object(closest, "spec.from")] if closest is not None else []),
            ],
            {"backend": f"{namespace}/{name}", "remedy": remedy},
        )
    return None


def _is_granted(grant: Object, kind: str, route_namespace: str, ref: dict[str, Any]) -> bool:
    allows_source = any(
        (fields.text(entry, "kind"), fields.text(entry, "namespace")) == (kind, route_namespace)
        for entry in fields.items(grant, "spec", "from")
    )
    backend_kind = fields.text(ref, "kind") or "Service"
    return allows_source and any(
        fields.text(entry, "kind") == backend_kind and fields.text(entry, "name") in ("", fields.text(ref, "name"))
        for entry in fields.items(grant, "spec", "to")
    )


def _check_listeners(gateway: Object) -> Iterator[Finding]:
    """Report the first failing listener, preferring a known reason because ``Invalid`` only follows from those."""
    failures = sorted(
        _list_failed_conditions(gateway, "listeners"),
        key=lambda failure: fields.text(failure[2], "reason") not in _LISTENER_REMEDIES,
    )
    for path, listener, condition in failures[:1]:
        name, listener_name, reason = (
            fields.name(gateway),
            fields.text(listener, "name"),
            fields.text(condition, "reason"),
        )
        ref = _find_cross_namespace_certificate(gateway, listener_name) if reason == "RefNotPermitted" else {}
        kind, target_namespace = fields.text(ref, "kind") or "Secret", fields.text(ref, "namespace")
        detail = f"; it references {kind} {fields.text(ref, 'name')} in namespace {target_namespace}" if ref else ""
        remedy = _LISTENER_REMEDIES.get(
            reason,
            Remedy(
                "Fix the error reported in the status of listener {listener} of Gateway {name}.",
                target="Gateway/{name}",
            ),
        )
        names = {
            "name": name,
            "namespace": fields.namespace(gateway),
            "target_namespace": target_namespace or "the other namespace",
        }
        yield build_object_finding(
            Cause.GATEWAY_MISROUTED,
            gateway,
            confidence=estimate(Basis.REPORTED) if reason in _LISTENER_REMEDIES else estimate(Basis.INTERPRETED),
            summary=f"listener {listener_name} of Gateway {name} does not work ({reason}): "
            f"{clean_line(fields.text(condition, 'message'))}{detail}",
            evidence=[citing.cite_object(gateway, f"{path}.message")],
            facts={"route": listener_name, "remedy": remedy.format(listener=listener_name, kind=kind, **names)},
        )


def _find_cross_namespace_certificate(gateway: Object, listener: str) -> Object:
    """Return the listener's first certificate reference to another namespace, or an empty object."""
    specs = (spec for spec in fields.items(gateway, "spec", "listeners") if fields.text(spec, "name") == listener)
    refs = (ref for spec in specs for ref in fields.items(spec, "tls", "certificateRefs"))
    return next((ref for ref in refs if fields.text(ref, "namespace") not in ("", fields.namespace(gateway))), {})
