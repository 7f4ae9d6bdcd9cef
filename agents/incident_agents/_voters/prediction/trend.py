"""Robust trend estimation with a confidence interval. Pure; avoids numpy to save memory.

The slope is the Theil-Sen estimator, the median of all pairwise slopes (Sen, JASA 63, 1968), which tolerates almost a
third of outliers. The interval comes from the variance of Kendall's S. A restarted container starts a new segment, so
the variance is pooled as in the seasonal Kendall test (Hirsch and Slack, 1984). It is inflated for autocorrelation: an
AR(1) process has only ``n (1-r)/(1+r)`` effective samples (Bayley and Hammersley, 1946).
"""

import math
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import combinations, pairwise
from statistics import median

MIN_POINTS = 8
"""The fewest points that give a meaningful 95 % interval."""
MAX_POINTS = 120
"""Longer series are downsampled, because the number of pairs is quadratic."""
_RESTART_DROP_RATIO = 0.3
"""A drop by this fraction of the maximum within one step is treated as a restart."""
_Z95 = 1.959964

Point = tuple[float, float]


@dataclass(frozen=True, slots=True)
class Trend:
    """Slopes in units per second with a 95 % interval; ``level`` is the fitted value at the last point."""

    slope: float
    low: float
    high: float
    level: float
    points: int

    @property
    def sign_is_certain(self) -> bool:
        """Whether the whole interval is on one side of zero."""
        return self.low > 0 or self.high < 0


def fit_trend(points: Sequence[Point]) -> Trend | None:
    """Fit a trend to time-ordered points. Return None if fewer than ``MIN_POINTS`` are usable."""
    finite = [(at, value) for at, value in points if math.isfinite(value)]
    segments = [segment for segment in split(downsample(finite)) if len(segment) >= 3]
    count = sum(len(segment) for segment in segments)
    if count < MIN_POINTS:
        return None
    slopes = sorted(
        (later[1] - earlier[1]) / (later[0] - earlier[0])
        for segment in segments
        for earlier, later in combinations(segment, 2)
        if later[0] > earlier[0]
    )
    if not slopes:
        return None
    slope = median(slopes)
    variance = sum(_compute_variance(segment) for segment in segments) * _compute_inflation(segments, slope)
    margin = _Z95 * math.sqrt(variance)
    low = slopes[_clamp((len(slopes) - margin) / 2, len(slopes))]
    high = slopes[_clamp((len(slopes) + margin) / 2, len(slopes))]
    last = segments[-1]
    end = last[-1][0]
    level = median(value + slope * (end - at) for at, value in last[-MIN_POINTS:])
    return Trend(slope, min(low, slope), max(high, slope), level, count)


def split(points: Sequence[Point]) -> list[list[Point]]:
    """Split a series at each sharp drop, which indicates a container restart."""
    if not points:
        return []
    highest = max(abs(value) for _, value in points)
    segments = [[points[0]]]
    for earlier, later in pairwise(points):
        if earlier[1] - later[1] > _RESTART_DROP_RATIO * highest:
            segments.append([])
        segments[-1].append(later)
    return segments


def downsample(points: Sequence[Point]) -> Sequence[Point]:
    """Downsample evenly to at most ``MAX_POINTS``, keeping the last point."""
    step = math.ceil(len(points) / MAX_POINTS) if points else 1
    return points[(len(points) - 1) % step :: step] if step > 1 else points


def _compute_variance(segment: Sequence[Point]) -> float:
    """Return the variance of Kendall's S, corrected for ties."""
    n = len(segment)
    counts: dict[float, int] = {}
    for _, value in segment:
        counts[value] = counts.get(value, 0) + 1
    ties = sum(t * (t - 1) * (2 * t + 5) for t in counts.values())
    return (n * (n - 1) * (2 * n + 5) - ties) / 18


def _compute_inflation(segments: Sequence[Sequence[Point]], slope: float) -> float:
    """Return the variance inflation factor from the residuals' lag-1 autocorrelation.

    Detrending biases the correlation down by about ``(2+4r)/n`` (Kendall 1954). Correcting this avoids overconfidence
    on short series.
    """
    squares = products = 0.0
    count = sum(len(segment) for segment in segments)
    for segment in segments:
        start = segment[0][0]
        detrended = [value - slope * (at - start) for at, value in segment]
        middle = median(detrended)
        residuals = [value - middle for value in detrended]
        squares += sum(r * r for r in residuals)
        products += sum(a * b for a, b in pairwise(residuals))
    measured = products / squares if squares > 0 else 0.0
    correlation = min(0.95, max(0.0, (count * measured + 2) / (count - 4)))
    return (1 + correlation) / (1 - correlation)


def _clamp(rank: float, count: int) -> int:
    return max(0, min(count - 1, round(rank)))
