"""Read the result and the log of a custom fix's Job."""

from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime, timedelta

from incident_commander._core.ports import Cluster, Object, Propagation
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.redaction.settings import mask_free_text
from incident_commander._facts.snapshot.echoes import hide_container_secrets
from incident_commander._fixes.actions.send import fetch_object
from incident_commander._fixes.actions.write import Address
from incident_commander.api import kinds
from incident_commander.api.jobs import MAX_JOB_TEXT_LENGTH, JobResult, JobRun
from incident_commander.errors import ClusterError, Conflict, LogsUnavailable, NotFound

_GRACE_PERIOD = timedelta(seconds=60)
"""How long a create request may be in flight, and the Job controller may take to enforce a deadline."""
_LOG_CAPTURE_LEAD = timedelta(seconds=10)
"""The log is saved this long before the deadline, at which Kubernetes deletes the pod."""
_START_TIME = timedelta(seconds=30)
"""How long a pod may take to start before the reason is recorded."""
_RUNNING = "is running"
_MAX_LOG_LINES = 20
_SIGNAL_EXIT_CODES = range(129, 193)


async def follow_run(cluster: Cluster, namespace: str, run: JobRun, deadline: datetime, now: datetime) -> JobRun:
    """Return the run's current state, and delete a Job that outlives its deadline. Raises ``ClusterError``."""
    job = await fetch_object(cluster, Address(kinds.JOB, namespace, run.name))
    uid = fields.text(job, "metadata", "uid")
    if job is None and run.uid is None and now < run.started_at + _GRACE_PERIOD:
        return run
    if job is None or run.uid not in (None, uid):
        detail = "was deleted" if run.uid else "was either never created or deleted"
        return run.model_copy(update={"result": JobResult.UNKNOWN, "detail": detail})
    run = run.model_copy(update={"uid": uid})
    listed = await cluster.list(kinds.POD, namespace, labels=f"batch.kubernetes.io/job-name={run.name}")
    pods = [p for p in listed if any(o.get("uid") == uid for o in fields.items(p, "metadata", "ownerReferences"))]
    container = job["spec"]["template"]["spec"]["containers"][0]
    code = _find_exit_code(pods, container["name"])
    # An injected sidecar keeps the Job active after the command has exited.
    has_sidecar = any(len(fields.items(pod, "spec", "containers")) > 1 for pod in pods)
    is_finished = _has_condition(job, "Complete") or _has_condition(job, "Failed") or (has_sidecar and code is not None)
    if not is_finished and now < deadline - _LOG_CAPTURE_LEAD:
        return (
            run if now < run.started_at + _START_TIME else run.model_copy(update={"detail": _describe_progress(pods)})
        )
    if pods and (is_finished or not run.log):
        run = run.model_copy(update={"log": await _read_log(cluster, pods[0], container)})
    if not is_finished:
        if now < deadline + _GRACE_PERIOD:
            return run
        with suppress(NotFound, Conflict):
            await cluster.delete(kinds.JOB, namespace, run.name, uid=uid, propagation=Propagation.BACKGROUND)
    result, detail = _classify_job(job, code, run.detail)
    return run.model_copy(update={"result": result, "detail": detail})


def _classify_job(job: Object, code: int | None, progress: str) -> tuple[JobResult, str]:
    """Classify a finished or overdue Job. Only a process that exited by itself has a known result."""
    failure = fields.condition(job, "Failed").get("reason")
    if _has_condition(job, "Complete") or (code == 0 and failure is None):
        return JobResult.SUCCEEDED, "succeeded"
    if failure == "DeadlineExceeded" or (failure is None and code is None):
        return JobResult.UNKNOWN, "exceeded its deadline" + (
            "" if progress == _RUNNING else f" (last state: {progress})"
        )
    if code:
        return JobResult.UNKNOWN if code in _SIGNAL_EXIT_CODES else JobResult.FAILED, f"exited with code {code}"
    return JobResult.UNKNOWN, "lost its pod before the command finished"


def _find_exit_code(pods: Sequence[Object], container: str) -> int | None:
    """Return the container's exit code, unless it is still running or its pod was disrupted."""
    for pod in pods:
        if _has_condition(pod, "DisruptionTarget") or fields.text(pod, "metadata", "deletionTimestamp"):
            continue
        for status in fields.items(pod, "status", "containerStatuses"):
            if status.get("name") == container:
                return fields.integer(status, "state", "terminated", "exitCode")
    return None


def _describe_progress(pods: Sequence[Object]) -> str:
    if not pods:
        return "has no pod; check its Events for a ResourceQuota or admission error"
    statuses = fields.items(pods[0], "status", "containerStatuses")
    reasons = [fields.condition(pods[0], "PodScheduled").get("reason")]
    reasons += (fields.text(status, "state", "waiting", "reason") for status in statuses)
    return next((f"has a pending pod: {reason}" for reason in reasons if reason), _RUNNING)


def _has_condition(obj: Object, name: str) -> bool:
    return fields.condition(obj, name).get("status") == "True"


async def _read_log(cluster: Cluster, pod: Object, container: Object) -> str:
    """Return the end of the log. It is redacted before it is cut, because a credential may span lines."""
    try:
        text = await cluster.logs(fields.namespace(pod), fields.name(pod), container["name"], limit_bytes=32_768)
    except (ClusterError, LogsUnavailable) as error:
        text = f"(the log is unavailable: {error})"
    text = redact(hide_container_secrets(text, container))
    lines = (mask_free_text("", line) for line in text.splitlines()[-_MAX_LOG_LINES:])
    return "\n".join("".join(c if c.isprintable() else " " for c in line) for line in lines)[-MAX_JOB_TEXT_LENGTH:]
