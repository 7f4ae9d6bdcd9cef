"""Find the periods in which pods were healthy, from their status or from readiness metrics."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander.api.onset import MIN_HEALTHY_RUN, sum_backoff_seconds

_MAX_RUN_DEVIATION_SECONDS = 15
_MAX_SAMPLE_GAP_SECONDS = 120


@dataclass(frozen=True, slots=True)
class HealthyRun:
    """A period in which a pod or workload was ready."""

    start: datetime
    end: datetime

    def measure_after(self, changed_at: datetime) -> timedelta:
        """Return how long the healthy period lasted after the change. Negative if it ended before the change."""
        return self.end - max(self.start, changed_at)


def list_healthy_runs(unready: Iterable[tuple[float, float]]) -> list[HealthyRun]:
    """Return the periods in which a count of unready pods was zero, oldest first. A gap in the samples ends one."""
    runs: list[list[float]] = [[]]
    for at, count in unready:
        if runs[-1] and (count or at - runs[-1][-1] > _MAX_SAMPLE_GAP_SECONDS):
            runs.append([])
        if not count:
            runs[-1].append(at)
    return [HealthyRun(datetime.fromtimestamp(r[0], UTC), datetime.fromtimestamp(r[-1], UTC)) for r in runs if r]


def estimate_healthy_run(pod: Object, *, immediate_restart: bool = False) -> HealthyRun | None:
    """Estimate how long a failing pod worked, from its status alone.

    The Ready condition of a pod that never became ready dates from its start. A crash-looping pod may be ready
    between crashes, so its restart count bounds the onset as well. ``immediate_restart`` assumes no backoff before the
    first restart, which gives a later onset.
    """
    start = fields.moment(fields.condition(pod, "Initialized"), "lastTransitionTime") or fields.created(pod)
    end = fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime")
    if start is None or end is None:
        return None
    crashes = (
        onset for started, onset in _iter_crash_onsets(pod, immediate_restart=immediate_restart) if started <= end
    )
    run = HealthyRun(start, min([end, *crashes]))
    return run if run.end - run.start >= MIN_HEALTHY_RUN else None


def _iter_crash_onsets(pod: Object, *, immediate_restart: bool) -> Iterator[tuple[datetime, datetime]]:
    """Yield, for each container that exited, the start of its last run and the estimated time of its first exit."""
    for container in pods.containers(pod):
        _, state = container.termination() or ("", {})
        started, finished = fields.moment(state, "startedAt"), fields.moment(state, "finishedAt")
        if container.init or started is None or finished is None:
            continue
        restarts = max(0, container.restarts - container.running)
        backoff_seconds = sum_backoff_seconds(max(0, restarts - immediate_restart))
        looping_seconds = backoff_seconds + restarts * (finished - started).total_seconds()
        # A long last run and many old restarts can add up to more than a date can hold.
        yield started, finished - timedelta(seconds=min(looping_seconds, finished.timestamp()))


def estimate_first_crash(pod: Object) -> datetime | None:
    """Return the latest time at which a pod can have begun to crash, or None if no container has exited."""
    return min((onset for _, onset in _iter_crash_onsets(pod, immediate_restart=True)), default=None)


def crashes_at_fixed_age(members: Sequence[Object]) -> bool:
    """Return True if every run since the pods started lasted about as long as the latest, and at least a minute.

    The failure then follows the age of the process. A dependency's outage would end the first run at an arbitrary age,
    and later runs sooner.
    """
    deviations = []
    for pod in members:
        start = fields.moment(fields.condition(pod, "Initialized"), "lastTransitionTime") or fields.created(pod)
        for container in pods.containers(pod):
            _, state = container.termination() or ("", {})
            started, finished = fields.moment(state, "startedAt"), fields.moment(state, "finishedAt")
            earlier_runs = container.restarts - container.running
            if container.init or start is None or started is None or finished is None or earlier_runs < 1:
                continue
            if finished - started < MIN_HEALTHY_RUN:
                return False
            idle = (started - start - earlier_runs * (finished - started)).total_seconds()
            # The kubelet may perform the first restart without a delay.
            deviations.append(
                min(abs(idle - sum_backoff_seconds(count)) for count in (earlier_runs - 1, earlier_runs)) / earlier_runs
            )
    return bool(deviations) and max(deviations) <= _MAX_RUN_DEVIATION_SECONDS
