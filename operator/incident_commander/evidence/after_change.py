"""Evidence without what is older than a change: a mended cause must not live on in what it left behind."""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime
from typing import Any

from incident_commander.api import kinds
from incident_commander.evidence import fields, pods
from incident_commander.evidence.evidence import Evidence, Log, Measured
from incident_commander.evidence.health.batch import finished_at
from incident_commander.evidence.logs.times import time_in
from incident_commander.evidence.trim import event_time
from incident_commander.ports import Object

_STATUSES = ("initContainerStatuses", "containerStatuses")


def seen_since(evidence: Evidence, moment: datetime) -> Evidence:
    """The objects as they are now, with the events, ends of containers, log lines and samples since ``moment``.

    Jobs and pods that were over by then are left out.
    A line that has no time counts as old, unless its container is younger.
    """
    objects = dict(evidence.objects)
    if evidence.asked(kinds.EVENT):
        objects[kinds.EVENT.resource] = [e for e in evidence.of(kinds.EVENT) if _happened(e, moment)]
    if evidence.asked(kinds.POD):
        left = (pod for pod in evidence.of(kinds.POD) if not _over_before(pod, moment))
        objects[kinds.POD.resource] = [_without_past(pod, moment) for pod in left]
    if evidence.asked(kinds.JOB):
        ends = [(finished_at(job), job) for job in evidence.of(kinds.JOB)]
        objects[kinds.JOB.resource] = [job for end, job in ends if end is None or end >= moment]
    return replace(
        evidence,
        objects=objects,
        logs=[kept for log in evidence.logs if (kept := _log(evidence, log, moment)) is not None],
        metrics={name: _samples(measured, moment) for name, measured in evidence.metrics.items()},
    )


def _happened(event: Object, moment: datetime) -> bool:
    at = fields.parse_moment(event_time(event))
    return at is not None and at >= moment


def _over_before(pod: Object, moment: datetime) -> bool:
    ends = [fields.moment(c.status, "state", "terminated", "finishedAt") for c in pods.containers(pod) if c.status]
    return pods.finished(pod) and all(end is not None and end < moment for end in ends)


def _without_past(pod: Object, moment: datetime) -> Object:
    """A pod whose containers have not ended before."""
    status = fields.mapping(pod, "status")
    changed = {name: [_forget(one, moment) for one in found] for name in _STATUSES if (found := status.get(name))}
    return {**pod, "status": {**status, **changed}} if changed else pod


def _forget(status: Any, moment: datetime) -> Any:
    ended = fields.moment(status, "lastState", "terminated", "finishedAt")
    return {**status, "lastState": {}, "restartCount": 0} if ended is not None and ended < moment else status


def _log(evidence: Evidence, log: Log, moment: datetime) -> Log | None:
    """Its lines since then, or None when there are none.

    A change reaches a running container late, as that of a mounted file does: if its pod got ready later, since that.
    """
    pod = evidence.find(kinds.POD, log.namespace, log.pod)
    container = pods.container(pod, log.container) if pod is not None else None
    if container is None:
        return None
    state = ("lastState", "terminated", "startedAt") if log.previous else ("state", "running", "startedAt")
    started = fields.moment(container.status, *state)
    if started is not None and started >= moment:
        return log
    well = fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime") if pod and pods.ready(pod) else None
    since = max(moment, well or moment)
    first = len(log.lines)
    for place in range(len(log.lines) - 1, -1, -1):
        at = time_in(log.lines[place].encode("utf-8", "replace"))
        if at is not None and at < since:
            break
        first = place if at is not None else first
    return replace(log, lines=log.lines[first:], numbers=log.numbers[first:]) if first < len(log.lines) else None


def _samples(measured: Measured, moment: datetime) -> Measured:
    """A rate tells of the time before until its window has passed, unless its series is younger than the change."""
    changed = moment.timestamp()
    since = changed + float(measured.query.params.get("window", 0))
    starts = ((one, since if any(at < changed for at, _ in one.points) else changed) for one in measured.series)
    cut = (replace(one, points=[p for p in one.points if p[0] >= start]) for one, start in starts)
    return Measured(measured.query, tuple(one for one in cut if one.points))
