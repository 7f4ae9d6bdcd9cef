"""Read the history of series, and of the siblings and predecessors of some pods, from Prometheus."""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from typing import NamedTuple

from incident_commander._core.ports import Metrics, Query
from incident_commander._facts.forecasting.catalogue import Resource
from incident_commander._facts.forecasting.lifetimes import WorkloadHistory
from incident_commander._facts.forecasting.usage import LabelledPoints, Usage, join_limits
from incident_commander._facts.forecasting.workloads import build_restarts_resource, narrow_to_workloads


class Window(NamedTuple):
    """The resolution and length of a range query."""

    step_seconds: int
    steps: int


LAST_DAYS, LAST_HOUR = Window(300, 864), Window(15, 240)
_WINDOWS = (LAST_DAYS, LAST_HOUR)
HISTORY_QUERIES = 3 * len(_WINDOWS)


async def query_window(metrics: Metrics, query: Query, now: float, window: Window) -> list[LabelledPoints]:
    """Query at multiples of the step, so that the scanner and all voters see the same samples."""
    end = datetime.fromtimestamp(now - now % window.step_seconds, UTC)
    start = end - timedelta(seconds=window.step_seconds * window.steps)
    return [(each.labels, each.points) for each in await metrics.query_range(query, start, end, window.step_seconds)]


async def query_usages(metrics: Metrics, resource: Resource, now: float, window: Window) -> list[Usage]:
    """Return a resource's series with their limits, from at most two queries."""
    usages = await query_window(metrics, resource.build_usage_query(None), now, window)
    limit_query = resource.build_limit_query(None)
    return join_limits(resource, usages, await query_window(metrics, limit_query, now, window) if limit_query else ())


async def read_workload_history(
    metrics: Metrics, resource: Resource, pods: Sequence[Mapping[str, str]], now: float, usages: Sequence[Usage] = ()
) -> WorkloadHistory:
    """Send at most ``HISTORY_QUERIES`` queries for the workloads of these series. Raises ``MetricsUnavailable``.

    A caller that has already read the ``usages`` of the whole workloads passes them, which leaves only the restarts.
    """
    if not usages:
        narrowed = narrow_to_workloads(resource, pods)
        usages = [usage for window in _WINDOWS for usage in await query_usages(metrics, narrowed, now, window)]
    counters = narrow_to_workloads(build_restarts_resource(resource), pods).build_usage_query(None)
    restarts = [series for window in _WINDOWS for series in await query_window(metrics, counters, now, window)]
    return WorkloadHistory(usages, restarts, now)
