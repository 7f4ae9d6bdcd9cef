"""The baselines of a fix: the service before the outage, and before the write without undone fixes. Pure."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from incident_commander._facts.metrics.service.comparison import score_requests
from incident_commander._facts.metrics.service.history import ServiceHistory, WorkloadHistory
from incident_commander._facts.metrics.service.pods import NOT_STARTED
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._fixes.verification.service.harm import BASELINE, LOOKBACK
from incident_commander.api.effect import ServiceMeasure, WorkloadService, WorkloadState
from incident_commander.api.incident import Alert, Attempt, StepOutcome

_UNDO_SETTLE_TIME = timedelta(minutes=3)
"""How long an undo takes to roll out and to leave the series."""
_MAX_AGE = timedelta(hours=2)


def measure_usual(history: ServiceHistory, end: datetime) -> ServiceMeasure:
    """Measure each source's best minutes before ``end``. An alert starts late, so the last ones may be the outage."""
    periods = [history.measure(end - (n + 1) * BASELINE, end - n * BASELINE) for n in range(LOOKBACK // BASELINE)]
    workloads = []
    for earlier in zip(*(period.workloads for period in periods), strict=True):
        ranked = sorted((counts for w in earlier for counts in w.requests if counts.requests), key=score_requests)
        best = {counts.source: counts for counts in ranked}
        workloads.append(WorkloadService(name=earlier[0].name, requests=list(best.values())))
    return ServiceMeasure(target=workloads[0], callers=workloads[1:])


def choose_pods_before(state: WorkloadState, attempts: Iterable[Attempt], now: datetime) -> WorkloadState:
    """Return the state before a fix that was just undone, while the undo's pods are only starting. Else ``state``."""
    for attempt in attempts if state.failure in ("", "NotReady", NOT_STARTED) and not state.is_healthy else ():
        is_recent = attempt.outcome is StepOutcome.UNDONE and now - (attempt.finished_at or now) < _UNDO_SETTLE_TIME
        if is_recent and attempt.before is not None and str(attempt.before.workload) == str(state.workload):
            return attempt.before
    return state


@dataclass(frozen=True, slots=True)
class UndonePeriods:
    """Disjoint periods in Unix seconds. Their samples are dropped, and earlier ones move up to close the gaps."""

    periods: Sequence[tuple[float, float]] = ()

    @classmethod
    def before(cls, written_at: datetime, attempts: Iterable[Attempt]) -> UndonePeriods:
        """Return the periods in which the undone attempts affected the service."""
        periods, limit = [], written_at
        for attempt in sorted(attempts, key=lambda attempt: attempt.started_at, reverse=True):
            if attempt.outcome is StepOutcome.UNDONE and written_at - _MAX_AGE < attempt.started_at < limit:
                end = min(limit, (attempt.finished_at or limit) + _UNDO_SETTLE_TIME)
                periods.append((attempt.started_at.timestamp(), end.timestamp()))
                limit = attempt.started_at
        return cls(periods)

    @property
    def duration(self) -> timedelta:
        """How much further back the history must reach."""
        return timedelta(seconds=sum(end - start for start, end in self.periods))

    def cut_history(self, history: ServiceHistory) -> ServiceHistory:
        """Return the requests without the periods."""
        if not self.periods:
            return history
        target, *callers = map(self._cut_workload, (history.target, *history.callers))
        return replace(history, target=target, callers=callers)

    def cut_symptom(self, symptom: Symptom) -> Symptom:
        """Return an alert's series without the periods, unless nothing would remain."""
        points, traffic = tuple(self._cut(symptom.points)), symptom.traffic and tuple(self._cut(symptom.traffic))
        return replace(symptom, points=points, traffic=traffic) if points else symptom

    def _cut_workload(self, workload: WorkloadHistory) -> WorkloadHistory:
        series = [
            replace(s, intervals=[replace(i, end=at) for at, i in self._cut((i.end, i) for i in s.intervals)])
            for s in workload.series
        ]
        return replace(workload, series=series)

    def _cut[Sample](self, samples: Iterable[tuple[float, Sample]]) -> Iterator[tuple[float, Sample]]:
        for at, sample in samples:
            if not any(start < at <= end for start, end in self.periods):
                yield at + sum(end - start for start, end in self.periods if at <= start), sample


def is_left_by_undone_fix(alert: Alert, attempt: Attempt, others: Iterable[Attempt]) -> bool:
    """Return True if the alert began while the attempt's healthy workload had another fix, which was then undone.

    Such an alert resolves by itself, so it does not show a failure that the attempt could end.
    """
    return any(
        other.started_at < alert.starts_at <= other.finished_at + _UNDO_SETTLE_TIME
        for other in others
        if other.outcome is StepOutcome.UNDONE and other.finished_at and not other.fingerprints
        if other.before and other.before.is_healthy
        if attempt.before and str(attempt.before.workload) == str(other.before.workload)
    )
