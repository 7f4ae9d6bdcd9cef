"""A route of the Gateway API is not accepted, or may not lead where it should: its gateway says so in its status.

Reasons: https://gateway-api.sigs.k8s.io/reference/spec/ (``RouteConditionReason``, ``ListenerConditionReason``)
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from incident_agents.diagnosis.analysers.custom.ties import resources
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.lines import clean_line
from incident_commander.ports import Object

_GROUP = "gateway.networking.k8s.io"
_ROUTES = ("HTTPRoute", "GRPCRoute", "TLSRoute", "TCPRoute", "UDPRoute")
_OF_ROUTES: Mapping[str, str] = {
    "NotAllowedByListeners": Remedy(
        "Let the listener of Gateway {gateway} take routes of namespace "
        "{namespace}: spec.listeners[].allowedRoutes.namespaces (from: All, or a "
        "Selector that this namespace matches).",
        target="Gateway/{gateway}",
    ),
    "NoMatchingListenerHostname": Remedy(
        "Make spec.hostnames of {kind} {name} fit the hostname of a listener of "
        "Gateway {gateway}, or add a listener for it.",
        target="{kind}/{name}",
    ),
    "NoMatchingParent": Remedy(
        "Correct sectionName and port in spec.parentRefs of {kind} {name}: Gateway {gateway} has no such listener.",
        target="{kind}/{name}",
    ),
    "InvalidKind": Remedy(
        "Correct kind and group in backendRefs of {kind} {name}: the gateway does not know that kind.",
        target="{kind}/{name}",
    ),
    "BackendNotFound": Remedy(
        "Create the Service that backendRefs of {kind} {name} names, or correct the name there.", target="{kind}/{name}"
    ),
    "UnsupportedProtocol": "Correct appProtocol of the Service behind {kind} {name}: its gateway does not speak it.",
    "UnsupportedValue": Remedy(
        "Take the field out of {kind} {name} that its message names: this gateway does not support it.",
        target="{kind}/{name}",
    ),
    "IncompatibleFilters": Remedy(
        "Keep one of the filters that exclude each other in {kind} {name}.", target="{kind}/{name}"
    ),
}
_OF_LISTENERS: Mapping[str, str] = {
    "InvalidCertificateRef": Remedy(
        "Create the TLS Secret that listener {listener} of Gateway {name} names "
        "(certificateRefs), with tls.crt and tls.key.",
        target="Gateway/{name}",
    ),
    "RefNotPermitted": "Create a ReferenceGrant in {there}: from Gateways of namespace {namespace} to {kind}s. Or keep "
    "the {kind} in the namespace of the Gateway.",
    "HostnameConflict": Remedy(
        "Give the listeners of Gateway {name} on one port different hostnames.", target="Gateway/{name}"
    ),
    "ProtocolConflict": Remedy(
        "Give the listeners of Gateway {name} on one port one protocol, or different ports.", target="Gateway/{name}"
    ),
    "PortUnavailable": Remedy(
        "Give listener {listener} of Gateway {name} another port: this one is taken or not supported.",
        target="Gateway/{name}",
    ),
    "InvalidRouteKinds": Remedy(
        "Correct allowedRoutes.kinds of listener {listener} of Gateway {name}.", target="Gateway/{name}"
    ),
    "UnsupportedProtocol": Remedy(
        "Correct the protocol of listener {listener} of Gateway {name}.", target="Gateway/{name}"
    ),
}
_REFUSED = {("Accepted", "False"), ("ResolvedRefs", "False")}
_WRONG = {"parents": _REFUSED, "listeners": _REFUSED | {("Programmed", "False"), ("Conflicted", "True")}}
_SURE, _WITHOUT_WORDS, _UNKNOWN = 88, 78, 70


def refused_routes(case: Case) -> Iterator[Finding]:
    """One finding for each route and each listener that does not work."""
    known = [*case.evidence.of(kinds.HTTP_ROUTE), *resources(case).values()]
    for obj in (o for o in known if fields.text(o, "apiVersion").startswith(f"{_GROUP}/")):
        if fields.text(obj, "kind") in _ROUTES:
            said = next(_refusals(obj, "parents"), None)
            found = _by_status(case, obj, *said) if said is not None else _ungranted(case, obj)
            if found is not None:
                yield found
        elif fields.text(obj, "kind") == "Gateway":
            yield from _listeners(obj)


def _refusals(obj: Object, parts: str) -> Iterator[tuple[str, Object, Object]]:
    """Path, parent or listener, and condition; what was said of an older generation counts no more."""
    generation = fields.integer(obj, "metadata", "generation") or 0
    for n, part in enumerate(fields.items(obj, "status", parts)):
        for m, condition in enumerate(fields.items(part, "conditions")):
            current = (fields.integer(condition, "observedGeneration") or generation) >= generation
            wrong = (fields.text(condition, "type"), fields.text(condition, "status")) in _WRONG[parts]
            if current and wrong and condition.get("reason") != "Pending":
                yield f"status.{parts}[{n}].conditions[{m}]", part, condition


def _by_status(case: Case, route: Object, path: str, parent: Object, condition: Object) -> Finding:
    reason, message = fields.text(condition, "reason"), clean_line(fields.text(condition, "message"))
    if reason == "RefNotPermitted" and (found := _ungranted(case, route)) is not None:
        return _finding(
            route, reason, message, _SURE, [citing.of_object(route, f"{path}.message"), *found.evidence], found.facts
        )
    names = {
        "gateway": fields.text(parent, "parentRef", "name"),
        "namespace": fields.namespace(route),
        "kind": fields.text(route, "kind"),
        "name": fields.name(route),
    }
    remedy = _OF_ROUTES.get(
        reason, Remedy("Correct in {kind} {name} what its message names.", target="{kind}/{name}")
    ).format_map(names)
    return _finding(route, reason, message, _SURE, [citing.of_object(route, f"{path}.message")], {"remedy": remedy})


def _finding(
    route: Object, reason: str, message: str, confidence: int, evidence: list[Citation], facts: Mapping[str, str]
) -> Finding:
    kind = fields.text(route, "kind")
    host = next(iter(fields.words(route, "spec", "hostnames")), fields.name(route))
    return of_object(
        Cause.GATEWAY_MISROUTED,
        route,
        confidence=confidence,
        summary=f"{kind} {fields.name(route)} does not lead where it should ({reason}): {message}",
        evidence=evidence,
        facts={"route": host, **facts},
    )


def _ungranted(case: Case, route: Object) -> Finding | None:
    """It leads into another namespace, and nobody there allows that: https://gateway-api.sigs.k8s.io/api-types/referencegrant/"""
    grants = [o for o in resources(case).values() if fields.text(o, "kind") == "ReferenceGrant"]
    if f"referencegrants.{_GROUP}" not in case.evidence.objects:
        return None
    kind, home = fields.text(route, "kind"), fields.namespace(route)
    for n, rule in enumerate(fields.items(route, "spec", "rules")):
        for m, ref in enumerate(fields.items(rule, "backendRefs")):
            place, name = fields.text(ref, "namespace") or home, fields.text(ref, "name")
            there = [grant for grant in grants if fields.namespace(grant) == place]
            if place == home or any(_grants(grant, kind, home, ref) for grant in there):
                continue
            near = next(
                (g for g in there if any(t.get("kind") == "Service" for t in fields.items(g, "spec", "to"))), None
            )
            sources = ", ".join(sorted({fields.text(f, "namespace") for f in fields.items(near, "spec", "from")}))
            if near is not None:
                told = f"ReferenceGrant {fields.name(near)} there permits {sources or 'nobody'}"
                remedy = Remedy(
                    f"Add namespace {home} to spec.from of ReferenceGrant {fields.name(near)} in {place}.",
                    target=f"ReferenceGrant/{fields.name(near)}",
                )
            else:
                told = "no ReferenceGrant there permits it"
                remedy = f"Create a ReferenceGrant in {place}: from {kind}s of namespace {home} to Services."
            return _finding(
                route,
                "RefNotPermitted",
                f"it sends to Service {name} in namespace {place}, and {told}, not {home}",
                _WITHOUT_WORDS,
                [
                    citing.of_object(route, f"spec.rules[{n}].backendRefs[{m}]"),
                    *([citing.of_object(near, "spec.from")] if near is not None else []),
                ],
                {"backend": f"{place}/{name}", "remedy": remedy},
            )
    return None


