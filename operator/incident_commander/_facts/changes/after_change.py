"""Drop evidence that predates a change, so that a fixed cause is not diagnosed again from old symptoms."""

from dataclasses import replace
from datetime import datetime
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.times import find_time
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.snapshot.evidence import Evidence, Log, QueryResult
from incident_commander._facts.workloads.health.batch import finished_at
from incident_commander.api import kinds

_STATUSES = ("initContainerStatuses", "containerStatuses")


def filter_evidence_since(evidence: Evidence, moment: datetime) -> Evidence:
    """Return the current objects with only the events, terminations, log lines and samples since ``moment``.

    Jobs and pods that had already finished are dropped. A log line without a timestamp is treated as old unless its
    container started later.
    """
    objects = dict(evidence.objects)
    if evidence.was_collected(kinds.EVENT):
        objects[kinds.EVENT.resource] = [e for e in evidence.list_objects(kinds.EVENT) if _occurred_since(e, moment)]
    if evidence.was_collected(kinds.POD):
        remaining = (pod for pod in evidence.list_objects(kinds.POD) if not _finished_before(pod, moment))
        objects[kinds.POD.resource] = [_clear_old_terminations(pod, moment) for pod in remaining]
    if evidence.was_collected(kinds.JOB):
        finish_times = [(finished_at(job), job) for job in evidence.list_objects(kinds.JOB)]
        objects[kinds.JOB.resource] = [job for end, job in finish_times if end is None or end >= moment]
    return replace(
        evidence,
        since=moment,
        objects=objects,
        baseline_logs=(),
        symptoms=(),
        spans=[span for span in evidence.spans if span.start >= moment.timestamp()],
        logs=[recent for log in evidence.logs if (recent := _trim_log(evidence, log, moment)) is not None],
        metrics={name: _trim_samples(measured, moment) for name, measured in evidence.metrics.items()},
    )


def _occurred_since(event: Object, moment: datetime) -> bool:
    at = fields.parse_moment(event_time(event))
    return at is not None and at >= moment


def _finished_before(pod: Object, moment: datetime) -> bool:
    ends = [fields.moment(c.status, "state", "terminated", "finishedAt") for c in pods.containers(pod) if c.status]
    return pods.is_finished(pod) and all(end is not None and end < moment for end in ends)


def _clear_old_terminations(pod: Object, moment: datetime) -> Object:
    """Return the pod without container terminations from before ``moment``."""
    status = fields.mapping(pod, "status")
    changed = {
        name: [_clear_last_state(entry, moment) for entry in entries]
        for name in _STATUSES
        if (entries := status.get(name))
    }
    return {**pod, "status": {**status, **changed}} if changed else pod


def _clear_last_state(status: Any, moment: datetime) -> Any:
    ended = fields.moment(status, "lastState", "terminated", "finishedAt")
    return {**status, "lastState": {}, "restartCount": 0} if ended is not None and ended < moment else status


def _trim_log(evidence: Evidence, log: Log, moment: datetime) -> Log | None:
    """Return the part of the log written since ``moment``, or None if there is none.

    Changes such as mounted files reach a running container late. If the pod became ready after ``moment``, that later
    time is the cutoff.
    """
    pod = evidence.find(kinds.POD, log.namespace, log.pod)
    container = pods.container(pod, log.container) if pod is not None else None
    if container is None:
        return None
    state = ("lastState", "terminated", "startedAt") if log.previous else ("state", "running", "startedAt")
    started = fields.moment(container.status, *state)
    if started is not None and started >= moment:
        return log
    ready_at = (
        fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime") if pod and pods.is_ready(pod) else None
    )
    since = max(moment, ready_at or moment)
    if log.times:
        recent = log.select([at >= since.timestamp() for at in log.times])
        return recent if recent.lines else None
    first = len(log.lines)
    for index in range(len(log.lines) - 1, -1, -1):
        at = find_time(log.lines[index].encode("utf-8", "replace"))
        if at is not None and at < since:
            break
        first = index if at is not None else first
    return replace(log, lines=log.lines[first:], numbers=log.numbers[first:]) if first < len(log.lines) else None


def _trim_samples(measured: QueryResult, moment: datetime) -> QueryResult:
    """Drop the samples that reflect the state before ``moment``.

    A rate includes old data until its window has passed, unless the series started after the change.
    """
    changed = moment.timestamp()
    since = changed + float(measured.query.params.get("window", 0))
    starts = (
        (series, since if any(at < changed for at, _ in series.points) else changed) for series in measured.series
    )
    trimmed = (replace(series, points=[p for p in series.points if p[0] >= start]) for series, start in starts)
    return QueryResult(measured.query, tuple(series for series in trimmed if series.points))
