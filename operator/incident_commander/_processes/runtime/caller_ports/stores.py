"""Metrics, logs and traces for one caller. Their stores have no RBAC, so the caller's access to pods decides."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime

from incident_agents._diagnosis.metrics.subjects import NAMESPACE_LABELS
from incident_agents._investigation.scope import Sources
from incident_commander._core.ports import Metrics, Object, Query, Series, Span, Traces
from incident_commander._core.ports.log_store import LogQuery, LogStore, StoredLine
from incident_commander._core.ports.traces import ServiceHistory
from incident_commander._facts.collect.trace_reader import list_service_names
from incident_commander._facts.promql.selectors import Selector, inject_label_matchers, parse_selectors
from incident_commander._facts.snapshot.spans import confine_spans
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander._processes.runtime.caller_ports.cluster import CallerCluster
from incident_commander.api import kinds
from incident_commander.errors import ClusterError, Forbidden, MetricsUnavailable, TracesUnavailable


def limit_sources(sources: Sources, cluster: CallerCluster, namespace: str) -> Sources:
    """Return the server's sources as a caller may read them. A source that is not named here is not passed on."""
    return Sources(
        cluster,
        sources.metrics and CallerMetrics(sources.metrics, cluster),
        sources.log_store and CallerLogStore(sources.log_store, cluster),
        sources.operator_namespace,
        sources.traces and CallerTraces(sources.traces, cluster, namespace),
        has_asker=True,
        shows_configuration=sources.shows_configuration,
    )


@dataclass(frozen=True, slots=True)
class CallerMetrics:
    """Confines every selector of a query to the first namespace that it names. The rules API is not offered."""

    metrics: Metrics
    cluster: CallerCluster

    async def query(self, query: Query, at: datetime) -> list[Series]:
        """See ``Metrics``."""
        return await self.metrics.query(await self._confine(query), at)

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        """See ``Metrics``."""
        return await self.metrics.query_range(await self._confine(query), start, end, step_seconds)

    async def _confine(self, query: Query) -> Query:
        named = (name for selector in parse_selectors(query.promql) for name in _list_namespaces(selector))
        namespace = next(named, None)
        try:
            await self.cluster.require_pods(namespace)
        except ClusterError as error:
            raise MetricsUnavailable(f"these metrics need access to pods: {error}") from error
        if namespace is None:
            return query
        promql = inject_label_matchers(
            query.promql, {"namespace": namespace}, unless=lambda selector: namespace in _list_namespaces(selector)
        )
        return replace(query, promql=promql)


def _list_namespaces(selector: Selector) -> list[str]:
    return [m.value for m in selector.matchers if m.label in NAMESPACE_LABELS and m.operator == "=" and m.value]


@dataclass(frozen=True, slots=True)
class CallerLogStore:
    """A ``LogStore`` for a caller that may read the logs of the query's namespace."""

    store: LogStore
    cluster: CallerCluster

    async def search(self, query: LogQuery) -> Sequence[StoredLine]:
        """See ``LogStore``."""
        await self.cluster.require_logs(query.namespace)
        return await self.store.search(query)


@dataclass(frozen=True, slots=True)
class CallerTraces:
    """``Traces`` with the services and spans of one namespace only."""

    traces: Traces
    cluster: CallerCluster
    namespace: str

    async def list_services(self) -> Sequence[str]:
        """See ``Traces``."""
        own = await self._list_own_services()
        return self._select_services(await self.traces.list_services(), own)

    async def list_services_between(self, start: datetime, end: datetime) -> Sequence[str]:
        """See ``ServiceHistory``."""
        if not isinstance(self.traces, ServiceHistory):
            return await self.list_services()
        own = await self._list_own_services()
        return self._select_services(await self.traces.list_services_between(start, end), own)

    async def search(self, service: str, start: datetime, end: datetime, limit: int) -> Sequence[Span]:
        """See ``Traces``."""
        pods = await self._list_pods()
        return confine_spans(await self.traces.search(service, start, end, limit), self.namespace, pods)

    def _select_services(self, services: Sequence[str], own: set[str]) -> list[str]:
        return [name for name in services if name.removesuffix(f".{self.namespace}") in own]

    async def _list_own_services(self) -> set[str]:
        await self._list_pods()
        objects = {}
        for kind in (kinds.SERVICE, *LONG_RUNNING_KINDS):
            with suppress(ClusterError):
                objects[kind.resource] = await self.cluster.list(kind, self.namespace)
        return list_service_names(self.namespace, objects)

    async def _list_pods(self) -> list[Object]:
        try:
            return await self.cluster.list(kinds.POD, self.namespace)
        except Forbidden as error:
            raise TracesUnavailable(f"traces need access to pods: {error}") from error
