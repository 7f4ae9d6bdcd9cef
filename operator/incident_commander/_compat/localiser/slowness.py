"""Ranking of candidate fault locations (see ``suspects``) by how well they explain the slow workloads."""

from __future__ import annotations

import math

from incident_agents._diagnosis.analysers.performance.packet_loss import find_packet_loss
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import Movement, list_metric_changes
from incident_agents._diagnosis.metrics.slow_workloads import find_observable as find_observable
from incident_commander._compat.localiser.propagation import score_latency_similarity
from incident_commander._compat.localiser.suspects import (
    FaultLocation,
    build_blocking_call_graph,
    find_slightly_slow,
    find_slow_workloads,
    score_locations,
)

_PACKET_LOSS_BONUS = 2.5
"""Added to the fit of the location with the worst measured packet loss."""
_NODE_PENALTY = 0.1
"""Breaks ties between a workload and a node in favour of the workload."""
_SLOWDOWN_WEIGHT = 3.0
"""Per tenfold slowdown: added to the fit of its location, and subtracted from locations that do not explain it."""
_MISMATCH_WEIGHT = 30.0
"""Weight of the mismatch between predicted and observed latency increases."""
_PATTERN_WEIGHT = 0.4
"""Weight of the slow/not-slow pattern when the size of the increases is also known."""
_MAX_FIT_GAP = 15.0
"""How far an overloaded workload may trail the best fit. CPU usage is measured; network delay is only inferred."""


@cached_per_case
def rank_locations(case: Case) -> list[tuple[float, FaultLocation]]:
    """Return the candidate locations with their fit, best first. Empty if no workload is slow."""
    metrics = list_metric_changes(case)
    slow, losses, slowdowns = find_slow_workloads(metrics), find_packet_loss(metrics), _log_slowdowns(metrics)
    if not slow:
        return []
    graph = build_blocking_call_graph(case)
    worst = max(losses, key=lambda ref: losses[ref].peak, default="")
    fitted = list(
        score_locations(
            case, graph, frozenset(slow), find_observable(metrics) & graph.keys(), find_slightly_slow(metrics)
        )
    )
    similarities = score_latency_similarity(
        case, graph, _latency_increases(metrics), [location for _, location in fitted]
    )
    ranked = []
    for (fit, location), similarity in zip(fitted, similarities, strict=True):
        # A workload's occasional callees are not always slowed, but a node delays all traffic in and out.
        explained = (
            location.reached
            if location.ref.startswith("Node/")
            else location.hit | location.upstream | location.likely_callees
        )
        unexplained = sum(slowdowns.get(ref, 0.0) for ref in slow.keys() - explained)
        loss_bonus = _PACKET_LOSS_BONUS if location.ref == worst else 0.0
        if similarity is not None:
            fit = _PATTERN_WEIGHT * fit - _MISMATCH_WEIGHT * (1 - similarity)
        ranked.append(
            (fit + loss_bonus + _SLOWDOWN_WEIGHT * (_slowdown_at(slowdowns, location, graph) - unexplained), location)
        )
    return sorted(ranked, key=lambda entry: -entry[0])


def explains(case: Case, ref: str) -> bool:
    """Return True if a fault in the workload could explain the slow workloads, or if none is slow."""
    ranked = rank_locations(case)
    workload_fit = next((fit for fit, location in ranked if location.ref == ref), None)
    if workload_fit is not None or not ranked:
        return workload_fit is None or ranked[0][0] - workload_fit <= _MAX_FIT_GAP
    metrics, graph = list_metric_changes(case), build_blocking_call_graph(case)
    slow_callers = [caller for caller in find_slow_workloads(metrics) if ref in graph.get(caller, ())]
    if ref not in find_observable(metrics):
        return bool(slow_callers)  # no latency metric, for example a database
    increases = {
        m.subject: m.increase for m in sorted(metrics, key=lambda m: m.increase) if m.measure is Measure.LATENCY
    }
    return any(increases.get(ref, 0.0) >= increases.get(caller, 0.0) / 2 for caller in slow_callers)


def _log_slowdowns(metrics: list[Movement]) -> dict[str, float]:
    """Return log10 of each workload's slowdown factor at its lowest measured quantile, ideally the median.

    Network delay at the workload itself affects all its requests. Delay at a caller or dependency affects only some.
    """
    return {ref: math.log10(max(1.0, m.rise_factor)) for ref, m in _lowest_quantiles(metrics).items()}


def _latency_increases(metrics: list[Movement]) -> dict[str, float]:
    """Return each workload's measured latency increase in milliseconds."""
    return {
        ref: m.increase
        for ref, m in _lowest_quantiles(metrics).items()
        if not m.alerted and not ref.startswith("Node/")
    }


def _lowest_quantiles(metrics: list[Movement]) -> dict[str, Movement]:
    """Return the lowest latency series of each subject, preferring series without an alert."""
    lowest: dict[str, Movement] = {}
    for m in (m for m in metrics if m.measure is Measure.LATENCY and m.before is not None and m.peak > 0):
        if m.subject not in lowest or (m.alerted, m.after) < (lowest[m.subject].alerted, lowest[m.subject].after):
            lowest[m.subject] = m
    return lowest


def _slowdown_at(slowdowns: dict[str, float], location: FaultLocation, graph: dict[str, frozenset[str]]) -> float:
    """Return the location's slowdown.

    An unmeasured workload takes that of its slowest caller. A node takes that of its second slowest workload, because
    the slowest may have an unrelated problem.
    """
    if not slowdowns or location.ref in slowdowns:
        return slowdowns.get(location.ref, 0.0)
    if location.ref.startswith("Node/"):
        return min(sorted(slowdowns.get(ref, 0.0) for ref in location.hit)[-2:], default=0.0) - _NODE_PENALTY
    return max((slowdowns.get(c, 0.0) for c, callees in graph.items() if location.ref in callees), default=0.0)
