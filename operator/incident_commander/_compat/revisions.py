"""Deprecated predicates about revisions and their pods."""

from __future__ import annotations

from incident_agents._diagnosis.symptoms.probe_details import FailingProbe
from incident_commander._core.ports import Object
from incident_commander._facts.kube.owners import Objects
from incident_commander._facts.workloads.pod_history import has_lost_readiness
from incident_commander._facts.workloads.revisions import RevisionHistory


def was_never_ready(workload: Object, related: Objects) -> bool:
    """Return True if no pod has been ready since the template was last edited."""
    return RevisionHistory(workload, related).is_unused


def was_ready(failing: FailingProbe) -> bool:
    """Return True if the running container was ready earlier."""
    return has_lost_readiness(failing.pod, failing.container)
