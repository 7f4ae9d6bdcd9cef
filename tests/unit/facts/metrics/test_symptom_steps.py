"""The onset of a symptom, and its course after a fix."""

import random
from datetime import UTC, datetime

import pytest

from incident_agents._diagnosis.attribution.caveats import iter_caveats
from incident_commander._facts.metrics.symptoms.recovery import Course, assess_recovery
from incident_commander._facts.metrics.symptoms.steps import find_step
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom


def sample(values):
    return [(15.0 * n, value) for n, value in enumerate(values)]


def count_errors(rng, ratios, requests=75):
    """Return a one-minute error ratio over random requests."""
    failed = [sum(rng.random() < ratio for _ in range(requests)) for ratio in ratios]
    return sample(sum(failed[max(0, n - 3) : n + 1]) / requests / min(4, n + 1) for n in range(len(failed)))


def test_the_onset_is_found_among_chronic_errors_and_earlier_outages():
    for seed in range(200):
        rng = random.Random(seed)
        chronic, ratio = rng.choice((0, 0.005)), rng.choice((0.2, 0.5, 1))
        before = [chronic] * 10 + [rng.choice((chronic, 1))] * rng.randint(1, 30) + [chronic] * rng.randint(16, 60)
        step = find_step(count_errors(rng, before + [ratio] * rng.randint(6, 80)), 1, 0.05)
        assert abs(step.first_bad_at - 15 * len(before)) <= 15, seed
        assert step.after == pytest.approx(ratio, abs=0.08), seed


def test_a_failure_that_later_got_worse_is_dated_by_its_first_breach():
    assert find_step(sample([0] * 20 + [0.07] * 20 + [0.9] * 10), 1, 0.05).first_bad_at == 300


def test_a_slow_climb_is_not_dated_by_its_end():
    assert find_step(sample([0.1] * 20 + [0.1 + n / 50 for n in range(60)]), 1, 1.0).last_normal_at < 15 * 35


@pytest.mark.parametrize("values", [[], [0.3], [0.3] * 50, [-0.73] * 50, [0, 0] + [0.3] * 50, [0.3, 0.31] * 25])
def test_a_series_without_a_different_baseline_has_no_step(values):
    assert find_step(sample(values), 1, 0.05) is None


@pytest.mark.parametrize(
    ("after", "traffic", "course"),
    [
        ([0.01] * 12, 10, Course.RECOVERED),
        ([0.0] * 12, 1, Course.UNKNOWN),
        ([], 10, Course.UNKNOWN),
        ([0.1] * 12, 10, Course.BETTER),
        ([0.38] * 12, 10, Course.UNCHANGED),
        ([0.9] * 12, 10, Course.WORSE),
    ],
)
def test_a_fix_is_compared_with_the_baseline_and_the_outage(after, traffic, course):
    points, requests = sample([0] * 20 + [0.4] * 10 + after), sample([10] * 30 + [traffic] * 12)
    symptom = Symptom("f", "calls", "", Quantity.ERROR_RATIO, 1, 0.05, 15, 60, points, requests)
    fixed_at, now = (datetime.fromtimestamp(at, UTC) for at in (440, 620))
    assert assess_recovery(symptom, fixed_at, fixed_at, now).course is course


@pytest.mark.parametrize(
    ("promql", "quantity", "noun"),
    [
        ('m{service="db",namespace="shop"} / quota{namespace="shop"}', "Gauge", "m / quota"),
        ('m{job="db",state="used"} / m{job="db",state="max"}', "Gauge", 'm{state="used"} / m{state="max"}'),
        ("time() - m", "Gauge", "time() - m"),
        ("count(m)", "Gauge", "count(m)"),
        ("deriv(m[5m])", "Gauge", "deriv(m[300s])"),
        ("rate(m[1m]) / workers", "Rate", "rate(m[60s]) / workers"),
        ("increase(m[1m]) * 5", "Rate", "increase(m[60s]) * 5"),
        ("histogram_quantile(0.9, rate(m[1m]))", "PerRequest", "histogram_quantile(0.9, rate(m[60s]))"),
        ("m" + " + another_metric" * 12, "Gauge", "a value derived from m"),
        ("m / (", "Gauge", "a value derived from m"),
        ('sum by (pod) (max_over_time(m{job="db"}[1m]))', "Gauge", "m"),
        ("sum(rate(m[1m]))", "Rate", "the rate of m"),
        ("m * 0.001", "Latency", "m"),
        ("rate(m[1m]) / rate(requests[1m])", "ErrorRatio", "the error ratio"),
    ],
)
def test_a_computed_value_is_not_reported_as_its_first_metric(promql, quantity, noun):
    symptom = Symptom("", "m", promql, Quantity(quantity), 1, 0.8, 15, 60, sample([0.01] * 20 + [1.46] * 8))
    assert symptom.describe().partition(" rose from ")[0] == noun


@pytest.mark.parametrize(
    ("later", "before"),
    [([0.08] * 60 + [0.8] * 6, 0.08), ([0.08] * 60 + [0.18] * 6, 0), ([0.08] * 9 + [0.8] * 6, 0)],
    ids=["much larger", "similar", "same rollout"],
)
def test_a_much_larger_step_on_a_plateau_is_a_new_one(later, before):
    assert find_step(list(enumerate([0] * 40 + later)), 1, 0.05).before == before


@pytest.mark.parametrize("scrape", [15, 30, 60])
@pytest.mark.parametrize(
    ("ratios", "expected"), [([0.72], True), ([0.95], True), ([0.45, 1], True), ([0.72, 1] + [0] * 11, False)]
)
def test_a_step_is_ongoing_from_its_first_sample_until_it_ends(ratios, expected, scrape):
    """An error counter that appears with the first error has no rate until its second scrape, and then jumps."""
    points = sample([0] * 28 + ratios)
    symptom = Symptom("f", "calls", "", Quantity.ERROR_RATIO, 1, 0.36, scrape, max(60, 2.5 * scrape), points)
    assert symptom.is_ongoing(datetime.fromtimestamp(points[-1][0] + 2, UTC)) is expected


@pytest.mark.parametrize(("rate", "is_doubted"), [(0.3, False), (0.1, True)])
def test_the_first_bad_sample_stands_for_the_requests_of_a_whole_scrape(rate, is_doubted):
    points, traffic = sample([0] * 28 + [0.95]), sample([rate] * 29)
    symptom = Symptom("f", "calls", "", Quantity.ERROR_RATIO, 1, 0.48, 30, 75, points, traffic)
    assert any(iter_caveats(symptom, symptom.step)) is is_doubted
