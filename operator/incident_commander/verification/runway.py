"""The check that a preventive change increased the time left. Pure."""

from __future__ import annotations

from incident_commander.api.incident import Check, CheckResult
from incident_commander.api.statement import Forecast
from incident_commander.forecasting.result import Status
from incident_commander.forecasting.runway import Runway, format_runway

RUNWAY_GREW = "RunwayGrew"
_MIN_GAIN = 1.1


def check_runway(before: Forecast | None, after: Runway | None) -> Check:
    """Compare the time left with the forecast from before the change.

    New pods have too few samples for a forecast, so the measured headroom is assumed to shrink at the earlier rate,
    unless a new warning is more urgent. The check never fails, because an undo would not give any time back.
    """
    if after is None or after.gap:
        return _build_check(False, after.gap if after else "the Incident names no series")
    if before is None or not before.exhaustion_seconds:
        return _build_check(False, "the time left before the change was not measured")
    estimates, headroom = [], float(before.headroom or 0)
    for series in after.series:
        if series.limit is None or series.prediction.status is Status.WARNING:
            estimates.append(max(0.0, series.exhausted_at - after.at.timestamp()))
        if series.limit is not None:
            estimates.append(before.exhaustion_seconds * series.headroom / headroom if headroom else 0.0)
    seconds = min(estimates)
    message = (
        f"{after.resource} had {format_runway(before.exhaustion_seconds)} left and now has {format_runway(seconds)}"
    )
    return _build_check(seconds >= _MIN_GAIN * before.exhaustion_seconds, message)


def _build_check(grew: bool, message: str) -> Check:
    return Check(
        name=RUNWAY_GREW, result=CheckResult.PASS if grew else CheckResult.INCONCLUSIVE, message=message[:1024]
    )
