"""Whether requests fail or have recovered, from the latest scrapes instead of an alert's window. Pure."""

from collections.abc import Iterator
from datetime import datetime, timedelta

from incident_commander._facts.metrics.service.comparison import MIN_ERROR_INCREASE, Aspect, Trend, compare_service
from incident_commander._facts.metrics.service.history import ServiceHistory
from incident_commander.api.effect import ServiceMeasure

LOOKBACK = timedelta(minutes=25)
"""Reaches back past an alert rule's range and ``for``, to a time without the failure."""
_WINDOW, _BASELINE = timedelta(minutes=1), timedelta(minutes=5)
_MIN_DOUBT_EVIDENCE = 2.0
"""Enough for a doubt, which two failed probes of four reach."""


def have_requests_recovered(history: ServiceHistory, alerted_at: datetime) -> bool:
    """Return True if the requests failed or were slow when the alert began, and the last minute's are normal again."""
    failing, present = (history.measure(end - _WINDOW, end) for end in (alerted_at, history.now))
    baselines = _iter_baselines(history, alerted_at)
    normal = [before for before in baselines if compare_service(before, failing).trend is Trend.WORSE]
    change = compare_service(failing, present)
    has_improved = change.trend is Trend.BETTER and any(
        d.aspect is not Aspect.PODS for d in change.select(Trend.BETTER)
    )
    remains = any(compare_service(before, present).trend in (Trend.WORSE, Trend.UNKNOWN) for before in normal)
    return bool(normal) and has_improved and not remains


def may_requests_fail(history: ServiceHistory) -> bool:
    """Return True if the last minute's requests have errors, or may be slower or refused more often than earlier."""
    start = history.now - _WINDOW
    present = history.measure(start, history.now)
    if any(counts.error_ratio >= MIN_ERROR_INCREASE for workload in present.workloads for counts in workload.requests):
        return True
    comparisons = (compare_service(before, present, _MIN_DOUBT_EVIDENCE) for before in _iter_baselines(history, start))
    differences = (difference for comparison in comparisons for difference in comparison.differences)
    return any(d.trend is Trend.WORSE or d.aspect is Aspect.CLIENT_ERRORS for d in differences)


def _iter_baselines(history: ServiceHistory, until: datetime) -> Iterator[ServiceMeasure]:
    ends = (until - number * _BASELINE for number in range(LOOKBACK // _BASELINE))
    return (history.measure(end - _BASELINE, end) for end in ends)
