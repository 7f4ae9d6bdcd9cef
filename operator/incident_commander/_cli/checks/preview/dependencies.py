"""List each workload's edges in the dependency graph, with their sources."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial

from incident_commander._cli.checks.facts import Unread
from incident_commander._cli.checks.inputs import read
from incident_commander._cli.checks.prometheus import PrometheusReader
from incident_commander._core.ports import Cluster, Object, Query, Series
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.namespace_groups import read_group_namespaces
from incident_commander._facts.metrics.queues.bindings import BINDING_KINDS, WORKLOAD_KINDS
from incident_commander._facts.redaction.trim import trim
from incident_commander._facts.snapshot.evidence import Evidence, QueryResult
from incident_commander._facts.workloads.graph.build import build_dependency_graph
from incident_commander._facts.workloads.graph.edges import DEPENDENCIES, EdgeKind, EdgeSource
from incident_commander._facts.workloads.graph.telemetry import OBSERVED_CALLS, build_call_query
from incident_commander.api import kinds
from incident_commander.errors import Forbidden

_KINDS = (*WORKLOAD_KINDS, kinds.REPLICA_SET, kinds.POD, *BINDING_KINDS, kinds.NAMESPACE)


@dataclass(frozen=True, slots=True)
class DependencySummary:
    """One direct dependency. ``target`` is ``Kind/namespace/name``, and a Service if the call passes through one."""

    kind: EdgeKind
    target: str
    sources: Sequence[EdgeSource]
    inspected: bool


async def read_dependencies(
    cluster: Cluster, prometheus: PrometheusReader | Unread, namespace: str, now: datetime, warnings: list[str]
) -> Mapping[str, Sequence[DependencySummary]]:
    """Return the dependencies by workload reference, and add a warning for each source that could not be read."""
    objects: dict[str, list[Object]] = {}
    for kind in _KINDS:
        try:
            objects[kind.resource] = await cluster.list(kind, namespace if kind.namespaced else None)
        except Forbidden:
            warnings.append(f"dependencies may be missing: cannot list {kind.resource}")
    services = frozenset(map(fields.name, objects.get(kinds.SERVICE.resource, ())))
    config_maps = objects.get(kinds.CONFIG_MAP.resource, ())
    objects[kinds.CONFIG_MAP.resource] = [trim(kinds.CONFIG_MAP, obj, services) for obj in config_maps]
    query = build_call_query(namespace, await read_group_namespaces(cluster, namespace))
    metrics = {} if isinstance(prometheus, Unread) else await _read_calls(prometheus, query, warnings)
    return _summarise(Evidence(None, now, objects, metrics=metrics, namespace=namespace))


async def _read_calls(prometheus: PrometheusReader, query: Query, warnings: list[str]) -> dict[str, QueryResult]:
    result = await read(partial(prometheus.list_series, query.promql))
    if isinstance(result, Unread):
        warnings.append(f"calls in metrics are unknown: {result.message}")
        return {}
    return {OBSERVED_CALLS: QueryResult(query, tuple(Series(labels, []) for labels in result))}


def _summarise(evidence: Evidence) -> dict[str, list[DependencySummary]]:
    sources: dict[tuple[str, EdgeKind, str, bool], set[EdgeSource]] = defaultdict(set)
    for edge in build_dependency_graph(evidence).select(DEPENDENCIES).edges:
        if edge.target != edge.origin:
            sources[edge.origin, edge.kind, edge.address, not edge.is_uninspected].add(edge.source)
    summaries = defaultdict(list)
    for (origin, kind, target, inspected), known_from in sorted(sources.items()):
        summaries[origin].append(DependencySummary(kind, target, sorted(known_from), inspected))
    return summaries
