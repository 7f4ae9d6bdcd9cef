"""The paging decisions that use the measure of service. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander.api._effect import ServiceMeasure
from incident_commander.evidence._service.comparison import Trend, compare_service
from incident_commander.evidence._service.history import ServiceHistory

LOOKBACK = timedelta(minutes=25)
"""Reaches back past an alert rule's range and ``for``, to a time without the failure."""
_MINUTE, _WINDOW, _BASELINE_WINDOW = timedelta(minutes=1), timedelta(minutes=2), timedelta(minutes=5)


@dataclass(frozen=True, slots=True)
class Outage:
    """Whether users are affected now; None if the measure cannot show it."""

    is_ongoing: bool | None
    message: str = ""
    is_contained: bool = False
    """True if new pods fail while the old ones provide all capacity, which explains an alert of any severity."""


def assess_outage(history: ServiceHistory | None, alerted_at: datetime, *, has_capacity: bool = False) -> Outage:
    """Compare the present with the time before the first alert. With ``has_capacity``, only requests count."""
    if history is None:
        return Outage(None)
    pods = history.target.pods
    has_lost_pods = pods.serving < pods.desired and not has_capacity
    if has_lost_pods and (pods.failure or not pods.serving):
        return Outage(True, f"{pods.workload.short_ref} has {pods.serving} of {pods.desired} pods serving")
    present = history.measure(history.now - _MINUTE, history.now)
    earlier = _iter_periods(history, alerted_at - LOOKBACK, alerted_at, _BASELINE_WINDOW)
    comparisons = [compare_service(before, present) for before in earlier]
    if worse := [comparison for comparison in comparisons if comparison.trend is Trend.WORSE]:
        return Outage(True, worse[-1].message)
    if has_lost_pods:
        return Outage(None)
    is_measured = any(comparison.trend is not Trend.UNKNOWN for comparison in comparisons)
    is_contained = has_capacity or (bool(pods.failure) and not pods.updated_serving)
    return Outage(False if is_measured or is_contained else None, is_contained=is_contained)


def describe_new_harm(history: ServiceHistory, start: datetime, end: datetime) -> str:
    """Describe how requests fare worse than at any time in a period, or return an empty string.

    Each of the last two minutes must be worse, so neither a rollout's dip nor a relapse qualifies.
    """
    recent = list(_iter_periods(history, history.now - _WINDOW, history.now, _MINUTE))
    comparisons = [compare_service(old, new) for old in _iter_periods(history, start, end, _WINDOW) for new in recent]
    is_worse = len(recent) > 1 and {comparison.trend for comparison in comparisons} == {Trend.WORSE}
    return comparisons[0].message if is_worse else ""


def _iter_periods(
    history: ServiceHistory, start: datetime, end: datetime, length: timedelta
) -> Iterator[ServiceMeasure]:
    """Measure consecutive periods, newest first, skipping those without requests."""
    while end > start:
        measure = history.measure(end - length, end)
        if any(counts.requests for workload in measure.workloads for counts in workload.requests):
            yield measure
        end -= length
