"""Usage on a regular time grid, and rolling statistics that never read later samples."""

from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

type Floats = NDArray[np.float64]
type Indexes = NDArray[np.intp]
type Mask = NDArray[np.bool_]
type Points = Sequence[tuple[float, float]] | Floats
"""Pairs of Unix seconds and value."""

MIN_SAMPLES = 15
SUSTAINED_SAMPLES = 3
"""Fewer consecutive samples at the limit are a spike, not exhaustion."""
_MAX_GRID_SIZE = 100_000
_MAX_USAGE_RATIO = 1000.0
"""Usage is clipped to this multiple of the limit, so that one absurd sample cannot ruin the running sums."""


@dataclass(frozen=True, slots=True)
class History:
    """Usage as a fraction of the limit, every ``step`` seconds.

    ``sampled`` holds the grid indexes that have a sample. In a gap, ``times`` repeats the previous sample's time and
    ``usage`` is interpolated, so forecasts may only be made at sampled indexes.
    """

    times: Floats
    usage: Floats
    sampled: Indexes
    step: float


@dataclass(frozen=True, slots=True)
class Estimates:
    """Seconds until exhaustion at each requested index, infinite where a model expects none."""

    expected: Floats
    earliest: Floats
    latest: Floats
    confident: Mask


def clean_points(points: Points) -> Floats:
    """Return the finite points in time order, one per timestamp, as an array with two columns."""
    array = np.asarray(points, dtype=np.float64).reshape(-1, 2)
    array = array[np.isfinite(array[:, 0]) & np.isfinite(array[:, 1])]
    return array[np.unique(array[:, 0], return_index=True)[1]]


def build_history(points: Floats, limit: float | Floats) -> History:
    """Place at least two clean points on a grid at their median interval."""
    times = points[:, 0]
    step = max(float(np.median(np.diff(times))), float(times[-1] - times[0]) / _MAX_GRID_SIZE)
    slots = np.rint((times - times[0]) / step).astype(np.intp)
    last_in_slot = np.append(np.diff(slots) > 0, True)
    with np.errstate(over="ignore"):
        usage = np.clip(points[:, 1] / limit, -_MAX_USAGE_RATIO, _MAX_USAGE_RATIO)
    sampled, grid = slots[last_in_slot], np.arange(slots[-1] + 1)
    previous = np.searchsorted(sampled, grid, side="right") - 1
    return History(times[last_in_slot][previous], np.interp(grid, sampled, usage[last_in_slot]), sampled, step)


def delay(values: Floats, count: int) -> Floats:
    """Shift values ``count`` steps later, repeating the first value."""
    delayed = np.empty_like(values)
    delayed[:count] = values[0]
    delayed[count:] = values[: max(0, len(values) - count)]
    return delayed


def rolling_mean(values: Floats, count: int) -> Floats:
    """Return the mean of the last ``count`` values at each index, or of fewer at the start."""
    sums = values.cumsum()
    sums[count:] -= sums[:-count].copy()
    return sums / np.minimum(np.arange(1, len(values) + 1), count)


def rolling_max(values: Floats, count: int) -> Floats:
    """Return the maximum of the last ``count`` values at each index."""
    if count >= len(values):
        return np.maximum.accumulate(values)
    covered = 1
    while covered < count:
        shift = min(covered, count - covered)
        values = np.maximum(values, delay(values, shift))
        covered += shift
    return values


def remove_spikes(usage: Floats) -> Floats:
    """Return the level that the last ``SUSTAINED_SAMPLES`` values all reached."""
    return -rolling_max(-usage, SUSTAINED_SAMPLES)
