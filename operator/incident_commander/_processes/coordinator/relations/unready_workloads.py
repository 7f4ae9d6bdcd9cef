"""Date the failure of a workload without ready pods from their status. Pure."""

from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.healthy_runs import (
    crashes_at_fixed_age,
    estimate_first_crash,
    estimate_healthy_run,
)
from incident_commander.api.onset import MIN_HEALTHY_RUN, FailureMode

_MIN_HANG = timedelta(seconds=30)
"""A pod that is unready for this long before its first crash has a failure that the crash does not explain."""


def iter_failure_onsets(members: Sequence[Object]) -> Iterator[tuple[FailureMode, datetime]]:
    """Yield each failure mode and possible onset that a workload's pods show."""
    if (lost_at := _find_readiness_loss(members)) is not None:
        yield FailureMode.UNREADY, lost_at
    for began in _estimate_crash_onsets(members):
        yield FailureMode.EXITING, began


def find_hang_before_crashes(members: Sequence[Object]) -> datetime | None:
    """Return when the first pod became unready, of those that served and then only crashed later."""
    hangs = (
        run.end
        for pod in members
        if not (pods.is_ready(pod) or pods.is_finished(pod))
        if (run := estimate_healthy_run(pod, immediate_restart=True))
        if (estimate_first_crash(pod) or run.end) - run.end >= _MIN_HANG
    )
    return min(hangs, default=None)


def _find_readiness_loss(members: Sequence[Object]) -> datetime | None:
    """Return when the first pod became unready, ignoring pods that never served or that crash."""
    times = []
    for pod in members:
        created, changed = fields.created(pod), fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime")
        if created is None or changed is None or pods.is_ready(pod) or pods.is_finished(pod):
            continue
        if changed - created >= MIN_HEALTHY_RUN and not pods.count_restarts_since(pod, changed - MIN_HEALTHY_RUN):
            times.append(changed)
    return min(times, default=None)


def _estimate_crash_onsets(members: Sequence[Object]) -> list[datetime]:
    """Return the early and late estimate of when healthy pods began to crash.

    Return nothing if the cause is the workload's own: pods that never worked, OOM kills, or exits at a fixed age.
    """
    crashing = [
        pod
        for pod in members
        if not (pods.is_finished(pod) or pods.was_oom_killed(pod))
        if (run := estimate_healthy_run(pod)) and pods.count_restarts_since(pod, run.end - MIN_HEALTHY_RUN)
    ]
    if not crashing or crashes_at_fixed_age(crashing):
        return []
    return [
        max(run.end for pod in crashing if (run := estimate_healthy_run(pod, immediate_restart=immediate)))
        for immediate in (False, True)
    ]
