"""One scan: sample every series, forecast the most urgent ones, and submit the warnings."""

import math
from collections import Counter
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase

import numpy as np
from pydantic import ValidationError

from incident_commander._core.ports import Clock, Metrics
from incident_commander._facts.forecasting.catalogue import Resource, load_catalogue
from incident_commander._facts.forecasting.comparison import compare_with_workload, needs_comparison
from incident_commander._facts.forecasting.forecaster import forecast_deadline
from incident_commander._facts.forecasting.history import clean_points
from incident_commander._facts.forecasting.result import Exhaustion, Status
from incident_commander._facts.forecasting.usage import Usage, forecast_resource
from incident_commander._facts.forecasting.workloads import belongs_to_containers
from incident_commander._facts.promql.workload_history import (
    HISTORY_QUERIES,
    LAST_DAYS,
    LAST_HOUR,
    Window,
    query_window,
    read_workload_history,
)
from incident_commander._processes.scanner.config import ScannerConfig
from incident_commander._processes.scanner.first_limit import select_first_limits
from incident_commander._processes.scanner.pod_limits import PodLimits, ReadLimits
from incident_commander._processes.scanner.sampling import TrackedSeries, build_batch_query, select_batches
from incident_commander.api.prediction import PredictedSeries
from incident_commander.errors import MetricsUnavailable, NotDelivered

_SAMPLE_QUERIES, _BATCH_QUERIES = 2, 2
_MAX_OPTIONAL_INTERVAL_SECONDS = 600
_RESUBMIT_SECONDS = 300
_SeriesKey = tuple[str, ...]


@dataclass(slots=True)
class ScanReport:
    """The result of a scan. ``errors`` are keyed by resource, or by Gateway or Prometheus."""

    queries: int = 0
    statuses: Counter[Status] = field(default_factory=Counter)
    errors: dict[str, str] = field(default_factory=dict)
    soonest: dict[str, Exhaustion] = field(default_factory=dict)
    """The most urgent warning of each resource."""


