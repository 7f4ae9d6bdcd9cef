"""A mesh breaks database connections because the Service port declares the wrong protocol or none.

https://istio.io/latest/docs/ops/configuration/traffic-management/protocol-selection/
"""

from collections.abc import Iterator
from typing import Any

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.callers import find_client_errors
from incident_agents._diagnosis.topology.sidecars import find_undeclared_protocol, has_istio_sidecar
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_HTTP_PROTOCOLS = ("http", "http2", "grpc", "grpc-web")
_DATABASE_UNREACHABLE = get_phrases("DatabaseNotReached")


def find_misdeclared_protocols(case: Case) -> Iterator[Finding]:
    """Yield a finding per database port that is declared as HTTP and whose meshed clients fail."""
    for service in case.evidence.list_objects(kinds.SERVICE):
        for n, port in enumerate(fields.items(service, "spec", "ports")):
            declared, number = _get_declared_protocol(port), fields.integer(port, "port")
            kind = stores.get_datastore_for_port(number) if declared in _HTTP_PROTOCOLS else ""
            errors = (
                [error for error in find_client_errors(case, service) if has_istio_sidecar(error[0])] if kind else []
            )
            if not errors:
                continue
            name = fields.name(service)
            yield build_object_finding(
                Cause.SERVICE_PROTOCOL_MISMATCH,
                service,
                confidence=estimate(Basis.REPORTED, "client errors"),
                summary=(
                    f"port {number} of Service {name} is declared as {declared}, so the sidecar of "
                    f"{errors[0][0].ref} parses {kind} traffic as HTTP and breaks the connection"
                ),
                evidence=[citing.cite_object(service, f"spec.ports[{n}]"), *(quote for _, quote in errors[:3])],
                facts={
                    "service": name,
                    "port": str(number),
                    "protocol": declared,
                    "remedy": Remedy(
                        f"Rename that port of Service {name} (tcp-{kind}), or give it appProtocol: tcp.",
                        target=f"Service/{name}",
                    ),
                },
                affected=[caller for caller, _ in errors],
            )


def find_undeclared_protocols(case: Case) -> Iterator[Finding]:
    """Yield a finding per undeclared server-first port, on which the sidecar waits for the client to send data."""
    reported: set[str] = set()
    for workload in (w for w in case.workloads if has_istio_sidecar(w)):
        for service, number, citation in _list_unreachable_services(case, workload):
            backend = stores.find_service_backend(case, service)
            port = (
                find_undeclared_protocol(backend, service, number)
                if backend and backend.ready and not case.list_unhealthy_pods(backend)
                else None
            )
            if port is None or backend is None or reference(service) in reported:
                continue
            reported.add(reference(service))
            (port_number, kind), name = port, fields.name(service)
            yield build_object_finding(
                Cause.SERVICE_PROTOCOL_MISMATCH,
                service,
                confidence=estimate(Basis.REPORTED, "client errors"),
                summary=(
                    f"port {port_number} of Service {name} does not declare its protocol, so the sidecar of "
                    f"{workload.ref} (istio-proxy) waits for client data, but {backend.name} uses a server-first "
                    "protocol"
                ),
                evidence=[citation, citing.cite_object(service, "spec.ports")],
                facts={
                    "service": name,
                    "port": str(port_number),
                    "protocol": kind,
                    "remedy": Remedy(
                        f"Declare the protocol of port {port_number} in Service {name}: appProtocol: {kind}, "
                        f"or a port name that begins with {kind}-.",
                        target=f"Service/{name}",
                    ),
                    "avoid": "restarting the client or the server: both are healthy",
                },
                affected=(workload, backend),
            )


def _list_unreachable_services(case: Case, workload: Workload) -> Iterator[tuple[Object, int | None, Citation]]:
    """Yield each Service and port that the workload cannot reach. The port is None if the driver omits it."""
    for error in case.connection_errors[workload.ref]:
        service = case.service_at(error.address, workload.namespace) if error.at >= RECENCY_RECENT else None
        if service is not None:
            yield service, error.address.port, citing.cite_log(error.log, error.line)
    for indexed_log in case.listen_to(workload):
        for line_group in indexed_log.find_matching_groups(_DATABASE_UNREACHABLE)[-1:]:
            if indexed_log.recency(line_group.last) >= RECENCY_RECENT:
                for service, _ in stores.find_used_datastores(case, workload, "mysql"):
                    if service is not None:
                        yield service, None, citing.cite_log(indexed_log.log, line_group.line)


def _get_declared_protocol(port: dict[str, Any]) -> str:
    """Return the protocol that a mesh reads from a port: its ``appProtocol``, or else its name prefix."""
    name = fields.text(port, "name")
    return (fields.text(port, "appProtocol") or (name if name == "grpc-web" else name.partition("-")[0])).lower()
