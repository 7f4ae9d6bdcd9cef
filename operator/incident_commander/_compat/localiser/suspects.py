"""Candidate locations of a delay, and the workloads that each would slow down.

A delay at a workload affects that workload, its upstream callers and its direct callees. A delay at a node affects
calls that enter or leave the node, and their upstream callers, but not calls within the node.
"""

from __future__ import annotations

import enum
import math
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import Movement
from incident_agents._diagnosis.metrics.slow_workloads import (
    find_slow_throttled_workloads as find_slow_throttled_workloads,
)
from incident_agents._diagnosis.metrics.slow_workloads import find_slow_workloads as find_slow_workloads
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.blocking_calls import BACKGROUND_SERVICE
from incident_agents._diagnosis.topology.blocking_calls import build_blocking_call_graph as build_blocking_call_graph
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callees, transitive_callers
from incident_agents._diagnosis.topology.nodes import list_nodes, workloads_by_node
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import iter_env_references
from incident_commander.api import kinds

_SLIGHT_FACTOR, _SLIGHT_INCREASE_MS = 1.3, 3.0
"""Thresholds for a slight slowdown, where only a few requests take the delayed path."""
_P_DIRECT = (0.87, 0.1, 0.03)
_P_UPSTREAM = (0.6, 0.25, 0.15)
_P_MAIN_CALLEE = (0.75, 0.1, 0.15)
_P_SHARED_CALLEE = (0.45, 0.15, 0.4)
_P_UNRELATED = (0.05, 0.05, 0.9)
"""Probabilities of a large, a small and no delay, by the workload's relation to the fault location."""
_UNMEASURED_PENALTY = 0.7
"""Subtracted from the fit of a location without latency metrics, such as a cache or database."""


class DelayLevel(enum.Enum):
    """The degree to which a workload is delayed."""

    MUCH = 0
    LITTLE = 1
    NOT = 2


@dataclass(frozen=True, slots=True)
class FaultLocation:
    """A workload or node, and the workloads that a delay there would affect.

    ``hit`` are delayed directly and ``upstream`` are their upstream callers. ``likely_callees`` and
    ``possible_callees`` are their callees. ``unmapped_callers`` is the subset of ``upstream`` whose dependencies are
    unknown.
    """

    ref: str
    hit: frozenset[str]
    upstream: frozenset[str]
    likely_callees: frozenset[str]
    possible_callees: frozenset[str]
    unmapped_callers: frozenset[str] = frozenset()

    @property
    def reached(self) -> frozenset[str]:
        """All workloads that may be affected."""
        return self.hit | self.upstream | self.likely_callees | self.possible_callees

    def fit(self, delays: Mapping[str, DelayLevel]) -> float:
        """Return the log-likelihood of the observed delays given a fault at this location.

        Callees appear slow if latency metrics include delivery of the response, but not if they cover processing only.
        A cluster uses one convention throughout, so the better fit of the two is returned.
        """
        with_delivery = sum(
            math.log(self._delay_probabilities(ref, called=True)[level.value]) for ref, level in delays.items()
        )
        processing_only = sum(
            math.log(self._delay_probabilities(ref, called=False)[level.value]) for ref, level in delays.items()
        )
        return max(with_delivery, processing_only)

    def _delay_probabilities(self, ref: str, *, called: bool) -> tuple[float, float, float]:
        if ref in self.hit:
            return _P_DIRECT
        if ref in self.upstream:
            return _P_UPSTREAM
        if called and ref in self.likely_callees:
            return _P_MAIN_CALLEE
        return _P_SHARED_CALLEE if called and ref in self.possible_callees else _P_UNRELATED


def find_slightly_slow(metric_changes: list[Movement]) -> frozenset[str]:
    """Return the workloads whose latency increased at least slightly."""
    return frozenset(
        m.subject
        for m in metric_changes
        if m.measure is Measure.LATENCY
        and m.change is not None
        and m.rise_factor >= _SLIGHT_FACTOR
        and m.increase >= _SLIGHT_INCREASE_MS
    )


