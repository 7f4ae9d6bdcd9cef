"""A failure is only called recovering if its series falls by more than chance."""

import random

import pytest

from incident_agents._diagnosis.attribution.caveats import is_recovering
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom


def sample_errors(seed, per_second, level):
    """Scrape an error ratio every 15 seconds, over a range of 30 seconds. The failure begins at 600."""
    rng, requests, times = random.Random(seed), 15 * per_second, range(0, 765, 15)
    failures = [sum(at > 600 and rng.random() < level(at - 600) for _ in range(requests)) for at in times]
    points = [(at, sum(failures[max(0, n - 1) : n + 1]) / (2 * requests)) for n, at in enumerate(times)]
    return Symptom("a", "m", "m", Quantity.ERROR_RATIO, 1, 0.05, 15, 30, points, [(at, per_second) for at in times])


@pytest.mark.parametrize("per_second", [1, 5])
def test_steady_errors_are_not_recovering(per_second):
    symptoms = [sample_errors(seed, per_second, lambda _: 0.35) for seed in range(300)]
    assert sum(is_recovering(symptom, symptom.step) for symptom in symptoms if symptom.step) <= 2


def test_errors_that_halve_every_minute_are_recovering():
    symptom = sample_errors(1, 20, lambda age: 0.9 * 0.5 ** (age / 60))
    assert is_recovering(symptom, symptom.step)
