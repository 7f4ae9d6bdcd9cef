"""Health checks for Deployments, ReplicaSets, StatefulSets and DaemonSets.

Completion follows ``kubectl rollout status`` (kubectl ``pkg/polymorphichelpers/rollout_status.go``).
"""

from dataclasses import replace
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.kube.revisions import is_in_newest_revision, list_revisions
from incident_commander._facts.kube.rollouts import (
    count,
    count_daemons,
    count_replicas,
    is_generation_observed,
    is_status_abridged,
)
from incident_commander._facts.workloads.health.crashing import MAX_RECORDING_DELAY
from incident_commander._facts.workloads.health.state import WorkloadHealth, describe
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef


def _check_pods(
    health: WorkloadHealth, obj: Object, objects: Objects, since: datetime | None, complete_message: str
) -> WorkloadHealth:
    """Combine the health derived from a workload's status with the state of its pods."""
    if not is_generation_observed(obj) and not is_status_abridged(obj):
        generation, observed = fields.integer(obj, "metadata", "generation"), count(obj, "observedGeneration")
        message = f"the controller has seen generation {observed} of {generation}"
        return replace(health, healthy=None, rollout_complete=False, reason="GenerationNotObserved", message=message)
    if kinds.POD.resource not in objects:
        message = f"{complete_message}; its pods could not be read"
        healthy = None if health.rollout_complete else health.healthy
        return replace(health, healthy=healthy, reason="PodsNotObserved", message=message)
    current = _current_pods(obj, objects, health.rollout_complete is True)
    problems = tuple(problem for pod in current for problem in pods.find_container_problems(pod))
    restarts = sum(pods.count_restarts_since(pod, since) for pod in current) if since is not None else None
    health = replace(health, problems=problems, restarts=restarts)
    if health.failed:
        return health
    if summary := describe(problems):
        return replace(health, healthy=False, reason="ContainersNotWell", message=summary)
    if not health.rollout_complete:
        return replace(health, healthy=False, reason=health.reason or "RolloutIncomplete")
    if restarts:
        message = f"{restarts} containers terminated since {since:%H:%M:%S}Z"
        return replace(health, healthy=False, reason="ContainersRestarted", message=message)
    return replace(health, healthy=True, reason="Healthy", message=complete_message)


def _current_pods(obj: Object, objects: Objects, rolled_out: bool) -> list[Object]:
    """Return the workload's live pods, excluding those of older revisions once the rollout is complete."""
    known = list_revisions(obj, objects)
    alive = [pod for pod in list_pods(obj, objects) if not pods.is_terminating(pod) and not pods.is_finished(pod)]
    return [pod for pod in alive if not rolled_out or is_in_newest_revision(pod, obj, known) is not False]


def _health_from_counts(target: TargetRef, message: str, *, desired: int, ready: int, complete: bool) -> WorkloadHealth:
    """Build a result from replica counts. It stays unhealthy until the pods have been checked."""
    return WorkloadHealth(target, True, False, "", message, desired=desired, ready=ready, rollout_complete=complete)


def check_deployment(target: TargetRef, obj: Object, objects: Objects, since: datetime | None) -> WorkloadHealth:
    """Check that a Deployment is fully rolled out and available, with healthy pods."""
    desired, total, updated, ready, available = count_replicas(obj)
    complete = updated >= desired and total <= updated and available >= updated
    message = f"{available} of {desired} replicas available, {updated} updated, {total - updated} old"
    health = _health_from_counts(target, message, desired=desired, ready=ready, complete=complete)
    if _has_exceeded_deadline(obj, since):
        health = replace(health, failed=True, reason="ProgressDeadlineExceeded", rollout_complete=False)
    return _check_pods(health, obj, objects, since, f"{available} of {desired} replicas available, rollout complete")


def _has_exceeded_deadline(deployment: Object, since: datetime | None) -> bool:
    """Return True if the rollout timed out. With ``since``, the whole deadline must have elapsed after that time."""
    condition = fields.condition(deployment, "Progressing")
    if condition.get("status") != "False" or condition.get("reason") != "ProgressDeadlineExceeded":
        return False
    deadline = timedelta(seconds=fields.integer(deployment, "spec", "progressDeadlineSeconds") or 600)
    exceeded_at = fields.moment(condition, "lastUpdateTime") or fields.moment(condition, "lastTransitionTime")
    return since is None or (exceeded_at is not None and exceeded_at - deadline >= since - MAX_RECORDING_DELAY)


def check_replica_set(target: TargetRef, obj: Object, objects: Objects, since: datetime | None) -> WorkloadHealth:
    """Check that all replicas of a ReplicaSet are available and healthy."""
    desired, total, _, ready, available = count_replicas(obj)
    complete = total == desired and available >= desired
    message = f"{available} of {desired} replicas available"
    health = _health_from_counts(target, message, desired=desired, ready=ready, complete=complete)
    return _check_pods(health, obj, objects, since, message)


def check_stateful_set(target: TargetRef, obj: Object, objects: Objects, since: datetime | None) -> WorkloadHealth:
    """Check that a StatefulSet is updated down to its partition, with all replicas ready and healthy."""
    desired, _, updated, ready, _ = count_replicas(obj)
    # Without updateRevision, assume that every ready replica is up to date.
    updated = updated if fields.text(obj, "status", "updateRevision") else ready
    available = fields.integer(obj, "status", "availableReplicas")
    available = ready if available is None else available
    rolling = fields.text(obj, "spec", "updateStrategy", "type") != "OnDelete"
    partition = fields.integer(obj, "spec", "updateStrategy", "rollingUpdate", "partition") or 0
    to_update = max(0, desired - partition) if rolling else 0
    # The revisions are equal when no update is in progress, and both empty in synthetic statuses.
    same_revision = fields.text(obj, "status", "updateRevision") == fields.text(obj, "status", "currentRevision")
    complete = ready >= desired and available >= desired and (same_revision or updated >= to_update)
    message = f"{available} of {desired} replicas available, {updated} of {to_update} updated"
    health = _health_from_counts(target, message, desired=desired, ready=ready, complete=complete)
    return _check_pods(health, obj, objects, since, f"{available} of {desired} replicas available, rollout complete")


def check_daemon_set(target: TargetRef, obj: Object, objects: Objects, since: datetime | None) -> WorkloadHealth:
    """Check that a DaemonSet has a healthy, available pod on every eligible node."""
    desired, _, updated, ready, available = count_daemons(obj)
    rolling = fields.text(obj, "spec", "updateStrategy", "type") != "OnDelete"
    complete = available >= desired and (updated >= desired or not rolling)
    message = f"{available} of {desired} pods available, {updated} updated"
    health = _health_from_counts(target, message, desired=desired, ready=ready, complete=complete)
    return _check_pods(health, obj, objects, since, f"{available} of {desired} pods available, rollout complete")
