"""The check that a preventive change increased the time left. Pure."""

import math
from datetime import datetime

from incident_commander._facts.forecasting.runway import Runway, format_runway
from incident_commander.api.incident import Check, CheckResult
from incident_commander.api.statement import Forecast

RUNWAY_GREW = "RunwayGrew"
_MIN_GAIN = 1.1


def check_runway(before: Forecast | None, after: Runway | None, changed_at: datetime) -> Check:
    """Compare a new forecast, counted from the change, with the forecast from before it.

    The headroom must have grown too, or a pause in the growth would be credited to the change. The check never fails,
    because an undo would not give any time back.
    """
    if after is None or after.missing_data:
        return _build_check(False, after.missing_data if after else "the Incident names no series")
    if before is None or not before.exhaustion_seconds:
        return _build_check(False, "the time left before the change was not measured")
    elapsed = (after.at - changed_at).total_seconds()
    # The series of a container is named POD/CONTAINER. A sidecar's headroom says nothing about the one at risk.
    container = before.series.partition("/")[2]
    for series in [each for each in after.series if each.name.partition("/")[2] == container] or after.series:
        headroom = series.headroom + (series.prediction.growth_per_second or 0) * elapsed
        if series.limit is not None and headroom < _MIN_GAIN * float(before.headroom or 0):
            return _build_check(False, f"the change did not increase the headroom of {series.name}")
    seconds = min(series.exhausted_at for series in after.series) - changed_at.timestamp()
    result = f"{format_runway(max(0, seconds))} after it" if math.isfinite(seconds) else "shows no steady growth now"
    message = f"{after.resource} had {format_runway(before.exhaustion_seconds)} left before the change and {result}"
    return _build_check(seconds >= _MIN_GAIN * before.exhaustion_seconds, message)


def _build_check(grew: bool, message: str) -> Check:
    return Check(
        name=RUNWAY_GREW, result=CheckResult.PASS if grew else CheckResult.INCONCLUSIVE, message=message[:1024]
    )
