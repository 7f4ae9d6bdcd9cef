"""Find the onset, keep the significant changes, discount what another workload explains, and rank the rest.

A change weighs more the larger and the more certain it is, and the more it contributes to the symptom.
"""

import math
from collections.abc import Mapping, Sequence, Set
from dataclasses import dataclass

from incident_agents._diagnosis.attribution.outages import build_request_graph
from incident_agents._diagnosis.case import Case, cached_per_case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.localise.contribution import find_idle, measure_rates, weigh_contributions
from incident_agents._diagnosis.localise.log_signals import iter_log_signals
from incident_agents._diagnosis.localise.metric_signals import LATENCY, TRAFFIC, iter_metric_signals
from incident_agents._diagnosis.localise.shifts import Shift, Signal, measure_shift
from incident_agents._diagnosis.localise.span_signals import GAP, SELF_TIME, iter_span_signals
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import list_metric_changes
from incident_agents._diagnosis.metrics.subjects import get_subject_resolver
from incident_agents._diagnosis.topology.calls import transitive_callees, transitive_callers
from incident_agents._diagnosis.topology.nodes import workloads_by_node
from incident_agents._diagnosis.workload import Workload

_ALERT_DELAYS_SECONDS = (0, 30, 60, 90, 150, 300, 600, 900, 1500)
"""Candidate onsets, as times before the alert."""
_MAX_LAG_SECONDS = 90
"""How far a signal's own onset may be from the common one. Metrics lag behind spans and logs."""
_FALSE_POSITIVE_RATE = 0.05
"""Shared among all signals and onsets (Bonferroni), so that a larger application gives no more false findings."""
_MIN_SURPRISE = -math.log(0.01)
"""A change between this and the corrected threshold can support or order suspects, but not establish one."""
_MAX_DOUBLINGS, _EXCESS_WEIGHT = 5, 0.1
"""Further doublings only break ties."""
_DISCOUNT = 0.2
"""The weight of a change that another change explains."""
_MIN_EXPLAINED_RATIO = 0.2
"""The part of a caller's delay that a callee must show. A request may call it several times."""
_MIN_TIMEOUT_MS = 200.0
_RIVAL_RATIO = 0.6
_SATURATED_CPU_PERCENT = 92.0
_MIN_LONE_SCORE = 3.0
"""The doublings needed if neither the alerting workload nor any caller is degraded."""


@dataclass(frozen=True, slots=True)
class Suspect:
    """A workload with the changes that point to it, strongest first."""

    workload: Workload
    confidence: int
    changes: tuple[Shift, ...]
    is_significant: bool
    """It became slow or failing beyond chance, although perhaps too little to matter."""


@cached_per_case
def localise(case: Case) -> list[Suspect]:
    """Return the workloads that changed at the onset, the most likely origin first."""
    every_signal = (*iter_metric_signals(case), *iter_span_signals(case), *iter_log_signals(case))
    signals = [s for s in every_signal if case.evidence.namespace in (None, case.by_ref[s.subject].namespace)]
    idle = find_idle(measure_rates(signals)) - case.target_refs - _find_alerting(case)
    shifts, threshold = _detect_shifts(case, signals, idle)
    if not shifts:
        return []
    edges = {(s.caller, s.subject) for s in signals if s.caller and s.subject not in idle}
    by_workload = group_by(shifts, lambda shift: _attribute(shift, shifts, edges))
    entries = _find_entries(case)
    related = entries.union(*(transitive_callees(build_request_graph(case), ref) for ref in entries))
    degraded = {ref for ref, group in by_workload.items() if any(s.signal.quantity.symptom for s in group)}
    stopped = {w.ref for w in case.workloads if not w.active_pods}
    down = {w.ref for w in case.workloads if not w.ready or case.list_unhealthy_pods(w)} - stopped
    starved = _find_starved(case)
    symptoms = [s for s in shifts if s.surprise >= threshold and s.signal.subject in related]
    contributions = weigh_contributions(case, shifts, symptoms, signals, entries)
    ranked = []
    for ref in (ref for ref in by_workload if ref in related or not case.target_refs):
        weights = {
            s: _weigh(s, threshold)
            * contributions[s]
            * (_DISCOUNT if _is_explained(case, ref, s, by_workload, edges) else 1)
            for s in by_workload[ref]
        }
        strongest = {s.signal.quantity: s for s in sorted(weights, key=weights.__getitem__)}.values()
        if score := sum(weights[s] for s in strongest) * (1 if ref in related else _DISCOUNT):
            ranked.append((score, ref, tuple(sorted(strongest, key=weights.__getitem__, reverse=True))))
    ranked.sort(key=lambda entry: -entry[0])
    suspects = []
    for score, ref, changes in ranked:
        significant = [s.signal.quantity for s in changes if s.surprise >= threshold and s.signal.quantity.weight >= 1]
        callees = transitive_callees(build_request_graph(case), ref)
        if stopped & callees:  # a Service without endpoints rejects connections immediately
            significant = [q for q in significant if not (q.is_inherited and q.symptom == "failing")]
        if ref in starved or down & callees:
            significant = [quantity for quantity in significant if not quantity.is_inherited]
        is_significant = bool(significant) and ref in degraded & related
        min_score = 1 if degraded & transitive_callers(build_request_graph(case), ref) else _MIN_LONE_SCORE
        confidence = estimate(
            Basis.OBSERVED if any(not quantity.is_inherited for quantity in significant) else Basis.INTERPRETED,
            *list({quantity.source for quantity in significant})[1:],
            alternatives=min(2, sum(other >= _RIVAL_RATIO * score for other, _, _ in ranked) - 1),
            impact=is_significant and (degraded & entries or score >= min_score) and ref == ranked[0][1],
        )
        suspects.append(Suspect(case.by_ref[ref], confidence, changes, is_significant))
    return suspects


