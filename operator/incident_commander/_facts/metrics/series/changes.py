"""Detect a sustained step or ramp in a time series, relative to its own history."""

import enum
import math
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime

import numpy as np
from numpy.typing import NDArray

from incident_commander._core.ports import Query
from incident_commander._facts.metrics.series import significance
from incident_commander._facts.metrics.series.samples import (
    Array,
    Points,
    Window,
    estimate_noise,
    estimate_sample_ratio,
    median,
    to_arrays,
)
from incident_commander._facts.snapshot.citing import cite_metric
from incident_commander.api.statement import Citation

MAX_FALSE_POSITIVE_RATE = 0.01
"""Maximum false positive rate on independent noise; five times higher on autocorrelated noise.

Measured by ``python -m bench series``.
"""
MIN_BEFORE = 8
MIN_AFTER = 3
_MIN_RAMP = 8
_MIN_SIGMAS = 2.0
"""Smallest change reported, in robust standard deviations."""
_RAMP_STRICTNESS = 10
"""Factor by which a ramp's p-value must be lower than a step's, since random drift resembles a ramp."""
_CANDIDATES = 48
_MIN_DRIFT = 1.5
"""Minimum distance from start to end for a ramp, in units of point-to-point noise."""
_STRIDE = 3
"""Stride of the coarse search for a ramp's start."""
_FIT_TOLERANCE = 1.06
"""Start points within this factor of the best fit's error are equally plausible."""
_MIN_JUMP_FACTOR = 3.0
"""Minimum size of a jump, as a multiple of the range of all earlier points."""
_RATE_WINDOW_SECONDS = 300.0
"""The typical ``rate()`` window, over which a step appears as a climb."""
_MAX_POINTS = 2000
"""Longer series are reduced to their latest points."""


class Shape(enum.StrEnum):
    """The shape of a change."""

    STEP = "Step"
    RAMP = "Ramp"
    """An ongoing trend; ``after`` is the latest fitted value."""


@dataclass(frozen=True, slots=True)
class Change:
    """A change from ``before`` to ``after`` that started between ``earliest`` and ``latest`` (Unix seconds).

    ``deviations`` is its size in robust standard deviations, infinite for a noiseless series. ``chance`` is the
    p-value.
    """

    shape: Shape
    before: float
    after: float
    at: float
    earliest: float
    latest: float
    deviations: float
    chance: float

    @property
    def difference(self) -> float:
        """The signed change, in the series' units."""
        return self.after - self.before

    @property
    def increased(self) -> bool:
        """Whether the series increased."""
        return self.difference > 0

    def describe(self, unit: str = "") -> str:
        """Describe the change for reports and citations."""
        moment = datetime.fromtimestamp(self.at, UTC).strftime("%H:%M:%SZ")
        units = "steady before" if math.isinf(self.deviations) else f"{self.deviations:.0f} times its usual variation"
        verb = "rising" if self.increased else "falling"
        how = f", {verb} since" if self.shape is Shape.RAMP else " at"
        text = f"{self.before:.4g} → {self.after:.4g} {unit}".rstrip()
        return f"{text}{how} {moment} ({self.difference:+.3g}, {units})"

    def cite(self, query: Query) -> Citation:
        """Cite the query with a description of this change."""
        return cite_metric(query, self.describe(query.unit))


@dataclass(frozen=True, slots=True)
class _Fit:
    change: Change
    error: float
    """Sum of absolute residuals."""


def detect_change(points: Points, window: Window | None = None) -> Change | None:
    """Return the change that started in ``window`` (default: anywhere) and persists to the last point.

    Returns None if there is none, or it has fewer than ``MIN_BEFORE`` points before or ``MIN_AFTER`` after. The result
    is independent of scale and offset.
    """
    return detect_change_in_arrays(*to_arrays(points), window)


def detect_change_in_arrays(times: Array, values: Array, window: Window | None = None) -> Change | None:
    """Detect a sustained change in time and value arrays, as returned by ``to_arrays``."""
    if window is not None:
        inside = times <= window.end
        times, values = times[inside], values[inside]
    times, values = times[-_MAX_POINTS:], values[-_MAX_POINTS:]
    if len(values) < MIN_BEFORE + MIN_AFTER or float(np.ptp(values)) == 0.0:
        return None
    change = _find_jump(times, values)
    if change is None:
        fits = [fit for fit in (_fit_step(times, values), _fit_ramp(times, values)) if fit is not None]
        change = min(fits, key=lambda fit: fit.error).change if fits else _find_ongoing_climb(times, values)
    return change if change is None or window is None or change.latest >= window.start else None


