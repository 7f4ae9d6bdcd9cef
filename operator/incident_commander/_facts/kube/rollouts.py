"""How far a workload has rolled out, according to its controller's status. Pure."""

from typing import NamedTuple

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.cache import cached_per_version


class ReplicaCounts(NamedTuple):
    """A workload's pod counts. ``updated`` pods have the current template."""

    desired: int
    total: int
    updated: int
    ready: int
    available: int


def count_replicas(workload: Object) -> ReplicaCounts:
    """Return a workload's pod counts."""
    if workload.get("kind") == "DaemonSet":
        return count_daemons(workload)
    return ReplicaCounts(
        desired=desired_pods(workload),
        total=count(workload, "replicas", "updatedReplicas", "readyReplicas", "availableReplicas"),
        updated=count(workload, "updatedReplicas", "replicas", "readyReplicas", "availableReplicas"),
        ready=count(workload, "readyReplicas", "availableReplicas"),
        available=count(workload, "availableReplicas", "readyReplicas"),
    )


def count_daemons(daemon_set: Object) -> ReplicaCounts:
    """Return the counts of a DaemonSet."""
    return ReplicaCounts(
        desired=count(daemon_set, "desiredNumberScheduled"),
        total=count(daemon_set, "currentNumberScheduled", "numberReady", "numberAvailable"),
        updated=count(daemon_set, "updatedNumberScheduled", "numberReady", "numberAvailable"),
        ready=count(daemon_set, "numberReady", "numberAvailable"),
        available=count(daemon_set, "numberAvailable", "numberReady"),
    )


def desired_pods(workload: Object) -> int:
    """Return the workload's desired number of pods."""
    if fields.text(workload, "kind") == "DaemonSet":
        return fields.integer(workload, "status", "desiredNumberScheduled") or 0
    replicas = fields.integer(workload, "spec", "replicas")
    return 1 if replicas is None else replicas


def ready_pods(workload: Object) -> int:
    """Return the number of ready pods in the workload's status."""
    counter = "numberReady" if fields.text(workload, "kind") == "DaemonSet" else "readyReplicas"
    return fields.integer(workload, "status", counter) or 0


@cached_per_version
def is_fully_rolled_out(workload: Object) -> bool:
    """Return True only if the status shows exactly the desired pods, all available and with the current template.

    Unlike ``WorkloadHealth.rollout_complete``, this rejects old pods that a partition or ``OnDelete`` retains.
    """
    if is_status_abridged(workload) or not is_generation_observed(workload):
        return False
    counts = count_replicas(workload)
    return counts.desired == counts.total == counts.updated == counts.available


def is_generation_observed(workload: Object) -> bool:
    """Return True if the workload's controller has processed its current spec."""
    observed = fields.integer(workload, "status", "observedGeneration") or 0
    return observed >= (fields.integer(workload, "metadata", "generation") or 0)


def count(obj: Object, field: str, *instead: str) -> int:
    """Return a status counter, or 0 since the API server omits zeros. An abridged status falls back to ``instead``."""
    names = (field, *instead) if is_status_abridged(obj) else (field,)
    return next((n for name in names if (n := fields.integer(obj, "status", name)) is not None), 0)


def is_status_abridged(obj: Object) -> bool:
    """Return True if a recording omitted parts of a workload's status.

    Controllers always write ``observedGeneration`` along with any non-zero counter.
    """
    status = fields.mapping(obj, "status")
    counted = any(isinstance(value, int) and value > 0 for value in status.values())
    return counted and fields.integer(status, "observedGeneration") is None
