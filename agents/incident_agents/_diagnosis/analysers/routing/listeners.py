"""A Service's pods are ready, but no process listens on its target port.

The kernel refuses the connections. Kubernetes does not notice because no probe checks that port.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.analysers.routing.pasted_services import LOOPBACK, check_pasted_services
from incident_agents._diagnosis.analysers.routing.selectors import list_probe_ports
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding, build_workload_finding
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.probe_details import iter_listening_ports, resolve_port
from incident_agents._diagnosis.topology import endpoints
from incident_agents._diagnosis.topology.stores import group_errors_by_service
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.addresses import LoggedConnectionError, is_ip
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.transcript import RECENCY_CURRENT
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="Service selectors and ports",
    causes={Cause.APPLICATION_ERROR, Cause.SERVICE_WRONG_PORT},
    needs=Needs(kinds=(kinds.SERVICE,), logs=True),
)

_REFUSED = get_phrases("ConnectionRefused")
_MIN_ERRORS = 3


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for a Service port that persistently refuses connections."""
    yield from check_pasted_services(case)
    refusing = []
    for service, callers in group_errors_by_service(case, _REFUSED).values():
        errors = [error for _, caller_errors in callers.values() for error in caller_errors]
        if (
            len(errors) >= _MIN_ERRORS
            and max(c.at for c in errors) >= RECENCY_CURRENT
            and endpoints.count_ready_endpoints(case, service)
        ):
            refusing.append((service, next(iter(callers.values()))[0], errors))
    # Refusals from several Services suggest a network fault instead.
    if len(refusing) == 1 and (finding := _check_service(case, *refusing[0])) is not None:
        yield finding


def _check_service(
    case: Case, service: Object, caller: Workload, errors: list[LoggedConnectionError]
) -> Finding | None:
    backends = {w.ref: w for p in case.topology.pods_of(service) if (w := case.workload_of(p)) is not None}
    if any(case.is_unhealthy(p) for w in backends.values() for p in w.active_pods):
        return None
    requested_port = next((c.address.port for c in reversed(errors) if not is_ip(c.address.host)), None)
    unprobed = (
        port for w in backends.values() if w.ready for port in _list_unprobed_ports(service, w.ready[0], requested_port)
    )
    return next((_build_finding(case, service, caller, errors, port, sorted(backends)) for port in unprobed), None)


@dataclass(frozen=True, slots=True)
class _UnprobedPort:
    """A container that may not listen on ``target``, the target of the Service port at index ``n``."""

    pod: Object
    container: str
    n: int
    target: int


def _list_unprobed_ports(service: Object, pod: Object, requested_port: int | None) -> Iterator[_UnprobedPort]:
    """Yield the target ports that no probe checks, limited to the requested Service port if it is known."""
    containers = list(pods.containers(pod))
    for n, port in enumerate(fields.items(service, "spec", "ports")):
        if requested_port not in (None, fields.integer(port, "port")):
            continue
        for container in containers:
            target = resolve_port(container.spec, port.get("targetPort") or port.get("port"))
            if target is not None and not container.init and not any(target in list_probe_ports(c) for c in containers):
                yield _UnprobedPort(pod, container.name, n, target)


def _build_finding(
    case: Case,
    service: Object,
    caller: Workload,
    errors: list[LoggedConnectionError],
    unprobed: _UnprobedPort,
    selected: list[str],
) -> Finding:
    """Report a refusing port. Any of the ``selected`` workloads behind the Service may be the one not listening."""
    name, target = fields.name(service), unprobed.target
    port = fields.items(service, "spec", "ports")[unprobed.n]
    listeners = list(iter_listening_ports(case, unprobed.pod, unprobed.container))
    loopback = [
        citing.cite_log(log, line) for number, log, line in listeners if number == target and LOOPBACK.search(line)
    ][:1]
    other_ports = sorted({number for number, _, _ in listeners} - {target}) if len(selected) < 2 else []
    if len(selected) > 1:
        names = " and ".join(selected[:3])
        problem = f"Service {name} selects pods of {names}, and not all of them listen on port {target}"
    elif loopback:
        problem = f"{unprobed.container} listens on port {target} only on loopback (127.0.0.1), so Service {name} "
        problem += "cannot reach it"
    else:
        problem = f"no process listens on port {target}, the target port of Service {name}"
    hint = f"; {unprobed.container} logs that it listens on {other_ports[0]}" if other_ports else ""
    if loopback and (owner := case.workload_of(unprobed.pod)) is not None:
        return build_workload_finding(
            Cause.APPLICATION_ERROR,
            owner,
            [unprobed.pod],
            unprobed.container,
            confidence=estimate(Basis.OBSERVED, "refused connections", "listener log"),
            summary=Summary(problem, f"its pods are ready but refuse connections from {caller.ref}"),
            evidence=[*loopback, *(citing.cite_log(c.log, c.line) for c in errors[-2:])],
            facts={
                "remedy": f"Make {unprobed.container} listen on all interfaces: 0.0.0.0, not 127.0.0.1 (--host, HOST)."
            },
            affected=[caller, service],
        )
    return build_object_finding(
        Cause.SERVICE_WRONG_PORT,
        service,
        confidence=estimate(Basis.OBSERVED, "listener log")
        if other_ports or loopback
        else estimate(Basis.OBSERVED, gaps=1),
        summary=Summary(problem, f"its pods are ready but refuse connections from {caller.ref}{hint}"),
        evidence=(
            *loopback,
            *(citing.cite_log(c.log, c.line) for c in errors[-2:]),
            citing.cite_object(service, f"spec.ports[{unprobed.n}]"),
            *endpoints.cite_endpoints(case, service),
        ),
        facts={
            "service": name,
            "port": str(port.get("port", "")),
            "targetPort": str(target),
            **({"containerPorts": ",".join(map(str, other_ports[:4]))} if other_ports else {}),
        },
        affected=[caller, *selected],
    )
