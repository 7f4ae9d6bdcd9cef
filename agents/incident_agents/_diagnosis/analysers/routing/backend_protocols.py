"""An Ingress or HTTPRoute uses the wrong protocol for its backend port, so requests to ready pods fail."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.alerts import is_firing
from incident_agents._diagnosis.topology.failed_upstreams import list_request_results
from incident_agents._diagnosis.topology.ingresses import iter_backends
from incident_agents._diagnosis.topology.protocols import PortProtocol, Protocol, detect_protocol
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.backends import iter_route_backends
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_MIN_FAILURES = 2
_PROTOCOL_OVERRIDES = re.compile(r"passthrough|snippet|backend-protocol-version|server-proto$")
"""Annotations that can override the controller's usual backend protocol annotation."""


@dataclass(frozen=True, slots=True)
class _Controller:
    """An ingress controller's backend protocol annotation and its values. The default is plain HTTP."""

    annotation: str
    values: Mapping[Protocol, str]
    on_service: bool = False
    guesses: bool = False
    """Whether the controller defaults to HTTPS for port 443 and for ports named https."""


def _map_protocols(*values: str) -> dict[Protocol, str]:
    return dict(zip(Protocol, values, strict=False))


_CONTROLLERS = {
    "nginx": _Controller("nginx.ingress.kubernetes.io/backend-protocol", _map_protocols("HTTP", "HTTPS", "GRPC")),
    "alb": _Controller("alb.ingress.kubernetes.io/backend-protocol", _map_protocols("HTTP", "HTTPS")),
    "haproxy": _Controller("haproxy.org/server-ssl", _map_protocols("false", "true")),
    "kong": _Controller("konghq.com/protocol", _map_protocols("http", "https", "grpc"), on_service=True),
    "traefik": _Controller(
        "traefik.ingress.kubernetes.io/service.serversscheme",
        _map_protocols("http", "https", "h2c"),
        on_service=True,
        guesses=True,
    ),
}
"""Controllers keyed by a word in the ingress class name."""


@dataclass(frozen=True, slots=True)
class _UpstreamProtocol:
    """The protocol that a route uses for a backend port, and the advice for switching to each other protocol.

    ``guessed`` is set if an uncollected object or a controller default may select a different protocol.
    """

    protocol: Protocol | None
    changes: Mapping[Protocol, str]
    citation: Citation
    guessed: bool = False


def find_backend_protocol_mismatches(case: Case) -> Iterator[Finding]:
    """Yield a finding per route and backend Service whose protocols differ and whose requests fail."""
    for ingress in case.evidence.list_objects(kinds.INGRESS):
        controller = _find_controller(case, ingress)
        ports = {fields.text(backend, "name"): fields.mapping(backend, "port") for _, backend in iter_backends(ingress)}
        for name, port in ports.items() if controller is not None else ():
            service = case.find(kinds.SERVICE, fields.namespace(ingress), name)
            service_port = fields.integer(port, "number") or fields.text(port, "name")
            if controller is not None and service is not None:
                yield from _check_backend(
                    case,
                    ingress,
                    _read_ingress_upstream(controller, ingress, service, service_port),
                    service,
                    service_port,
                )
    for route in case.evidence.list_objects(kinds.HTTP_ROUTE):
        numbers = {(b.namespace, b.name): b.port for b in iter_route_backends(route) if b.is_service and b.has_traffic}
        for (namespace, name), number in numbers.items():
            if isinstance(number, int) and (service := case.find(kinds.SERVICE, namespace, name)) is not None:
                yield from _check_backend(
                    case, route, _read_route_upstream(case, route, service, number), service, number
                )


def _read_ingress_upstream(
    controller: _Controller, ingress: Object, service: Object, service_port: int | str
) -> _UpstreamProtocol:
    """Return the protocol that an Ingress uses for a backend, with instructions for changing it."""
    annotated = service if controller.on_service else ingress
    location = f"on {fields.text(annotated, 'kind')} {fields.name(annotated)}"
    changes = {
        protocol: f"Set the annotation {controller.annotation}: {value} {location}"
        for protocol, value in controller.values.items()
    }
    return _UpstreamProtocol(
        _resolve_protocol(controller, ingress, service, service_port),
        changes,
        citing.cite_object(annotated, "metadata.annotations"),
    )


def _read_route_upstream(case: Case, route: Object, service: Object, service_port: int) -> _UpstreamProtocol:
    """Return an HTTPRoute's backend protocol: plain HTTP unless a BackendTLSPolicy or appProtocol overrides it.

    Some gateways also infer it from the port number or name. See
    https://gateway-api.sigs.k8s.io/guides/user-guides/backend-protocol/,
    https://kubernetes.io/blog/2023/11/28/gateway-api-ga/ and https://github.com/traefik/traefik/issues/13247
    """
    name = fields.name(service)
    port = next(
        (candidate for candidate in fields.items(service, "spec", "ports") if candidate.get("port") == service_port), {}
    )
    for policy in (
        candidate for candidate in get_resources(case).values() if fields.text(candidate, "kind") == "BackendTLSPolicy"
    ):
        target_refs = (*fields.items(policy, "spec", "targetRefs"), fields.mapping(policy, "spec", "targetRef"))
        matching_refs = (
            ref for ref in target_refs if ref.get("name") == name and ref.get("sectionName") in (None, port.get("name"))
        )
        if fields.namespace(policy) == fields.namespace(service) and any(matching_refs):
            change = Remedy(
                f"Remove Service {name} from BackendTLSPolicy {fields.name(policy)}",
                target=f"BackendTLSPolicy/{fields.name(policy)}",
            )
            return _UpstreamProtocol(Protocol.HTTPS, {Protocol.HTTP: change}, citing.cite_object(policy, "spec"))
    changes = {
        Protocol.HTTPS: f"Create a BackendTLSPolicy for Service {name} (on GKE: appProtocol: HTTPS on its port)",
        Protocol.GRPC: Remedy(
            f"Set appProtocol: kubernetes.io/h2c on port {service_port} of Service {name}, or use a GRPCRoute",
            target=f"Service/{name}",
        ),
    }
    plain = fields.text(port, "appProtocol").lower() in ("", "http", "kubernetes.io/ws")
    hinted = service_port == 443 or fields.text(port, "name").startswith(("https", "grpc", "http2"))
    unread = "backendtlspolicies.gateway.networking.k8s.io" not in case.evidence.objects
    return _UpstreamProtocol(
        Protocol.HTTP if plain else None, changes, citing.cite_object(route, "spec.rules"), hinted or unread
    )


