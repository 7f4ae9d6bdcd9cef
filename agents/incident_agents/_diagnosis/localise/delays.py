"""Interpret the localiser's result for the analysers of latency: what is slow, and what the slow workloads share."""

from collections.abc import Iterator, Set

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.localise.ranking import Suspect, localise
from incident_agents._diagnosis.localise.span_signals import GAP
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import Movement, list_metric_changes
from incident_agents._diagnosis.metrics.slow_workloads import find_observable, find_slow_workloads
from incident_agents._diagnosis.topology.blocking_calls import build_blocking_call_graph
from incident_agents._diagnosis.topology.nodes import list_nodes, workloads_by_node

_MIN_SHARED_RATIO = 0.2
"""The part of the origin's delay that another workload must show to have the same cause."""


@cached_per_case
def find_delayed(case: Case) -> dict[str, list[Movement]]:
    """Return the metrics of the slow or failing workloads that the localiser or an alert confirms."""
    changed = {suspect.workload.ref for suspect in localise(case)}
    slow = find_slow_workloads(list_metric_changes(case))
    return {ref: metrics for ref, metrics in slow.items() if ref in changed or any(m.alerted for m in metrics)}


def could_explain_delay(case: Case, ref: str) -> bool:
    """Return False if other workloads are slow, and none of them waits for this one."""
    slow, graph = find_delayed(case), build_blocking_call_graph(case)
    if not slow or ref in slow or any(top.is_significant and top.workload.ref == ref for top in localise(case)[:1]):
        return True
    delays = _measure_delays(case)
    callers = (caller for caller in slow if ref in graph.get(caller, ()))
    return any(ref not in delays or delays[ref] >= delays.get(caller, 0.0) / 2 for caller in callers)


def find_delay_origin(case: Case) -> Suspect | None:
    """Return the first degraded suspect, if it waits longer and its spans do not show that it works longer."""
    origin = next((suspect for suspect in localise(case) if suspect.is_significant), None)
    slow = [s.signal.quantity for s in origin.changes if s.signal.quantity.symptom == "slow"] if origin else []
    return origin if GAP in slow or (slow and all(quantity.is_inherited for quantity in slow)) else None


@cached_per_case
def locate_delay(case: Case) -> str | None:
    """Return the origin of a delay, or the caller, callee or node that it shares with other slow workloads.

    Without series, the origin is the alerting workload that calls no other.
    """
    suspect, slow = find_delay_origin(case), find_delayed(case)
    if suspect and any(shift.signal.quantity is GAP for shift in suspect.changes):
        return suspect.workload.ref
    graph, delays = build_blocking_call_graph(case), _measure_delays(case)

    def is_comparable(ref: str, other: str) -> bool:
        return ref in slow and delays.get(ref, 0.0) >= _MIN_SHARED_RATIO * delays.get(other, 0.0)

    deepest = sorted(ref for ref in slow.keys() & graph if not any(is_comparable(callee, ref) for callee in graph[ref]))
    alerting = (ref for ref in deepest if ref not in delays and any(m.alerted for m in slow[ref]))
    origin = suspect.workload.ref if suspect else next(alerting, "")
    if origin not in slow or not case.by_ref[origin].active_pods:
        return None
    peers = {origin} | {ref for ref in deepest if is_comparable(ref, origin)}
    fast = (delays.keys() or graph.keys()) - slow.keys()
    support = {origin: 1.0}
    for ref, members in _iter_shared(case, origin):
        # A fast member counts less, because it may rarely use the delayed path.
        support[ref] = len(members & peers) - 0.5 * len(members & fast)
    return max(support, key=support.__getitem__)


def _iter_shared(case: Case, origin: str) -> Iterator[tuple[str, Set[str]]]:
    """Yield each location whose delay would look like the origin's own, with all workloads that would show it."""
    graph, observable = build_blocking_call_graph(case), find_observable(list_metric_changes(case))
    for callee in sorted(graph[origin] - observable):
        if case.by_ref[callee].active_pods:
            yield callee, {caller for caller, callees in graph.items() if callee in callees}
    slow = find_delayed(case)
    for caller in slow:  # a proxy's latency includes delivering the response to the caller
        if origin in graph.get(caller, ()) and graph[caller] & observable <= slow.keys():
            yield caller, graph[caller]
    calls = [{caller, callee} for caller, callees in graph.items() for callee in callees]
    for node, hosted in workloads_by_node(case).items() if len(list_nodes(case)) > 1 else ():
        if origin in hosted:  # calls within the node are not delayed
            yield node, hosted & set(slow).union(*(ends for ends in calls if not ends <= hosted))


@cached_per_case
def _measure_delays(case: Case) -> dict[str, float]:
    """Return each workload's latency increase at its lowest quantile: a network delay affects all requests."""
    latencies = (m for m in list_metric_changes(case) if m.measure is Measure.LATENCY and not m.alerted and m.peak > 0)
    return {m.subject: m.increase for m in sorted(latencies, key=lambda m: -m.after)}
