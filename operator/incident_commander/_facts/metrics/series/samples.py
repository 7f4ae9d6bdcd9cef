"""Convert points to sorted, finite, deduplicated arrays and compute robust statistics. Gaps are never filled."""

import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import chain

import numpy as np
from numpy.typing import NDArray

Array = NDArray[np.float64]
Points = Sequence[tuple[float, float]]
"""(unix seconds, value), as in ``ports.Series.points``."""

SIGMA = 1.4826
"""Factor from median absolute deviation to standard deviation, for normal noise."""

STALE_SECONDS = 600.0
"""A series whose last sample is older than this is stale."""

_MAX_VALUE = 1e100
"""Larger than any real measurement, and small enough to square without overflow."""
_MAX_TIMESTAMP = 1e11
"""Unix seconds (in the year 5138)."""
_MILLISECOND = 0.0009
"""Prometheus timestamps have millisecond resolution."""


@dataclass(frozen=True, slots=True)
class Window:
    """An inclusive time range in Unix seconds."""

    start: float
    end: float


def to_arrays(points: Points) -> tuple[Array, Array]:
    """Return sorted time and value arrays, dropping invalid samples and all but the last in each millisecond."""
    if not points:
        return np.empty(0), np.empty(0)
    pairs = np.fromiter(chain.from_iterable(points), np.float64).reshape(-1, 2)
    times, values = pairs[:, 0], pairs[:, 1]
    valid = (np.abs(values) < _MAX_VALUE) & (np.abs(times) < _MAX_TIMESTAMP)  # NaN compares as false
    if valid.all() and (times[1:] - times[:-1] > _MILLISECOND).all():
        return times, values
    pairs = pairs[valid]
    pairs = pairs[np.argsort(pairs[:, 0], kind="stable")]
    last = np.append(np.diff(pairs[:, 0]) > _MILLISECOND, True) if len(pairs) else np.empty(0, dtype=bool)
    return pairs[last, 0], pairs[last, 1]


def compute_rates(points: Points) -> list[tuple[float, float]]:
    """Return a counter's per-second rate at the end of each interval, skipping counter resets."""
    times, values = to_arrays(points)
    rise, seconds = np.diff(values), np.diff(times)
    good = rise >= 0
    return list(zip(times[1:][good].tolist(), (rise[good] / seconds[good]).tolist(), strict=True))


def merge_restarts(runs: Iterable[Points]) -> list[tuple[float, float]]:
    """Merge a container's series across restarts, each of which starts a series with a new ``id`` label.

    Series arrive in arbitrary order and overlap because of Prometheus' lookback, so each is cut where the next starts.
    """
    arrays = [to_arrays(points) for points in runs]
    parts = sorted(((times, values) for times, values in arrays if len(times)), key=lambda part: float(part[0][0]))
    ends = [float(times[0]) for times, _ in parts[1:]] + [math.inf]
    return [
        (float(at), float(value))
        for (times, values), end in zip(parts, ends, strict=False)
        for at, value in zip(times, values, strict=True)
        if at < end
    ]


def get_recent_median(points: Points, now: float, limit: int) -> float | None:
    """Return the median of the last ``limit`` values, or None if the series is stale at ``now`` (Unix seconds)."""
    times, values = to_arrays(points)
    if not len(values) or now - float(times[-1]) > STALE_SECONDS:
        return None
    return float(np.median(values[-limit:]))


def estimate_noise(residuals: Array) -> float:
    """Estimate the standard deviation of residuals, robustly against outliers."""
    return SIGMA * median(np.abs(residuals)) if len(residuals) else 0.0


def estimate_sample_ratio(residuals: Array) -> float:
    """Return the effective sample size ratio: 1 for white noise, approaching 0 as autocorrelation grows."""
    scale = estimate_noise(residuals)
    if len(residuals) < 4 or scale == 0.0:
        return 1.0
    cut = np.clip(residuals, -3 * scale, 3 * scale)
    cut = cut - cut.mean()
    power = float(np.dot(cut, cut))
    lag = float(np.dot(cut[:-1], cut[1:])) / power if power > 0 else 0.0
    # Correct the bias towards 0 (Kendall 1954), once for each fitted level.
    lag = min(0.98, lag + 3 * (1 + lag) / len(residuals))
    if lag < 1 / math.sqrt(len(residuals)):
        return 1.0  # consistent with white noise
    return (1 - lag) / (1 + lag)


def median(values: Array) -> float:
    """Return the median of a non-empty finite array; ten times faster than ``np.median`` on small inputs."""
    ordered = values.copy()
    ordered.sort()
    middle = len(ordered) // 2
    return float(ordered[middle] if len(ordered) % 2 else (ordered[middle - 1] + ordered[middle]) / 2)


def quantiles(values: Array, *shares: float) -> tuple[float, ...]:
    """Return linearly interpolated quantiles of a non-empty finite array, without ``np.quantile``'s overhead."""
    ordered = values.copy()
    ordered.sort()
    positions = [quantile * (len(ordered) - 1) for quantile in shares]
    around = [(ordered[math.floor(at)], ordered[math.ceil(at)], at - math.floor(at)) for at in positions]
    return tuple(float(low + (high - low) * part) for low, high, part in around)
