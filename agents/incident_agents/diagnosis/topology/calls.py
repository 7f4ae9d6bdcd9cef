"""The calls between workloads in the dependency graph, as a mapping for analysers."""

from __future__ import annotations

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.topology._dependencies import map_dependencies
from incident_commander.evidence._graph.edges import KNOWN_CALLS
from incident_commander.evidence.reachability import find_reachable


def build_call_graph(case: Case) -> dict[str, frozenset[str]]:
    """Map each workload's reference to the workloads that it calls."""
    return map_dependencies(case, KNOWN_CALLS)


def transitive_callers(call_graph: dict[str, frozenset[str]], ref: str) -> frozenset[str]:
    """Return the direct and transitive callers of a workload."""
    callers: dict[str, list[str]] = {}
    for caller, callees in call_graph.items():
        for callee in callees:
            callers.setdefault(callee, []).append(caller)
    return find_reachable(ref, lambda node: callers.get(node, ()))


def transitive_callees(call_graph: dict[str, frozenset[str]], ref: str) -> frozenset[str]:
    """Return the direct and transitive dependencies of a workload."""
    return find_reachable(ref, lambda node: call_graph.get(node, frozenset()))
