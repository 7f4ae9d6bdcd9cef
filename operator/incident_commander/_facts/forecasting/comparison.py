"""Correct a container's forecast by what its siblings and predecessors did."""

from collections.abc import Sequence
from dataclasses import replace
from statistics import median

import numpy as np

from incident_commander._facts.forecasting.lifetimes import LEVEL_TOLERANCE, Lifetime, WorkloadHistory
from incident_commander._facts.forecasting.result import Exhaustion, Precedent, Prediction, Reason, Status
from incident_commander._facts.forecasting.usage import Usage, forecast_resource

_MIN_CRASHES = 2
_CRASH_SPREAD = 0.15
"""Crashes whose levels differ by less than this fraction had the same cause."""
_MANIFEST_SHARE = 0.95
"""A crash above this fraction of the declared limit was caused by that limit."""
_GARBAGE_TOLERANCE = 0.1
"""The same live data leaves heaps that differ by up to this fraction of the limit, depending on the last collection."""
_IMMINENT = 1.02
_SECONDS_TO_ACT, _AGE_SHARE_TO_ACT = 600.0, 0.25
_MIN_COMPARED_AGE_SECONDS = 60.0
_AGE_SPREAD = 1.25


def needs_comparison(prediction: Prediction) -> bool:
    """Return True if the workload's history could change a forecast. A sawtooth may be a series of crashes."""
    return prediction.reason in (Reason.GROWTH, Reason.SAWTOOTH, Reason.RECENT_RESET)


def compare_with_workload(
    own: Prediction, usage: Usage, recent: Usage, history: WorkloadHistory, *, now: float, horizon_seconds: float
) -> Prediction:
    """Return the forecast for a container, given the forecast ``own`` from its series alone."""
    limit, pod = recent.limit, recent.labels.get("pod", "")
    lifetimes = history.list_lifetimes(recent, limit) if limit and needs_comparison(own) else ()
    current = next((lifetime for lifetime in reversed(lifetimes) if lifetime.pod == pod), None)
    if limit is None or current is None:
        return own
    others = [lifetime for lifetime in lifetimes if lifetime is not current]
    # A crash under another limit says nothing about this one.
    crashes = [each for each in others if each.has_grown_to_death and abs(each.limit / limit - 1) < LEVEL_TOLERANCE]
    crashes.sort(key=lambda lifetime: lifetime.end)
    level = _find_crash_level(crashes, lifetimes)
    own_crashes = [lifetime for lifetime in crashes if lifetime.pod == pod]
    prediction = own
    if level or own_crashes:
        ceiling = max(level, recent.current * _IMMINENT) if level and level < _MANIFEST_SHARE * limit else limit
        since = current.start if own_crashes else -np.inf
        fine = _restrict(recent, since, min(ceiling, limit)) or recent
        coarse = _restrict(usage, since, min(ceiling, limit)) or fine
        prediction = forecast_resource(coarse, now=now, horizon_seconds=horizon_seconds, recent=fine)
    if (repeat := _forecast_by_age(current, own_crashes, now, horizon_seconds)) and _is_overtaken(prediction, repeat):
        return repeat
    if prediction.reason is not Reason.GROWTH:
        return prediction
    # What was safe before the last crash may no longer be.
    safe = (each.settled_level for each in others if not crashes or each.start > crashes[-1].end)
    settled = max(filter(None, safe), default=None)
    tolerance = _GARBAGE_TOLERANCE if recent.resource.collected else LEVEL_TOLERANCE
    if settled and recent.current <= settled + tolerance * limit:
        return Prediction(Status.STABLE, Reason.LEVELS_OFF, precedent=Precedent.LEVELLED_OFF, level=settled)
    if level:
        return replace(prediction, precedent=Precedent.CRASHED, level=level)
    if settled:
        return replace(prediction, precedent=Precedent.PASSED, level=settled)
    if crashes or current.settled_level:
        return prediction
    return _judge_first_rise(prediction, recent, now - current.start, now)


def _find_crash_level(crashes: Sequence[Lifetime], lifetimes: Sequence[Lifetime]) -> float | None:
    """Return the level of the latest crashes, if several agree and no container has clearly survived it since."""
    peaks = [each.peak for each in crashes if abs(each.peak / crashes[-1].peak - 1) <= _CRASH_SPREAD]
    if len(peaks) < _MIN_CRASHES:
        return None
    later = (each.points[each.points[:, 0] > crashes[-1].end, 1] for each in lifetimes)
    highest = max(values.max(initial=0) for values in later)
    return median(peaks) if highest <= median(peaks) * (1 + _CRASH_SPREAD) else None


def _restrict(usage: Usage, since: float, limit: float) -> Usage | None:
    points = usage.points[usage.points[:, 0] >= since]
    return replace(usage, points=points, limits=np.full(len(points), limit)) if len(points) else None


def _forecast_by_age(current: Lifetime, crashes: Sequence[Lifetime], now: float, horizon: float) -> Prediction | None:
    """Expect a container to last as long as those before it in the same pod, if it has grown as they did."""
    age, rise = current.end - current.start, current.points[-1, 1] - current.points[0, 1]
    similar = [
        each.end - each.start
        for each in crashes
        if _MIN_COMPARED_AGE_SECONDS <= age < each.end - each.start
        and 0 < (np.interp(each.start + age, *each.points.T) - each.points[0, 1]) / 2 <= rise
    ]
    if not similar:
        return None
    ages = (median(similar), min(similar) / _AGE_SPREAD, max(similar) * _AGE_SPREAD)
    exhaustion = Exhaustion(*(max(now, current.start + seconds) for seconds in ages))
    status = Status.WARNING if exhaustion.expected <= now + horizon else Status.WATCH
    return Prediction(status, Reason.GROWTH, exhaustion, float(rise / age), Precedent.CRASHED, crashes[-1].peak)


def _is_overtaken(prediction: Prediction, repeat: Prediction) -> bool:
    """Return True if a crash is due before anything that the container's own samples show."""
    if prediction.exhaustion is None or repeat.exhaustion is None:
        return prediction.status is Status.NO_FORECAST
    return repeat.exhaustion.latest < prediction.exhaustion.earliest


def _judge_first_rise(prediction: Prediction, usage: Usage, age_seconds: float, now: float) -> Prediction:
    """Withhold the warning for a rise that may be a warm-up, for as long as there is time to act."""
    seconds_to_act = max(_SECONDS_TO_ACT, _AGE_SHARE_TO_ACT * age_seconds)
    can_wait = prediction.exhaustion is not None and prediction.exhaustion.earliest - now > seconds_to_act
    rule, warm_up_level = usage.resource.restart, usage.resource.warm_up_ratio * (usage.limit or 0)
    if rule and prediction.exhaustion and usage.current < warm_up_level:
        can_wait = can_wait or prediction.exhaustion.expected - now > rule.lead_seconds
    return replace(prediction, status=Status.WATCH if can_wait else prediction.status, precedent=Precedent.NONE)
