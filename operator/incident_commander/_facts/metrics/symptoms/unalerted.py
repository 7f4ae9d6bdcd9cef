"""Find request failures in a namespace's five-minute rates, for which no alert needs to fire. Pure.

A live diagnosis then measures them. A bundle that holds only these rates keeps the estimate.
"""

import math
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from statistics import median

from incident_commander._core.ports import Series
from incident_commander._facts.metrics.requests.namespace import ERRORS, LATENCY, RATE, list_measure_series
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.metrics.service.statistics import MIN_EVIDENCE, add_min_effect, weigh_samples
from incident_commander._facts.metrics.symptoms.reader import identify
from incident_commander._facts.metrics.symptoms.steps import Level, Points, Step
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom, get_baseline
from incident_commander._facts.promql.queries import RATE_WINDOW_SECONDS

_ASSUMED_SCRAPE_SECONDS = 30
_COVERED_SECONDS = RATE_WINDOW_SECONDS - _ASSUMED_SCRAPE_SECONDS
"""The time between the first and last sample in a rate's range."""
_RECENT_SECONDS, _MIN_ONGOING_FRACTION = 60, 0.25
_MIN_INCREASE = {RequestSignal.ERRORS: 0.02, RequestSignal.LATENCY: 1.0}
"""The rise in the error ratio, and in seconds of latency, that matters whatever the service's objectives."""
_MIN_AFFECTED_REQUESTS = 5
_MEASURES = ((ERRORS, Quantity.ERROR_RATIO, 1.0), (LATENCY, Quantity.LATENCY, 0.001))
SIGNALS = {Quantity.ERROR_RATIO: RequestSignal.ERRORS, Quantity.LATENCY: RequestSignal.LATENCY}


def is_failure(symptom: Symptom) -> bool:
    """Return True if a step is a failure even without an alert: it is large, outlasts a scrape and is not chance."""
    step, level, signal = symptom.step, symptom.level, SIGNALS.get(symptom.quantity)
    if not (step and level and level.requests_per_second and signal):
        return False
    seconds = symptom.points[-1][0] - step.first_bad_at
    requests = level.requests_per_second * (seconds + symptom.scrape_seconds)
    earlier = (get_baseline(symptom.traffic or (), step) or 0) * RATE_WINDOW_SECONDS
    return (
        seconds >= symptom.scrape_seconds
        and level.value >= add_min_effect(signal, step.before, _MIN_INCREASE[signal])
        and requests * (level.value if symptom.quantity.is_ratio else 1) >= _MIN_AFFECTED_REQUESTS
        and weigh_samples(signal, (step.before, earlier), (level.value, requests)) >= MIN_EVIDENCE
    )


def estimate_failures(series: Mapping[str, Sequence[Series]], now: datetime) -> Iterator[Symptom]:
    """Yield the ongoing failures of each server, as its pods or a proxy report them."""
    rates = {frozenset(rate.labels.items()): rate.points for rate in list_measure_series(series, RATE)}
    for name, quantity, unit in _MEASURES:
        servers = defaultdict(list)
        for member in list_measure_series(series, name):
            if traffic := rates.get(frozenset(member.labels.items())):
                servers[frozenset(identify(member.labels).items())].append((member, traffic))
        for members in servers.values():
            peak = unit * max((value for member, _ in members for _, value in member.points), default=0)
            if peak < _MIN_INCREASE[SIGNALS[quantity]] * _ASSUMED_SCRAPE_SECONDS / _COVERED_SECONDS:
                continue
            symptom = _pool(name, quantity, unit, members)
            if symptom.step and symptom.points[-1][0] >= now.timestamp() - _RECENT_SECONDS:
                symptom = replace(symptom, estimate=_estimate_level(symptom, symptom.step))
                if symptom.estimate and is_failure(symptom):
                    yield symptom


def _pool(name: str, quantity: Quantity, unit: float, members: Sequence[tuple[Series, Points]]) -> Symptom:
    """Combine the pods of one server, weighted by their request rates."""
    totals: dict[float, float] = defaultdict(float)
    traffic: dict[float, float] = defaultdict(float)
    by_pod = {}
    for member, requests in members:
        rates = dict(requests)
        own = [(at, unit * v) for at, v in member.points if math.isfinite(v) and 0 < rates.get(at, 0) < math.inf]
        for at, value in own:
            totals[at] += value * rates[at]
            traffic[at] += rates[at]
        if pod := member.labels.get("pod"):
            by_pod[pod] = own
    points = [(at, totals[at] / traffic[at]) for at in sorted(totals)]
    values = [value for _, value in points] or [0.0]
    return Symptom(
        fingerprint="",
        metric=name,
        promql=name,
        quantity=quantity,
        sign=1,
        threshold=(min(values) + median(values[-3:])) / 2,  # It separates this rise from earlier outages.
        scrape_seconds=_ASSUMED_SCRAPE_SECONDS,
        window_seconds=RATE_WINDOW_SECONDS,
        points=points,
        traffic=sorted(traffic.items()),
        splits={"pod": by_pod} if by_pod else {},
        labels=identify(members[0][0].labels),
    )


def _estimate_level(symptom: Symptom, step: Step) -> Level | None:
    """Estimate the level since the step, or return None if the failure has ended and only lingers in the range.

    While the range still reaches before the step, a rate's slope shows by how much new samples exceed the old ones.
    """
    traffic = symptom.traffic or ()
    totals = [(at, value * rate) for (at, value), (_, rate) in zip(symptom.points, traffic, strict=True)]
    age = totals[-1][0] - step.first_bad_at
    if not (seconds := age - age % _ASSUMED_SCRAPE_SECONDS):
        return None
    usual = get_baseline(totals, step) or 0
    if age < _COVERED_SECONDS:
        total = usual + _measure_gain(totals, seconds)
        rate = (get_baseline(traffic, step) or 0) + _measure_gain(traffic, seconds)
        # When requests hang, the rate of finished ones is the small difference of two large numbers.
        rate = max(rate, total) if symptom.quantity.is_ratio else max(rate, traffic[-1][1] / 10)
    else:
        settled = symptom.measure_level(step, math.inf)
        rate = settled.requests_per_second or 0
        total = settled.value * rate
    expired = min(1, max(0, (age + _ASSUMED_SCRAPE_SECONDS - _COVERED_SECONDS) / _RECENT_SECONDS))
    recent = expired * (totals[-1][1] - usual) + _measure_gain(totals, min(seconds, _RECENT_SECONDS))
    return Level(total / rate, rate) if rate > 0 and recent > _MIN_ONGOING_FRACTION * (total - usual) > 0 else None


def _measure_gain(rates: Points, seconds: float) -> float:
    """Return by how much the last seconds exceed those that have left the rate's range meanwhile."""
    end, latest = rates[-1]
    start, earlier = min(rates[:-1], key=lambda point: abs(end - seconds - point[0]))
    return (latest - earlier) * _COVERED_SECONDS / (end - start)
