"""Tell a service that got worse from traffic that changed."""

from collections.abc import Iterator
from itertools import pairwise

from incident_agents._diagnosis.attribution.outages import Outage
from incident_agents._diagnosis.attribution.replicas import AFFECTED, NORMAL
from incident_commander._facts.metrics.symptoms.reader import REPLICA_LABELS
from incident_commander._facts.metrics.symptoms.steps import Points, Step, average
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom, get_baseline
from incident_commander._facts.metrics.workers.health import QueueState

_MIN_SURGE_FACTOR, _MIN_EXTRA_FACTOR = 1.4, 1.05
_MAX_LABEL_LENGTH = 63


def list_traffic(outage: Outage) -> list[Symptom]:
    """Return the series that count the requests to the alerting workload, or else to its dependencies."""
    counted = [
        reading
        for reading in (*outage.stepped, *outage.steady)
        if reading.subject in outage.path and get_baseline(reading.symptom.traffic or (), outage.step)
    ]
    return [r.symptom for r in counted if r.subject == outage.workload.ref] or [r.symptom for r in counted]


def is_traffic_known(outage: Outage) -> bool:
    """Return True if the request rate was measured before and after the step, or is a probe's, which is fixed."""
    if outage.symptom.quantity is Quantity.AVAILABILITY:
        return True
    return any(_compare(s, s.traffic or (), outage.step)[1] is not None for s in list_traffic(outage)[:1])


def has_usual_load(symptom: Symptom) -> bool:
    """Return True if the series' request rate is known not to have surged at its step."""
    before, after = _compare(symptom, symptom.traffic or (), symptom.step) if symptom.step else (None, None)
    return bool(before and after and after < _MIN_SURGE_FACTOR * before)


def find_traffic_change(outage: Outage) -> str | None:
    """Describe a change in the volume or mix of requests that can explain the step."""
    if queue := outage.symptom.queue:
        return "more messages arrive than usual" if queue.state is QueueState.OUTPACED else None
    for symptom in list_traffic(outage)[:1]:
        before, after = _compare(symptom, symptom.traffic or (), outage.step)
        if before and after and _is_surge(outage, before, after):
            return f"traffic rose from {before:.3g} to {after:.3g} requests/s"
    for label, levels in _iter_levels(outage) if outage.symptom.traffic else ():
        known = [(before, after) for before, after in levels.values() if before is not None]
        is_steady = known and all(after is not None and after - before < NORMAL for before, after in known)
        if is_steady and (worst := [name for name, (_, after) in levels.items() if (after or 0) >= AFFECTED]):
            return f"the mix of requests shifted to {_format_label(label, worst[0])}, and no other {label} got worse"
    return None


def describe_affected_group(outage: Outage) -> str | None:
    """Name the one value of an aggregated label, such as a route or a client, that accounts for the step."""
    for label, levels in _iter_levels(outage):
        rises = {name: after - (before or 0) for name, (before, after) in levels.items() if after is not None}
        worse = [name for name, rise in rises.items() if rise >= NORMAL]
        if len(worse) == 1 < len(rises):
            return f"only {_format_label(label, worse[0])} is affected"
    return None


def _is_surge(outage: Outage, before: float, after: float) -> bool:
    """Return True if requests multiplied, or if the failures come on top of the usual successful requests."""
    errors = next((s.step for s in outage.on_path if s.quantity is Quantity.ERROR_RATIO), None)
    if errors is None:
        return after >= _MIN_SURGE_FACTOR * before
    lost = before * (1 - errors.before) - after * (1 - errors.after)
    is_extra = after >= _MIN_EXTRA_FACTOR * before and lost < before * (errors.after - errors.before) / 3
    return is_extra or after >= 2 * _MIN_SURGE_FACTOR * before


def _iter_levels(outage: Outage) -> Iterator[tuple[str, dict[str, tuple[float | None, float | None]]]]:
    """Yield each label with the positions of its values on the step, before and after."""
    for label, groups in outage.symptom.splits.items():
        if label not in REPLICA_LABELS:
            pairs = {name: _compare(outage.symptom, points, outage.step) for name, points in groups.items()}
            yield label, {name: (_scale(outage, a), _scale(outage, b)) for name, (a, b) in pairs.items()}


def _scale(outage: Outage, value: float | None) -> float | None:
    return None if value is None else outage.step.scale(value)


def _compare(symptom: Symptom, points: Points, step: Step) -> tuple[float | None, float | None]:
    """Return a series' level before the step, and once its range covers only the outage.

    Rates are too low around a gap in the scrapes, so the second level skips those samples.
    """
    window, times = symptom.window_seconds, [at for at, _ in symptom.traffic or ()]
    interval = min((b - a for a, b in pairwise(times)), default=0)
    gaps = [(a - window, b + window) for a, b in pairwise(times) if b - a > 2 * interval]
    settled_at = min(step.first_bad_at + window, symptom.points[-1][0])
    for start, end in gaps:
        settled_at = end if start < settled_at < end else settled_at
    until = min([settled_at + 2 * window, *(start for start, _ in gaps if start >= settled_at)])
    return get_baseline(points, step), average(points, settled_at, until)


def _format_label(label: str, value: str) -> str:
    return f'{label}="{value[:_MAX_LABEL_LENGTH]}"'
