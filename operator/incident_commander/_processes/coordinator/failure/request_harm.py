"""Find new harm in the measure of service. Pure."""

from datetime import datetime, timedelta

from incident_commander._facts.metrics.service.comparison import Trend, compare_service
from incident_commander._facts.metrics.service.history import ServiceHistory
from incident_commander._processes.coordinator.attention.impact import iter_periods

_MINUTE, _WINDOW = timedelta(minutes=1), timedelta(minutes=2)


def describe_new_harm(history: ServiceHistory, start: datetime, end: datetime) -> str:
    """Describe how requests fare worse than at any time in a period, or return an empty string.

    Each of the last two minutes must be worse, so neither a rollout's dip nor a relapse qualifies.
    """
    recent = list(iter_periods(history, history.now - _WINDOW, history.now, _MINUTE))
    comparisons = [compare_service(old, new) for old in iter_periods(history, start, end, _WINDOW) for new in recent]
    is_worse = len(recent) > 1 and {comparison.trend for comparison in comparisons} == {Trend.WORSE}
    return comparisons[0].message if is_worse else ""
