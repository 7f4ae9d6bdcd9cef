"""Queries for a service's request and pod metrics during an Incident."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from functools import partial
from itertools import accumulate, pairwise
from operator import attrgetter
from statistics import median

from incident_commander._core.ports import Metrics, Query, Series
from incident_commander._facts.metrics import namespace_queries
from incident_commander._facts.metrics.requests.namespace import build_client_error_query
from incident_commander._facts.metrics.requests.rejections import ResponseRates, has_begun_rejecting
from incident_commander._facts.promql import queries
from incident_commander._facts.promql.selectors import inject_label_matchers
from incident_commander._reporting.history.impact import LOOKBACK, Signals
from incident_commander.api.meta import TargetRef
from incident_commander.api.service_profile import ServiceProfile

_POINTS = 360
_MIN_OUTAGE_RATIO = 0.5
_MIN_RATE_WINDOW_SECONDS = 60
_MIN_STEP_SECONDS = 15
"""A typical scrape interval."""
_WORKLOAD_LABELS = ("destination_workload", "deployment", "exported_service")
"""Labels with which service meshes and ingress controllers identify the serving workload."""


async def service_signals(
    metrics: Metrics | None,
    target: TargetRef | None,
    started_at: datetime,
    until: datetime,
    profile: ServiceProfile | None,
) -> Signals:
    """Query the target's errors, request rate, latency and readiness. Raises ``MetricsUnavailable``."""
    start = started_at - LOOKBACK
    step = max(_MIN_STEP_SECONDS, int((until - start).total_seconds() / _POINTS))
    if metrics is None or target is None or target.namespace is None or target.kind not in queries.KINDS_WITH_PODS:
        return Signals(step)
    objective = profile.spec.objective if profile is not None else None

    async def ask(query: Query) -> Sequence[Series]:
        """Run a range query over the Incident's time window."""
        return await query_unsmoothed(metrics, query, start, until, step)

    async def of_target(query: Query) -> list[Series]:
        """Run a range query and return only the series of requests that the target served."""
        return [series for series in await ask(query) if _is_served_by(series.labels, target)]

    if objective is not None and objective.error_ratio:
        errors: Sequence[Series] = ()
        # Prometheus renames the label on the series that an ingress controller reports about other namespaces.
        for label in ("namespace", "exported_namespace"):
            promql = inject_label_matchers(objective.error_ratio, {label: target.namespace})
            errors = errors or await ask(queries.expression("errorRatio", promql))
        rate: Sequence[Series] = ()
    else:
        errors = await of_target(namespace_queries.request_errors(target.namespace))
        rate = await of_target(namespace_queries.request_rate(target.namespace)) if errors else ()
        if errors and not any(ratio >= _MIN_OUTAGE_RATIO for series in errors for _, ratio in series.points):
            rejected = await of_target(build_client_error_query(target.namespace))
            errors = rejected if _has_rejected_nearly_all(rejected, rate) else errors
    has_latency_objective = objective is not None and objective.max_latency_milliseconds is not None
    latency = await of_target(namespace_queries.request_latency(target.namespace)) if has_latency_objective else ()
    return Signals(step, errors, rate, latency, await ask(queries.unready_ratio(target)))


async def query_unsmoothed(metrics: Metrics, query: Query, start: datetime, end: datetime, step: int) -> list[Series]:
    """Run a built-in range query with a short rate window, or with its own if scrapes are too rare for that.

    A long window hides the peak of a short outage and shows errors after the fix. Raises ``MetricsUnavailable``.
    """
    window = f"[{max(step, _MIN_RATE_WINDOW_SECONDS)}s]"
    short = replace(query, promql=query.promql.replace(f"[{queries.RATE_WINDOW_SECONDS}s]", window))
    can_shorten = short != query and "promql" not in query.params
    series = await metrics.query_range(short, start, end, step) if can_shorten else []
    # A window that only sometimes holds two scrapes gives isolated samples.
    intervals = [after[0] - before[0] for line in series for before, after in pairwise(line.points)]
    return series if intervals and median(intervals) < 2 * step else await metrics.query_range(query, start, end, step)


def _has_rejected_nearly_all(rejected: Sequence[Series], rate: Sequence[Series]) -> bool:
    """Return True if client errors replaced the successful responses, so that they are the requests that failed."""
    totals = {frozenset(series.labels.items()): dict(series.points) for series in rate}
    by_time: dict[float, ResponseRates] = {}
    for series in rejected:
        requests = totals.get(frozenset(series.labels.items()), {})
        for at, ratio in (point for point in series.points if requests.get(point[0], 0) > 0):
            rates = by_time.get(at, ResponseRates(0, 0))
            by_time[at] = ResponseRates(rates.rejected + ratio * requests[at], rates.other + (1 - ratio) * requests[at])
    ordered = [by_time[at] for at in sorted(by_time)]
    usual = accumulate(ordered, partial(max, key=attrgetter("other")))
    return any(map(has_begun_rejecting, usual, ordered, strict=False))


def _is_served_by(labels: Mapping[str, str], target: TargetRef) -> bool:
    """Return True if the series describes requests that the target served."""
    if pod := labels.get("pod"):
        return re.fullmatch(queries.pod_pattern(target.kind, target.name), pod) is not None
    return any(labels.get(label) == target.name for label in _WORKLOAD_LABELS)
