"""Assess a workload's health from its status and pods, for verification and guards. None means not observed."""

from collections.abc import Callable
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.owners import find
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.workloads.health import batch, custom, infrastructure, rollouts
from incident_commander._facts.workloads.health.batch import finished_at
from incident_commander._facts.workloads.health.infrastructure import PRESSURES, ready_endpoints
from incident_commander._facts.workloads.health.state import WorkloadHealth
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef

__all__ = ["PRESSURES", "WorkloadHealth", "assess_workload_health", "finished_at", "ready_endpoints"]


def assess_workload_health(target: TargetRef, objects: Objects, *, since: datetime | None = None) -> WorkloadHealth:
    """Assess the target's health from ``objects``, which is keyed by ``Kind.resource``.

    With ``since``, any container termination at or after that time makes the workload unhealthy, because a
    crash-looping container can be ready between crashes. Terminating and evicted pods are ignored, as are pods of older
    revisions once the rollout is complete.
    """
    kind = kinds.find_kind(target.api_version, target.kind)
    check = _HEALTH_CHECKS.get(target.kind)
    if kind is None and (kind := kinds.custom_kind(target.api_version, target.kind)) is not None:
        check = custom.check_resource
    if kind is None or check is None:
        return WorkloadHealth(target, None, None, "KindNotJudged", f"health checks do not support kind {target.kind}")
    if kind.resource not in objects:
        return WorkloadHealth(target, None, None, "NotObserved", f"{kind.plural} could not be read")
    obj = find(objects, kind, target.namespace, target.name)
    if obj is None:
        return WorkloadHealth(target, False, False, "NotFound", f"{target} does not exist")
    uid = fields.text(obj, "metadata", "uid")
    if target.uid and uid and uid != target.uid:
        message = f"{target} was replaced: UID {uid}, expected {target.uid}"
        return WorkloadHealth(target, False, False, "Replaced", message)
    if "status" not in obj and target.kind in _ROLLOUT_KINDS:
        return WorkloadHealth(target, True, None, "StatusNotObserved", f"{target} was read without its status")
    return check(target, obj, objects, since)


_ROLLOUT_KINDS = ("Deployment", "ReplicaSet", "StatefulSet", "DaemonSet")
"""Kinds that the API server always returns with a status. Without one, the object is only a manifest."""
_HEALTH_CHECKS: dict[str, Callable[[TargetRef, Object, Objects, datetime | None], WorkloadHealth]] = {
    "Deployment": rollouts.check_deployment,
    "ReplicaSet": rollouts.check_replica_set,
    "StatefulSet": rollouts.check_stateful_set,
    "DaemonSet": rollouts.check_daemon_set,
    "Rollout": custom.check_rollout,
    "Pod": batch.check_pod,
    "Job": batch.check_job,
    "CronJob": batch.check_cron_job,
    "Node": infrastructure.check_node,
    "PersistentVolumeClaim": infrastructure.check_claim,
    "HorizontalPodAutoscaler": infrastructure.check_hpa,
    "Service": infrastructure.check_service,
    "PodDisruptionBudget": infrastructure.check_budget,
}