def _find_controller(case: Case, ingress: Object) -> _Controller | None:
    annotation_map = _get_annotations(ingress)
    name = fields.text(ingress, "spec", "ingressClassName") or annotation_map.get("kubernetes.io/ingress.class", "")
    name += " " + fields.text(case.find(kinds.INGRESS_CLASS, "", name), "spec", "controller")
    if "nginx.org" in name or any(
        _PROTOCOL_OVERRIDES.search(key) or key.startswith("nginx.org/") for key in annotation_map
    ):
        return None
    return next((controller for word, controller in _CONTROLLERS.items() if word in re.split(r"\W", name)), None)


def _get_annotations(obj: Object) -> dict[str, str]:
    return fields.strings(obj, "metadata", "annotations")


def _resolve_protocol(
    controller: _Controller, ingress: Object, service: Object, service_port: int | str
) -> Protocol | None:
    """Return the backend protocol from annotations or the controller's default; None if unrecognised."""
    annotation_map = (
        _get_annotations(service) if controller.on_service else _get_annotations(service) | _get_annotations(ingress)
    )
    if (value := annotation_map.get(controller.annotation)) is not None:
        return next(
            (protocol for protocol, spelling in controller.values.items() if spelling.lower() == value.lower()), None
        )
    ports = (p for p in fields.items(service, "spec", "ports") if service_port in (p.get("port"), p.get("name")))
    secure = any(port.get("port") == 443 or fields.text(port, "name").startswith("https") for port in ports)
    return Protocol.HTTPS if controller.guesses and secure else Protocol.HTTP


def _check_backend(
    case: Case, route: Object, upstream: _UpstreamProtocol, service: Object, service_port: int | str
) -> Iterator[Finding]:
    """Yield a finding if requests fail because a route and its backend use different protocols."""
    backend = find_service_backend(case, service)
    if backend is None or not backend.ready:
        return
    protocol, listener = upstream.protocol, detect_protocol(case, service, service_port, backend.ready[0])
    if (
        protocol is None
        or listener is None
        or listener.protocol is protocol
        or listener.protocol not in upstream.changes
    ):
        return
    if not listener.confirmed and (protocol is not Protocol.HTTP or upstream.guessed):
        return  # the protocol may be deliberate, which outweighs a port name
    failures = _cite_failures(case, route, backend.ready, listener)
    if failures is None:
        return
    guessed = upstream.guessed and not listener.logs_protocol_errors
    yield build_object_finding(
        Cause.GATEWAY_MISROUTED,
        route,
        confidence=estimate(Basis.REPORTED, "listener")
        if listener.confirmed and not guessed
        else estimate(Basis.OBSERVED, gaps=1),
        summary=f"{fields.text(route, 'kind')} {fields.name(route)} {'probably ' if guessed else ''}sends "
        f"{protocol} to port {listener.port} of {backend.ref}, which "
        f"{'serves' if listener.confirmed else 'according to the port name serves'} {listener.protocol} there",
        evidence=[listener.citation, *failures[-2:], upstream.citation],
        facts={
            "route": fields.name(route),
            "backend": f"{fields.name(service)}:{service_port}",
            "remedy": Remedy.of(upstream.changes[listener.protocol]).with_text(
                f"{upstream.changes[listener.protocol]}, or have {backend.short_ref} serve {protocol}."
            ),
            "avoid": "restarting the backend: it is healthy",
        },
        affected=[backend, reference(service)],
    )


def _cite_failures(
    case: Case, route: Object, ready: tuple[Object, ...], listener: PortProtocol
) -> list[Citation] | None:
    """Return evidence that requests to the backend fail, or None if there is none or some requests succeed."""
    responses = [response for pod in ready for response in list_request_results(case, pod, listener.port)]
    if responses:
        return (
            [citation for _, citation in responses]
            if len(responses) >= _MIN_FAILURES and not any(ok for ok, _ in responses)
            else None
        )
    labels = {"namespace": fields.namespace(route), fields.text(route, "kind").lower(): fields.name(route)}
    alerts = [citing.cite_alert(a) for a in case.alerts if a.labels.items() >= labels.items() and is_firing(case, a)]
    is_subject = case.is_target(route) or (case.evidence.pasted and not case.unhealthy_pods)
    return alerts if alerts or listener.logs_protocol_errors or is_subject else None
