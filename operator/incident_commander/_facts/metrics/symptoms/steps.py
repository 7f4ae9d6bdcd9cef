"""Locate the step that made an alert fire. Pure.

The alert already establishes that the value is abnormal. Unlike ``series.detect_change``, this therefore needs only a
few samples, and accepts a failure that is intermittent or follows an earlier outage.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import accumulate, pairwise
from statistics import fmean, median

Points = Sequence[tuple[float, float]]

_BASELINE_POINTS, _MIN_BEFORE, _MIN_AFTER = 40, 5, 2
_MIN_DEVIATIONS = 4
_MIN_RELATIVE_SIZE = 0.25
_ROUNDING_ERROR = 1e-9
_ONSET_FRACTION = 0.1
"""The part of the step at which a sample counts as affected."""
_RECOVERED_POINTS = 8
"""This many normal samples in a row separate two outages."""


@dataclass(frozen=True, slots=True)
class Step:
    """A deterioration from ``before`` to ``after``. The times are Unix seconds of the samples around its start."""

    before: float
    after: float
    last_normal_at: float
    first_bad_at: float

    def scale(self, value: float) -> float:
        """Return a value's position on the step: 0 at the baseline and 1 at the new level."""
        return (value - self.before) / (self.after - self.before)


@dataclass(frozen=True, slots=True)
class Level:
    """An error ratio or latency since its onset."""

    value: float
    requests_per_second: float | None


def find_step(points: Points, sign: int, threshold: float | None) -> Step | None:
    """Return the start of the latest deterioration, or None if the series has no baseline that differs from it."""
    times, values = [at for at, _ in points], [sign * value for _, value in points]
    located = _locate(values, None if threshold is None else sign * threshold)
    if located is None:
        return None
    onset, before = located
    cutoff = before + _ONSET_FRACTION * (fmean(values[onset:]) - before)
    bad = [n for n in range(onset, len(values)) if values[n] > cutoff]
    # An intermittent failure may have begun as long before its first sample as it pauses later.
    pause = max((b - a for a, b in pairwise(bad)), default=1)
    after = fmean(values[(onset + bad[-1] + 1) // 2 : bad[-1] + 1])
    return Step(sign * before, sign * after, times[max(0, onset - pause)], times[onset]) if after > before else None


def _locate(values: Sequence[float], threshold: float | None) -> tuple[int, float] | None:
    """Return the index of the first affected sample and the baseline. Higher values are worse."""
    sums, count = [0.0, *accumulate(values)], len(values)

    def score(split: int) -> float:
        left, right = min(split, _RECOVERED_POINTS), count - split
        difference = (sums[count] - sums[split]) / right - (sums[split] - sums[split - left]) / left
        return float(difference * (left * right / (left + right)) ** 0.5)

    split = max(range(_find_episode_start(values, threshold), count - _MIN_AFTER + 1), key=score, default=None)
    if split is None:
        return None
    history = values[max(0, split - _BASELINE_POINTS) : split]
    history = min(history, history[-_RECOVERED_POINTS:], key=median)
    before = median(history)
    size, noise = fmean(values[split:]) - before, median(abs(value - before) for value in history)
    is_step = size > max(_MIN_DEVIATIONS * noise, _MIN_RELATIVE_SIZE * before, _ROUNDING_ERROR * abs(before))
    was_breached = threshold is not None and median(values[:split][-_RECOVERED_POINTS:]) > threshold
    earlier = _locate(values[:split], threshold) if was_breached else None
    if earlier and not (is_step and _is_second_step(values[earlier[0] : split], earlier[1], size)):
        return earlier
    if not is_step:
        return None
    cutoff = before + max(_ONSET_FRACTION * size, 3 * noise)
    if threshold is not None and threshold > before + 3 * noise:
        cutoff = min(cutoff, threshold)
    while split and values[split - 1] > cutoff:
        split -= 1
    while values[split] <= cutoff:
        split += 1
    return (split, before) if split >= _MIN_BEFORE else None


def _is_second_step(degraded: Sequence[float], baseline: float, size: float) -> bool:
    """Return True if an earlier degradation had levelled off, and a rise of ``size`` on top of it is far larger."""
    if len(degraded) < _BASELINE_POINTS:
        return False
    first, last = (median(degraded[-n * _RECOVERED_POINTS :][:_RECOVERED_POINTS]) - baseline for n in (2, 1))
    return last - first <= _MIN_RELATIVE_SIZE * last and size >= 2 * last


def _find_episode_start(values: Sequence[float], threshold: float | None) -> int:
    """Return an index after any earlier outage from which the series had recovered."""
    best = min(values, default=0.0)
    bad = [n for n, value in enumerate(values) if threshold is not None and value >= threshold and value > best]
    return max([_MIN_BEFORE, *(a + _RECOVERED_POINTS for a, b in pairwise(bad) if b - a > _RECOVERED_POINTS)])


def average(points: Points, start: float, end: float = float("inf")) -> float | None:
    """Return the mean of the samples in a period, or None if it has none."""
    values = [value for at, value in points if start <= at <= end]
    return fmean(values) if values else None
