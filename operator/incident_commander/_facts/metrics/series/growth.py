"""Measure the growth of a gauge between resets, such as process memory between restarts."""

from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np

from incident_commander._facts.metrics.series.samples import Array, Points, median, to_arrays
from incident_commander._facts.metrics.series.significance import compute_ranks

MIN_POINTS = 8
"""Minimum points needed to measure a trend."""
_RESET_RATIO = 0.5
"""A drop below this fraction of the previous value starts a new run."""


@dataclass(frozen=True, slots=True)
class Growth:
    """Growth during one run between resets.

    ``growth`` is the difference between the medians of the second and last quarter, and ``per_hour`` its rate.
    ``monotonicity`` is the Spearman correlation with time over the last three quarters. ``last`` is the median of the
    last quarter.
    """

    peak: float
    last: float
    growth: float
    per_hour: float
    monotonicity: float
    seconds: float


def measure_growth(points: Points) -> tuple[Growth, ...]:
    """Split a series at resets and return the growth of each sufficiently long run, oldest first."""
    times, values = to_arrays(points)
    cuts = np.flatnonzero(values[1:] < _RESET_RATIO * values[:-1]) + 1
    runs = zip(np.split(times, cuts), np.split(values, cuts), strict=True)
    return tuple(_measure_growth(t, v) for t, v in runs if len(v) >= MIN_POINTS)


def _measure_growth(times: Array, values: Array) -> Growth:
    """Measure how much and how steadily a series grew between its second and last quarters."""
    quarter = len(values) // 4
    early, late = slice(quarter, 2 * quarter), slice(-quarter, None)
    last = median(values[late])
    increase, elapsed = last - median(values[early]), median(times[late]) - median(times[early])
    return Growth(
        peak=float(np.max(values)),
        last=last,
        growth=increase,
        per_hour=increase / elapsed * 3600 if elapsed > 0 else 0.0,
        monotonicity=rank_correlation(values[quarter:]),
        seconds=float(times[-1] - times[0]),
    )


def rank_correlation(values: Array | Sequence[float]) -> float:
    """Return Spearman's correlation of the values with their order, from -1 to 1; 0 for constant values."""
    ranked, _ = compute_ranks(np.asarray(values, dtype=np.float64))
    order = np.arange(1, len(ranked) + 1)
    middle = (len(ranked) + 1) / 2
    denominator = float(np.sqrt(np.sum((order - middle) ** 2) * np.sum((ranked - middle) ** 2)))
    return float(np.sum((order - middle) * (ranked - middle))) / denominator if denominator else 0.0
