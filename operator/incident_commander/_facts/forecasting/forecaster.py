"""Combine the growth, reset and cycle models into one forecast."""

import math
from dataclasses import dataclass

import numpy as np

from incident_commander._facts.forecasting.cycles import estimate_cycle
from incident_commander._facts.forecasting.growth import estimate_growth
from incident_commander._facts.forecasting.history import (
    MIN_SAMPLES,
    Estimates,
    Floats,
    History,
    Indexes,
    Mask,
    Points,
    build_history,
    clean_points,
)
from incident_commander._facts.forecasting.resets import find_resets, predict_reset
from incident_commander._facts.forecasting.result import Exhaustion, Prediction, Reason, Status

_MAX_MISSED_STEPS = 5


@dataclass(frozen=True, slots=True)
class Forecasts:
    """The combined estimates at several indexes. ``growth`` is the fraction of the limit per second."""

    estimates: Estimates
    growth: Floats
    cyclic: Mask
    sawtooth: Mask
    steps_since_reset: Indexes


def forecast_usage(points: Points, limit: float | None, *, now: float, horizon_seconds: float) -> Prediction:
    """Forecast when usage reaches ``limit``. Points after ``now`` and non-finite points are ignored."""
    samples = clean_points(points)
    samples = samples[samples[:, 0] <= now]
    if limit is None or not 0 < limit < math.inf:
        return Prediction(Status.NO_FORECAST, Reason.NO_LIMIT)
    if len(samples) < 2:
        return Prediction(Status.NO_FORECAST, Reason.TOO_FEW_SAMPLES)
    history = build_history(samples, limit)
    if now - history.times[-1] > _MAX_MISSED_STEPS * history.step:
        return Prediction(Status.NO_FORECAST, Reason.STALE)
    if history.usage[-1] >= 1:
        return Prediction(Status.EXHAUSTED, Reason.AT_LIMIT, Exhaustion(now, now, now))
    if not has_enough_samples(history)[-1]:
        return Prediction(Status.NO_FORECAST, Reason.TOO_FEW_SAMPLES)
    forecasts = forecast_rows(history, history.sampled[-1:], horizon_seconds)
    estimates = forecasts.estimates
    if np.isfinite(estimates.expected[0]):
        seconds_left = (estimates.expected[0], estimates.earliest[0], estimates.latest[0])
        exhaustion = Exhaustion(*(max(now, float(history.times[-1] + seconds)) for seconds in seconds_left))
        status = Status.WARNING if estimates.confident[0] else Status.WATCH
        if forecasts.cyclic[0]:
            return Prediction(status, Reason.CYCLE, exhaustion)
        return Prediction(status, Reason.GROWTH, exhaustion, float(forecasts.growth[0]) * limit)
    if forecasts.sawtooth[0]:
        return Prediction(Status.STABLE, Reason.SAWTOOTH)
    if forecasts.steps_since_reset[0] < MIN_SAMPLES - 1:
        return Prediction(Status.NO_FORECAST, Reason.RECENT_RESET)
    if _is_erratic(history, horizon_seconds):
        return Prediction(Status.NO_FORECAST, Reason.ERRATIC)
    return Prediction(Status.STABLE, Reason.NO_GROWTH)


def forecast_deadline(expires_at: float, *, now: float, horizon_seconds: float) -> Prediction:
    """Return the forecast for a resource with a known expiry time, such as a certificate."""
    exhaustion = Exhaustion(expires_at, expires_at, expires_at)
    if expires_at <= now:
        return Prediction(Status.EXHAUSTED, Reason.DEADLINE, exhaustion)
    status = Status.WARNING if expires_at - now <= horizon_seconds else Status.WATCH
    return Prediction(status, Reason.DEADLINE, exhaustion)


def has_enough_samples(history: History) -> Mask:
    """Return, for each sample, whether enough recent samples lead up to it to make a forecast."""
    oldest_recent = np.searchsorted(history.sampled, history.sampled - 4 * MIN_SAMPLES)
    return np.arange(1, len(history.sampled) + 1) - oldest_recent >= MIN_SAMPLES


def forecast_rows(history: History, rows: Indexes, horizon_seconds: float) -> Forecasts:
    """Forecast at each of the sampled indexes ``rows``, using only the samples up to that index."""
    resets = find_resets(history)
    growth, rate = estimate_growth(history, resets, rows, horizon_seconds)
    may_reset, sawtooth = predict_reset(history, resets, rows, growth)
    growth = Estimates(
        np.where(sawtooth, np.inf, growth.expected), growth.earliest, growth.latest, growth.confident & ~may_reset
    )
    peak_growth, peak_rate = estimate_growth(history, resets, rows, horizon_seconds, peaks=True)
    follows_peaks = np.isinf(growth.expected)
    growth = _select(follows_peaks, peak_growth, growth)
    cycle = estimate_cycle(history, rows, horizon_seconds)
    cyclic = ~growth.confident & (cycle.confident | (cycle.latest < growth.earliest) | np.isinf(growth.expected))
    return Forecasts(
        _select(cyclic, cycle, growth),
        np.where(follows_peaks, peak_rate, rate),
        cyclic,
        sawtooth,
        resets.count_steps_since(rows),
    )


def _select(condition: Mask, preferred: Estimates, fallback: Estimates) -> Estimates:
    """Merge two sets of estimates, taking ``preferred`` where ``condition`` is true and ``fallback`` elsewhere."""
    return Estimates(
        np.where(condition, preferred.expected, fallback.expected),
        np.where(condition, preferred.earliest, fallback.earliest),
        np.where(condition, preferred.latest, fallback.latest),
        np.where(condition, preferred.confident, fallback.confident),
    )


def _is_erratic(history: History, horizon_seconds: float) -> bool:
    """Return True if usage recently came within a standard deviation of the limit, or rose by more than is left."""
    count = max(MIN_SAMPLES, min(int(horizon_seconds / history.step), len(history.usage) // 4))
    recent = history.usage[-count:]
    return bool(recent.max() + recent.std() >= 1 or 2 * recent[-1] - recent[0] >= 1)
