"""Search the dependency graph for the most direct route from the alert to the suspect."""

import heapq
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import count

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.suspect_path.ends import PathEnd
from incident_agents._diagnosis.topology.dependencies import get_dependency_graph
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.kube.ownership import list_claims
from incident_commander._facts.workloads.graph.edges import Edge, EdgeKind, Selection
from incident_commander._facts.workloads.graph.graph import Subgraph
from incident_commander.api.suspect_path import PathEdge, PathEdgeKind, PathEdgeSource

_ALL_EDGES = Selection(with_implied=True)
_FORWARD = {
    EdgeKind.CALLS: PathEdgeKind.CALLS,
    EdgeKind.CONSUMES: PathEdgeKind.CONSUMES,
    EdgeKind.PRODUCES: PathEdgeKind.PRODUCES,
}
_BACKWARD = {
    EdgeKind.CALLS: PathEdgeKind.CALLED_BY,
    EdgeKind.CONSUMES: PathEdgeKind.CONSUMED_BY,
    EdgeKind.PRODUCES: PathEdgeKind.PRODUCED_BY,
}
_COSTS = {PathEdgeKind.CALLED_BY: 10, PathEdgeKind.SHARES_STORE: 12, PathEdgeKind.AFFECTED_BY: 30}
"""Other steps cost 1. A chain of dependencies explains more than a common one, and any of them more than none."""
_IMPLIED_COST = 3
_SIDEWAYS = (PathEdgeKind.CALLED_BY, PathEdgeKind.SHARES_STORE)


@dataclass(frozen=True, slots=True)
class Step:
    """An edge and the object that it leads to. The edge is None if no dependency is known."""

    edge: PathEdge | None
    ref: str


def find_route(case: Case, start: str, end: PathEnd) -> list[Step]:
    """Return the cheapest steps from ``start`` to the suspect, or one step without an edge if nothing links them.

    After a step to another client, only further clients follow: a common caller does not link two workloads.
    """
    if start == end.ref:
        return []
    graph, order = get_dependency_graph(case).select(_ALL_EDGES), count()
    queue: list[tuple[int, int, str, bool, list[Step]]] = [(0, next(order), start, False, [])]
    visited: set[tuple[str, bool]] = set()
    while queue:
        cost, _, ref, has_turned, route = heapq.heappop(queue)
        if ref == end.ref:
            return route
        if (ref, has_turned) in visited:
            continue
        visited.add((ref, has_turned))
        dependencies = () if has_turned else _iter_dependencies(graph, ref)
        for edge, other in (*_iter_last_edges(case, graph, ref, end), *dependencies, *_iter_clients(graph, ref)):
            total = cost + _COSTS.get(edge.kind, 1) + (_IMPLIED_COST if edge.implied else 0)
            turns = has_turned or edge.kind in _SIDEWAYS
            heapq.heappush(queue, (total, next(order), other, turns, [*route, Step(edge, other)]))
    return [Step(None, end.ref)]


def _iter_dependencies(graph: Subgraph, ref: str) -> Iterator[tuple[PathEdge, str]]:
    """Yield the edges from a workload. A store's name may be a configuration value, so its other users replace it."""
    for edge in graph.list_edges_from(ref):
        if edge.kind is not EdgeKind.SHARES_STORE:
            yield _convert_edge(edge, _FORWARD[edge.kind]), edge.target
            continue
        shared = _convert_edge(edge, PathEdgeKind.SHARES_STORE)
        users = (other for other in graph.list_edges_to(edge.target) if other.kind is EdgeKind.SHARES_STORE)
        yield from ((shared, user.origin) for user in users if user.origin != ref)


def _iter_clients(graph: Subgraph, ref: str) -> Iterator[tuple[PathEdge, str]]:
    for edge in graph.list_edges_to(ref):
        if edge.kind in _BACKWARD:
            yield _convert_edge(edge, _BACKWARD[edge.kind]), edge.origin


def _iter_last_edges(case: Case, graph: Subgraph, ref: str, end: PathEnd) -> Iterator[tuple[PathEdge, str]]:
    """Yield the edges to a suspect that is not a workload, such as a Service, a ConfigMap, a volume or a node."""
    if end.ref in case.by_ref:
        return
    for edge in graph.list_edges_from(ref):
        if edge.kind is EdgeKind.CALLS and edge.address == end.ref:
            yield _convert_edge(edge, PathEdgeKind.CALLS), end.ref
    if (workload := case.by_ref.get(ref)) is not None and (kind := _list_used_objects(workload).get(end.ref)):
        yield PathEdge(kind=kind), end.ref
    if ref in end.affected:
        yield PathEdge(kind=PathEdgeKind.AFFECTED_BY), end.ref


def _list_used_objects(workload: Workload) -> dict[str, PathEdgeKind]:
    """Return a workload's ConfigMaps, Secrets, volumes and nodes by reference."""
    namespace, pods = workload.namespace, workload.active_pods
    used = [f"{kind.kind}/{namespace}/{name}" for kind, name in get_sources(workload.object)]
    used += [f"PersistentVolumeClaim/{namespace}/{claim}" for pod in pods for claim in list_claims(pod)]
    nodes = [f"Node/{fields.text(pod, 'spec', 'nodeName')}" for pod in pods]
    return dict.fromkeys(used, PathEdgeKind.USES) | dict.fromkeys(nodes, PathEdgeKind.RUNS_ON)


def _convert_edge(edge: Edge, kind: PathEdgeKind) -> PathEdge:
    return PathEdge(kind=kind, source=PathEdgeSource[edge.source.name], implied=edge.is_implied or None)
