"""A model of how network delay at one location propagates through the call graph.

A call that crosses the location is delayed, and so are all its upstream callers. The number of calls per request is
estimated from request rates. The predicted latency increases are compared with the observed ones.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence

import numpy as np
import numpy.typing as npt

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import Movement, list_metric_changes
from incident_commander._compat.localiser.suspects import FaultLocation
from incident_commander._facts.kube import fields

_Array = npt.NDArray[np.float64]
_MAX_CALL_DEPTH = 12
"""Bounds propagation in call graphs with cycles."""
_MAX_CALLS_PER_REQUEST = 5.0
"""A higher ratio indicates background traffic."""
_MIN_MEASURED_WORKLOADS = 2
_UNKNOWN_CALLS_PENALTY, _EXCESS_WAIT_PENALTY = 0.01, 0.1
"""Similarity penalties: per slow workload with unknown dependencies, and per doubling of those workloads' total
wait time beyond what the location can account for.
"""


def score_latency_similarity(
    case: Case, graph: Mapping[str, frozenset[str]], delays: Mapping[str, float], locations: Sequence[FaultLocation]
) -> list[float | None]:
    """Return the similarity (0 to 1) of predicted to observed latency for each location.

    ``delays`` maps each measured workload to its latency increase in milliseconds. All scores are None if too few
    workloads were measured.
    """
    names = sorted(graph)
    rates = _baseline_rates(list_metric_changes(case))
    measured = [n for n, name in enumerate(names) if name in delays]
    if len(measured) < _MIN_MEASURED_WORKLOADS or not locations:
        return [None] * len(locations)
    calls = _build_call_matrix(rates, graph, names)
    crossing = np.array([_build_crossing_matrix(case, names, location.ref) for location in locations])
    delayed = (crossing * calls).sum(axis=2).T  # delayed calls per request, by caller and location
    waits = delayed.copy()
    for _ in range(_MAX_CALL_DEPTH):
        waits = delayed + calls @ waits
    # The callee also appears slower if its latency includes delivery of the response.
    caller_fractions = calls / np.maximum(calls.sum(axis=0), 1e-9)
    response_delays = (crossing * caller_fractions).sum(axis=1).T
    scores: list[float | None] = []
    for location, call_delay, response_delay in zip(locations, waits.T, response_delays.T, strict=True):
        comparable = [n for n in measured if names[n] not in location.unmapped_callers]
        observed = np.sqrt(np.array([max(0.0, delays[names[n]]) for n in comparable]))
        similarity = max(
            _cosine_similarity(observed, np.sqrt(predicted[comparable]))
            for predicted in (call_delay, call_delay + response_delay)
        )
        waited = sum(rates.get(ref, 0.0) * max(0.0, delays.get(ref, 0.0)) for ref in location.unmapped_callers)
        caused = 2 * rates.get(location.ref, 0.0) * max(0.0, delays.get(location.ref, 0.0))
        excess = math.log2(max(1.0, waited / caused)) if caused else 0.0
        scores.append(
            similarity - _UNKNOWN_CALLS_PENALTY * (len(measured) - len(comparable)) - _EXCESS_WAIT_PENALTY * excess
        )
    return scores


def _build_call_matrix(rates: Mapping[str, float], graph: Mapping[str, frozenset[str]], names: Sequence[str]) -> _Array:
    """Return the number of calls per request, indexed by caller and callee."""
    index = {name: n for n, name in enumerate(names)}
    matrix = np.zeros((len(names), len(names)))
    for caller, callees in graph.items():
        for callee in callees & index.keys():
            caller_rate = sum(
                rates.get(other, 0.0) for other, other_callees in graph.items() if callee in other_callees
            )
            known = callee in rates and caller_rate > 0
            matrix[index[caller], index[callee]] = (
                min(_MAX_CALLS_PER_REQUEST, rates[callee] / caller_rate) if known else 1.0
            )
    return matrix


def _baseline_rates(metrics: Sequence[Movement]) -> dict[str, float]:
    """Return each workload's baseline requests per second."""
    rates: dict[str, float] = {}
    for m in metrics:
        if m.measure is Measure.REQUESTS and m.before is not None:
            rates[m.subject] = max(rates.get(m.subject, 0.0), m.before)
    return rates


def _build_crossing_matrix(case: Case, names: Sequence[str], location: str) -> _Array:
    """Return the fraction of calls that enter or leave the location, indexed by caller and callee."""
    fractions = np.array([_pod_fraction_at(case, name, location) for name in names])
    callers, callees = fractions[:, None], fractions[None, :]
    at_node: _Array = callers * (1 - callees) + callees * (1 - callers)
    return at_node if location.startswith("Node/") else np.maximum(callers, callees)


def _pod_fraction_at(case: Case, name: str, location: str) -> float:
    """Return the fraction of the workload's pods at the location."""
    if not location.startswith("Node/"):
        return float(name == location)
    workload = case.by_ref.get(name)
    nodes = (
        [f"Node/{fields.text(pod, 'spec', 'nodeName')}" for pod in workload.active_pods] if workload is not None else []
    )
    return nodes.count(location) / len(nodes) if nodes else 0.0


def _cosine_similarity(left: _Array, right: _Array) -> float:
    length = float(np.linalg.norm(left) * np.linalg.norm(right))
    return float(left @ right) / length if length else 0.0
