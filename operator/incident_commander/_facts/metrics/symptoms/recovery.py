"""Judge a fix on the series that showed the harm. Pure."""

import enum
from dataclasses import dataclass
from datetime import datetime
from statistics import fmean, linear_regression, pstdev

from incident_commander._facts.metrics.service.comparison import MIN_TRAFFIC_RATIO
from incident_commander._facts.metrics.symptoms.steps import Points, average, find_step
from incident_commander._facts.metrics.symptoms.symptom import Symptom, get_baseline

_RECOVERED, _BETTER, _WORSE = 0.15, 0.6, 1.5
"""Positions on the step, where 0 is the baseline and 1 is the level before the fix."""
_MIN_POINTS, _MIN_DEVIATIONS = 4, 4
_MIN_GAIN, _MIN_DECLINE = 0.15, 0.005
"""The smallest drop that counts, as a fraction of the level at the fix: in one step, and in a steady decline."""
_MAX_GROWTH_RATIO, _MAX_DELAY_SECONDS = 0.7, 60
_UNABATED, _MIN_EXCESS = 0.9, 0.08
"""Fractions of the level at a fix: what must remain of it, and how much of that the rule's range must not explain."""


class Course(enum.StrEnum):
    """The state of a symptom after a fix."""

    RECOVERED = "Recovered"
    BETTER = "Better"
    MIXED = "Mixed"
    """Only for a whole check: one series has improved or is falling, but a value is no better than before the fix."""
    RELAPSED = "Relapsed"
    UNCHANGED = "Unchanged"
    WORSE = "Worse"
    AWAITED = "Awaited"
    """Only for a queue: its exporter has yet to report enough of the time after the fix."""
    UNKNOWN = "Unknown"


@dataclass(frozen=True, slots=True)
class Recovery:
    """A course with its measurements in words."""

    course: Course
    message: str
    has_gain: bool = True
    """False if the value in the message is no better than the one before the fix."""


def has_gain(symptom: Symptom, before: float, current: float) -> bool:
    """Return True if a value has improved by enough to show in a message."""
    return symptom.sign * (before - current) > 0 and symptom.format_value(before) != symptom.format_value(current)


def assess_recovery(symptom: Symptom, fixed_at: datetime, settled_at: datetime, now: datetime) -> Recovery | None:
    """Compare the latest samples with the baseline and the outage. Return None if no step preceded the fix.

    ``settled_at`` is when the fix had reached every pod. Samples that still reflect an earlier state are ignored.
    """
    outage = [point for point in symptom.points if point[0] <= fixed_at.timestamp()]
    step = find_step(outage, symptom.sign, symptom.threshold)
    if step is None:
        return None
    start = max(settled_at.timestamp() + symptom.window_seconds, symptom.get_recent_start(now))
    current = average(symptom.points, start)
    if current is None:
        return Recovery(Course.UNKNOWN, f"{symptom.noun} has no recent samples from after the fix")
    level = symptom.measure_level(step, fixed_at.timestamp())
    value, bad, baseline = map(symptom.format_value, (current, level.value, step.before))
    message = f"{symptom.noun} is {value} ({bad} before the fix, normally {baseline})"
    # A rate that was still climbing at the fix understates the outage.
    climb_seconds = symptom.window_seconds + symptom.scrape_seconds
    climb = (sample for at, sample in symptom.points if 0 <= at - step.first_bad_at <= climb_seconds)
    position = step.scale(current)
    if position > _BETTER:
        peak = max(1.0, step.scale(outage[-1][1]), *map(step.scale, climb))
        if position > _WORSE * peak:
            return Recovery(Course.WORSE, message)
        during = [point for point in outage if point[0] >= step.first_bad_at + symptom.window_seconds] or outage[-1:]
        since = [point for point in symptom.points if point[0] >= settled_at.timestamp() + symptom.window_seconds]
        if not is_improving(during, since, symptom.sign):
            return Recovery(Course.UNCHANGED, message)
    if symptom.traffic is not None:
        usual, flowing = get_baseline(symptom.traffic, step), average(symptom.traffic, start)
        if not flowing or flowing < MIN_TRAFFIC_RATIO * (usual or 0):
            return Recovery(Course.UNKNOWN, f"{message}, but only {flowing or 0:.3g} {symptom.unit}/s arrive")
    limit = step.scale(symptom.threshold) if symptom.threshold is not None else 0
    is_recovered = position <= (min(limit, _RECOVERED) if limit > 0 else _RECOVERED)
    course = Course.RECOVERED if is_recovered else Course.BETTER
    return Recovery(course, message, has_gain(symptom, level.value, current))


def is_unabated(symptom: Symptom, effective_at: datetime) -> bool:
    """Return True if a ratio shows as many new failures since a fix took effect as before, however long its range.

    Had the failures ended, the ratio would have stopped rising, and would fall as they leave the range.
    """
    step, ended_at = symptom.step, effective_at.timestamp() + symptom.scrape_seconds
    points = [point for point in symptom.points if point[0] >= ended_at]
    if step is None or step.first_bad_at > ended_at or not (points and symptom.quantity.is_ratio):
        return False
    (first_at, first), (last_at, last) = points[0], points[-1]
    earlier, later = (ended_at - max(at - symptom.window_seconds, step.last_normal_at) for at in (first_at, last_at))
    remainder = max(0.0, later / earlier) if earlier > 0 else 0.0
    is_high = step.scale(last) > _BETTER and step.scale(last) >= max(_UNABATED, remainder + _MIN_EXCESS) * step.scale(
        first
    )
    return is_high and last_at - first_at >= symptom.scrape_seconds / 2


def is_improving(before: Points, after: Points, sign: int, *, is_backlog: bool = False) -> bool:
    """Return True if a series that is still bad falls or has dropped, by more than its noise.

    ``sign`` is 1 if higher is worse and -1 if lower is. A value that may accumulate (``is_backlog``) also improves by
    growing more slowly.
    """
    if not before or len(after) < _MIN_POINTS:
        return False
    slope, noise = _fit_line(after, sign)
    level, seconds = fmean(sign * value for _, value in before[-_MIN_POINTS:]), after[-1][0] - after[0][0]
    if -slope * seconds > max(_MIN_DEVIATIONS * noise, _MIN_DECLINE * abs(level)):
        return True
    if level - max(sign * value for _, value in after[-_MIN_POINTS:]) > max(
        _MIN_DEVIATIONS * noise, _MIN_GAIN * abs(level)
    ):
        return True
    # Only a steady climb can be extrapolated. A step before the fix would look like growth that the fix stopped.
    recent = before[-_MIN_POINTS - 2 :]
    rises = [sign * (b[1] - a[1]) for a, b in zip(recent, recent[2:], strict=False)]
    if not is_backlog or len(rises) < _MIN_POINTS or min(rises) <= max(rises) / 2:
        return False
    growth, _ = _fit_line(recent, sign)
    # A value that went on climbing and then levelled off has reached a limit, with or without the fix.
    unexplained = sign * (after[-1][1] - before[-1][1]) - slope * (after[-1][0] - before[-1][0])
    return slope < _MAX_GROWTH_RATIO * growth and min(rises) > noise and unexplained < growth * _MAX_DELAY_SECONDS


def _fit_line(points: Points, sign: int) -> tuple[float, float]:
    """Return the slope per second, and the standard deviation around the line."""
    times, values = [at - points[0][0] for at, _ in points], [sign * value for _, value in points]
    slope = linear_regression(times, values).slope
    return slope, pstdev(value - slope * at for at, value in zip(times, values, strict=True))
