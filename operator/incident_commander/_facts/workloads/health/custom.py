"""Health checks for custom resources, based on their status and pods.

Conditions follow the kstatus convention:
https://github.com/kubernetes-sigs/cli-utils/blob/master/pkg/kstatus/README.md
"""

from dataclasses import replace
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import ROLLOUT_HASH, Objects
from incident_commander._facts.workloads.health.state import WorkloadHealth, describe
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef

CANARY_RETAINED = "CanaryRetained"
_HEALTHY_CONDITIONS = ("Ready", "Available", "Healthy", "Succeeded")
_FAILURE_CONDITIONS = ("NotReady", "Stalled", "Degraded", "Failed", "Failure", "Error", "InvalidSpec", "Fallback")
"""Condition types that indicate a failure when True."""
_FAILED_PHASES = ("degraded", "failed", "error", "unhealthy")
"""Phases, in lower case."""


def find_status_failure(obj: Object) -> tuple[str, str, str] | None:
    """Return the field path, reason and message of a failure in a resource's status, or None."""
    phase = fields.text(obj, "status", "phase") or fields.text(obj, "status", "state")
    detail = fields.text(obj, "status", "message") or fields.text(obj, "status", "phaseReason")
    for n, condition in enumerate(fields.items(obj, "status", "conditions")):
        type_, status = fields.text(condition, "type"), fields.text(condition, "status")
        bad = (type_ in _HEALTHY_CONDITIONS and status == "False") or (
            type_ in _FAILURE_CONDITIONS and status == "True"
        )
        if bad:
            reason = fields.text(condition, "reason") or type_
            message = fields.text(condition, "message") or f"{type_} is {status}"
            return f"status.conditions[{n}].message", reason, f"{message} ({phase}: {detail})" if detail else message
    return ("status.phase", phase, detail or f"phase {phase}") if phase.lower() in _FAILED_PHASES else None


def check_resource(target: TargetRef, obj: Object, objects: Objects, since: datetime | None) -> WorkloadHealth:
    """Check that a custom resource's pods are ready and its status reports no failure.

    ``objects`` must contain only this resource's pods, since ownership is not checked here.
    """
    members = [p for p in objects.get(kinds.POD.resource, ()) if not pods.is_terminating(p) and not pods.is_finished(p)]
    problems = tuple(problem for pod in members for problem in pods.find_container_problems(pod))
    ready = sum(map(pods.is_ready, members))
    health = WorkloadHealth(
        target,
        exists=True,
        healthy=None,
        reason="NoStatus",
        message="no status or pods were found",
        desired=fields.integer(obj, "spec", "replicas"),
        ready=ready,
        problems=problems,
    )
    if problems:
        return replace(health, healthy=False, reason="ContainersNotWell", message=describe(problems))
    if (failure := find_status_failure(obj)) is not None:
        return replace(health, healthy=False, reason=failure[1], message=failure[2])
    if members:
        message = f"{ready} of {len(members)} pods are ready"
        return replace(health, healthy=ready == len(members), reason="Pods", message=message)
    return (
        replace(health, healthy=True, reason="Ready", message="its status reports no failure")
        if fields.mapping(obj, "status")
        else health
    )


def check_rollout(target: TargetRef, obj: Object, objects: Objects, since: datetime | None) -> WorkloadHealth:
    """Check an Argo Rollout. With ``since``, its pods decide, because an aborted Rollout stays Degraded."""
    members = [pod for pod in list_pods(obj, objects) if not pods.is_terminating(pod) and not pods.is_finished(pod)]
    own = {kinds.POD.resource: members}
    has_failed = fields.text(obj, "status", "phase") == "Degraded" and not fields.flag(obj, "status", "abort")
    if since is None or has_failed:
        return check_resource(target, obj, own, since)
    if kinds.POD.resource not in objects:
        return WorkloadHealth(target, True, None, "PodsNotObserved", "its pods could not be read")
    members = [pod for pod in members if not _is_retained_canary(pod, obj)]
    health = check_resource(target, {**obj, "status": {}}, {kinds.POD.resource: members}, since)
    desired = 1 if health.desired is None else health.desired
    serving = sum(pods.is_ready(pod) and not _awaits_replacement(pod, obj) for pod in members)
    restarts = sum(pods.count_restarts_since(pod, since) for pod in members)
    health = replace(health, restarts=restarts, rollout_complete=serving >= desired)
    if health.healthy is not False and serving < desired:
        return replace(
            health, healthy=False, reason="RolloutIncomplete", message=f"{serving} of {desired} pods updated"
        )
    if health.healthy and restarts:
        message = f"{restarts} containers terminated since {since:%H:%M:%S}Z"
        return replace(health, healthy=False, reason="ContainersRestarted", message=message)
    if health.healthy and len(members) < len(own[kinds.POD.resource]):
        message = "abortScaleDownDelaySeconds retains the aborted pods without traffic, so revert or fix the release"
        return replace(health, reason=CANARY_RETAINED, message=f"{health.message}; {message}")
    return health


def _is_retained_canary(pod: Object, rollout: Object) -> bool:
    """Return True for an aborted canary pod without traffic, which ``abortScaleDownDelaySeconds`` keeps running."""
    status, stable = fields.mapping(rollout, "status"), fields.text(rollout, "status", "stableRS")
    if not status.get("abort") or fields.text(pod, "metadata", "labels", ROLLOUT_HASH) == stable:
        return False
    if fields.mapping(rollout, "spec", "strategy", "canary", "trafficRouting"):
        return fields.integer(status, "canary", "weights", "canary", "weight") == 0
    return bool(stable) and fields.text(status, "blueGreen", "activeSelector") == stable


def _awaits_replacement(pod: Object, rollout: Object) -> bool:
    """Return True for a canary pod of an aborted Rollout, or a pod from before a requested restart."""
    is_canary = fields.text(pod, "metadata", "labels", ROLLOUT_HASH) != fields.text(rollout, "status", "stableRS")
    created, restart = fields.created(pod), fields.moment(rollout, "spec", "restartAt")
    return bool((is_canary and fields.flag(rollout, "status", "abort")) or (created and restart and created < restart))
