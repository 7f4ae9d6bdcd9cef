"""Deprecated predicates about revisions and their pods."""

from __future__ import annotations

from incident_agents.diagnosis.symptoms.probe_details import FailingProbe
from incident_commander.evidence._workloads.revisions import RevisionHistory
from incident_commander.evidence.kube.owners import Objects
from incident_commander.evidence.kube.pod_history import has_lost_readiness
from incident_commander.ports import Object


def was_never_ready(workload: Object, related: Objects) -> bool:
    """Return True if no pod has been ready since the template was last edited."""
    return RevisionHistory(workload, related).is_unused


def was_ready(failing: FailingProbe) -> bool:
    """Return True if the running container was ready earlier."""
    return has_lost_readiness(failing.pod, failing.container)
