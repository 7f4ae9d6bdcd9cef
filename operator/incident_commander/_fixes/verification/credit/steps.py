"""Locate when a workload's requests, alert series or pods reached their present level."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from itertools import accumulate

from incident_commander._core.ports import Object
from incident_commander._core.tables.attribution.facts import Harm
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.metrics.service.comparison import Trend, compare_service, score_requests
from incident_commander._facts.metrics.service.history import RequestSeries, ServiceHistory, WorkloadHistory
from incident_commander._facts.metrics.symptoms.recovery import Course, assess_recovery
from incident_commander._facts.metrics.symptoms.steps import Points
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.health.crashing import FAILURE_GRACE_PERIOD
from incident_commander._facts.workloads.pod_history import is_flapping, may_have_served
from incident_commander._fixes.verification.service.harm import BASELINE, MAX_ONSET_DELAY
from incident_commander.api.onset import sum_backoff_seconds

_MINUTE, _SECOND = timedelta(minutes=1), timedelta(seconds=1)
_BEGUN, _COMPLETE = 0.25, 0.75
"""Positions between the old and the new level."""
_MAX_ABRUPT_SECONDS = 60
_PLATEAU_SECONDS, _MAX_PLATEAU_RANGE = 60, 0.1
_MAX_PROBE_SPREAD = timedelta(seconds=15)
"""The probes of different pods are out of phase by up to one period."""
_MAX_PROBE_DELAY = timedelta(minutes=1)
"""How long a pod's readiness and the poll that reads it may lag behind the pod's state."""
_MAX_TURN_SECONDS = 120
"""How long a backlog may go on growing after a right fix, for example while consumers rebalance."""
_MAX_CONNECT_SECONDS = 45
"""How long a ready consumer may need to connect, and its broker to report that."""
_SYMPTOM_TRENDS = {Course.RECOVERED: Trend.BETTER, Course.WORSE: Trend.WORSE}


@dataclass(frozen=True, slots=True)
class ServiceStep:
    """A lasting change for the better or the worse. ``workload`` is ``Kind/namespace/name``."""

    workload: str
    trend: Trend
    onset: tuple[float, float]
    """The Unix times between which it began."""
    is_abrupt: bool = False
    harm: Harm = Harm.REQUESTS
    """``INDIRECT`` if neither a series nor a pod dates the step."""


def locate_request_steps(workload: WorkloadHistory, written_at: datetime, now: datetime) -> Iterator[ServiceStep]:
    """Yield a step for each source that differs from the minute before the write, or recovered just before it."""
    for series in workload.series:
        history = ServiceHistory(now, WorkloadHistory(workload.pods, [series]))
        latest = history.measure(now - _MINUTE, now)
        for end in (written_at - n * _MINUTE for n in range(BASELINE // _MINUTE)):
            before = history.measure(end - _MINUTE, end)
            trend = compare_service(before, latest).trend
            if trend is Trend.BETTER or (trend is Trend.WORSE and end == written_at):
                old, new = (score_requests(measure.target.requests[0]) for measure in (before, latest))
                yield from _locate(str(workload.pods.workload), trend, _score_scrapes(series, end - _MINUTE), old, new)
                break


def locate_symptom_steps(
    workload: str, symptoms: Iterable[Symptom], written_at: datetime, now: datetime
) -> Iterator[ServiceStep]:
    """Yield a step for each alert's series that has recovered, or is worse than at the write."""
    at = written_at.timestamp()
    for symptom in (symptom for symptom in symptoms if symptom.quantity.is_service_level):
        points = [point for point in symptom.points if point[0] >= at - BASELINE.total_seconds()]
        before = [point for point in points if point[0] <= at]
        worst = max(before, key=lambda point: (symptom.sign * point[1], point[0]), default=None)
        if worst and (trend := _assess_symptom(symptom, worst[1], written_at, now)):
            if symptom.queue and trend is Trend.BETTER:
                yield from _locate_queue_recovery(workload, symptom, points, at)
                continue
            is_from_peak = trend is Trend.BETTER and not _is_plateau(before, worst[1], points[-1][1])
            start = worst if is_from_peak else before[-1]
            since = points[points.index(start) :]
            yield from _locate(workload, trend, since, start[1], points[-1][1], symptom.window_seconds)


