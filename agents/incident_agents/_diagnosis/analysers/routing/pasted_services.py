"""Port mismatches between a pasted Service and the pasted log of its application.

On a cluster, ``listeners`` uses the clients' connection errors. Pasted input has none.
"""

import re
from collections.abc import Iterator, Sequence

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_object_finding, build_workload_finding
from incident_agents._diagnosis.symptoms.probe_details import iter_listening_ports, resolve_port
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

LOOPBACK = re.compile(r"127\.0\.0\.1|\blocalhost|\[::1\]")


def check_pasted_services(case: Case) -> Iterator[Finding]:
    """Yield a finding per Service whose application listens on a different port or only on loopback."""
    for service in case.evidence.list_objects(kinds.SERVICE) if case.evidence.pasted else ():
        ports = fields.items(service, "spec", "ports")
        port = (ports[0].get("targetPort") or ports[0].get("port")) if len(ports) == 1 else None
        for workload in _list_backends(case, service)[:1]:
            listeners = [
                listener
                for pod in workload.active_pods
                for c in pods.containers(pod)
                for listener in iter_listening_ports(case, pod, c.name)
            ]
            specs = [c.spec for pod in workload.active_pods for c in pods.containers(pod)]
            target = next(filter(None, (resolve_port(spec, port) for spec in specs)), None)
            declared = {fields.integer(p, "containerPort") for spec in specs for p in fields.items(spec, "ports")}
            logged = {number for number, _, _ in listeners}
            if target in declared - logged and declared & logged:
                continue  # an application with several ports may log only some of them
            if target is not None and listeners:
                yield from _check_listeners(service, target, workload, listeners)


def _check_listeners(
    service: Object, target: int, workload: Workload, listeners: Sequence[tuple[int, Log, str]]
) -> Iterator[Finding]:
    """Yield a finding if logs show a listener on the wrong port, or only on loopback."""
    name = fields.name(service)
    on_target = [(log, line) for port, log, line in listeners if port == target]
    other_ports = sorted({port for port, _, _ in listeners} - {target})
    if not on_target:
        yield build_object_finding(
            Cause.SERVICE_WRONG_PORT,
            service,
            confidence=estimate(Basis.OBSERVED),
            summary=(
                f"Service {name} targets port {target}, but {workload.ref} logs that it listens on {other_ports[0]}"
            ),
            evidence=[citing.cite_object(service, "spec.ports"), citing.cite_log(*listeners[-1][1:])],
            facts={"service": name, "targetPort": str(target), "containerPorts": ",".join(map(str, other_ports[:4]))},
            affected=[workload],
        )
    elif all(LOOPBACK.search(line) for _, line in on_target):
        yield build_workload_finding(
            Cause.APPLICATION_ERROR,
            workload,
            confidence=estimate(Basis.OBSERVED),
            summary=(
                f"{workload.ref} listens on port {target} only on loopback (localhost), so Service {name} cannot "
                "reach it"
            ),
            evidence=[citing.cite_log(*on_target[-1]), citing.cite_object(service, "spec.ports")],
            facts={
                "remedy": (
                    "Make the application listen on all interfaces: 0.0.0.0, not 127.0.0.1 or localhost (--host, HOST)."
                )
            },
            affected=[service],
        )


def _list_backends(case: Case, service: Object) -> list[Workload]:
    """Return the workloads that the Service selects or, if labels were not pasted, those with its name."""
    selected = {w.ref: w for p in case.topology.pods_of(service) if (w := case.workload_of(p)) is not None}
    same_name = (
        w for w in case.workloads if w.namespace == fields.namespace(service) and w.name == fields.name(service)
    )
    return list(selected.values()) or [w for w in same_name if w.active_pods]
