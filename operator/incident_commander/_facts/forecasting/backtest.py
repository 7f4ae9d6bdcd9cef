"""Replay the forecaster over a series and compare its warnings with what followed."""

import enum
import math
import statistics
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np

from incident_commander._facts.forecasting.forecaster import forecast_rows, has_enough_samples
from incident_commander._facts.forecasting.history import (
    MIN_SAMPLES,
    SUSTAINED_SAMPLES,
    Floats,
    History,
    Indexes,
    build_history,
    remove_spikes,
)
from incident_commander._facts.forecasting.resets import find_resets
from incident_commander._facts.forecasting.result import Exhaustion

_VALID_HORIZONS = 2
_RECOVERY_STEPS = 12


class Outcome(enum.StrEnum):
    """The result of a warning."""

    HIT = "Hit"
    LATE = "Late"
    """Exhaustion followed within three samples."""
    REPEAT = "Repeat"
    """The same exhaustion was already predicted, or had already begun."""
    FALSE = "False"
    """No exhaustion followed within twice the horizon."""
    PENDING = "Pending"
    """The series ends too early to decide."""


@dataclass(frozen=True, slots=True)
class PastWarning:
    """A warning at the time ``at``. For a hit, ``actual`` is the time at which the limit was reached."""

    at: float
    exhaustion: Exhaustion
    outcome: Outcome
    actual: float | None = None


@dataclass(frozen=True, slots=True)
class Backtest:
    """The warnings for one series, and the times at which it ran out."""

    warnings: tuple[PastWarning, ...]
    exhaustions: tuple[float, ...]


@dataclass(frozen=True, slots=True)
class TrackRecord:
    """The totals of one or more backtests. ``within_interval`` counts the hits whose interval was right."""

    series: int
    exhaustions: int
    hits: int
    false_warnings: int
    late: int
    pending: int
    within_interval: int
    median_lead_seconds: float | None


def summarise_backtests(backtests: Sequence[Backtest]) -> TrackRecord:
    """Add up the outcomes of backtests."""
    warnings = [warning for backtest in backtests for warning in backtest.warnings]
    outcomes = Counter(warning.outcome for warning in warnings)
    hits = [(warning, warning.actual) for warning in warnings if warning.actual is not None]
    return TrackRecord(
        series=len(backtests),
        exhaustions=sum(len(backtest.exhaustions) for backtest in backtests),
        hits=len(hits),
        false_warnings=outcomes[Outcome.FALSE],
        late=outcomes[Outcome.LATE],
        pending=outcomes[Outcome.PENDING],
        within_interval=sum(hit.exhaustion.earliest <= actual <= hit.exhaustion.latest for hit, actual in hits),
        median_lead_seconds=statistics.median(actual - hit.at for hit, actual in hits) if hits else None,
    )


def run_backtest(points: Floats, limit: float | Floats, horizon_seconds: float) -> Backtest | None:
    """Replay clean points against one limit, or one per point. Return None if too few points have a limit.

    A warning is not repeated within the horizon, and none is given during or just after an exhaustion.
    """
    limits = np.broadcast_to(limit, len(points))
    limited = limits > 0
    if limited.sum() < MIN_SAMPLES:
        return None
    history = build_history(points[limited], limits[limited])
    detected, began = _find_exhaustions(history)
    is_new = np.diff(began, prepend=-np.inf) * history.step > horizon_seconds
    starts = history.times[began[is_new]]
    ends = history.times[detected[np.roll(is_new, -1)]]

    rows = history.sampled[has_enough_samples(history) & (history.usage[history.sampled] < 1)]
    last_exhausted = np.append(-np.inf, detected)[np.searchsorted(detected, rows, side="right")]
    estimates = forecast_rows(history, rows, horizon_seconds).estimates
    warnings: list[PastWarning] = []
    last_warned = -math.inf
    for index in np.flatnonzero(estimates.confident & (rows - last_exhausted > _RECOVERY_STEPS)):
        if (rows[index] - last_warned) * history.step < horizon_seconds and last_exhausted[index] < last_warned:
            continue
        last_warned, at = rows[index], float(history.times[rows[index]])
        exhaustion = Exhaustion(
            *(at + float(seconds[index]) for seconds in (estimates.expected, estimates.earliest, estimates.latest))
        )
        actual = float(starts[ends > at].min(initial=np.inf))
        is_repeat = actual <= at or any(warning.actual == actual for warning in warnings[-_VALID_HORIZONS:])
        outcome = Outcome.REPEAT if is_repeat else _judge_warning(history, at, actual, horizon_seconds)
        warnings.append(PastWarning(at, exhaustion, outcome, actual if outcome is Outcome.HIT else None))
    return Backtest(tuple(warnings), tuple(starts[began[is_new] >= MIN_SAMPLES].tolist()))


def _find_exhaustions(history: History) -> tuple[Indexes, Indexes]:
    """Return the indexes at which sustained exhaustion or a crash at the limit is evident, and where each began."""
    resets = find_resets(history)
    sustained = history.sampled[remove_spikes(history.usage[history.sampled]) >= 1]
    # Unlike a short burst, a crash ends a continuous rise.
    approach = history.usage[np.maximum(resets.indexes[:, None] - np.arange(1, MIN_SAMPLES, SUSTAINED_SAMPLES), 0)]
    crashed = resets.exhausted & (resets.peaks <= 1) & (np.diff(approach) <= 0).all(axis=1)
    detected = np.union1d(sustained, resets.indexes[crashed])
    return detected, np.maximum(detected - np.isin(detected, sustained) * (SUSTAINED_SAMPLES - 1), 0)


def _judge_warning(history: History, at: float, actual: float, horizon_seconds: float) -> Outcome:
    """Classify a warning issued at ``at`` as a hit, late, false or pending, given the ``actual`` exhaustion time."""
    expires_at = at + _VALID_HORIZONS * horizon_seconds
    if actual > expires_at:
        return Outcome.FALSE if expires_at <= history.times[-1] else Outcome.PENDING
    return Outcome.HIT if actual - at >= SUSTAINED_SAMPLES * history.step else Outcome.LATE