def _is_plateau(before: Points, peak: float, normal: float) -> bool:
    """Return True if the series had settled at a failing level by the write. A fall from its peak was no recovery."""
    recent = [value for at, value in before if at >= before[-1][0] - _PLATEAU_SECONDS]
    levels = [(value - normal) / (peak - normal) for value in recent] if peak != normal else []
    return len(levels) > 2 and min(levels) >= _BEGUN and max(levels) - min(levels) <= _MAX_PLATEAU_RANGE * min(levels)


def _locate_queue_recovery(workload: str, symptom: Symptom, points: Points, written_at: float) -> Iterator[ServiceStep]:
    """Measure from the mildest failing sample, because a shortfall varies with arrivals. New consumers start late."""
    failing = [(at, value) for at, value in points if at <= written_at and value >= (symptom.threshold or 0)]
    if failing:
        since, level = points[points.index(failing[0]) :], min(value for _, value in failing)
        for step in _locate(workload, Trend.BETTER, since, level, points[-1][1], symptom.window_seconds):
            lag = max(_MAX_CONNECT_SECONDS, symptom.span_seconds)
            yield replace(step, onset=(step.onset[0] - lag, step.onset[1] + symptom.lead_seconds))


def locate_backlog_steps(workload: str, symptoms: Iterable[Symptom], written_at: datetime) -> Iterator[ServiceStep]:
    """Yield the turning point of each queue or rate that has returned within its alert's threshold."""
    for symptom in (symptom for symptom in symptoms if not symptom.quantity.is_service_level):
        points = [(symptom.sign * value, at) for at, value in symptom.points if at >= written_at.timestamp()]
        if turn := _find_earlier_turn(symptom, written_at.timestamp()):
            yield ServiceStep(workload, Trend.BETTER, turn, is_abrupt=True)
        elif points and symptom.threshold is not None:
            peak, at = max(points)
            if points[-1][0] < symptom.sign * symptom.threshold < peak:
                onset = (at - symptom.window_seconds - _MAX_TURN_SECONDS, at + symptom.scrape_seconds)
                yield ServiceStep(workload, Trend.BETTER, onset, is_abrupt=True)


def _find_earlier_turn(symptom: Symptom, written_at: float) -> tuple[float, float] | None:
    """Return when a backlog turned, if before the write it was falling as fast as a fix would be expected to end it."""
    start = written_at - BASELINE.total_seconds()
    before = [(symptom.sign * value, at) for at, value in symptom.points if start <= at < written_at]
    if not before or symptom.threshold is None or max(before) == before[-1]:
        return None
    (peak, peak_at), (last, last_at) = max(before), before[-1]
    expected = last - _MAX_TURN_SECONDS * (peak - last) / max(last_at - peak_at, symptom.scrape_seconds)
    return (peak_at, last_at) if expected < symptom.sign * symptom.threshold < peak else None


def locate_breakdown(
    workload: str, members: Sequence[Object], written_at: datetime, now: datetime
) -> ServiceStep | None:
    """Return a step if most pods ran before the write, and have failed for a while since soon after it."""
    live = [pod for pod in members if not (pods.is_terminating(pod) or pods.is_finished(pod))]
    onsets = []
    for pod in (pod for pod in live if not pods.is_ready(pod) and (fields.created(pod) or now) < written_at):
        # A crash loop hides its first exit, which is at least the sum of its back-offs ago.
        restarts = max((container.restarts for container in pods.containers(pod)), default=0)
        looped = sum_backoff_seconds(restarts - 1) if restarts and is_flapping(pod, now) else 0
        onset = (readiness_changed_at(pod) or now) - timedelta(seconds=looped)
        if written_at < onset <= min(now - FAILURE_GRACE_PERIOD, written_at + MAX_ONSET_DELAY):
            onsets.append(onset)
    return (
        _build_pod_step(workload, Trend.WORSE, min(onsets), _MAX_PROBE_DELAY) if 2 * len(onsets) > len(live) else None
    )


