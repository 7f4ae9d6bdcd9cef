"""Read the result and the log of a custom fix's Job."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime, timedelta

from incident_commander.actions.send import fetch_object
from incident_commander.actions.write import Address
from incident_commander.api import kinds
from incident_commander.api._jobs import MAX_JOB_TEXT_LENGTH, JobResult, JobRun
from incident_commander.errors import ClusterError, Conflict, LogsUnavailable, NotFound
from incident_commander.evidence.kube import fields
from incident_commander.evidence.redaction.echoes import hide_container_secrets
from incident_commander.evidence.redaction.outbound import redact
from incident_commander.evidence.redaction.settings import mask_free_text
from incident_commander.ports import Cluster, Object, Propagation

_GRACE_PERIOD = timedelta(seconds=60)
"""How long a create request may be in flight, and the Job controller may take to enforce a deadline."""
_LOG_CAPTURE_LEAD = timedelta(seconds=10)
"""The log is saved this long before the deadline, at which Kubernetes deletes the pod."""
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
    is_finished = _has_condition(job, "Complete") or _has_condition(job, "Failed")
    if not is_finished and now < deadline - _LOG_CAPTURE_LEAD:
        return run
    listed = await cluster.list(kinds.POD, namespace, labels=f"batch.kubernetes.io/job-name={run.name}")
    pods = [p for p in listed if any(o.get("uid") == uid for o in fields.items(p, "metadata", "ownerReferences"))]
    container = job["spec"]["template"]["spec"]["containers"][0]
    if pods and (is_finished or not run.log):
        run = run.model_copy(update={"log": await _read_log(cluster, pods[0], container)})
    if not is_finished:
        if now < deadline + _GRACE_PERIOD:
            return run
        with suppress(NotFound, Conflict):
            await cluster.delete(kinds.JOB, namespace, run.name, uid=uid, propagation=Propagation.BACKGROUND)
    result, detail = _classify_job(job, pods, container["name"])
    return run.model_copy(update={"result": result, "detail": detail})


def _classify_job(job: Object, pods: Sequence[Object], container: str) -> tuple[JobResult, str]:
    """Classify a finished or overdue Job. Only a process that exited by itself has a known result."""
    if _has_condition(job, "Complete"):
        return JobResult.SUCCEEDED, "succeeded"
    if fields.condition(job, "Failed").get("reason") in (None, "DeadlineExceeded"):
        return JobResult.UNKNOWN, "exceeded its deadline"
    for pod in pods:
        if _has_condition(pod, "DisruptionTarget") or fields.text(pod, "metadata", "deletionTimestamp"):
            continue
        for status in fields.items(pod, "status", "containerStatuses"):
            if status.get("name") == container and (code := fields.integer(status, "state", "terminated", "exitCode")):
                return JobResult.UNKNOWN if code in _SIGNAL_EXIT_CODES else JobResult.FAILED, f"exited with code {code}"
    return JobResult.UNKNOWN, "lost its pod before the command finished"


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