class Scanner:
    """The sampling state. It never withdraws a warning, so missing data cannot close an Incident.

    Without ``read_limits``, resources whose limit is in the pod's spec are not forecast.
    """

    def __init__(
        self,
        metrics: Metrics,
        clock: Clock,
        submit: Callable[[PredictedSeries], Awaitable[object]],
        config: ScannerConfig,
        read_limits: ReadLimits | None = None,
    ) -> None:
        self._metrics = metrics
        self._clock = clock
        self._submit = submit
        self._config = config
        self._tracked: dict[str, dict[_SeriesKey, TrackedSeries]] = {}
        self._sampled_at: dict[str, float] = {}
        self._pod_limits = {
            resource.name: PodLimits(resource, read_limits)
            for resource in config.list_resources()
            if resource.limit_option and read_limits
        }

    async def scan(self) -> ScanReport:
        """Sample all resources, forecast the most urgent series within the query budget, and submit warnings."""
        report = ScanReport()
        sampled = await self._sample_resources(report)
        if not sampled and not report.errors:
            report.errors["Prometheus"] = "no series has a limit; check scanner.namespaces and the scrape targets"
        growing = (series for series in sampled if not series.resource.deadline)
        spare = self._config.queries_per_minute - report.queries
        for batch in select_batches(growing, self._clock.now().timestamp(), spare // _BATCH_QUERIES):
            compares = belongs_to_containers(batch[0].resource) and spare >= _BATCH_QUERIES + HISTORY_QUERIES
            if report.queries + _BATCH_QUERIES + compares * HISTORY_QUERIES > self._config.queries_per_minute:
                continue
            try:
                await self._forecast(batch, report, compares=compares)
            except MetricsUnavailable as error:
                report.errors[batch[0].resource.name] = str(error)
        for series in sampled:
            if series.resource.deadline:
                self._check_deadline(series)
            if series.status is Status.WARNING and series.exhaustion:
                soonest = report.soonest.get(series.resource.name, series.exhaustion)
                report.soonest[series.resource.name] = min(soonest, series.exhaustion, key=lambda time: time.expected)
        first_limits = select_first_limits(sampled, self._clock.now().timestamp())
        for series in sampled:
            series.was_first = False
        for series in first_limits:
            series.was_first = True
            if not series.is_reported:
                await self._report_warning(series, report)
        report.statuses.update(series.status or Status.NO_FORECAST for series in sampled)
        return report

    async def _sample_resources(self, report: ScanReport) -> list[TrackedSeries]:
        """Return the series of all resources. An optional resource keeps its last samples until it is its turn."""
        now, sampled = self._clock.now().timestamp(), list[TrackedSeries]()
        ages = {each.name: now - self._sampled_at.setdefault(each.name, now) for each in self._config.list_resources()}
        for resource in sorted(self._config.list_resources(), key=lambda r: (r.optional, -ages[r.name] * r.optional)):
            is_overdue = ages[resource.name] >= _MAX_OPTIONAL_INTERVAL_SECONDS
            needed = _SAMPLE_QUERIES if is_overdue else _SAMPLE_QUERIES + _BATCH_QUERIES + HISTORY_QUERIES
            try:
                if not resource.optional or report.queries + needed <= self._config.queries_per_minute:
                    self._sampled_at[resource.name] = now
                    self._tracked[resource.name] = await self._sample(resource, report)
                sampled += self._tracked.get(resource.name, {}).values()
            except MetricsUnavailable as error:
                report.errors[resource.name] = str(error)
                report.statuses[Status.NO_FORECAST] += len(self._tracked.get(resource.name, ()))
        return sampled

    async def _sample(self, resource: Resource, report: ScanReport) -> dict[_SeriesKey, TrackedSeries]:
        """Query a resource's current usage and limits, keeping the forecast state of series seen before.

        Series outside the selected namespaces, or with neither a limit nor an expiry time, are dropped.
        """
        now, limits = self._clock.now(), {}
        report.queries += 1
        usages = await self._metrics.query(resource.build_usage_query(None), now)
        if usages and (query := resource.build_limit_query(None)):
            report.queries += 1
            results = await self._metrics.query(query, now)
            limits = {_identify(resource, result.labels): result.points[-1][1] for result in results if result.points}
        default = resource.limit if isinstance(resource.limit, int | float) else limits.get(_identify(resource, {}), 0)
        if pod_limits := self._pod_limits.get(resource.name):
            selected = [usage.labels for usage in usages if self._is_selected(usage.labels)]
            try:
                await pod_limits.refresh(selected, now.timestamp())
            except NotDelivered as error:
                report.errors["Gateway"] = str(error)
            limits = {_identify(resource, labels): pod_limits.get(labels) for labels in selected}
        previous, tracked = self._tracked.get(resource.name, {}), {}
        for usage in usages:
            key = _identify(resource, usage.labels)
            value, limit = usage.points[-1][1] if usage.points else math.nan, limits.get(key, default)
            if math.isfinite(value + limit) and (limit > 0 or resource.deadline) and self._is_selected(usage.labels):
                series = previous.get(key) or TrackedSeries(
                    resource, usage.labels, value, limit, value, now.timestamp()
                )
                series.current, series.limit = value, limit
                tracked[key] = series
        return tracked

    def _is_selected(self, labels: Mapping[str, str]) -> bool:
        return any(fnmatchcase(labels.get("namespace", ""), glob) for glob in self._config.namespaces or ["*"])

    def _check_deadline(self, series: TrackedSeries) -> None:
        """Update the status of a series whose value is an expiry time, and periodically allow it to be resubmitted."""
        now = self._clock.now().timestamp()
        horizon = max(self._config.horizon_seconds, series.resource.min_horizon_seconds)
        prediction = forecast_deadline(series.current, now=now, horizon_seconds=horizon)
        series.status, series.exhaustion = prediction.status, prediction.exhaustion
        if now - series.checked_at >= _RESUBMIT_SECONDS:
            series.checked_at, series.is_reported = now, False

    async def _forecast(self, batch: Sequence[TrackedSeries], report: ScanReport, *, compares: bool) -> None:
        """Update each series' status and exhaustion time from a long, coarse range query and a short, fine one.

        With ``compares``, the history of the workloads is read too if any series is rising.
        """
        now = self._clock.now().timestamp()
        for series in batch:
            # A failing batch also goes to the back of the queue, so that it cannot use up the budget.
            series.checked_at, series.baseline = now, series.current
            series.status, series.is_reported = Status.NO_FORECAST, False
        report.queries += _BATCH_QUERIES
        histories = await self._query_range(batch, now, LAST_DAYS)
        recents = await self._query_range(batch, now, LAST_HOUR)
        resource, horizon, rising = batch[0].resource, self._config.horizon_seconds, []
        for series, history, recent in zip(batch, histories, recents, strict=True):
            if recent is not None:
                prediction = forecast_resource(history or recent, now=now, horizon_seconds=horizon, recent=recent)
                if compares and needs_comparison(prediction):
                    rising.append((series, prediction, history or recent, recent))
                else:
                    series.status, series.exhaustion = prediction.status, prediction.exhaustion
        if rising:
            report.queries += HISTORY_QUERIES
            workloads = await read_workload_history(self._metrics, resource, [row[0].labels for row in rising], now)
            for series, own, history, recent in rising:
                prediction = compare_with_workload(own, history, recent, workloads, now=now, horizon_seconds=horizon)
                series.status, series.exhaustion = prediction.status, prediction.exhaustion

    async def _query_range(self, batch: Sequence[TrackedSeries], now: float, window: Window) -> list[Usage | None]:
        """Fetch the batch's usage history in one query. The result is in batch order, with None for missing data."""
        resource, results = batch[0].resource, await query_window(self._metrics, build_batch_query(batch), now, window)
        by_key = {_identify(resource, labels): points for labels, points in results}
        usages = []
        for series in batch:
            points = clean_points(by_key.get(_identify(resource, series.labels), []))
            limits = np.full(len(points), series.limit)
            usages.append(Usage(resource, series.labels, points, limits) if len(points) else None)
        return usages

    async def _report_warning(self, series: TrackedSeries, report: ScanReport) -> None:
        """Submit a predicted exhaustion to the gateway, recording any failure in ``report``.

        A user-defined resource includes its PromQL, since only the scanner's configuration defines it.
        """
        resource = series.resource
        is_custom, limit_query = resource not in load_catalogue(), resource.build_limit_query(None)
        limit = limit_query.promql if limit_query else str(resource.limit)
        try:
            prediction = PredictedSeries(
                resource=resource.name,
                labels=dict(series.labels),
                horizon_seconds=self._config.horizon_seconds,
                usage=resource.build_usage_query(None).promql if is_custom else None,
                limit=limit if is_custom else None,
            )
            await self._submit(prediction)
            series.is_reported = True
        except ValidationError:
            report.errors[resource.name] = "a label value or query is too long to store in an Incident"
        except NotDelivered as error:
            report.errors["Gateway"] = str(error)


def _identify(resource: Resource, labels: Mapping[str, str]) -> _SeriesKey:
    """Return the values of the labels that identify one series of the resource."""
    return tuple(labels.get(label, "") for label in resource.labels)
