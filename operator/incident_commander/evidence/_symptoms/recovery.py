"""Judge a fix on the series that showed the harm. Pure."""

from __future__ import annotations

import enum
from dataclasses import dataclass
from datetime import datetime

from incident_commander.evidence._symptoms.steps import average, find_step
from incident_commander.evidence._symptoms.symptom import Symptom, get_baseline

_RECOVERED, _BETTER, _WORSE = 0.15, 0.6, 1.5
"""Positions on the step, where 0 is the baseline and 1 is the level before the fix."""
_MIN_TRAFFIC_RATIO = 0.3


class Course(enum.StrEnum):
    """The state of a symptom after a fix."""

    RECOVERED = "Recovered"
    BETTER = "Better"
    UNCHANGED = "Unchanged"
    WORSE = "Worse"
    UNKNOWN = "Unknown"


@dataclass(frozen=True, slots=True)
class Recovery:
    """A course with its measurements in words."""

    course: Course
    message: str


def assess_recovery(symptom: Symptom, fixed_at: datetime, settled_at: datetime, now: datetime) -> Recovery | None:
    """Compare the latest samples with the baseline and the outage. Return None if no step preceded the fix.

    ``settled_at`` is when the fix had reached every pod. Samples that still reflect an earlier state are ignored.
    """
    outage = [point for point in symptom.points if point[0] <= fixed_at.timestamp()]
    step = find_step(outage, symptom.sign, symptom.threshold)
    if step is None:
        return None
    start = max(settled_at.timestamp() + symptom.window_seconds, now.timestamp() - symptom.window_seconds)
    current = average(symptom.points, start)
    if current is None:
        return Recovery(Course.UNKNOWN, f"{symptom.noun} has no recent samples from after the fix")
    value, bad, baseline = map(symptom.format_value, (current, step.after, step.before))
    message = f"{symptom.noun} is {value} ({bad} before the fix, normally {baseline})"
    # A rate that was still climbing at the fix understates the outage.
    climb = (sample for at, sample in symptom.points if 0 <= at - step.first_bad_at <= symptom.window_seconds)
    position = step.scale(current)
    if position > _BETTER:
        peak = max(1.0, step.scale(outage[-1][1]), *map(step.scale, climb))
        return Recovery(Course.WORSE if position > _WORSE * peak else Course.UNCHANGED, message)
    if symptom.traffic is not None:
        usual, flowing = get_baseline(symptom.traffic, step), average(symptom.traffic, start)
        if not flowing or flowing < _MIN_TRAFFIC_RATIO * (usual or 0):
            return Recovery(Course.UNKNOWN, f"{message}, but only {flowing or 0:.3g} requests/s arrive")
    limit = step.scale(symptom.threshold) if symptom.threshold is not None else 0
    is_recovered = position <= (min(limit, _RECOVERED) if limit > 0 else _RECOVERED)
    return Recovery(Course.RECOVERED if is_recovered else Course.BETTER, message)
