"""Detection of traffic surges and the workloads where they enter the call graph."""

from collections.abc import Mapping
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import Movement, is_new, list_metric_changes
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callees, transitive_callers
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields

_MIN_SURGE_FACTOR = 1.6
"""Smaller increases are normal variation."""
MIN_LOAD_PER_SECOND = 0.05
"""A lower request rate is no load, however much it rose."""
_MIN_SETTLING_SECONDS = 600.0
"""One rate window for a new series to climb, and one for its baseline."""
_MIN_FORWARDED_RATIO = 0.5
"""A surge is treated as forwarded if an upstream caller's rate rose by at least this fraction of it."""


@dataclass(frozen=True, slots=True)
class Surge:
    """A traffic surge at its entry point.

    ``reached`` holds the workload and everything downstream. ``steady_callers`` holds its callers, whose own request
    rate did not rise; they may be making more calls per request.
    """

    workload: Workload
    requests: Movement
    reached: frozenset[str]
    steady_callers: frozenset[str]


def list_surges(case: Case) -> list[Surge]:
    """Return the request rate increases that were not forwarded by an in-cluster caller."""
    requests = [m for m in list_metric_changes(case) if m.measure is Measure.REQUESTS]
    baselines: dict[str, float] = {}
    for m in requests:
        baselines[m.subject] = max(baselines.get(m.subject, 0.0), m.before or 0.0)
    risen: dict[str, Movement] = {}
    for m in requests:
        # A subset, such as failed requests, can multiply and still be a small part of the total.
        surged = m.rise_factor >= _MIN_SURGE_FACTOR and m.after >= _MIN_SURGE_FACTOR * baselines[m.subject]
        workload = case.by_ref.get(m.subject) if surged and m.after >= MIN_LOAD_PER_SECOND else None
        if workload is not None and not m.passes and not _is_ramp_up(workload, m) and _is_unusual(m):
            risen[m.subject] = max(m, risen.get(m.subject, m), key=lambda rate: rate.increase)
    graph = build_call_graph(case) if risen else {}
    return [
        Surge(
            workload,
            m,
            transitive_callees(graph, ref) | {ref},
            frozenset(c for c in baselines if ref in graph.get(c, ())),
        )
        for ref, m in risen.items()
        if (workload := case.by_ref.get(ref)) is not None and not _is_forwarded(graph, ref, risen)
    ]


def _is_ramp_up(workload: Workload, rate: Movement) -> bool:
    """Return True if the pods are new and their rate rose before it had settled at a non-zero baseline."""
    has_settled = rate.change is not None and rate.change.earliest - rate.points[0][0] >= _MIN_SETTLING_SECONDS
    starts = (fields.moment(pod, "status", "startTime") for pod in workload.active_pods)
    has_served = any(at and (rate.since or 0.0) - at.timestamp() >= _MIN_SETTLING_SECONDS for at in starts)
    return is_new(workload, rate) and not (rate.before and has_settled and has_served)


def _is_unusual(rate: Movement) -> bool:
    """Return True if the rate is well above its earlier p90, and not merely recovering from a dip."""
    earlier = sorted(value for at, value in rate.points if rate.since is not None and at < rate.since)
    return not earlier or rate.after >= _MIN_SURGE_FACTOR * earlier[int(0.9 * (len(earlier) - 1))]


def _is_forwarded(graph: dict[str, frozenset[str]], ref: str, risen: Mapping[str, Movement]) -> bool:
    return any(
        risen[c].increase >= _MIN_FORWARDED_RATIO * risen[ref].increase
        for c in transitive_callers(graph, ref) & risen.keys()
    )
