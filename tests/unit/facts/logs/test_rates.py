"""A rise is decided on counts, and a record's level does not depend on its format."""

import random

import pytest

from incident_commander._facts.logs.errors import has_error_wording, is_below_warning, reports_failure
from incident_commander._facts.logs.rates import Occurrences, RecentHistory, Trend
from incident_commander._facts.logs.transcript import IndexedLog
from tests.unit.agents.diagnosis.builders import log


@pytest.mark.parametrize(
    ("times", "start", "trend"),
    [
        (range(0, 900, 5), 0, Trend.CHRONIC),
        ([100, 450, 800], 0, Trend.CHRONIC),
        ([650, 800], 0, Trend.SPORADIC),
        ([650, 800], -7200, Trend.RISEN),
        ([650] * 40, 0, Trend.SPORADIC),
        (range(40), 0, Trend.SPORADIC),
        (range(610, 900, 30), 0, Trend.RISEN),
        (range(200, 900, 5), 0, Trend.RISEN),
        ([*range(900), *[*range(600, 900)] * 9], 0, Trend.RISEN),
        (range(590, 900, 5), 590, Trend.UNKNOWN),
    ],
    ids=["steady", "rare", "two", "two after hours", "burst", "startup", "new", "early", "tenfold", "no baseline"],
)
def test_trend_at_the_onset(times, start, trend):
    assert Occurrences(sorted(times), [(start, 900)]).assess_trend(600) is trend


@pytest.mark.parametrize("count", [1, 3, 10, 50, 400])
def test_a_constant_rate_is_seldom_taken_for_a_rise(count):
    rng = random.Random(count)
    samples = (sorted(rng.uniform(0, 900) for _ in range(count)) for _ in range(300))
    assert sum(Occurrences(times, [(0, 900)]).assess_trend(600) is Trend.RISEN for times in samples) <= 15


def test_levels_behind_timestamps_and_in_relayed_messages():
    assert is_below_warning("2026-01-02T10:00:00Z info lock wait timeout is 50")
    assert not is_below_warning('{"level":"info","msg":"ERROR: deadlock detected"}')


@pytest.mark.parametrize(
    "line", ["12 passed, 0 failed", "Failed: 0", "$ kubectl logs web | grep error", "see error.log", '"error": null']
)
def test_failure_words_are_not_always_failures(line):
    assert not reports_failure(line)


@pytest.mark.parametrize(
    ("line", "expected"),
    [("request timed out", True), ("npm error errno -2", False), ("unknown flag -x", True), ("0 failed", False)],
)
def test_error_wording_covers_failures_and_their_reasons(line, expected):
    assert has_error_wording(line) is expected


def test_ordinary_pause_at_the_start_of_a_log_does_not_make_a_bursty_error_new() -> None:
    times = [burst + 2.0 * retry for burst in range(100, 900, 90) for retry in range(8)]
    assert Occurrences(times, [(0, 900)]).assess_trend(700) is Trend.CHRONIC
    assert Occurrences(times, [(-600, 900)]).assess_trend(700) is Trend.RISEN


def index_log(failing_minutes, length=60):
    messages = ("ERROR timeout" if minute in failing_minutes else "INFO served" for minute in range(length + 1))
    lines = (f"2026-03-03T1{n // 60}:{n % 60:02}:00Z {message}" for n, message in enumerate(messages))
    indexed = IndexedLog(log({"metadata": {"name": "web", "namespace": "shop"}}, *lines, container="web"))
    return indexed, next(indexed.iter_containing(["timeout"]))


@pytest.mark.parametrize(
    ("minutes", "length", "trend", "rates"),
    [
        ([10, 35, 45, 58], 60, Trend.CHRONIC, (2, 6)),
        ([10, *range(41, 61)], 60, Trend.RISEN, (2, 40)),
        ([2, 6, 10, 14, 18, 22, 26, *range(52, 61)], 60, Trend.RISEN, (14, 18)),
        ([5, 15], 20, Trend.UNKNOWN, (0, 6)),
    ],
    ids=["tripled by chance", "risen", "risen in the last minutes", "short log"],
)
def test_trend_without_an_onset(minutes, length, trend, rates):
    lines = [index_log(minutes, length)]
    history = RecentHistory([lines[0][0]])
    assert history.assess_trend(lines) is trend
    assert history.measure_rates(lines) == pytest.approx(rates, rel=0.01)
