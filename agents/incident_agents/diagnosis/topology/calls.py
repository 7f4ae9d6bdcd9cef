"""Build the workload call graph from configuration, logged errors, traces and saved dependency lists."""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_agents.diagnosis.case import Case, cached_per_case
from incident_agents.diagnosis.topology.callers import known_services
from incident_agents.diagnosis.topology.stores import find_service_backend
from incident_agents.diagnosis.topology.traced_calls import list_traced_calls
from incident_commander._lazy import compile_lazily
from incident_commander.evidence._workloads.calls import find_calls
from incident_commander.evidence.reachability import find_reachable

_SERVICE = compile_lazily(r"^\[?Service\]?: *(?P<name>[a-z0-9][-a-z0-9.]{0,252})", re.IGNORECASE)
_CALLERS = compile_lazily(r"called by[^:]*: *(?P<names>[a-z0-9][-a-z0-9., ]{0,1000})", re.IGNORECASE)


@cached_per_case
def build_call_graph(case: Case) -> dict[str, frozenset[str]]:
    """Map each workload's reference to the workloads that it calls."""
    callees: dict[str, set[str]] = {w.ref: set() for w in case.workloads}
    for workload in case.workloads:
        backends = (find_service_backend(case, service) for service in known_services(case, workload).values())
        callees[workload.ref] |= {other.ref for other in backends if other is not None and other is not workload}
    for caller, called in (*_parse_noted_calls(case), *_list_graph_calls(case), *list_traced_calls(case)):
        if caller in callees and called in callees and caller != called:
            callees[caller].add(called)
    return {ref: frozenset(called) for ref, called in callees.items()}


def _list_graph_calls(case: Case) -> Iterator[tuple[str, str]]:
    """Yield (caller, callee) for each call in the workload model."""
    for call in find_calls(case.evidence, case.topology):
        if (backend := find_service_backend(case, call.service)) is not None:
            yield call.caller, backend.ref


def _parse_noted_calls(case: Case) -> list[tuple[str, str]]:
    """Parse (caller, callee) pairs from notes with lines such as "Service: cart" and "Called by: web"."""
    refs = {w.name: w.ref for w in case.workloads}
    pairs: list[tuple[str, str]] = []
    for note in case.evidence.notes:
        called = ""
        for line in note.lines[:2000]:
            if (service := _SERVICE.search(line)) is not None:
                called = refs.get(service["name"], "")
            elif called and (callers := _CALLERS.search(line)) is not None:
                names = (n.strip() for n in callers["names"].split(","))
                pairs += [(refs[n], called) for n in names if n in refs]
    return pairs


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
