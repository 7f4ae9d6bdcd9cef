"""Request counts over time, and the likelihood ratio test against their baseline. Pure."""

import math
from dataclasses import dataclass
from statistics import median
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.metrics.service.statistics import EPSILON, add_min_effect, measure_divergence
from incident_commander._facts.releases.verdict import Summary

Table = NDArray[np.float64]
"""One row per interval: errors, requests, total latency in seconds, timed requests, and 1 if it was scraped."""

NOTABLE_EVIDENCE = 3.0
"""A log-likelihood ratio that chance exceeds in at most 5 % of single tests."""
MIN_REQUESTS = 100
RECENT_SECONDS = 300

_COLUMNS = {RequestSignal.ERRORS: 0, RequestSignal.LATENCY: 2}
_BLOCK_INTERVALS = 8


class Sample(NamedTuple):
    """An error ratio or mean latency, and the number of requests behind it."""

    level: float
    size: float


class Counts:
    """Constant-time sums over the intervals ``start <= index < end`` of a table."""

    def __init__(self, table: Table, step: int) -> None:
        self.step = step
        self.active: list[int] = np.flatnonzero(table[:, 1]).tolist()
        """The intervals that have requests."""
        self._sums: list[list[float]] = np.vstack([np.zeros(5), table.cumsum(axis=0)]).T.tolist()

    def sample(self, signal: RequestSignal, start: int, end: int) -> Sample:
        """Return the signal's level in a window."""
        size = self._sum(_COLUMNS[signal] + 1, start, end)
        return Sample(self._sum(_COLUMNS[signal], start, end) / size if size else 0.0, size)

    def measure_error_dispersion(self, start: int, end: int) -> float:
        """Return the variance of a window's errors between intervals, relative to that of independent requests."""
        ratio = self.sample(RequestSignal.ERRORS, start, end).level
        samples = (self.sample(RequestSignal.ERRORS, index, index + 1) for index in range(start, end))
        squares = sum(sample.size * (sample.level - ratio) ** 2 for sample in samples)
        return squares / max(ratio * (1 - ratio) * (end - start - 1), EPSILON)

    def count_scraped(self, start: int, end: int) -> float:
        """Count the intervals of a window that have data."""
        return self._sum(4, start, end)

    def summarise(self, start: int, end: int) -> Summary | None:
        """Summarise a window, or return None if it has no requests."""
        errors, requests = (round(self._sum(column, start, end)) for column in (0, 1))
        latency, seconds = (
            self.sample(RequestSignal.LATENCY, start, end),
            round(self.count_scraped(start, end) * self.step),
        )
        return Summary(seconds, requests, errors, latency.level if latency.size else None) if requests > 0 else None

    def _sum(self, column: int, start: int, end: int) -> float:
        sums = self._sums[column]
        last = len(sums) - 1
        return sums[max(0, min(end, last))] - sums[max(0, min(start, end, last))]


@dataclass(frozen=True, slots=True)
class Norm:
    """A signal's behaviour before the release."""

    signal: RequestSignal
    usual: Sample
    calm_level: float
    """The level without earlier outages, which must not make a bad release look good."""
    dispersion: float = 1.0
    """How many requests carry as much information as one independent request."""
    burst_seconds: float = 0.0
    """The total time that the signal was clearly above its limit."""

    @property
    def limit(self) -> float:
        """The lowest level that is a regression."""
        return self.add_min_effect(self.usual.level)

    def add_min_effect(self, level: float) -> float:
        """Double a latency or the odds of an error, and add at least the minimum increase."""
        return add_min_effect(self.signal, level)

    def weigh(self, sample: Sample, limit: float) -> float:
        """Return the log-likelihood ratio of a sample's level against ``limit``, negated if the level is lower.

        Errors are binomial and latency is gamma distributed. By the Chernoff bound, a true level within the limit
        yields more than ``x`` with a probability of at most ``exp(-x)``.
        """
        divergence = measure_divergence(self.signal, sample.level, limit)
        return math.copysign(sample.size * divergence / self.dispersion, sample.level - limit)

    def is_elevated(self, sample: Sample) -> bool:
        """Return True if the sample exceeds the limit, and chance is unlikely to explain its rise."""
        return sample.level > self.limit and self.weigh(sample, self.usual.level) > NOTABLE_EVIDENCE


def fit_norm(counts: Counts, signal: RequestSignal, end: int, min_requests: int = MIN_REQUESTS) -> Norm | None:
    """Learn a signal's level, variance and bursts from the intervals before ``end``. None if they are too few."""
    whole, recent = (counts.sample(signal, start, end) for start in (0, end - RECENT_SECONDS // counts.step))
    samples = [s for index in counts.active if index < end and (s := counts.sample(signal, index, index + 1)).size]
    if whole.size < min_requests or len(samples) < 3:
        return None
    usual = max(whole, recent) if recent.size >= MIN_REQUESTS else whole
    if signal is RequestSignal.ERRORS:  # A short baseline without errors does not show that the ratio is zero.
        usual = Sample((usual.level * usual.size + 1) / (usual.size + 1), usual.size)
    levels, sizes = np.array(samples).T
    # Differences of neighbours ignore drift, and their 80th percentile ignores bursts. 1.64 is that of chi-squared.
    variance = usual.level * (1 - usual.level) if signal is RequestSignal.ERRORS else usual.level**2
    squares = np.diff(levels) ** 2 * sizes[1:] * sizes[:-1] / (sizes[1:] + sizes[:-1] + EPSILON)
    dispersion = max(1.0, float(np.quantile(squares, 0.8)) / 1.64 / max(variance, EPSILON))
    blocks = [counts.sample(signal, index - _BLOCK_INTERVALS, index) for index in range(end, 0, -_BLOCK_INTERVALS)]
    calm = min(usual.level, max(blocks[0].level, median(block.level for block in blocks if block.size)))
    norm = Norm(signal, whole, calm, dispersion)
    limit = norm.add_min_effect(calm)
    in_burst = (sample.level > limit and norm.weigh(sample, limit) > NOTABLE_EVIDENCE for sample in samples)
    return Norm(signal, usual, calm, dispersion, sum(in_burst) * counts.step)
