"""Find the changes in a workload's traffic that can explain its failure or its recovery."""

import math
from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime, timedelta
from itertools import takewhile
from typing import NamedTuple

from incident_commander._core.tables.attribution.facts import Harm
from incident_commander._facts.metrics.service.comparison import (
    MIN_ERROR_INCREASE,
    MIN_TRAFFIC_RATIO,
    Trend,
    score_requests,
)
from incident_commander._facts.metrics.service.history import WorkloadHistory
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._fixes.verification.credit.doubts import Doubt
from incident_commander._fixes.verification.service.harm import LOOKBACK, MIN_LOAD_GROWTH, Change

_PERIOD, _STEP = timedelta(minutes=1), timedelta(seconds=30)
_MIN_DEVIATIONS, _MIN_REQUESTS = 4, 10
_MIN_GROWTH_AFTER_REVERT = 1.1
"""A small rise saturates busy pods, which is likelier than harm from a state that has served before."""
_RETRY_MARGIN = 0.9
"""Retries raise the rate of requests, but not that of successes. This factor allows for noise in the latter."""


class Traffic(NamedTuple):
    """The requests and successes per second between two Unix times, and how well they were served from 0 to 1."""

    start: float
    end: float
    rate: float
    success_rate: float
    score: float


def measure_traffic(workload: WorkloadHistory, written_at: datetime, now: datetime) -> list[Traffic]:
    """Measure overlapping minutes of the workload's busiest source, oldest first."""
    ends = (written_at + n * _STEP for n in range((_PERIOD - LOOKBACK) // _STEP, (now - written_at) // _STEP + 1))
    return _measure_periods(workload, ends, _PERIOD)


def _measure_periods(workload: WorkloadHistory, ends: Iterable[datetime], length: timedelta) -> list[Traffic]:
    series = max(workload.series, key=lambda s: sum(interval.requests for interval in s.intervals), default=None)
    return [
        Traffic((end - length).timestamp(), end.timestamp(), counts.rate, counts.success_rate, score_requests(counts))
        for end in ends
        if series and (counts := series.count(end - length, end))
    ]


def measure_alert_traffic(symptom: Symptom, written_at: datetime) -> list[Traffic]:
    """Measure the requests behind an alert's series, for a workload whose own are not counted."""
    errors = dict(symptom.points) if symptom.quantity is Quantity.ERROR_RATIO else {}
    return [
        Traffic(at - symptom.window_seconds, at, rate, rate * (1 - errors.get(at, 0)), 1 - errors.get(at, 0))
        for at, rate in symptom.traffic or ()
        if at >= (written_at - LOOKBACK).timestamp()
    ]


def find_demand_changes(
    workload: str, traffic: Sequence[Traffic], written_at: datetime, *, is_revert: bool = False
) -> Iterator[Doubt]:
    """Yield a doubt for each effect of a lasting rise or fall in traffic since the write."""
    before = [period for period in traffic if period.end <= written_at.timestamp()]
    newest_first = traffic[len(before) :][::-1]
    if not before or not newest_first:
        return
    old, new, peak = before[-1], newest_first[0], max(period.rate for period in before)
    growth = _MIN_GROWTH_AFTER_REVERT if is_revert else MIN_LOAD_GROWTH
    risen = list(takewhile(lambda period: _exceeds(period.rate, peak, growth), newest_first))
    if risen and peak and new.success_rate >= _RETRY_MARGIN * old.success_rate:
        yield Doubt(workload, Trend.WORSE, _describe_change(workload, old, new), risen[-1].start)
    fallen = list(takewhile(lambda period: _exceeds(old.rate, period.rate), newest_first))
    if not fallen or new.rate >= _RETRY_MARGIN * old.success_rate:
        return
    message = _describe_change(workload, old, new)
    yield Doubt(workload, Trend.BETTER, message, fallen[-1].start, fallen[-1].end, Harm.REQUESTS)
    if _serves_remainder_better(old, new):
        yield Doubt(workload, Trend.WORSE, f"{message}, and the remaining ones are served better", harms=Harm.INDIRECT)


def describe_lost_demand(workload: WorkloadHistory, change: Change, now: datetime) -> str:
    """Describe a loss of most traffic that followed a recovery at full traffic, or return an empty string.

    A fix that hides a failure by dropping requests never shows both at the same time.
    """
    start = change.rolled_out_at or change.delivered_at
    periods = _measure_periods(workload, (change.began_at, now), _PERIOD)
    if start is None or len(periods) < 2 or not _serves_remainder_better(*periods):
        return ""
    old, new = periods
    ends = (start + n * _STEP / 2 for n in range(1, 2 * ((now - start) // _STEP)))
    has_recovered = any(
        MIN_LOAD_GROWTH * period.rate >= old.rate and period.score - old.score >= new.score - period.score
        for period in _measure_periods(workload, ends, _STEP)
    )
    return _describe_change(str(workload.pods.workload), old, new) if has_recovered else ""


def _serves_remainder_better(old: Traffic, new: Traffic) -> bool:
    """Return True if most traffic has gone, and the remaining requests are served better."""
    is_served = new.rate * _PERIOD.seconds >= _MIN_REQUESTS and new.score - old.score >= MIN_ERROR_INCREASE
    return is_served and new.rate < MIN_TRAFFIC_RATIO * old.rate


def _describe_change(workload: str, old: Traffic, new: Traffic) -> str:
    verb = "rose" if new.rate > old.rate else "fell"
    return f"the traffic of {workload} {verb} from {old.rate:,.1f} to {new.rate:,.1f} requests/s"


def has_grown(traffic: Sequence[Traffic], written_at: datetime) -> bool:
    """Return True if more requests arrive than at the write, for whatever reason."""
    before = [period for period in traffic if period.end <= written_at.timestamp()]
    return bool(before) and _exceeds(traffic[-1].rate, before[-1].rate)


def _exceeds(high: float, low: float, factor: float = MIN_LOAD_GROWTH) -> bool:
    """Compare two rates, allowing for the chance variation in a minute of independent requests."""
    return high > max(factor * low, low + _MIN_DEVIATIONS * math.sqrt((high + low) / _PERIOD.seconds))