def score_locations(
    case: Case,
    graph: dict[str, frozenset[str]],
    slow: frozenset[str],
    measured: frozenset[str],
    slightly_slow: frozenset[str],
) -> Iterator[tuple[float, FaultLocation]]:
    """Yield the fit of each candidate location, with the location.

    ``graph`` holds the blocking calls, ``measured`` the workloads whose latency is observable, and ``slightly_slow``
    those that are only slightly slower.
    """
    observed = measured | slow
    delays = {
        ref: DelayLevel.MUCH if ref in slow else DelayLevel.LITTLE if ref in slightly_slow else DelayLevel.NOT
        for ref in observed
    }
    # If alerts are the only data, a workload without an alert is assumed healthy.
    callees = frozenset[str]().union(*(graph.get(ref, frozenset()) for ref in slow)) if measured - slow else frozenset()
    running = {workload.ref for workload in case.workloads if workload.active_pods}
    serving = {ref for ref in running if not stores.detect_datastore(case.by_ref[ref])}
    leaves = {ref for ref in slow & serving if not graph.get(ref, frozenset()) & serving}
    opaque = frozenset(ref for ref in leaves if _may_have_hidden_dependencies(case, case.by_ref[ref]))
    for ref in graph:
        if ref in running and (ref in slow or ref in callees - observed):
            location = predict_workload_impact(ref, graph, opaque)
            yield location.fit(delays) - (0.0 if ref in slow else _UNMEASURED_PENALTY), location
    nodes = list_nodes(case)
    for node in nodes if len(nodes) > 1 else ():  # in a single-node cluster there is nothing to compare
        hosted = workloads_by_node(case).get(f"Node/{fields.name(node)}", set())
        if hosted & slow:
            location = predict_node_impact(f"Node/{fields.name(node)}", graph, hosted)
            yield location.fit(delays), location


def _may_have_hidden_dependencies(case: Case, workload: Workload) -> bool:
    """Return True if the workload may get dependency addresses from a Secret or service registry, which are not
    read.
    """
    registries = {w.ref for w in case.workloads if BACKGROUND_SERVICE.search(w.image)}
    specs = fields.items(workload.active_pods[0], "spec", "containers")
    secret = any(use.kind is kinds.SECRET for spec in specs for use in iter_env_references(spec))
    return secret or bool(build_call_graph(case).get(workload.ref, frozenset()) & registries)


def predict_workload_impact(
    ref: str, graph: dict[str, frozenset[str]], unmapped_callers: frozenset[str] = frozenset()
) -> FaultLocation:
    """Predict the impact of a delay at a workload.

    A callee is likely affected if this workload is its only caller or an entry point. ``unmapped_callers`` lists slow
    workloads that could call anything because their addresses are in a registry, a Secret or code.
    """
    callers = {callee: {c for c, callees in graph.items() if callee in callees} for callee in graph[ref]}
    is_entry_point = not transitive_callers(graph, ref)
    likely = frozenset(callee for callee, its_callers in callers.items() if is_entry_point or its_callers == {ref})
    upstream = transitive_callers(graph, ref)
    possible_callers = unmapped_callers - transitive_callees(graph, ref) - upstream - {ref}
    return FaultLocation(
        ref, frozenset({ref}), upstream | possible_callers, likely, graph[ref] - likely, possible_callers
    )


def predict_node_impact(ref: str, graph: dict[str, frozenset[str]], node_workloads: set[str]) -> FaultLocation:
    """Predict the impact of a delay at a node.

    Calls that enter or leave the node delay the caller and everything upstream. A callee on the node also appears slow
    because its responses are delayed.
    """
    crossing = {
        caller: {callee for callee in called if (callee in node_workloads) != (caller in node_workloads)}
        for caller, called in graph.items()
    }
    called = frozenset[str]().union(*graph.values())
    inside = frozenset[str]().union(*(callees - crossing[caller] for caller, callees in graph.items()))
    maybe = frozenset[str]().union(*crossing.values())
    hit = (
        {caller for caller, remote_callees in crossing.items() if remote_callees}
        | (node_workloads & maybe - inside)
        | node_workloads - called
    )
    upstream = frozenset[str]().union(*(transitive_callers(graph, workload) for workload in hit)) - hit
    likely = node_workloads & maybe - hit - upstream
    return FaultLocation(ref, frozenset(hit), upstream, frozenset(likely), maybe - hit - upstream - likely)
