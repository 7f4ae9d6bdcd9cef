"""List each workload's edges in the dependency graph, with their sources."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.dependency_health import add_dependency_health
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
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.errors import Forbidden

_KINDS = (*WORKLOAD_KINDS, kinds.REPLICA_SET, kinds.POD, *BINDING_KINDS, kinds.NAMESPACE)


@dataclass(frozen=True, slots=True)
class DependencySummary:
    """One direct dependency. ``target`` is ``Kind/namespace/name``, and a Service if the call passes through one."""

    kind: EdgeKind
    target: str
    sources: Sequence[EdgeSource]
    inspected: bool


async def read_dependency_evidence(
    cluster: Cluster, prometheus: PrometheusReader | Unread, namespace: str, now: datetime, warnings: list[str]
) -> Evidence:
    """Read the sources of the dependency graph, and add a warning for each source that could not be read."""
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
    return Evidence(None, now, objects, metrics=metrics, namespace=namespace)


async def _read_calls(prometheus: PrometheusReader, query: Query, warnings: list[str]) -> dict[str, QueryResult]:
    result = await read(partial(prometheus.list_series, query.promql))
    if isinstance(result, Unread):
        warnings.append(f"calls in metrics are unknown: {result.message}")
        return {}
    return {OBSERVED_CALLS: QueryResult(query, tuple(Series(labels, []) for labels in result))}


def assess_dependencies(case: Case, workload: TargetRef) -> Mapping[str, str]:
    """Return the facts about the workload's dependencies that the diagnosis of a leak would have now."""
    return add_dependency_health(case, Finding(Cause.MEMORY_LEAK, workload, 100, "", ())).facts


def summarise_dependencies(evidence: Evidence) -> dict[str, list[DependencySummary]]:
    """Return the dependencies by workload reference."""
    sources: dict[tuple[str, EdgeKind, str, bool], set[EdgeSource]] = defaultdict(set)
    for edge in build_dependency_graph(evidence).select(DEPENDENCIES).edges:
        if edge.target != edge.origin:
            sources[edge.origin, edge.kind, edge.address, not edge.is_uninspected].add(edge.source)
    summaries = defaultdict(list)
    for (origin, kind, target, inspected), known_from in sorted(sources.items()):
        summaries[origin].append(DependencySummary(kind, target, sorted(known_from), inspected))
    return summaries