def _grants(grant: Object, kind: str, home: str, ref: dict[str, Any]) -> bool:
    source = any(
        (fields.text(one, "kind"), fields.text(one, "namespace")) == (kind, home)
        for one in fields.items(grant, "spec", "from")
    )
    wanted = fields.text(ref, "kind") or "Service"
    return source and any(
        fields.text(one, "kind") == wanted and fields.text(one, "name") in ("", fields.text(ref, "name"))
        for one in fields.items(grant, "spec", "to")
    )


def _listeners(gateway: Object) -> Iterator[Finding]:
    """The first that does not work, by a reason that is known if there is one: ``Invalid`` follows from the others."""
    said = sorted(_refusals(gateway, "listeners"), key=lambda one: fields.text(one[2], "reason") not in _OF_LISTENERS)
    for path, listener, condition in said[:1]:
        name, which, reason = fields.name(gateway), fields.text(listener, "name"), fields.text(condition, "reason")
        ref = _foreign(gateway, which) if reason == "RefNotPermitted" else {}
        kind, there = fields.text(ref, "kind") or "Secret", fields.text(ref, "namespace")
        named = f"; it names {kind} {fields.text(ref, 'name')} in namespace {there}" if ref else ""
        remedy = _OF_LISTENERS.get(
            reason,
            Remedy("Correct in listener {listener} of Gateway {name} what its message names.", target="Gateway/{name}"),
        )
        names = {"name": name, "namespace": fields.namespace(gateway), "there": there or "the other namespace"}
        yield of_object(
            Cause.GATEWAY_MISROUTED,
            gateway,
            confidence=_SURE if reason in _OF_LISTENERS else _UNKNOWN,
            summary=f"listener {which} of Gateway {name} does not work ({reason}): "
            f"{clean_line(fields.text(condition, 'message'))}{named}",
            evidence=[citing.of_object(gateway, f"{path}.message")],
            facts={"route": which, "remedy": remedy.format(listener=which, kind=kind, **names)},
        )


def _foreign(gateway: Object, listener: str) -> Object:
    """The first certificate of a listener that is in another namespace."""
    specs = (one for one in fields.items(gateway, "spec", "listeners") if fields.text(one, "name") == listener)
    refs = (ref for one in specs for ref in fields.items(one, "tls", "certificateRefs"))
    return next((ref for ref in refs if fields.text(ref, "namespace") not in ("", fields.namespace(gateway))), {})
