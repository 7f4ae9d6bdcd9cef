"""An Ingress or HTTPRoute references a Service or Service port that does not exist."""

from collections.abc import Iterator

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.analysers.routing.backend_protocols import find_backend_protocol_mismatches
from incident_agents._diagnosis.analysers.routing.dangling import find_dangling_references
from incident_agents._diagnosis.analysers.routing.entry_points import find_unserved_entry_points
from incident_agents._diagnosis.analysers.routing.gateway_api import find_rejected_routes
from incident_agents._diagnosis.analysers.routing.health_checks import find_failing_health_checks
from incident_agents._diagnosis.analysers.routing.subsets import find_broken_subsets
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.backends import Backend, iter_route_backends
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="gateways and ingress",
    causes={Cause.GATEWAY_MISROUTED, Cause.TLS_CERTIFICATE_INVALID},
    needs=Needs(kinds=(kinds.INGRESS, kinds.SERVICE)),
)


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per route and unreachable backend."""
    yield from find_rejected_routes(case)
    yield from find_unserved_entry_points(case)
    yield from find_failing_health_checks(case)
    yield from find_broken_subsets(case)
    yield from find_dangling_references(case)
    yield from find_backend_protocol_mismatches(case)
    if not case.evidence.was_collected(kinds.SERVICE):
        return
    for route in (*case.evidence.list_objects(kinds.INGRESS), *case.evidence.list_objects(kinds.HTTP_ROUTE)):
        for backend in iter_route_backends(route):
            if backend.is_service and backend.namespace == fields.namespace(route):
                yield from _check_backend(case, route, backend)


def _check_backend(case: Case, route: Object, backend: Backend) -> Iterator[Finding]:
    """Yield a finding if a route's backend Service or port does not exist."""
    service = case.find(kinds.SERVICE, backend.namespace, backend.name)
    if service is None:
        if is_fully_listed(case.evidence, kinds.SERVICE, backend.namespace):
            problem = f"Service {backend.name} does not exist"
            yield _build_finding(route, backend, problem, "", [], estimate(Basis.REPORTED))
        return
    service_ports = fields.items(service, "spec", "ports")
    exposed = {fields.integer(p, "port") for p in service_ports} | {fields.text(p, "name") for p in service_ports}
    external = fields.text(service, "spec", "type") == "ExternalName"
    if backend.port is not None and service_ports and backend.port not in exposed and not external:
        ports = ", ".join(str(fields.integer(p, "port")) for p in service_ports[:4])
        problem = f"Service {backend.name} exposes {ports}, not {backend.port}"
        yield _build_finding(
            route, backend, problem, ports, [citing.cite_object(service, "spec.ports")], estimate(Basis.REPORTED)
        )


def _build_finding(
    route: Object, backend: Backend, problem: str, expected: str, citations: list[Citation], confidence: int
) -> Finding:
    """Build the finding for a route with an invalid backend."""
    kind = fields.text(route, "kind")
    facts = {"route": backend.label, "backend": f"{backend.name}:{backend.port or ''}"}
    return build_object_finding(
        Cause.GATEWAY_MISROUTED,
        route,
        confidence=confidence,
        summary=f"{kind} {fields.name(route)} cannot route {backend.label}: {problem}",
        evidence=(citing.cite_object(route, backend.path), *citations),
        facts=facts | ({"expected": expected} if expected else {}),
    )
