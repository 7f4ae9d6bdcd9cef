"""Whether a failure of requests has ended, from the latest scrapes instead of an alert's window. Pure."""

from datetime import datetime, timedelta

from incident_commander._facts.metrics.service.comparison import Aspect, Trend, compare_service
from incident_commander._facts.metrics.service.history import ServiceHistory

LOOKBACK = timedelta(minutes=25)
"""Reaches back past an alert rule's range and ``for``, to a time without the failure."""
_WINDOW, _BASELINE = timedelta(minutes=1), timedelta(minutes=5)


def have_requests_recovered(history: ServiceHistory, alerted_at: datetime) -> bool:
    """Return True if the requests failed or were slow when the alert began, and the last minute's are normal again."""
    failing, present = (history.measure(end - _WINDOW, end) for end in (alerted_at, history.now))
    ends = (alerted_at - number * _BASELINE for number in range(LOOKBACK // _BASELINE))
    baselines = (history.measure(end - _BASELINE, end) for end in ends)
    normal = [before for before in baselines if compare_service(before, failing).trend is Trend.WORSE]
    change = compare_service(failing, present)
    has_improved = change.trend is Trend.BETTER and any(
        d.aspect is not Aspect.PODS for d in change.select(Trend.BETTER)
    )
    remains = any(compare_service(before, present).trend in (Trend.WORSE, Trend.UNKNOWN) for before in normal)
    return bool(normal) and has_improved and not remains
