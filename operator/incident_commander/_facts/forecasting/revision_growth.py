"""Decide whether a new revision grows where the previous one did not, at the same container age."""

from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

import numpy as np

from incident_commander._facts.forecasting.lifetimes import LEVEL_TOLERANCE, Lifetime

MIN_AGE_SECONDS = 180.0
"""A younger container shows only its warm-up."""
_MIN_SAMPLES, _MAX_SAMPLES = 4, 60
_MIN_RISE = 0.01
"""The smallest rise, as a fraction of the limit, that tells two revisions apart."""
_MIN_STANDARD_ERRORS = 3
_MAX_FLAT_SHARE = 0.25
"""A container is flat if it grows by at most this fraction of the new revision's rate."""
_MIN_SUSTAINED_SHARE = 0.7
"""Growth that falls below this fraction from one third of a lifetime to the next is levelling off."""
_MIN_EARLY_SHARE = 1 / 3
_MAX_PREVIOUS_USAGE = 0.95
"""Above this fraction of its limit, a container may be flat only because it cannot grow."""
_MAX_GROWING_SHARE = 0.2
_MAX_LIFETIMES = 12
_LATE_ONSET = "the new revision ran without growth at first"


class Trend(NamedTuple):
    """A robust slope per second, and its standard error."""

    slope: float
    error: float


def measure_trend(lifetime: Lifetime, from_age: float, to_age: float) -> Trend | None:
    """Return the Theil-Sen slope between two ages, or None if there are too few samples."""
    ages = lifetime.points[:, 0] - lifetime.start
    points = lifetime.points[(ages >= from_age) & (ages <= to_age)]
    if len(points) < _MIN_SAMPLES:
        return None
    points = points[np.unique(np.linspace(0, len(points) - 1, _MAX_SAMPLES).round().astype(int))]
    times, values = points[:, 0] - points[0, 0], points[:, 1]
    first, second = np.triu_indices(len(times), 1)
    slope = float(np.median((values[second] - values[first]) / (times[second] - times[first])))
    return Trend(slope, float(np.std(values - slope * times) / (np.std(times) * np.sqrt(len(times)))))


def get_age(lifetime: Lifetime) -> float:
    """Return the seconds between the first and the last sample."""
    return lifetime.end - lifetime.start


def doubt_release(
    subject: Lifetime, new: Sequence[Lifetime], previous: Sequence[Lifetime], *, is_stepped: bool = False
) -> str:
    """Return why the growth of ``subject``, one of the ``new`` containers, may not be due to its release.

    The result is empty if only the new revision grows. A series that ``is_stepped`` is measured only now and then,
    like a heap after its collections.
    """
    if is_stepped:
        subject, *new = (_join_steps(each, keeps_tail=False) for each in (subject, *new))
        previous = [_join_steps(each, keeps_tail=True) for each in previous]
    age = get_age(subject)
    late = measure_trend(subject, age / 2, age) if age >= MIN_AGE_SECONDS else None
    if late is None or late.slope <= 0:
        return "the new revision has too few samples of its growth"
    previous = _select_longest(previous, MIN_AGE_SECONDS)
    return (
        _doubt_shape(subject, late.slope)
        or _doubt_siblings(new, age, late.slope)
        or _doubt_onset(new, age, late.slope)
        or _doubt_previous(subject, previous, late.slope)
    )


def _join_steps(lifetime: Lifetime, *, keeps_tail: bool) -> Lifetime:
    """Interpolate between the samples at which a new value appeared. Zero means that nothing was measured yet."""
    times, values = lifetime.points.T
    steps = lifetime.points[(np.diff(values, prepend=0) != 0) & (values > 0)]
    if len(steps) < 2:
        return lifetime
    times = times if keeps_tail else times[times <= steps[-1, 0]]
    return replace(lifetime, points=np.column_stack([times, np.interp(times, *steps.T)]))


def _select_longest(lifetimes: Sequence[Lifetime], min_age: float) -> list[Lifetime]:
    return sorted((each for each in lifetimes if get_age(each) >= min_age), key=get_age)[-_MAX_LIFETIMES:]


def _doubt_shape(subject: Lifetime, rate: float) -> str:
    """Object to growth that began long after the container's start, or that is fading."""
    age = get_age(subject)
    early = measure_trend(subject, age / 8, age / 2)
    middle, last = measure_trend(subject, age / 3, 2 * age / 3), measure_trend(subject, 2 * age / 3, age)
    if early is None or middle is None or last is None:
        return "the new revision has too few samples of its growth"
    if early.slope < _MIN_EARLY_SHARE * rate:
        return _LATE_ONSET
    return "the growth is slowing down" if last.slope < _MIN_SUSTAINED_SHARE * middle.slope else ""


def _doubt_siblings(new: Sequence[Lifetime], age: float, rate: float) -> str:
    """Object unless most containers of the new revision grow. One that grows alone may have different work."""
    peers = _select_longest(new, max(MIN_AGE_SECONDS, age / 2))
    trends = [trend for each in peers if (trend := measure_trend(each, get_age(each) / 2, get_age(each)))]
    growing = sum(trend.slope > _MAX_FLAT_SHARE * rate for trend in trends)
    return "" if growing > len(trends) / 2 else "other containers of the new revision do not grow"


def _doubt_onset(new: Sequence[Lifetime], age: float, rate: float) -> str:
    """Object if a container of the new revision was flat after its warm-up, before any that grew had started.

    Once pods are replaced, growth that began long after the release looks as if it had always been there.
    """
    until = 2 * age / 3
    peers = (each for each in new if get_age(each) >= until)
    trends = [(each.start, trend.slope) for each in peers if (trend := measure_trend(each, age / 3, until))]
    onset = min((start for start, slope in trends if slope > _MAX_FLAT_SHARE * rate), default=np.inf)
    return _LATE_ONSET if any(start + until <= onset for start, _ in trends) else ""


def _doubt_previous(subject: Lifetime, previous: Sequence[Lifetime], rate: float) -> str:
    """Object unless the previous revision was flat, below the level that the new one has reached."""
    verdicts = [verdict for each in previous if (verdict := _has_grown(each, subject, rate)) is not None]
    if any(each.has_grown_to_death for each in previous) or sum(verdicts) > _MAX_GROWING_SHARE * len(verdicts):
        return "the previous revision grew too"
    if not verdicts:
        return "the previous revision has too few samples to compare with"
    if any(each.peak >= _MAX_PREVIOUS_USAGE * each.limit for each in previous):
        return "the previous revision was at its limit"
    if subject.peak <= max(each.peak for each in previous) + LEVEL_TOLERANCE * subject.limit:
        return "the previous revision reached the same level"
    return ""


def _has_grown(previous: Lifetime, subject: Lifetime, rate: float) -> bool | None:
    """Return whether a container grew at the subject's age or before its end, or None if the samples cannot show it.

    The first half of the common age is left out as a warm-up.
    """
    age, previous_age = min(get_age(previous), get_age(subject)), get_age(previous)
    own, final = measure_trend(subject, age / 2, age), measure_trend(previous, previous_age - age / 2, previous_age)
    if own is None or final is None:
        return None
    rate = min(rate, own.slope)
    if rate * age / 2 < _MIN_RISE * subject.limit or rate < _MIN_STANDARD_ERRORS * max(own.error, final.error):
        return None
    trends = (final, measure_trend(previous, age / 2, age), measure_trend(previous, previous_age / 2, previous_age))
    return any(trend.slope > _MAX_FLAT_SHARE * rate for trend in trends if trend)