def locate_joint_failure(workload: str, members: Sequence[Object]) -> ServiceStep | None:
    """Return a step if no pod is ready, and pods of different ages lost readiness together without exiting.

    A defect in the pods themselves would show in each at the same age.
    """
    live = [pod for pod in members if not (pods.is_terminating(pod) or pods.is_finished(pod))]
    if any(pods.is_ready(pod) or any(container.restarts for container in pods.containers(pod)) for pod in live):
        return None
    served = [pod for pod in live if may_have_served(pod)]
    onsets, starts = ([at for pod in served if (at := read(pod))] for read in (readiness_changed_at, fields.created))
    if not (onsets and starts) or not max(onsets) - min(onsets) <= _MAX_PROBE_SPREAD < (max(starts) - min(starts)) / 2:
        return None
    return _build_pod_step(workload, Trend.WORSE, max(onsets), _MAX_PROBE_DELAY)


def locate_pod_steps(
    workload: str,
    members: Sequence[Object],
    written_at: datetime,
    healthy_since: datetime | None,
    *,
    were_failing: bool,
) -> Iterator[ServiceStep]:
    """Yield the recovery of failing pods, and the failure of the newest unready pod."""
    unready = [pod for pod in members if not (pods.is_ready(pod) or pods.is_terminating(pod) or pods.is_finished(pod))]
    if were_failing and healthy_since:
        recovered_at = _date_recovery(members, written_at, healthy_since)
        yield _build_pod_step(workload, Trend.BETTER, recovered_at, _MAX_PROBE_DELAY)
    for pod in sorted(unready, key=lambda pod: fields.created(pod) or written_at)[-1:]:
        created = fields.created(pod) or written_at
        if healthy_since and created < healthy_since:
            yield _build_pod_step(workload, Trend.WORSE, readiness_changed_at(pod) or healthy_since, _MAX_PROBE_DELAY)
        else:
            yield _build_pod_step(workload, Trend.WORSE, created + _SECOND, _SECOND)  # Its time is rounded down.


def _date_recovery(members: Sequence[Object], written_at: datetime, seen_at: datetime) -> datetime:
    """Return when the pods recovered. The poll that saw it is late if the coordinator was down."""
    ready_at = max(filter(None, map(readiness_changed_at, members)), default=seen_at)
    return ready_at if written_at < ready_at < seen_at - _MAX_PROBE_DELAY else seen_at


def _assess_symptom(symptom: Symptom, worst: float, written_at: datetime, now: datetime) -> Trend | None:
    """Compare a series with its state at the write. The rule's threshold stands in for a missing baseline."""
    if recovery := assess_recovery(symptom, written_at, written_at, now):
        return _SYMPTOM_TRENDS.get(recovery.course)
    sign, limit = symptom.sign, symptom.threshold
    if limit is not None and sign * symptom.points[-1][1] < sign * limit < sign * worst:
        return Trend.BETTER
    return Trend.WORSE if symptom.step and symptom.is_ongoing(now) else None


def _build_pod_step(workload: str, trend: Trend, seen_at: datetime, delay: timedelta) -> ServiceStep:
    return ServiceStep(workload, trend, ((seen_at - delay).timestamp(), seen_at.timestamp()), harm=Harm.PODS)


def _score_scrapes(series: RequestSeries, start: datetime) -> Points:
    """Rate the requests of each scrape after ``start``."""
    ends = sorted({interval.end for interval in series.intervals if interval.end > start.timestamp()})
    times = (datetime.fromtimestamp(end, start.tzinfo) for end in ends)
    scrapes = ((at.timestamp(), series.count(at - _SECOND, at)) for at in times)
    return [(at, score_requests(counts)) for at, counts in scrapes if counts and counts.requests]


def _locate(
    workload: str, trend: Trend, points: Points, old: float, new: float, window_seconds: float = 0
) -> Iterator[ServiceStep]:
    """Yield the step between two known levels. A sample may be the mean of the preceding ``window_seconds``."""
    if len(points) < 2 or old == new:
        return

    def find_crossing(position: float) -> int:
        """Return the index of the first sample from which the series stays beyond a position, despite outliers."""
        sums = list(accumulate(min(max((value - old) / (new - old), 0), 1) - position for _, value in points[:-1]))
        return 1 + sums.index(min(sums))

    first, last = find_crossing(_BEGUN), find_crossing(_COMPLETE)
    # The last sample at the old level may already include the first requests of the new one.
    earliest = points[max(0, first - 2)][0] - _BEGUN * window_seconds
    is_abrupt = points[last][0] - points[first][0] <= _MAX_ABRUPT_SECONDS + window_seconds / 2
    yield ServiceStep(workload, trend, (earliest, points[first][0]), is_abrupt)
