"""Query the Prometheus series of one evidence collection."""

import asyncio
from collections.abc import Mapping, Sequence
from datetime import timedelta
from functools import partial

from incident_commander._core.ports import (
    Cluster,
    Metrics,
    Object,
    Query,
    Series,
)
from incident_commander._facts.collect.gaps import NOT_IN_BUNDLE, Gaps
from incident_commander._facts.collect.object_reader import ObjectReader
from incident_commander._facts.collect.query_selection import find_other_recent_rollouts, select_queries
from incident_commander._facts.collect.request_budget import RequestBudget
from incident_commander._facts.collect.scope import Limits
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.namespace_queries import build_namespace_queries
from incident_commander._facts.metrics.requests.namespace import read_other_sources
from incident_commander._facts.metrics.service.pods import MEASURED_KINDS
from incident_commander._facts.metrics.symptoms.gather import measure_symptoms
from incident_commander._facts.metrics.symptoms.regressions import (
    list_peers,
    measure_forwarded_regressions,
    measure_regressions,
    measure_unalerted,
)
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._facts.metrics.symptoms.tenancy import ADDRESSED_KINDS, Tenant
from incident_commander._facts.metrics.symptoms.unalerted import estimate_failures
from incident_commander._facts.metrics.workers.gather import may_be_about_queue, measure_queues, replace_gauges
from incident_commander._facts.promql.alert_expression import build_gauge_queries
from incident_commander._facts.snapshot.evidence import QueryResult
from incident_commander._facts.workloads.graph.telemetry import OBSERVED_CALLS, build_call_query
from incident_commander.api import kinds
from incident_commander.api.detection import is_regression
from incident_commander.api.forwarding import find_group_copy
from incident_commander.api.incident import Alert
from incident_commander.api.meta import TargetRef
from incident_commander.api.stored_text import NO_PROMETHEUS


