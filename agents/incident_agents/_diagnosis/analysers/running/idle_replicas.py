"""Detection of load imbalance from long-lived gRPC connections. A Service balances connections, not requests.

https://www.kubenativehq.com/blog/kubernetes-long-lived-connections
"""

from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_agents._diagnosis.topology.sidecars import has_istio_sidecar
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_MIN_BUSY_LOG_LINES, _MIN_IMBALANCE_FACTOR = 30, 10
"""Minimum log lines of a busy pod, and how many times fewer an idle pod has."""


def detect_idle_replicas(case: Case) -> Iterator[Finding]:
    """Yield a finding for each overloaded Deployment in which at least half of the pods log almost nothing."""
    for workload in _find_overloaded(case):
        logs = sorted(_longest_logs(case, workload), key=lambda log: len(log.lines))
        if (
            not logs
            or len(logs[-1].lines) < _MIN_BUSY_LOG_LINES
            or not any(case.listen(logs[-1]).iter_containing(("grpc",)))
        ):
            continue
        idle = [log for log in logs if len(log.lines) * _MIN_IMBALANCE_FACTOR <= len(logs[-1].lines)]
        if 2 * len(idle) >= len(logs):
            # Omit revision facts: a rollback would only move the connections.
            yield build_object_finding(
                Cause.APPLICATION_ERROR,
                workload.object,
                confidence=estimate(Basis.INTERPRETED, "idle pods"),
                summary=Summary(
                    f"{workload.ref} is overloaded while {len(idle)} of its {len(logs)} pods log no work",
                    "clients keep their gRPC connections open, and a Service balances only new connections",
                ),
                evidence=[citing.cite_log(log, log.lines[-1]) for log in (logs[-1], idle[-1]) if log.lines],
                facts={
                    "remedy": (
                        "Use client-side load balancing (a headless Service, dns:/// and round_robin), or limit "
                        "connection age on the server (MaxConnectionAge). Restarting the clients rebalances the "
                        "load temporarily."
                    ),
                    "avoid": "more replicas: they would receive no requests either",
                },
            )


def _find_overloaded(case: Case) -> Iterator[Workload]:
    overloaded = {w.ref: w for alert, w in find_workload_alerts(case) if w is not None and "cpu" in alert.name.lower()}
    for hpa in case.evidence.list_objects(kinds.HORIZONTAL_POD_AUTOSCALER):
        scaled, max_replicas = case.topology.scale_target(hpa), fields.integer(hpa, "spec", "maxReplicas")
        workload = case.workload_of(scaled) if scaled is not None else None
        if (
            workload is not None
            and max_replicas != fields.integer(hpa, "spec", "minReplicas")
            and max_replicas == len(workload.ready)
        ):
            overloaded[workload.ref] = workload
    return (w for w in overloaded.values() if w.kind == "Deployment" and not has_istio_sidecar(w))


def _longest_logs(case: Case, workload: Workload) -> Iterator[Log]:
    """Yield the longest current log of each ready pod."""
    for pod in workload.ready:
        yield from sorted((log for log in case.logs(pod) if not log.previous), key=lambda log: len(log.lines))[-1:]
