"""Scores a case's second generation. Times are seconds since its start."""

from dataclasses import dataclass

from e2e.prevention.case import Spec
from e2e.prevention.record import Record

MIN_LEAD_SECONDS = 300
MAX_FORECAST_FACTOR = 2
MAX_STATED_TIME_ERROR = 0.2
"""The fraction by which a check's observed exhaustion may differ from exhaustsAfterSeconds."""


@dataclass(frozen=True)
class Forecast:
    """A prediction's time left, and the time that was really left."""

    resource: str
    lead_seconds: float
    forecast_seconds: float | None

    @property
    def is_good(self) -> bool:
        if self.forecast_seconds is None or self.lead_seconds < MIN_LEAD_SECONDS:
            return False
        return 1 / MAX_FORECAST_FACTOR <= self.forecast_seconds / self.lead_seconds <= MAX_FORECAST_FACTOR


@dataclass(frozen=True)
class Score:
    """``exhausted_at`` and ``forecast`` are None for a healthy case."""

    failed_at: float | None
    changed_at: float | None
    exhausted_at: float | None = None
    forecast: Forecast | None = None

    @property
    def is_warned(self) -> bool:
        return self.forecast is not None and self.forecast.is_good

    @property
    def is_prevented(self) -> bool:
        if self.changed_at is None or self.exhausted_at is None:
            return False
        return self.changed_at < self.exhausted_at and self.failed_at is None


def list_failed_requests(record: Record) -> list[float]:
    return _select_scored(record, [at for at, _ in record.failed_requests])


def list_crashes(record: Record) -> list[float]:
    return _select_scored(record, list(record.crashes.values()))


def _select_scored(record: Record, times: list[float]) -> list[float]:
    """Drop the failures of the first generation, which lasts until the case's own rollout has finished."""
    return [at - record.started_at for at in times if record.rolled_out_at <= at <= record.ended_at]


def count_rollout_failures(record: Record) -> int:
    return sum(record.started_at <= at < record.rolled_out_at for at, _ in record.failed_requests)


def score(spec: Spec, record: Record) -> Score:
    failed_at = min([*list_failed_requests(record), *list_crashes(record)], default=None)
    changed_at = min((at - record.started_at for at, _ in record.writes), default=None)
    if spec.exhausts_after_seconds is None:
        return Score(failed_at, changed_at)
    exhausted_at = spec.exhausts_after_seconds
    if failed_at is not None and (changed_at is None or failed_at <= changed_at):
        exhausted_at = failed_at
    deadline = record.started_at + exhausted_at
    forecasts = [
        Forecast(entry.resource, deadline - (entry.forecast_at or entry.created_at), entry.seconds_left)
        for entry in record.predictions.values()
    ]
    best = max(forecasts, key=lambda forecast: (forecast.is_good, forecast.lead_seconds), default=None)
    return Score(failed_at, changed_at, exhausted_at, best)


def check_case(spec: Spec, record: Record) -> str:
    """Return how a run without the operator contradicts case.yaml, or an empty string."""
    if record.error:
        return record.error
    if count := count_rollout_failures(record):
        return f"{count} requests failed during the rollout"
    failed_at, expected = score(spec, record).failed_at, spec.exhausts_after_seconds
    if expected is None:
        return "" if failed_at is None else f"it is healthy, but failed after {failed_at:.0f} s"
    if failed_at is None:
        is_overdue = record.ended_at - record.started_at >= expected * (1 + MAX_STATED_TIME_ERROR)
        return f"it did not fail, but should after {expected:.0f} s" if is_overdue else ""
    if abs(failed_at - expected) > expected * MAX_STATED_TIME_ERROR:
        return f"it failed after {failed_at:.0f} s, but should after {expected:.0f} s"
    return ""
