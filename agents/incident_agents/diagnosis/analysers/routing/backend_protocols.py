"""An Ingress or an HTTPRoute speaks another protocol than the port behind it: pods are ready, no request arrives."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from incident_agents.diagnosis.analysers.custom.ties import resources
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.alerts import fires
from incident_agents.diagnosis.topology.failed_upstreams import statuses
from incident_agents.diagnosis.topology.ingresses import backends
from incident_agents.diagnosis.topology.protocols import Protocol, Served, served
from incident_agents.diagnosis.topology.stores import behind_service
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import reference
from incident_commander.ports import Object

_SHOWN, _NAMED = 92, 74
"""The pod shows what it serves; only the name of its port says it."""
_OFTEN = 2
_UNTOUCHED = re.compile(r"passthrough|snippet|backend-protocol-version|server-proto$")
"""Annotations by which a controller speaks otherwise than its usual one says."""


@dataclass(frozen=True, slots=True)
class _Controller:
    """The annotation that tells it what to speak, and its values. Without it that is plain HTTP."""

    annotation: str
    values: Mapping[Protocol, str]
    on_service: bool = False
    guesses: bool = False
    """Whether it speaks HTTPS by itself to port 443, and to one that is called so."""


def _values(*values: str) -> dict[Protocol, str]:
    return dict(zip(Protocol, values, strict=False))


_CONTROLLERS = {
    "nginx": _Controller("nginx.ingress.kubernetes.io/backend-protocol", _values("HTTP", "HTTPS", "GRPC")),
    "alb": _Controller("alb.ingress.kubernetes.io/backend-protocol", _values("HTTP", "HTTPS")),
    "haproxy": _Controller("haproxy.org/server-ssl", _values("false", "true")),
    "kong": _Controller("konghq.com/protocol", _values("http", "https", "grpc"), on_service=True),
    "traefik": _Controller(
        "traefik.ingress.kubernetes.io/service.serversscheme",
        _values("http", "https", "h2c"),
        on_service=True,
        guesses=True,
    ),
}
"""By a word in the name of the ingress class."""


@dataclass(frozen=True, slots=True)
class _Speech:
    """What an entrance speaks to a port, and how it is told to speak each other protocol.

    ``guessed``: what was not read, or a habit of its controller, may have it speak otherwise.
    """

    spoken: Protocol | None
    changes: Mapping[Protocol, str]
    cited: Citation
    guessed: bool = False


def mismatched(case: Case) -> Iterator[Finding]:
    """One finding for each Ingress or HTTPRoute and Service, where requests fail there."""
    for ingress in case.evidence.of(kinds.INGRESS):
        controller = _controller(case, ingress)
        ports = {fields.text(named, "name"): fields.mapping(named, "port") for _, named in backends(ingress)}
        for name, port in ports.items() if controller is not None else ():
            service = case.find(kinds.SERVICE, fields.namespace(ingress), name)
            asked = fields.integer(port, "number") or fields.text(port, "name")
            if controller is not None and service is not None:
                yield from _judged(case, ingress, _of_ingress(controller, ingress, service, asked), service, asked)
    for route in case.evidence.of(kinds.HTTP_ROUTE):
        refs = (ref for rule in fields.items(route, "spec", "rules") for ref in fields.items(rule, "backendRefs"))
        led = {
            (fields.text(ref, "namespace") or fields.namespace(route), fields.text(ref, "name")): fields.integer(
                ref, "port"
            )
            for ref in refs
            if fields.text(ref, "kind") in ("", "Service") and ref.get("weight") != 0
        }
        for (place, name), number in led.items():
            if number is not None and (service := case.find(kinds.SERVICE, place, name)) is not None:
                yield from _judged(case, route, _of_route(case, route, service, number), service, number)


def _of_ingress(controller: _Controller, ingress: Object, service: Object, asked: int | str) -> _Speech:
    marked = service if controller.on_service else ingress
    on = f"on {fields.text(marked, 'kind')} {fields.name(marked)}"
    changes = {
        one: f"Set the annotation {controller.annotation}: {value} {on}" for one, value in controller.values.items()
    }
    return _Speech(
        _spoken(controller, ingress, service, asked), changes, citing.of_object(marked, "metadata.annotations")
    )


def _of_route(case: Case, route: Object, service: Object, asked: int) -> _Speech:
    """Plain HTTP, but for a BackendTLSPolicy or an appProtocol. Some gateways also go by the port's number or name.

    https://gateway-api.sigs.k8s.io/guides/user-guides/backend-protocol/,
    https://kubernetes.io/blog/2023/11/28/gateway-api-ga/, https://github.com/traefik/traefik/issues/13247
    """
    name = fields.name(service)
    port = next((one for one in fields.items(service, "spec", "ports") if one.get("port") == asked), {})
    for policy in (one for one in resources(case).values() if fields.text(one, "kind") == "BackendTLSPolicy"):
        aims = (*fields.items(policy, "spec", "targetRefs"), fields.mapping(policy, "spec", "targetRef"))
        here = (aim for aim in aims if aim.get("name") == name and aim.get("sectionName") in (None, port.get("name")))
        if fields.namespace(policy) == fields.namespace(service) and any(here):
            change = Remedy(
                f"Take Service {name} out of BackendTLSPolicy {fields.name(policy)}",
                target=f"BackendTLSPolicy/{fields.name(policy)}",
            )
            return _Speech(Protocol.HTTPS, {Protocol.HTTP: change}, citing.of_object(policy, "spec"))
    changes = {
        Protocol.HTTPS: f"Create a BackendTLSPolicy for Service {name} (on GKE: appProtocol: HTTPS at its port)",
        Protocol.GRPC: Remedy(
            f"Set appProtocol: kubernetes.io/h2c at port {asked} of Service {name}, or use a GRPCRoute",
            target=f"Service/{name}",
        ),
    }
    plain = fields.text(port, "appProtocol").lower() in ("", "http", "kubernetes.io/ws")
    hinted = asked == 443 or fields.text(port, "name").startswith(("https", "grpc", "http2"))
    unread = "backendtlspolicies.gateway.networking.k8s.io" not in case.evidence.objects
    return _Speech(Protocol.HTTP if plain else None, changes, citing.of_object(route, "spec.rules"), hinted or unread)


def _controller(case: Case, ingress: Object) -> _Controller | None:
    marks = _marks(ingress)
    name = fields.text(ingress, "spec", "ingressClassName") or marks.get("kubernetes.io/ingress.class", "")
    name += " " + fields.text(case.find(kinds.INGRESS_CLASS, "", name), "spec", "controller")
    if "nginx.org" in name or any(_UNTOUCHED.search(key) or key.startswith("nginx.org/") for key in marks):
        return None
    return next((one for word, one in _CONTROLLERS.items() if word in re.split(r"\W", name)), None)


def _marks(obj: Object) -> dict[str, str]:
    return fields.strings(obj, "metadata", "annotations")


def _spoken(controller: _Controller, ingress: Object, service: Object, asked: int | str) -> Protocol | None:
    marks = _marks(service) if controller.on_service else _marks(service) | _marks(ingress)
    if (value := marks.get(controller.annotation)) is not None:
        return next((one for one, said in controller.values.items() if said.lower() == value.lower()), None)
    ports = (p for p in fields.items(service, "spec", "ports") if asked in (p.get("port"), p.get("name")))
    secure = any(port.get("port") == 443 or fields.text(port, "name").startswith("https") for port in ports)
    return Protocol.HTTPS if controller.guesses and secure else Protocol.HTTP


def _judged(case: Case, entrance: Object, speech: _Speech, service: Object, asked: int | str) -> Iterator[Finding]:
    behind = behind_service(case, service)
    if behind is None or not behind.ready:
        return
    spoken, serves = speech.spoken, served(case, service, asked, behind.ready[0])
    if spoken is None or serves is None or serves.protocol is spoken or serves.protocol not in speech.changes:
        return
    if not serves.shown and (spoken is not Protocol.HTTP or speech.guessed):
        return  # somebody chose it or may have, and a name says less
    failed = _failed(case, entrance, behind.ready, serves)
    if failed is None:
        return
    guessed = speech.guessed and not serves.complains
    yield of_object(
        Cause.GATEWAY_MISROUTED,
        entrance,
        confidence=_SHOWN if serves.shown and not guessed else _NAMED,
        summary=f"{fields.text(entrance, 'kind')} {fields.name(entrance)} {'probably ' if guessed else ''}speaks "
        f"{spoken} to port {serves.port} of {behind.ref}, which "
        f"{'serves' if serves.shown else 'by its name serves'} {serves.protocol} there",
        evidence=[serves.cited, *failed[-2:], speech.cited],
        facts={
            "route": fields.name(entrance),
            "backend": f"{fields.name(service)}:{asked}",
            "remedy": f"{speech.changes[serves.protocol]}, or have {behind.short} serve {spoken}.",
            "avoid": "a restart of what is behind it: it is well",
        },
        about=[behind, reference(service)],
    )


def _failed(case: Case, entrance: Object, ready: tuple[Object, ...], serves: Served) -> list[Citation] | None:
    """What shows that requests fail there; None where nothing does, or where some get through."""
    answers = [one for pod in ready for one in statuses(case, pod, serves.port)]
    if answers:
        return [cited for _, cited in answers] if len(answers) >= _OFTEN and not any(ok for ok, _ in answers) else None
    named = {"namespace": fields.namespace(entrance), fields.text(entrance, "kind").lower(): fields.name(entrance)}
    alerts = [citing.of_alert(a) for a in case.alerts if a.labels.items() >= named.items() and fires(case, a)]
    asked = case.is_target(entrance) or (case.evidence.pasted and not case.sick)
    return alerts if alerts or serves.complains or asked else None
