"""The check that reverting a release stopped the growth in the replacement pods. Pure."""

import math
from statistics import linear_regression, pstdev

from incident_commander._facts.forecasting.result import Precedent
from incident_commander._facts.forecasting.runway import Runway, SeriesRunway, format_runway
from incident_commander._fixes.verification.runway import RUNWAY_GREW
from incident_commander.api.incident import Check, CheckResult
from incident_commander.api.statement import Forecast

_MAX_REMAINING_SHARE = 0.25
"""The fraction of the earlier growth rate that may remain."""
_SAMPLES, _STEP_SECONDS = 16, 15


def check_growth_stopped(before: Forecast | None, after: Runway | None) -> Check:
    """Pass only if no pod grows as before. Any new pod has more headroom, so that alone does not verify a revert.

    The check never fails, because an undo would bring back the release that was seen to grow.
    """
    if after is None or after.missing_data:
        return _build_check(False, after.missing_data if after else "the Incident names no series")
    if before is None or not before.exhaustion_seconds or not before.slope_per_second:
        return _build_check(False, "the growth before the change was not measured")
    tolerated = _MAX_REMAINING_SHARE * float(before.slope_per_second)
    if growing := next((series for series in after.series if _is_growing(series, tolerated)), None):
        return _build_check(
            False, f"{after.resource} of {growing.name} still grows, so the release may not be the cause"
        )
    is_warming_up = any(series.prediction.precedent is Precedent.LEVELLED_OFF for series in after.series)
    result = "is within the level at which it settled before" if is_warming_up else "has stopped growing"
    left = format_runway(before.exhaustion_seconds)
    return _build_check(True, f"{after.resource} had {left} left before the revert and {result}")


def _is_growing(series: SeriesRunway, tolerated: float) -> bool:
    """Judge the latest samples too: under a pod name that is reused, a new rise is forecast as a sawtooth."""
    if series.prediction.precedent is Precedent.LEVELLED_OFF:
        return False
    values = series.samples[-_SAMPLES:]
    if (series.prediction.growth_per_second or 0) > tolerated or len(values) < _SAMPLES:
        return True
    if series.is_collected:
        return False  # A single collection makes a step in these few samples.
    times = range(0, _SAMPLES * _STEP_SECONDS, _STEP_SECONDS)
    slope = linear_regression(times, values).slope
    noise = pstdev(value - slope * time for time, value in zip(times, values, strict=True))
    return slope - 2 * noise / (pstdev(times) * math.sqrt(_SAMPLES)) > tolerated


def _build_check(has_stopped: bool, message: str) -> Check:
    result = CheckResult.PASS if has_stopped else CheckResult.INCONCLUSIVE
    return Check(name=RUNWAY_GREW, result=result, message=message[:1024])
