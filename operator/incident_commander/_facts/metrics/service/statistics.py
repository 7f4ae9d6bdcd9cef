"""When a difference in errors or latency is material, and how much evidence a request gives for it. Pure."""

import math

from incident_commander._facts.metrics.requests.sources import RequestSignal

EPSILON = 1e-9
MIN_EVIDENCE = 6.0
"""A log-likelihood ratio that chance exceeds in about one of 2,000 comparisons of independent requests."""
_MIN_FACTOR = 2.0
_MIN_INCREASE = {RequestSignal.ERRORS: 0.01, RequestSignal.LATENCY: 0.02}


def add_min_effect(signal: RequestSignal, level: float, min_increase: float | None = None) -> float:
    """Double a latency or the odds of an error. By default, add at least 0.02 seconds or one percentage point."""
    scaled = level * _MIN_FACTOR / (1 + level * (_MIN_FACTOR - 1) if signal is RequestSignal.ERRORS else 1)
    return max(scaled, level + (min_increase or _MIN_INCREASE[signal]))


def measure_divergence(signal: RequestSignal, level: float, expected: float) -> float:
    """Return the log-likelihood ratio per request of an observed level. Errors are binomial, latency is exponential."""
    level, expected = max(level, EPSILON), max(expected, EPSILON)
    if signal is RequestSignal.LATENCY:
        return level / expected - 1 - math.log(level / expected)
    level, expected = min(level, 1 - EPSILON), min(expected, 1 - EPSILON)
    return level * math.log(level / expected) + (1 - level) * math.log((1 - level) / (1 - expected))


def weigh_samples(signal: RequestSignal, *samples: tuple[float, float]) -> float:
    """Return the log-likelihood ratio that samples, each a level and its requests, have no common level."""
    pooled = sum(level * requests for level, requests in samples) / sum(requests for _, requests in samples)
    return sum(requests * measure_divergence(signal, level, pooled) for level, requests in samples)
