"""Estimate how much of the symptom a change accounts for, from its size and the traffic that it affects."""

import math
from collections.abc import Mapping, Sequence, Set

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.localise.metric_signals import LATENCY, TRAFFIC
from incident_agents._diagnosis.localise.shifts import Shift, Signal

_MIN_REQUESTS_PER_SECOND = 1 / 60
"""Below this rate, successive samples of a latency or error ratio repeat the same few requests."""
_FULL_CONTRIBUTION = 0.05
"""The part of the symptom that earns full weight. It is low because quantiles and repeated calls do not add up."""
_MIN_SYMPTOM_RATIO = 0.2
"""The smallest slowdown of the entry point that is assumed to be a symptom."""
_MIN_WEIGHT = 0.2


def measure_rates(signals: Sequence[Signal]) -> dict[str, float]:
    """Return the mean requests per second of each workload that reports them, summed over its series."""
    rates: dict[str, float] = {}
    for signal in signals:
        if signal.quantity is TRAFFIC:
            rates[signal.subject] = rates.get(signal.subject, 0.0) + float(signal.values.mean())
    return rates


def find_idle(rates: Mapping[str, float]) -> set[str]:
    """Return the workloads with too few requests for their request metrics to mean anything."""
    return {ref for ref, rate in rates.items() if 0 < rate < _MIN_REQUESTS_PER_SECOND}


def weigh_contributions(
    case: Case, shifts: Sequence[Shift], symptoms: Sequence[Shift], signals: Sequence[Signal], entries: Set[str]
) -> dict[Shift, float]:
    """Return a weight up to 1 for each change: the delay or failures that it adds to an average incoming request,
    relative to the largest among ``symptoms``. A change with unknown traffic has full weight.
    """
    rates = measure_rates(signals)
    busiest = max(sorted(entries & rates.keys() or rates), key=rates.__getitem__, default="")
    traces = len({span.trace_id for span in case.evidence.spans})
    added: dict[Shift, float] = {}
    for shift in shifts:
        signal, increase = shift.signal, shift.after - shift.before
        if signal.quantity.source == "spans" and traces:
            added[shift] = increase * min(1.0, len(signal.times) / traces)
        elif signal.quantity.source == "requests" and rates.get(signal.subject) and rates[busiest]:
            added[shift] = increase * min(1.0, rates[signal.subject] / rates[busiest])
    usual = (float(s.values.min()) for s in signals if s.quantity is LATENCY and s.subject == busiest)
    totals: dict[str | None, float] = {"slow": _MIN_SYMPTOM_RATIO * min(usual, default=0.0)}
    for shift in symptoms:
        if symptom := shift.signal.quantity.symptom:
            totals[symptom] = max(totals.get(symptom, 0.0), added.get(shift, 0.0))
    weights = dict.fromkeys(shifts, 1.0)
    for shift, amount in added.items():
        if total := totals.get(shift.signal.quantity.symptom):
            weights[shift] = min(1.0, max(_MIN_WEIGHT, math.sqrt(amount / total / _FULL_CONTRIBUTION)))
    return weights
