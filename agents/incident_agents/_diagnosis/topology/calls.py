"""The calls between workloads in the dependency graph, as a mapping for analysers."""

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.topology.dependencies import map_dependencies
from incident_commander._facts.text.reachability import find_reachable
from incident_commander._facts.workloads.graph.edges import KNOWN_CALLS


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
