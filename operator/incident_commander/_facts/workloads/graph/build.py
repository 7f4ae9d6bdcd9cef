"""Assemble the dependency graph from its finders. Nothing is computed until edges are selected."""

from collections.abc import Collection, Iterable
from functools import partial

from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._facts.workloads.graph.declared import find_declared_edges
from incident_commander._facts.workloads.graph.edges import CONFIGURED_CALLS, EdgeKind, EdgeSource
from incident_commander._facts.workloads.graph.graph import DependencyGraph, Finder, Subgraph
from incident_commander._facts.workloads.graph.implied import find_implied_calls
from incident_commander._facts.workloads.graph.inventory import Inventory
from incident_commander._facts.workloads.graph.logs import find_logged_calls
from incident_commander._facts.workloads.graph.queues import find_queue_edges
from incident_commander._facts.workloads.graph.settings import (
    find_config_map_calls,
    find_container_calls,
    find_route_calls,
)
from incident_commander._facts.workloads.graph.stores import find_possible_stores
from incident_commander._facts.workloads.graph.telemetry import find_measured_calls
from incident_commander._facts.workloads.topology import Topology

_CALLS, _STORES = (EdgeKind.CALLS,), (EdgeKind.SHARES_STORE,)
_SETTINGS = (EdgeSource.SETTINGS,)


def build_dependency_graph(
    evidence: Evidence, inventory: Inventory | None = None, extra: Iterable[Finder] = ()
) -> DependencyGraph:
    """Return the graph of everything in the evidence. An ``inventory`` shares the indexes of an existing topology."""
    inventory = inventory or Inventory(Topology(evidence.objects))
    measured, implied = (EdgeSource.METRICS, EdgeSource.TRACES), (EdgeSource.SETTINGS, EdgeSource.METRICS)
    observed = (
        Finder(_CALLS, (EdgeSource.LOGS,), partial(find_logged_calls, inventory, evidence.logs)),
        Finder(_CALLS, measured, partial(find_measured_calls, inventory, evidence)),
        Finder(_CALLS, implied, partial(find_implied_calls, inventory, evidence.symptoms), is_implied=True),
    )
    return DependencyGraph((*_list_object_finders(inventory), *observed, *extra))


def build_object_graph(inventory: Inventory) -> DependencyGraph:
    """Return the graph that objects alone show."""
    return DependencyGraph(_list_object_finders(inventory))


def select_configured_calls(topology: Topology, services: Iterable[Object] | None = None) -> Subgraph:
    """Return the calls in settings and ServiceProfiles. With ``services``, only calls to those are resolved."""
    return build_object_graph(Inventory(topology, services)).select(CONFIGURED_CALLS)


def find_direct_callers(topology: Topology, services: Iterable[Object], workloads: Collection[str] = ()) -> set[str]:
    """Return the workloads that are configured or declared to call one of the Services, or one of the workloads."""
    edges = select_configured_calls(topology, services).edges
    return {edge.origin for edge in edges if edge.service is not None or edge.target in workloads}


def _list_object_finders(inventory: Inventory) -> tuple[Finder, ...]:
    return (
        Finder(_CALLS, _SETTINGS, partial(find_container_calls, inventory)),
        Finder(_CALLS, _SETTINGS, partial(find_config_map_calls, inventory)),
        Finder((*_CALLS, *_STORES), (EdgeSource.PROFILE,), partial(find_declared_edges, inventory)),
        Finder(_CALLS, (EdgeSource.ROUTES,), partial(find_route_calls, inventory)),
        Finder((EdgeKind.CONSUMES, EdgeKind.PRODUCES), tuple(EdgeSource), partial(find_queue_edges, inventory)),
        Finder(_STORES, _SETTINGS, partial(find_possible_stores, inventory), is_implied=True),
    )