def _find_jump(times: Array, values: Array) -> Change | None:
    """Detect a jump far outside the series' earlier range, which a rank test would locate poorly.

    Even autocorrelated noise does not jump by three times its range. A rate needs its whole window to climb, so its
    level after that window is also tested.
    """
    return _find_jump_within(times, values, 0) or _find_jump_within(
        times, values, int(np.searchsorted(times, times[0] + _RATE_WINDOW_SECONDS))
    )


def _find_jump_within(times: Array, values: Array, climb: int) -> Change | None:
    """Detect a jump that reaches its new level within ``climb`` points."""
    indexes = np.arange(max(MIN_BEFORE, climb), len(values) - MIN_AFTER - climb + 1)
    if not len(indexes):
        return None
    high, low = np.maximum.accumulate(values)[indexes - 1], np.minimum.accumulate(values)[indexes - 1]
    suffix_min, suffix_max = np.minimum.accumulate(values[::-1])[::-1], np.maximum.accumulate(values[::-1])[::-1]
    up, down = suffix_min[indexes] > high, suffix_max[indexes] < low
    gaps = np.where(up, suffix_min[indexes + climb] - high, np.where(down, low - suffix_max[indexes + climb], 0.0))
    far = np.where(gaps > _MIN_JUMP_FACTOR * (high - low), gaps, 0.0)
    best = int(np.argmax(far))
    if far[best] <= 0:
        return None
    split = int(indexes[best])
    since = values[split + climb :]
    before, after = median(values[:split]), median(since)
    residuals = np.concatenate([values[:split] - before, since - after])
    chance = significance.split_p_value(0.0, math.inf, split, len(since), 1.0)
    # Early points of the climb that are close to the old range may still precede the change.
    reach = float(np.ptp(values[:split]))
    near = (values[split:] <= high[best] + reach) & (values[split:] >= low[best] - reach)
    onset = split + int(np.argmin(near[: climb + 1])) if climb else split
    earliest, latest, noises = float(times[split - 1]), float(times[onset]), _to_sigmas(after - before, residuals)
    return Change(Shape.STEP, before, after, float(times[split]), earliest, latest, noises, chance)


def _find_ongoing_climb(times: Array, values: Array) -> Change | None:
    """Detect a jump that is too recent for its rate to have reached a new level, or for a rank test to confirm it.

    The climb must stay above all earlier points. Its size is compared with the range of only the two preceding rate
    windows, because the series of a new pod starts with a climb from zero.
    """
    span = 2 * _RATE_WINDOW_SECONDS
    highs, lows = np.maximum.accumulate(values)[:-1], np.minimum.accumulate(values[::-1])[::-1][1:]
    for split in (np.flatnonzero((lows > highs) & (times[1:] >= times[-1] - span)) + 1).tolist():
        baseline = values[np.searchsorted(times, times[split] - span) : split]
        has_enough = len(baseline) >= MIN_BEFORE and len(values) - split >= MIN_AFTER
        if has_enough and lows[-MIN_AFTER] - highs[split - 1] > _MIN_JUMP_FACTOR * np.ptp(baseline):
            break
    else:
        return None
    before, after = median(baseline), float(values[-1])
    chance = significance.split_p_value(0.0, math.inf, split, len(values) - split, 1.0)
    earliest, at = float(times[split - 1]), float(times[split])
    return Change(Shape.RAMP, before, after, at, earliest, at, _to_sigmas(after - before, baseline - before), chance)


def _fit_step(times: Array, values: Array) -> _Fit | None:
    """Fit a step change between two constant levels; return None unless it is statistically significant."""
    first, last = MIN_BEFORE, len(values) - MIN_AFTER
    deficits, z = significance.score_splits(values, first, last)
    n = len(values)
    best = significance.find_best_split(deficits, z, first, n)
    split = first + best
    before, after = median(values[:split]), median(values[split:])
    residuals = np.concatenate([values[:split] - before, values[split:] - after])
    noises = _to_sigmas(after - before, residuals)
    if noises < _MIN_SIGMAS:
        return None
    p_value = significance.split_p_value(
        float(deficits[best]), float(z[best]), split, n - split, estimate_sample_ratio(residuals)
    )
    chance = min(1.0, p_value * len(z))
    if chance > MAX_FALSE_POSITIVE_RATE:
        return None
    if split == last and abs(values[split] - before) < abs(values[split] - after):
        return None  # it started later, with too few points to confirm
    near = np.flatnonzero(np.abs(z) >= np.abs(z[best]) - _slack(abs(float(z[best]))))
    near = near[(near >= best - 20) & (near <= best + 20)]
    earliest, latest = float(times[first + int(near[0]) - 1]), float(times[first + int(near[-1])])
    at = float(times[split])
    return _Fit(
        Change(Shape.STEP, before, after, at, earliest, latest, noises, chance), float(np.sum(np.abs(residuals)))
    )


