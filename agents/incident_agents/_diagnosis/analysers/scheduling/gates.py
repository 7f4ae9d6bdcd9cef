"""Pods that the scheduler ignores until a controller removes their scheduling gate.

https://kubernetes.io/docs/concepts/scheduling-eviction/pod-scheduling-readiness/
"""

from collections.abc import Iterator
from datetime import timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

_STUCK_AFTER = timedelta(minutes=10)
_KUEUE_PREFIX = "kueue.x-k8s.io/"
"""Waiting for hours in Kueue is normal: https://kueue.sigs.k8s.io/docs/tasks/run/plain_pods/"""


def find_gated_pods(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload with pods blocked by a scheduling gate."""
    for workload in case.workloads:
        blocked = [pod for pod in case.list_unhealthy_pods(workload) if fields.items(pod, "spec", "schedulingGates")]
        if not blocked:
            continue
        gates = [fields.text(gate, "name") for gate in fields.items(blocked[0], "spec", "schedulingGates")]
        reason = f"scheduling gate {', '.join(gates)}"
        waited = case.now - (fields.created(blocked[0]) or case.now)
        queued = any(gate.startswith(_KUEUE_PREFIX) for gate in gates)
        remedy = (
            Remedy(
                explanation="The pod is queued by Kueue.",
                action=f"Its Workload shows why: `kubectl describe workloads -n {workload.namespace}`",
            )
            if queued
            else f"Check that the controller responsible for removing {reason} is running, and what it is waiting for."
        )
        yield build_workload_finding(
            Cause.RECONCILIATION_PAUSED,
            workload,
            blocked,
            confidence=estimate(Basis.OBSERVED, impact=waited >= _STUCK_AFTER and not queued),
            summary=f"{reason} has blocked pod {fields.name(blocked[0])} for {waited // timedelta(minutes=1)} min",
            evidence=[citing.cite_object(blocked[0], "spec.schedulingGates[0].name")],
            facts={
                "reason": reason,
                "remedy": remedy,
                "avoid": "adding nodes or deleting the pod: its replacement gets the same gate",
            },
        )
