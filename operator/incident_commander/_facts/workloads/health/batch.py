"""Health checks for bare pods, Jobs and CronJobs."""

from dataclasses import replace
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import Objects, owns
from incident_commander._facts.kube.rollouts import count
from incident_commander._facts.workloads.health.state import WorkloadHealth, describe
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef


def check_pod(target: TargetRef, obj: Object, objects: Objects, since: datetime | None) -> WorkloadHealth:
    """Check that a pod is ready or has succeeded. The Failed phase is permanent."""
    phase, is_ready = pods.phase(obj), pods.is_ready(obj)
    problems = tuple(pods.find_container_problems(obj))
    restarts = pods.count_restarts_since(obj, since) if since is not None else None
    health = WorkloadHealth(
        target,
        exists=True,
        healthy=False,
        reason=phase or "NoStatus",
        message=describe(problems) or f"phase {phase or 'not reported'}",
        failed=phase == "Failed",
        desired=1,
        ready=int(is_ready),
        problems=problems,
        restarts=restarts,
    )
    if pods.is_terminating(obj):
        return replace(health, healthy=None, reason="Terminating", message="the pod is being deleted")
    if phase in ("", "Unknown"):
        return replace(health, healthy=None)
    if phase == "Succeeded":
        return replace(health, healthy=True, reason="Completed", message="all containers exited with code 0")
    if restarts:
        return replace(
            health, reason="ContainersRestarted", message=f"containers terminated since {since:%H:%M:%S}Z: {restarts}"
        )
    if is_ready and not problems:
        return replace(health, healthy=True, reason="Ready", message="running and ready")
    return health


def check_job(target: TargetRef, obj: Object, objects: Objects, since: datetime | None) -> WorkloadHealth:
    """Check a Job's outcome. The health of a running Job is unknown unless its pods fail."""
    wanted = fields.integer(obj, "spec", "completions") or 1
    health = WorkloadHealth(
        target,
        exists=True,
        healthy=None,
        reason="Running",
        message=f"{count(obj, 'succeeded')} of {wanted} completions, {count(obj, 'failed')} failed pods",
        desired=wanted,
        ready=fields.integer(obj, "status", "ready"),
    )
    failed = fields.condition(obj, "Failed")
    if failed.get("status") == "True":
        message = fields.text(failed, "message") or "the Job has failed"
        if since is not None and (finished_at(obj) or since) < since:
            return replace(health, reason="FailedEarlier", message=f"the Job failed before the change: {message}")
        return replace(
            health, healthy=False, failed=True, reason=fields.text(failed, "reason") or "Failed", message=message
        )
    if fields.condition(obj, "Complete").get("status") == "True":
        return replace(health, healthy=True, reason="Completed")
    if fields.flag(obj, "spec", "suspend"):
        return replace(health, reason="Suspended", message="the Job is suspended")
    if kinds.POD.resource not in objects:
        return replace(health, reason="PodsNotObserved")
    active = [p for p in list_pods(obj, objects) if not pods.is_terminating(p) and not pods.is_finished(p)]
    problems = tuple(t for p in active for t in pods.find_container_problems(p) if t.reason != "NotReady")
    if problems or count(obj, "failed"):
        message = describe(problems) or health.message
        return replace(health, healthy=False, reason="PodsFail", message=message, problems=problems)
    return health


def check_cron_job(target: TargetRef, obj: Object, objects: Objects, since: datetime | None) -> WorkloadHealth:
    """Check a CronJob by its last finished Job. A suspended CronJob without active Jobs is healthy.

    Health is unknown while a manually triggered Job runs. With ``since``, Jobs scheduled earlier and manual Jobs that
    finished earlier are ignored.
    """
    health = WorkloadHealth(target, exists=True, healthy=None, reason="NoFinishedJob", message="no Job has finished")
    active = len(fields.items(obj, "status", "active"))
    if fields.flag(obj, "spec", "suspend"):
        healthy = True if active == 0 else None
        return replace(health, healthy=healthy, reason="Suspended", message=f"suspended, {active} Jobs still active")
    if kinds.JOB.resource not in objects:
        return replace(health, reason="NotObserved", message="its Jobs could not be read")
    jobs = [j for j in objects[kinds.JOB.resource] if owns(obj, j) or _is_manual_run(obj, j)]
    manual_job = next((j for j in jobs if _is_manual_run(obj, j) and finished_at(j) is None), None)
    if manual_job is not None:
        return replace(health, reason="JobRunning", message=f"Job {fields.name(manual_job)} has not finished")
    if since is not None:
        times = ((finished_at(j) if _is_manual_run(obj, j) else fields.created(j), j) for j in jobs)
        jobs = [j for at, j in times if at is None or at >= since]
    finished = [(at, j) for j in jobs if (at := finished_at(j)) is not None]
    if not finished:
        return health
    at, last = max(finished, key=lambda pair: pair[0])
    failures = [job for _, job in finished if fields.condition(job, "Failed").get("status") == "True"]
    failed = last in failures
    if since is not None and failures and not failed:
        message = f"its last Job completed, but {fields.name(failures[-1])} has failed since the change"
        return replace(health, reason="SomeJobsFailed", message=message)
    message = f"its last Job {fields.name(last)} {'failed' if failed else 'completed'} at {at:%Y-%m-%dT%H:%M:%S}Z"
    return replace(
        health, healthy=not failed, reason="LastJobFailed" if failed else "LastJobCompleted", message=message
    )


def _is_manual_run(cron_job: Object, job: Object) -> bool:
    """Return True if the Job was triggered manually: the CronJob owns it but is not its controller."""
    uid = fields.text(cron_job, "metadata", "uid")
    return bool(uid) and any(
        fields.text(owner, "uid") == uid and not fields.flag(owner, "controller")
        for owner in fields.items(job, "metadata", "ownerReferences")
    )


def finished_at(job: Object) -> datetime | None:
    """Return when a Job completed or failed, or None if it has not finished."""
    for type_ in ("Complete", "Failed"):
        condition = fields.condition(job, type_)
        if condition.get("status") == "True":
            return fields.moment(condition, "lastTransitionTime") or fields.moment(job, "status", "completionTime")
    return None