def _slack(z: float) -> float:
    """Return how far below the best z-score a candidate change point is still plausible; less for a higher ``z``."""
    return min(0.5, 1.0 / z) if z > 0 else 0.0


def _fit_ramp(times: Array, values: Array) -> _Fit | None:
    """Fit a constant level followed by a linear trend; return None unless it is statistically significant."""
    first, last = MIN_BEFORE, len(values) - _MIN_RAMP
    if last < first or not _has_drifted(values):
        return None
    indexes = sorted({*np.linspace(first, last, min(_CANDIDATES, last - first + 1)).astype(int).tolist()})
    tried = _fit_hinges(times, values, indexes[::_STRIDE])
    # The error varies smoothly, so refine only around the best coarse candidate.
    best = indexes.index(min(tried, key=lambda index: tried[index][0]))
    around = indexes[max(0, best - _STRIDE) : best + _STRIDE + 1]
    tried |= _fit_hinges(times, values, [index for index in around if index not in tried])
    fits = [(tried[index], index) for index in sorted(tried)]
    (error, level, slope), index = min(fits, key=lambda fit: fit[0][0])
    residuals = _hinge_residuals(times, values, index, level, slope)
    rise = slope * float(times[-1] - times[index - 1])
    noises = _to_sigmas(rise, residuals)
    if noises < 2 * _MIN_SIGMAS:
        return None
    chance = min(1.0, significance.trend_p_value(values[index:], estimate_sample_ratio(residuals)) * len(indexes))
    if chance > MAX_FALSE_POSITIVE_RATE / _RAMP_STRICTNESS:
        return None
    near = [p for (e, *_), p in fits if e <= error * _FIT_TOLERANCE]
    earliest, latest = float(times[near[0] - 1]), float(times[near[-1]])
    change = Change(Shape.RAMP, level, level + rise, float(times[index - 1]), earliest, latest, noises, chance)
    return _Fit(change, error)


def _has_drifted(values: Array) -> bool:
    """Return True if the series ends far enough from its start to be worth fitting a ramp.

    Noise is estimated from successive differences, which a ramp does not inflate. Any reportable ramp ends at least
    half its minimum size from the start.
    """
    jitter = estimate_noise(np.diff(values)) / math.sqrt(2)
    return abs(median(values[-MIN_AFTER:]) - median(values[:MIN_BEFORE])) >= _MIN_DRIFT * jitter


def _fit_hinges(times: Array, values: Array, indexes: list[int]) -> dict[int, tuple[float, float, float]]:
    """Fit a flat-then-linear model at each index and return its (error, level, slope).

    Vectorised with one row per index, because a loop would dominate diagnosis time.
    """
    if not indexes:
        return {}
    at = np.array(indexes)
    since = np.arange(len(values)) >= at[:, None]
    run = np.where(since, times - times[at - 1][:, None], 1.0)
    level = _medians(np.where(since, np.inf, values), at)
    slope = _medians(np.where(since, (values - level[:, None]) / run, np.inf), len(values) - at)
    line = level[:, None] + np.where(since, slope[:, None] * run, 0.0)
    errors = np.abs(values - line).sum(axis=1)
    return dict(zip(indexes, zip(errors.tolist(), level.tolist(), slope.tolist(), strict=True), strict=True))


def _medians(rows: Array, counts: NDArray[np.int_]) -> Array:
    """Return the median of each row's ``counts`` finite values. Rows are padded with infinity."""
    ordered, each = np.sort(rows, axis=1), np.arange(len(rows))
    medians: Array = (ordered[each, (counts - 1) // 2] + ordered[each, counts // 2]) / 2
    return medians


def _hinge_residuals(times: Array, values: Array, index: int, level: float, slope: float) -> Array:
    """Return the residuals of a flat-then-linear fit."""
    run = times[index:] - times[index - 1]
    return np.concatenate([values[:index] - level, values[index:] - level - slope * run])


def _to_sigmas(difference: float, residuals: Array) -> float:
    """Return the size of a difference in standard deviations of the residuals."""
    scale = estimate_noise(residuals)
    if scale == 0.0:
        return math.inf if difference else 0.0
    return abs(difference) / scale


def order_by_onset(changes: Mapping[str, Change]) -> tuple[tuple[str, ...], ...]:
    """Group series names by when their changes started, earliest first.

    A start is only known to lie in an interval, so changes with overlapping intervals share a group.
    """
    remaining = dict(changes)
    groups = []
    while remaining:
        by_then = min(change.latest for change in remaining.values())
        group = sorted(
            (name for name, change in remaining.items() if change.earliest < by_then or change.latest == by_then),
            key=lambda name: (remaining[name].at, name),
        )
        groups.append(tuple(group))
        for name in group:
            del remaining[name]
    return tuple(groups)
