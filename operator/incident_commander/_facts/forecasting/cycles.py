"""Forecast daily and weekly peaks by replaying earlier days from the current level."""

import numpy as np

from incident_commander._facts.forecasting.history import (
    SUSTAINED_SAMPLES,
    Estimates,
    Floats,
    History,
    Indexes,
    delay,
    remove_spikes,
    rolling_max,
    rolling_mean,
)

_DAY_SECONDS = 86400
_MIN_DAYS = 2
_MAX_DAYS = 14
_LEVEL_SECONDS = 1800
_SIMILARITY_SECONDS = 6 * 3600
_DAILY_DECAY = 0.95
_SAME_WEEKDAY_WEIGHT = 2.0
_MIN_WATCH_PROBABILITY = 0.4
_MIN_WARNING_PROBABILITY = 0.6
_MAX_WARNING_HORIZON_RATIO = 0.5
_MIN_WARNING_STEPS = 3.5
_MIN_SPREAD = 0.45
_PEAK_BLUR = 0.3
_MIN_DISTANCE = 0.01
_EPSILON = 1e-9


def estimate_cycle(history: History, rows: Indexes, horizon_seconds: float) -> Estimates:
    """Estimate the time to exhaustion at each sample index in ``rows`` from the usage on similar earlier days.

    The estimate looks at most one day ahead, and is infinite unless those days reach the limit.
    """
    expected, spread = np.full(len(rows), np.inf), np.ones(len(rows))
    day = _DAY_SECONDS / history.step
    ahead = int(min(horizon_seconds, _DAY_SECONDS) / history.step)
    lags = np.rint(np.arange(1, _MAX_DAYS + 1) * day).astype(np.intp)
    lags = lags[lags < len(history.usage)]
    if len(lags) < _MIN_DAYS or ahead < SUSTAINED_SAMPLES:
        return Estimates(expected, expected, expected, np.isfinite(expected))

    sustained = remove_spikes(history.usage)
    peaks = rolling_max(sustained, ahead)
    level = rolling_mean(history.usage, max(1, round(_LEVEL_SECONDS / history.step)))
    weights, distance = _weigh_days(level, rows, lags, history.step)
    origins = np.maximum(rows - lags[:, None], 0)
    shifts = _measure_persistence(level, peaks, int(lags[0]), ahead)[rows] * (level[rows] - level[origins])
    excess = peaks[origins + ahead] + shifts - 1
    # A day that only just reaches or misses the limit counts as half a vote, unless the days are nearly identical.
    votes = (1 + np.tanh((excess + 3 * _EPSILON) / (_PEAK_BLUR * distance + _EPSILON))) / 2
    probability = (weights * votes).sum(axis=0) * (rows >= lags[_MIN_DAYS - 1])

    weights *= excess >= 0
    likely = (probability >= _MIN_WATCH_PROBABILITY) & weights.any(axis=0)
    steps, error = _replay_days(sustained, origins[:, likely], shifts[:, likely], weights[:, likely], ahead)
    expected[likely], spread[likely] = steps * history.step, np.exp(_MIN_SPREAD + error)
    confident = (probability >= _MIN_WARNING_PROBABILITY) & (expected <= _MAX_WARNING_HORIZON_RATIO * horizon_seconds)
    # A peak that is due now and has not come is more often skipped than late.
    confident &= expected > _MIN_WARNING_STEPS * history.step
    return Estimates(expected, expected / spread, expected * spread, confident)


def _weigh_days(level: Floats, rows: Indexes, lags: Indexes, step: float) -> tuple[Floats, Floats]:
    """Weigh earlier days by age, weekday and similarity to the last hours. Also return their mean distance."""
    window = max(1, round(_SIMILARITY_SECONDS / step))
    distances = np.stack([rolling_mean(np.abs(level - delay(level, lag)), window)[rows] for lag in lags])
    days = np.arange(1, len(lags) + 1)
    prior = _DAILY_DECAY**days * np.where(days % 7, 1, _SAME_WEEKDAY_WEIGHT)
    weights = prior[:, None] * (rows >= lags[:, None]) / (distances + _MIN_DISTANCE)
    weights /= np.maximum(weights.sum(axis=0), _EPSILON)
    return weights, (weights * distances).sum(axis=0)


def _measure_persistence(level: Floats, peaks: Floats, day: int, ahead: int) -> Floats:
    """Return the fraction of a day-on-day difference in level that has so far carried over into the next peak."""
    level_change = delay(level - delay(level, day), ahead)
    level_change[: day + ahead] = 0
    carried = (np.sign(level_change) * (peaks - delay(peaks, day))).cumsum()
    persistence: Floats = np.clip(carried / (np.abs(level_change).cumsum() + _EPSILON), 0, 1)
    return persistence


def _replay_days(
    sustained: Floats, origins: Indexes, shifts: Floats, weights: Floats, ahead: int
) -> tuple[Floats, Floats]:
    """Estimate the time steps until usage reaches the limit by replaying earlier days, offset by ``shifts``.

    Returns the weighted geometric mean across days, and the standard deviation of the logarithms.
    """
    paths = np.lib.stride_tricks.sliding_window_view(sustained[1:], ahead)
    steps = np.stack(
        [(paths[origin] + shift[:, None] >= 1).argmax(axis=1) for origin, shift in zip(origins, shifts, strict=True)]
    )
    logs = np.log(np.maximum(steps + 2 - SUSTAINED_SAMPLES, 1))
    weights = weights / weights.sum(axis=0)
    mean = (weights * logs).sum(axis=0)
    return np.exp(mean), np.sqrt((weights * (logs - mean) ** 2).sum(axis=0))
