"""Extrapolate steady growth, measured over windows from a few samples to the whole history.

A window is cut into five blocks. Growth is steady if each block is above the previous one (unlike a step), the rate is
not fading (unlike a warm-up), and the rise is much larger than any earlier decline (unlike noise or a cycle).
"""

import numpy as np

from incident_commander._facts.forecasting.history import (
    MIN_SAMPLES,
    Estimates,
    Floats,
    History,
    Indexes,
    delay,
    rolling_max,
    rolling_mean,
)
from incident_commander._facts.forecasting.resets import Resets

_BLOCKS = 5
_MIN_RISE = 1e-7
_MIN_RISE_TO_DECLINE = 5.0
_MIN_RISE_TO_NOISE = 6.0
_DECLINE_MEMORY_BLOCKS = 200
_MIN_EVENNESS = 0.2
"""The smallest rise between blocks, as a fraction of the mean rise."""
_MAX_WINDOWS_AHEAD = 10.0
_MAX_EXTRAPOLATED_ERROR = 0.15
_MIN_SPREAD = 0.1
_MAX_CONFIDENT_ERROR = 0.1
"""A warning waits until the interval extends at most this fraction of the horizon past the expected time."""


def estimate_growth(
    history: History, resets: Resets, rows: Indexes, horizon_seconds: float, *, peaks: bool = False
) -> tuple[Estimates, Floats]:
    """Return the time to exhaustion, and the growth per second since the last reset, at each index in ``rows``.

    With ``peaks``, follow each block's maximum, across resets. That reveals a leak under a sawtooth or a cycle.
    """
    curve, ages = (history.usage, rows) if peaks else (resets.accumulated, resets.count_steps_since(rows))
    jitter = np.abs(curve - 2 * delay(curve, 1) + delay(curve, 2)) / 2
    windows: list[Floats] = []
    block = MIN_SAMPLES // _BLOCKS
    while not windows or block * _BLOCKS <= ages.max(initial=0) + 1:
        windows.append(_fit_window(history, curve, jitter, rows, ages, block, peaks))
        block *= 2
    steps, rates, variation, lengths = np.stack(windows, axis=1)
    steady = lengths > 0
    # Prefer even growth, measured over a window about as long as the time left.
    weights = steady / ((_MIN_SPREAD + variation) * (1 + np.abs(np.log((lengths + 1) / steps)))) ** 2
    weights /= np.maximum(weights.sum(axis=0), np.finfo(np.float64).tiny)
    log_steps = (weights * np.log(steps)).sum(axis=0)
    error = np.sqrt((weights * (variation**2 + (np.log(steps) - log_steps) ** 2)).sum(axis=0))
    expected = np.where(steady.any(axis=0), np.exp(log_steps) * history.step, np.inf)
    spread = np.exp(_MIN_SPREAD + error)
    windows_ahead = np.exp(log_steps) / np.maximum(lengths, 1)
    in_reach = (windows_ahead <= _MAX_WINDOWS_AHEAD) & (windows_ahead * variation <= _MAX_EXTRAPOLATED_ERROR)
    confident = (steady & in_reach).any(axis=0)
    confident &= (expected * (spread - 1) <= _MAX_CONFIDENT_ERROR * horizon_seconds) & (expected <= horizon_seconds)
    return Estimates(expected, expected / spread, expected * spread, confident), (weights * rates).sum(axis=0)


def _fit_window(
    history: History, curve: Floats, jitter: Floats, rows: Indexes, ages: Indexes, block: int, peaks: bool
) -> Floats:
    """Fit a growth trend to the window of usage that ends at each sample index in ``rows``.

    Returns the steps to exhaustion, the rate per second, its relative variation and the window's length (0 if growth is
    unsteady).
    """
    length = block * _BLOCKS
    levels = rolling_max(curve, block) if peaks else rolling_mean(curve, block)
    blocks = levels[np.maximum(rows - block * np.arange(_BLOCKS)[::-1, None], 0)]
    rises = blocks[1:] - blocks[:-1]
    total = np.maximum(blocks[-1] - blocks[0], _MIN_RISE)
    rise = total / (_BLOCKS - 1)
    steady = (ages >= length - 1) & (total > _MIN_RISE) & (rises.min(axis=0) > _MIN_EVENNESS * rise)
    if not steady.any():
        return np.repeat([[1.0], [0.0], [0.0], [0.0]], len(rows), axis=1)
    decline = rolling_max(rolling_max(levels, length) - levels, _DECLINE_MEMORY_BLOCKS * block)[rows]
    noise = rolling_mean(jitter, length)[rows] / (1 if peaks else np.sqrt(block))
    steady &= (total > _MIN_RISE_TO_DECLINE * decline) & (total > _MIN_RISE_TO_NOISE * noise)
    headroom = np.maximum(1 - (blocks[-1] if peaks else history.usage[rows]), 0)
    steady &= headroom > 0
    # Rises that shrink geometrically add up to a finite amount, which may be less than the headroom.
    early, late = rises[0] + rises[1], rises[2] + rises[3]
    steady &= (early - late - 3 * noise) * headroom <= late**2
    rate = rise / block
    return np.stack([headroom / rate + 0.5, rate / history.step, steady * rises.std(axis=0) / rise, steady * length])
