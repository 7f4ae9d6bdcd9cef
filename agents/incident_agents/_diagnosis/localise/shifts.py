"""Test whether a signal differs before and after an onset. Every source of telemetry uses this one test."""

import math
from collections.abc import Callable
from dataclasses import dataclass
from typing import Literal

import numpy as np

from incident_commander._facts.metrics.series.samples import Array, median, quantiles
from incident_commander.api.statement import Citation

MIN_BEFORE, MIN_AFTER = 4, 3
_MIN_NOISE = 0.05
"""The relative noise that is assumed for a constant baseline."""
_MAX_DEGREES_OF_FREEDOM = 20
"""Telemetry has heavy tails, however long its baseline is."""
_MAX_SPAN_SURPRISE = 4.7
"""About one request in a hundred is arbitrarily slow by chance."""
_PRIOR_SPANS, _PRIOR_NOISE = 4, 0.5
"""Imaginary samples with the usual spread of log durations, so that a rarely called operation has a baseline."""
_NORMAL_INTERDECILE_RANGE = 2.56
_MIN_SEPARATED_FACTOR = 4.0
"""Levels this far apart are also compared by counting high samples, which outliers in the baseline barely affect."""
_SPAN_BURST_SECONDS, _SERIES_BURST_SECONDS = 5, 60
"""Samples this close together are counted as one."""


@dataclass(frozen=True, slots=True, eq=False)
class Quantity:
    """The quantity that a signal measures, and the smallest change that matters.

    Both levels are compared after adding ``floor``, so that idle services and zero baselines give finite ratios.
    """

    name: str
    source: Literal["resources", "requests", "logs", "spans"]
    symptom: Literal["slow", "failing", None]
    unit: str
    floor: float
    min_factor: float = 2.0
    weight: float = 1.0
    is_inherited: bool = False
    """A faulty callee changes this quantity in its callers too."""
    is_binary: bool = False


@dataclass(frozen=True, slots=True, eq=False)
class Signal:
    """Samples of one quantity of the workload ``subject``, in time order. Higher values are worse."""

    subject: str
    quantity: Quantity
    times: Array
    values: Array
    cite: Callable[[str], Citation]
    detail: str = ""
    caller: str = ""
    """The calling workload, if the signal measures one edge of the call graph."""


@dataclass(frozen=True, slots=True)
class Shift:
    """A signal's levels before and after the onset. ``surprise`` is about -ln(p), if nothing had changed."""

    signal: Signal
    before: float
    after: float
    surprise: float

    @property
    def factor(self) -> float:
        """The effect size."""
        return (self.after + self.signal.quantity.floor) / (self.before + self.signal.quantity.floor)

    def describe(self) -> str:
        """Describe the change, such as "self time rose from 2 to 310 ms (GET /cart)"."""
        quantity, detail = self.signal.quantity, self.signal.detail
        scale = {"%": 100, "MiB": 2**-20}.get(quantity.unit, 1)
        before, after = (f"{float(f'{level * scale:.3g}'):g}" for level in (self.before, self.after))
        change = f"rose from {before} to {after} {quantity.unit}"
        if quantity.source == "logs" and quantity.is_binary:
            change = f"{self.after:.0%} of the time, up from {self.before:.0%}"
        return f"{quantity.name} {change}" + (f" ({detail})" if detail else "")


def measure_shift(signal: Signal, onset: float) -> Shift | None:
    """Return the change at the onset, or None if it is too small, has ended or has too few samples."""
    quantity, cut = signal.quantity, int(signal.times.searchsorted(onset))
    before, after = signal.values[:cut], signal.values[cut:]
    is_per_request = quantity.source == "spans"
    if not 0 < cut < len(signal.values) or (not is_per_request and (cut < MIN_BEFORE or len(after) < MIN_AFTER)):
        return None
    get_level = _get_mean if quantity.is_binary else median
    low, high = get_level(before), get_level(after)
    if is_per_request and not quantity.is_binary:
        high = float(np.sort(after)[(len(after) - 1) // 2])  # the median of two must not be half an outlier
    if high + quantity.floor < quantity.min_factor * (low + quantity.floor):
        return None
    latest = get_level(after[-max(MIN_AFTER, len(after) // 3) :])
    if latest + quantity.floor < math.sqrt(quantity.min_factor) * (low + quantity.floor):
        return None
    if quantity.is_binary:
        return Shift(signal, low, high, _compare_rates(signal.values, cut))
    # Successive samples are correlated, so their information grows slower than their number.
    error = math.sqrt(len(before) ** -0.5 + len(after) ** -0.5)
    bottom, middle, top = quantiles(np.log(before + quantity.floor), 0.1, 0.5, 0.9)
    noise = max(_MIN_NOISE, max(top - bottom, 2 * (top - middle)) / _NORMAL_INTERDECILE_RANGE)
    prior = _PRIOR_SPANS if is_per_request else 0
    noise = math.sqrt((cut * noise**2 + prior * _PRIOR_NOISE**2) / (cut + prior))
    t = (math.log(high + quantity.floor) - middle) / (noise * error)
    freedom = min(cut + prior - 1, _MAX_DEGREES_OF_FREEDOM)
    normal_tail = (freedom - 0.5) / 2 * math.log1p(t * t / freedom)  # z²/2 for Student's t
    surprise = normal_tail + math.log1p(4 * math.pi * normal_tail) / 2
    if high + quantity.floor >= _MIN_SEPARATED_FACTOR * (low + quantity.floor):
        is_high = signal.values + quantity.floor > math.sqrt((low + quantity.floor) * (high + quantity.floor))
        bursts = signal.times // (_SPAN_BURST_SECONDS if is_per_request else _SERIES_BURST_SECONDS)
        independent = (1 + int(np.count_nonzero(np.diff(bursts)))) / len(bursts)
        surprise = max(surprise, independent * _compare_rates(is_high.astype(np.float64), cut))
    return Shift(signal, low, high, min(surprise, _MAX_SPAN_SURPRISE * len(after)) if is_per_request else surprise)


def _compare_rates(outcomes: Array, cut: int) -> float:
    """Return the log-likelihood ratio for binary outcomes that change their rate at index ``cut``."""
    return _get_entropy(outcomes) - _get_entropy(outcomes[:cut]) - _get_entropy(outcomes[cut:])


def _get_mean(values: Array) -> float:
    return float(values.sum()) / len(values)


def _get_entropy(outcomes: Array) -> float:
    """Return the negative log-likelihood of binary outcomes at their own rate, for a likelihood-ratio test."""
    rate = _get_mean(outcomes)
    return -len(outcomes) * sum(p * math.log(p) for p in (rate, 1 - rate) if p > 0)
