"""Deprecated time series analyses."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

import numpy as np

from incident_commander._facts.metrics.series.samples import SIGMA, Points, Window, estimate_noise, to_arrays

FULL = 0.9
_MIN_POINTS = 3
_MIN_SATURATED_FRACTION = 0.6
MIN_SIBLINGS = 3
_MIN_DEVIATION = 6.0
_MIN_SMALL_GROUP_DEVIATION = 10.0
_MIN_LARGE_GROUP_SIZE = 5


@dataclass(frozen=True, slots=True)
class Saturation:
    """Usage that stays near its limit."""

    level: float
    peak: float
    share: float
    since: float
    limit: float

    def words(self) -> str:
        """Describe the result."""
        return f"{self.level:.0%} of its limit {self.limit:.4g} (peak {self.peak:.0%}), {self.share:.0%} of the time"


def saturated(usage: Points, limit: float, window: Window | None = None, *, full: float = FULL) -> Saturation | None:
    """Return the saturation if usage stays above the fraction ``full`` of the limit."""
    times, values = to_arrays(usage)
    if window is not None:
        inside = (times >= window.start) & (times <= window.end)
        times, values = times[inside], values[inside]
    if len(values) < _MIN_POINTS or not np.isfinite(limit) or limit <= 0:
        return None
    ratios = values / limit
    above = ratios >= full
    if not bool(np.median(ratios[-_MIN_POINTS:]) >= full) or float(np.mean(above)) < _MIN_SATURATED_FRACTION:
        return None
    below = np.flatnonzero(~above)
    run = above.copy()
    run[[i for i in below if 0 < i < len(above) - 1 and above[i - 1] and above[i + 1]]] = True
    ended = np.flatnonzero(~run[: len(run) - 1])
    since = float(times[int(ended[-1]) + 1]) if len(ended) else float(times[0])
    return Saturation(float(np.median(ratios[above])), float(np.max(ratios)), float(np.mean(above)), since, limit)


@dataclass(frozen=True, slots=True)
class Outlier:
    """A series whose median is far from that of its siblings."""

    name: str
    value: float
    usual: float
    noises: float


def outliers(siblings: Mapping[str, Points], window: Window | None = None) -> tuple[Outlier, ...]:
    """Return the minority of series that deviate from the rest, the largest deviation first."""
    levels: dict[str, float] = {}
    within: list[float] = []
    for name, points in siblings.items():
        times, values = to_arrays(points)
        if window is not None:
            values = values[(times >= window.start) & (times <= window.end)]
        if len(values) >= _MIN_POINTS:
            levels[name] = float(np.median(values))
            within.append(estimate_noise(values - levels[name]))
    if len(levels) < MIN_SIBLINGS:
        return ()
    threshold = _MIN_DEVIATION if len(levels) >= _MIN_LARGE_GROUP_SIZE else _MIN_SMALL_GROUP_DEVIATION
    deviating = []
    for name, value in levels.items():
        others = np.array([level for other, level in levels.items() if other != name])
        usual = float(np.median(others))
        scale = max(float(SIGMA * np.median(np.abs(others - usual))), float(np.median(within)))
        if scale == 0.0:
            scale = float(np.max(np.abs(others - usual))) or 1e-3 * abs(usual)
        distance = abs(value - usual) / scale if scale > 0 else (np.inf if value != usual else 0.0)
        if distance >= threshold:
            deviating.append(Outlier(name, value, usual, float(distance)))
    if 2 * len(deviating) >= len(levels):
        return ()
    return tuple(sorted(deviating, key=lambda outlier: (-outlier.noises, outlier.name)))