def _detect_shifts(case: Case, signals: Sequence[Signal], idle: Set[str]) -> tuple[list[Shift], float]:
    """Return the changes near the onset that fits all signals best, and the surprise at which one is significant.

    Idle workloads do not raise that threshold. Their request metrics are ignored, and other changes must be clear.
    """
    alerted_at = case.alerted_at or case.now
    onsets = [alerted_at.timestamp() - delay for delay in _ALERT_DELAYS_SECONDS]
    threshold = math.log(max(1, sum(s.subject not in idle for s in signals)) * len(onsets) / _FALSE_POSITIVE_RATE)
    by_onset: dict[float, list[Shift]] = {onset: [] for onset in onsets}
    for signal in signals:
        is_idle, quantity = signal.subject in idle, signal.quantity
        if not len(signal.values) or (is_idle and quantity.source == "requests"):
            continue
        if Shift(signal, signal.values.min(), signal.values.max(), 0).factor < quantity.min_factor:
            continue
        for onset in onsets:
            shift = measure_shift(signal, onset)
            if (
                shift
                and shift.surprise >= _MIN_SURPRISE
                and (not is_idle or _weigh(shift, threshold) >= _MIN_LONE_SCORE)
            ):
                by_onset[onset].append(shift)
    best = max(onsets, key=lambda onset: sum(s.surprise * _weigh(s, threshold) for s in by_onset[onset]))
    nearby = (shift for onset in onsets if abs(onset - best) <= _MAX_LAG_SECONDS for shift in by_onset[onset])
    return list({s.signal: s for s in sorted(nearby, key=lambda s: s.surprise)}.values()), threshold


def _weigh(shift: Shift, threshold: float) -> float:
    """Return the effect size in doublings, reduced if the change is not significant."""
    doublings = math.log2(shift.factor)
    doublings = min(doublings, _MAX_DOUBLINGS + _EXCESS_WEIGHT * (doublings - _MAX_DOUBLINGS))
    return shift.signal.quantity.weight * doublings * min(1.0, shift.surprise / threshold) ** 2


def _find_entries(case: Case) -> set[str]:
    """Return the target's workloads, else the alerting ones, or all if it is unknown what those call."""
    graph = build_request_graph(case)
    if case.target_refs:
        return graph.keys() & (case.target_refs | case.near_refs)
    alerting = graph.keys() & _find_alerting(case)
    return alerting if any(graph[ref] for ref in alerting) else set(graph)


def _find_alerting(case: Case) -> set[str]:
    return {get_subject_resolver(case).resolve(alert.labels) for alert in case.alerts}


def _find_starved(case: Case) -> set[str]:
    """Return the workloads on nodes without free CPU, which slows them all."""
    busy = (m for m in list_metric_changes(case) if m.measure is Measure.CPU and m.after >= _SATURATED_CPU_PERCENT)
    return {ref for movement in busy for ref in workloads_by_node(case).get(movement.subject, ())}


def _attribute(shift: Shift, shifts: Sequence[Shift], edges: Set[tuple[str, str]]) -> str:
    """Return the workload that a change points to. For an edge, that is the end with more of its edges affected."""
    if not shift.signal.caller:
        return shift.signal.subject
    changed = {(s.signal.caller, s.signal.subject) for s in shifts}

    def count_support(ref: str) -> float:
        # An unchanged edge counts less, because it may only lack samples.
        return sum(1.0 if edge in changed else -0.5 for edge in edges if ref in edge)

    return max((shift.signal.subject, shift.signal.caller), key=count_support)


def _is_explained(
    case: Case, ref: str, shift: Shift, by_workload: Mapping[str, Sequence[Shift]], edges: Set[tuple[str, str]]
) -> bool:
    """Return True if more traffic, a callee, or a delay at a caller's end of the connection accounts for the change."""
    quantity, own = shift.signal.quantity, by_workload[ref]
    if quantity.source == "resources":
        return any(s.signal.quantity is TRAFFIC and s.factor >= shift.factor / 2 for s in own)
    if quantity is SELF_TIME:  # it includes the calls that are not traced
        untraced = (s for c in build_request_graph(case)[ref] if (ref, c) not in edges for s in by_workload.get(c, ()))
        needed = (shift.after - shift.before) / 2
        return any(s.signal.quantity in (GAP, SELF_TIME) and s.after - s.before >= needed for s in untraced)
    if not quantity.is_inherited:
        return False
    others = (s.signal for other, group in by_workload.items() if other != ref for s in group)
    if quantity is LATENCY and any(signal.quantity is GAP and signal.subject == ref for signal in others):
        return True
    downstream = (
        s for callee in transitive_callees(build_request_graph(case), ref) for s in by_workload.get(callee, ())
    )
    if quantity.symptom == "slow":
        needed = _MIN_EXPLAINED_RATIO * (shift.after - shift.before)
        return any(s.signal.quantity.symptom == "slow" and s.after - s.before >= needed for s in downstream)
    return any(_can_fail_caller(s) and s.surprise >= shift.surprise / 2 for s in downstream)


def _can_fail_caller(shift: Shift) -> bool:
    symptom = shift.signal.quantity.symptom
    return symptom == "failing" or (symptom == "slow" and shift.after >= _MIN_TIMEOUT_MS)