class MetricReader:
    """The series and symptoms measured so far, for the objects that ``reader`` has collected."""

    def __init__(
        self,
        cluster: Cluster,
        metrics: Metrics | None,
        reader: ObjectReader,
        namespace: str | None,
        target: TargetRef | None,
        *,
        calls: RequestBudget,
        limits: Limits,
        gaps: Gaps,
    ) -> None:
        self._cluster, self._metrics, self._reader = cluster, metrics, reader
        self._namespace, self._target = namespace, target
        self._calls, self._limits, self._gaps = calls, limits, gaps
        self.measured: dict[str, QueryResult] = {}
        self.ranged: set[str] = set()
        self.unmeasured: list[str] = []
        self.symptoms: Sequence[Symptom] = ()

    async def read_metrics(
        self,
        alert_labels: Sequence[Mapping[str, str]],
        alerts: Sequence[Alert],
        *,
        cluster_context: bool,
        recorded: bool,
    ) -> None:
        """Query the series for diagnosis and prediction. Recordings already include namespace and node series."""
        if self._metrics is None:
            self._gaps.add(NOT_IN_BUNDLE if recorded else NO_PROMETHEUS, "metrics")
            return
        claims = bool(self._reader.objects.get(kinds.PERSISTENT_VOLUME_CLAIM.resource))
        live_namespace = self._namespace if not recorded else None
        released = (
            find_other_recent_rollouts(self._target, self._reader.objects, self._calls.started)
            if cluster_context and live_namespace
            else []
        )
        ranges, instants = select_queries(self._target, self._namespace, live_namespace, claims, alert_labels, released)
        if cluster_context and live_namespace is not None:
            ranges |= {
                query.name: query
                for query in build_namespace_queries(live_namespace, self._nodes_in_use(live_namespace))
            }
            ranges |= build_gauge_queries(alerts, live_namespace, ranges.values())
            instants[OBSERVED_CALLS] = build_call_query(live_namespace, self._reader.group_namespaces)
        others: dict[str, list[Series]] = {}
        await asyncio.gather(
            self._read_other_requests(live_namespace if cluster_context else None, others),
            *(self._run_query(key, query, ranged=True) for key, query in ranges.items()),
            *(self._run_query(key, query, ranged=False) for key, query in instants.items()),
        )
        for key in filter(self.measured.__contains__, others):
            self._store_series(key, ranges[key], [*self.measured[key].series, *others[key]])

    async def _read_other_requests(self, namespace: str | None, results: dict[str, list[Series]]) -> None:
        """Add the request series of proxies and collectors to ``results``."""
        if self._metrics is None or namespace is None:
            return
        end, step = self._calls.started, self._limits.step_seconds
        start = end - timedelta(seconds=self._limits.history_seconds)
        read = partial(read_other_sources, self._cluster, self._metrics, namespace, start, end, step)
        results.update(await self._calls.run("query request_sources", read) or {})

    async def read_symptoms(self, alerts: Sequence[Alert], *, with_counts: bool) -> None:
        """Measure the series behind the alerts."""
        if self._metrics is None or self._namespace is None or not alerts:
            return
        addressed = (obj for kind in ADDRESSED_KINDS for obj in self._reader.objects.get(kind.resource, ()))
        namespaces = self._reader.objects.get(kinds.NAMESPACE.resource, ())
        group, source = self._reader.group_namespaces, "the alert's series"
        tenant = Tenant.of(self._namespace, addressed, namespaces, group)
        measure = partial(measure_symptoms, self._metrics, alerts, tenant, self._calls.started)
        self.symptoms, gaps = await self._calls.run(source, measure) or ((), ())
        if any(map(is_regression, alerts)):
            peers = list_peers(self._reader.objects, self._namespace, str(self._target))
            read = partial(measure_regressions, self._cluster, self._metrics, alerts, self._namespace)
            regressions = await self._calls.run(
                source, partial(read, self._calls.started, peers, with_counts=with_counts)
            )
            self.symptoms = [*self.symptoms, *(regressions or ())]
            if find_group_copy(alerts):
                read_copies = partial(measure_forwarded_regressions, self._cluster, self._metrics, alerts, group)
                forwarded = await self._calls.run(source, partial(read_copies, self._calls.started))
                self.symptoms = [*self.symptoms, *(forwarded or ())]
        if any(map(may_be_about_queue, alerts)) and self._target and self._target.kind in MEASURED_KINDS:
            queues = partial(measure_queues, self._cluster, self._metrics, self._target, alerts, self._calls.started)
            self.symptoms = replace_gauges(self.symptoms, await self._calls.run("the worker's queues", queues) or ())
        if not self.symptoms and self._calls.late:
            self.unmeasured = ["metrics"]
        for gap in gaps:
            self._gaps.add(gap, source)

    async def read_unalerted_symptoms(self) -> None:
        """Measure the request failures that the collected series show, unless an alert's series already does."""
        now = self._calls.started
        is_measured = any(s.quantity.is_service_level and s.is_ongoing(now) for s in self.symptoms)
        if self._metrics is None or self._namespace is None or is_measured:
            return
        estimates = list(estimate_failures({name: result.series for name, result in self.measured.items()}, now))
        if estimates and (workloads := list_peers(self._reader.objects, self._namespace, str(self._target))):
            measure = partial(measure_unalerted, self._cluster, self._metrics, estimates, workloads, now)
            self.symptoms = [*self.symptoms, *(await self._calls.run("the failing requests' series", measure) or ())]

    def _nodes_in_use(self, namespace: str) -> list[Object]:
        """Return the nodes of the target's pods, then those of the namespace's other pods."""
        local_pods = [p for p in self._reader.objects.get(kinds.POD.resource, []) if fields.namespace(p) == namespace]
        names = dict.fromkeys(
            fields.text(p, "spec", "nodeName") for p in (*self._reader.list_target_pods(), *local_pods)
        )
        by_name = {fields.name(n): n for n in self._reader.objects.get(kinds.NODE.resource, [])}
        return [by_name[name] for name in names if name in by_name]

    async def _run_query(self, key: str, query: Query, *, ranged: bool) -> None:
        """Run a Prometheus range or instant query and store its series under ``key``, up to the series limit."""
        metrics = self._metrics
        if metrics is None:
            return
        start = self._calls.started - timedelta(seconds=self._limits.history_seconds)
        step = self._limits.step_seconds
        series = await self._calls.run(
            f"query {query.name}",
            lambda: (
                metrics.query_range(query, start, self._calls.started, step)
                if ranged
                else metrics.query(query, self._calls.started)
            ),
        )
        if series is None and self._calls.late:
            self.unmeasured = ["metrics"]
        if series is not None:
            self._store_series(key, query, series)
            self.ranged.update([key] if ranged else [])

    def _store_series(self, key: str, query: Query, series: Sequence[Series]) -> None:
        limit = self._limits.series
        if len(series) > limit:
            self._gaps.add(f"only {limit} of {len(series)} series were analysed (limit reached)", f"query {query.name}")
        self.measured[key] = QueryResult(query, tuple(series[:limit]))
