"""Find workloads whose metrics show error-free requests, which makes their earlier log errors obsolete."""

from collections.abc import Callable
from datetime import timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.metrics.movements import find_error_ratios
from incident_commander.api import kinds

_HEALTHY_PERIOD, _WINDOWED_HEALTHY_PERIOD = timedelta(minutes=5), timedelta(minutes=2)
"""The required error-free period. It is shorter for windowed ratios, which already cover earlier minutes."""
_WINDOWED_QUERY = "request_error_ratio"
_MAX_ERROR_RATIO, _MIN_SAMPLES = 0.002, 2
"""The tolerated error ratio, and the number of samples that must confirm it."""


def find_serving_workloads(
    case: Case, max_error_ratio: float = _MAX_ERROR_RATIO, summarise: Callable[[list[float]], float] = max
) -> frozenset[str]:
    """Return references of the workloads that served requests without errors in the last minutes.

    A workload without traffic has no error ratio and is not included. Series of deleted pods are ignored.
    """
    healthy: set[str] = set()
    unhealthy: set[str] = set()
    for series in find_error_ratios(case):
        pod, workload = series.labels.get("pod"), case.by_ref.get(series.subject)
        if pod and workload and case.find(kinds.POD, workload.namespace, pod) is None:
            continue
        since = (
            case.now - (_WINDOWED_HEALTHY_PERIOD if series.name == _WINDOWED_QUERY else _HEALTHY_PERIOD)
        ).timestamp()
        if recent := [value for at, value in series.points if at >= since]:
            (healthy if len(recent) >= _MIN_SAMPLES and summarise(recent) <= max_error_ratio else unhealthy).add(
                series.subject
            )
    return frozenset(healthy - unhealthy)
