"""A mesh takes what a store is told for HTTP, or waits in vain, since the port of its Service is not called right.

https://istio.io/latest/docs/ops/configuration/traffic-management/protocol-selection/
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology import stores
from incident_agents.diagnosis.topology.callers import complaints
from incident_agents.diagnosis.topology.sidecars import meshed, untold
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.evidence.logs.transcript import LATELY
from incident_commander.ports import Object

_OF_REQUESTS = ("http", "http2", "grpc", "grpc-web")
_SURE = 92
_NO_LINK = phrases("DatabaseNotReached")


def misspoken(case: Case) -> Iterator[Finding]:
    """One finding for each port of a store whose callers behind a sidecar are cut off."""
    for service in case.evidence.of(kinds.SERVICE):
        for n, port in enumerate(fields.items(service, "spec", "ports")):
            called, number = _called(port), fields.integer(port, "port")
            kind = stores.kind_at(number) if called in _OF_REQUESTS else ""
            heard = [one for one in complaints(case, service) if meshed(one[0])] if kind else []
            if not heard:
                continue
            name = fields.name(service)
            yield of_object(
                Cause.SERVICE_PROTOCOL_MISMATCH,
                service,
                confidence=_SURE,
                summary=f"port {number} of Service {name} is called {called}, so the sidecar of {heard[0][0].ref} "
                f"takes what it tells {kind} for HTTP, and breaks it",
                evidence=[citing.of_object(service, f"spec.ports[{n}]"), *(quote for _, quote in heard[:3])],
                facts={
                    "service": name,
                    "port": str(number),
                    "protocol": called,
                    "remedy": Remedy(
                        f"Rename that port of Service {name} (tcp-{kind}), or give it appProtocol: tcp.",
                        target=f"Service/{name}",
                    ),
                },
                about=[caller for caller, _ in heard],
            )


def unsaid(case: Case) -> Iterator[Finding]:
    """One finding for each port whose server greets its clients, while their sidecar waits for the client."""
    done: set[str] = set()
    for workload in (w for w in case.workloads if meshed(w)):
        for service, number, cited in _unanswered(case, workload):
            behind = stores.behind_service(case, service)
            port = untold(behind, service, number) if behind and behind.ready and not case.sick_of(behind) else None
            if port is None or behind is None or reference(service) in done:
                continue
            done.add(reference(service))
            (at, kind), name = port, fields.name(service)
            yield of_object(
                Cause.SERVICE_PROTOCOL_MISMATCH,
                service,
                confidence=_SURE,
                summary=f"port {at} of Service {name} does not say its protocol, so the sidecar of {workload.ref} "
                f"(istio-proxy) waits for the client to speak first, while {behind.name} does",
                evidence=[cited, citing.of_object(service, "spec.ports")],
                facts={
                    "service": name,
                    "port": str(at),
                    "protocol": kind,
                    "remedy": Remedy(
                        f"Say the protocol of port {at} in Service {name}: appProtocol: {kind}, "
                        f"or a port name that begins with {kind}-.",
                        target=f"Service/{name}",
                    ),
                    "avoid": "a restart of either: both are well",
                },
                about=(workload, behind),
            )


def _unanswered(case: Case, workload: Workload) -> Iterator[tuple[Object, int | None, Citation]]:
    """Services that do not answer it, with the port that it asks; drivers of databases may keep the address back."""
    for said in case.complaints[workload.ref]:
        service = case.service_at(said.address, workload.namespace) if said.at >= LATELY else None
        if service is not None:
            yield service, said.address.port, citing.of_log(said.log, said.line)
    for listened in case.listen_to(workload):
        for remark in listened.heard(_NO_LINK)[-1:]:
            if listened.recency(remark.last) >= LATELY:
                for service, _ in stores.used_by(case, workload, "mysql"):
                    if service is not None:
                        yield service, None, citing.of_log(listened.log, remark.line)


def _called(port: dict[str, Any]) -> str:
    """The protocol that a mesh reads from a port: its ``appProtocol``, else its name up to a suffix."""
    named = fields.text(port, "name")
    return (fields.text(port, "appProtocol") or (named if named == "grpc-web" else named.partition("-")[0])).lower()
