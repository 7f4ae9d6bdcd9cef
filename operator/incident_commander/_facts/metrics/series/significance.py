"""Rank-based significance tests, which are distribution-free and robust to outliers."""

import functools
import math

import numpy as np

from incident_commander._facts.metrics.series.samples import Array

_MAX_EXACT_U = 80


def _count_partitions() -> list[float]:
    """Return, for each d, an upper bound on the orderings of two samples within d of perfect separation."""
    counts = [1] + [0] * _MAX_EXACT_U
    for part in range(1, _MAX_EXACT_U + 1):
        for total in range(part, _MAX_EXACT_U + 1):
            counts[total] += counts[total - part]
    return [float(ways) for ways in np.cumsum(counts)]


_ARRANGEMENTS = _count_partitions()


def compute_ranks(values: Array) -> tuple[Array, Array]:
    """Return 1-based ranks, averaged over ties, and the size of each tie group."""
    order = np.argsort(values, kind="stable")
    ordered = values[order]
    starts = np.flatnonzero(np.concatenate([[True], ordered[1:] != ordered[:-1]]))
    counts = np.diff(starts, append=len(values))
    ranked = np.empty(len(values))
    ranked[order] = np.repeat(starts + (counts + 1) / 2, counts)
    return ranked, counts.astype(np.float64)


def score_splits(values: Array, first: int, last: int) -> tuple[Array, Array]:
    """Return Mann-Whitney U (distance from perfect separation) and z for each split from ``first`` to ``last``."""
    n = len(values)
    ranked, counts = compute_ranks(values)
    before = np.arange(first, last + 1)
    u = np.cumsum(ranked)[before - 1] - before * (before + 1) / 2
    pairs = before * (n - before)
    ties = float(np.sum(counts**3 - counts)) / (n * (n - 1)) if n > 1 else 0.0
    spread = np.sqrt(np.maximum(pairs * ((n + 1) - ties) / 12, 1e-12))
    return np.minimum(u, pairs - u), (u - pairs / 2) / spread


def split_p_value(deficit: float, z: float, before: int, after: int, sample_ratio: float) -> float:
    """Return the Mann-Whitney p-value of a candidate change point.

    ``sample_ratio`` is the effective sample size ratio.
    """
    normal = math.erfc(abs(z) * math.sqrt(sample_ratio) / math.sqrt(2))
    index = math.ceil(deficit)
    if index > _MAX_EXACT_U:
        return normal
    n_before, n_after = before * sample_ratio, after * sample_ratio
    ways = math.lgamma(n_before + n_after + 1) - math.lgamma(n_before + 1) - math.lgamma(n_after + 1)
    return min(normal, 2 * _ARRANGEMENTS[index] * math.exp(-ways))


def find_best_split(deficits: Array, z: Array, first: int, points: int) -> int:
    """Return the index of the most significant split, where index 0 splits before point ``first``.

    Finds the smallest p-value for independent points without computing each one.
    """
    strongest = int(np.argmax(np.abs(z)))
    near = np.flatnonzero(deficits <= _MAX_EXACT_U)
    if not len(near):
        return strongest
    before = first + near
    logs = _log_factorials(points)
    ways = logs[points] - logs[before] - logs[points - before]
    chances = np.log(_ARRANGEMENT_ARRAY[np.ceil(deficits[near]).astype(int)]) - ways
    equal = near[chances <= chances.min() + _EPSILON]
    exact = int(equal[np.argmax(np.abs(z[equal]))])
    p_strongest, p_exact = (
        split_p_value(float(deficits[index]), float(z[index]), first + index, points - first - index, 1.0)
        for index in (strongest, exact)
    )
    return strongest if p_strongest <= p_exact else exact


_ARRANGEMENT_ARRAY = np.asarray(_ARRANGEMENTS)
_EPSILON = 1e-9
"""Log-probabilities closer than this are treated as equal."""


@functools.cache
def _log_factorials(n: int) -> Array:
    return np.concatenate([[0.0], np.cumsum(np.log(np.arange(1, n + 1)))])


def trend_p_value(values: Array, sample_ratio: float) -> float:
    """Return the Mann-Kendall p-value for a monotonic trend. ``sample_ratio`` is the effective sample size ratio."""
    n = len(values)
    later, earlier = values[None, :], values[:, None]
    steady = np.count_nonzero(np.triu(later > earlier)) - np.count_nonzero(np.triu(later < earlier))
    z = steady / math.sqrt(n * (n - 1) * (2 * n + 5) / 18)
    return math.erfc(abs(z) * math.sqrt(sample_ratio) / math.sqrt(2))
