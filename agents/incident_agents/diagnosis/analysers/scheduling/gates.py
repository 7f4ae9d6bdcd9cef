"""A scheduling gate holds pods back: no scheduler looks at them until whoever set it takes it away.

https://kubernetes.io/docs/concepts/scheduling-eviction/pod-scheduling-readiness/
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields

_LONG = timedelta(minutes=10)
_FORGOTTEN, _USUAL = 78, 40
_QUEUE = "kueue.x-k8s.io/"
"""To wait behind it for hours is what a queue is for: https://kueue.sigs.k8s.io/docs/tasks/run/plain_pods/"""


def gated(case: Case) -> Iterator[Finding]:
    """One finding for each workload with such pods."""
    for workload in case.workloads:
        held = [pod for pod in case.sick_of(workload) if fields.items(pod, "spec", "schedulingGates")]
        if not held:
            continue
        gates = [fields.text(gate, "name") for gate in fields.items(held[0], "spec", "schedulingGates")]
        reason = f"scheduling gate {', '.join(gates)}"
        waited = case.now - (fields.created(held[0]) or case.now)
        queued = any(gate.startswith(_QUEUE) for gate in gates)
        remedy = (
            Remedy(
                explanation="It waits for its turn;",
                action=f"its Workload says for what: kubectl describe workloads -n {workload.namespace}",
            )
            if queued
            else f"See whether the controller that sets {reason} runs, and what it waits for: it takes the gate away."
        )
        yield of_workload(
            Cause.RECONCILIATION_PAUSED,
            workload,
            held,
            confidence=_FORGOTTEN if waited >= _LONG and not queued else _USUAL,
            summary=f"{reason} holds pod {fields.name(held[0])} back, for {waited // timedelta(minutes=1)} min now",
            evidence=[citing.of_object(held[0], "spec.schedulingGates[0].name")],
            facts={
                "reason": reason,
                "remedy": remedy,
                "avoid": "more nodes, or deleting the pod: the next has it too",
            },
        )
