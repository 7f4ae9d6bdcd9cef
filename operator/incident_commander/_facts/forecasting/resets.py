"""Detect sudden drops in usage (clean-ups, restarts, quota periods) and predict the next one."""

from dataclasses import dataclass

import numpy as np

from incident_commander._facts.forecasting.history import (
    SUSTAINED_SAMPLES,
    Estimates,
    Floats,
    History,
    Indexes,
    Mask,
    delay,
    remove_spikes,
    rolling_mean,
)

_MIN_DROP_RATIO = 0.03
_MIN_DROP_TO_NOISE = 8.0
_NOISE_SAMPLES = 48
_FULL_RATIO = 0.98
_PEAK_TOLERANCE = 0.02
_PERIOD_TOLERANCE = 0.03


@dataclass(frozen=True, slots=True)
class Resets:
    """The grid indexes just after each drop, and the usage just before it.

    ``exhausted`` marks drops from the limit, such as an OOM kill. ``accumulated`` is the usage without any drop.
    """

    indexes: Indexes
    peaks: Floats
    exhausted: Mask
    accumulated: Floats

    def count_steps_since(self, rows: Indexes) -> Indexes:
        """Return the time steps from the last usage reset, or from the start, to each sample index in ``rows``."""
        starts: Indexes = np.append(0, self.indexes)[np.searchsorted(self.indexes, rows, side="right")]
        return rows - starts


def find_resets(history: History) -> Resets:
    """Find drops that are far larger than the usual decrease and do not merely end a spike."""
    usage = history.usage[history.sampled]
    previous = delay(usage, 1)
    drops = previous - usage
    noise = delay(rolling_mean(np.clip(drops, 0, _MIN_DROP_RATIO), _NOISE_SAMPLES), 1)
    lasting_drops = remove_spikes(previous) - usage
    positions = np.flatnonzero(lasting_drops > _MIN_DROP_RATIO + _MIN_DROP_TO_NOISE * noise)
    indexes, peaks = history.sampled[positions], previous[positions]
    removed = np.zeros(len(usage))
    removed[positions] = drops[positions]
    accumulated = history.usage + np.interp(np.arange(len(history.usage)), history.sampled, removed.cumsum())
    # A process that is killed at its limit is last scraped up to one step earlier.
    last_rise = np.maximum(0, np.minimum(-drops[positions - 1], -delay(drops, 2)[positions]))
    return Resets(indexes, peaks, peaks + last_rise >= _FULL_RATIO, accumulated)


def predict_reset(history: History, resets: Resets, rows: Indexes, growth: Estimates) -> tuple[Mask, Mask]:
    """Return two masks over ``rows``: usage may drop before it reaches the limit, and it is expected to.

    Evenly spaced resets follow a schedule. Others are assumed to recur at the same level, until usage passes it.
    """
    if not len(resets.indexes):
        return np.zeros(len(rows), dtype=np.bool_), np.zeros(len(rows), dtype=np.bool_)
    count = np.searchsorted(resets.indexes, rows, side="right")
    recent = np.maximum(count - np.arange(1, 4)[:, None], 0)
    last, second, third = resets.indexes[recent]
    period = last - second
    tolerance = 1 + _PERIOD_TOLERANCE * period
    steps_to_next = last + period - rows
    scheduled = (count >= 3) & (np.abs(second - third - period) <= tolerance) & (steps_to_next >= -tolerance)
    # A crash loop is evenly spaced too, but there the limit causes the reset.
    scheduled &= ~resets.exhausted[recent].all(axis=0)
    turning_level = np.where(resets.exhausted[recent], -np.inf, resets.peaks[recent]).max(axis=0)
    below_turn = (count >= 1) & (history.usage[rows] <= turning_level + _PEAK_TOLERANCE)
    possible = np.where(scheduled, (steps_to_next - SUSTAINED_SAMPLES) * history.step <= growth.latest, below_turn)
    expected = np.where(scheduled, steps_to_next * history.step <= growth.earliest, below_turn)
    return possible, expected & (count >= 2) & ~resets.exhausted[recent[:2]].any(axis=0)
