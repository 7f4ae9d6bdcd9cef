"""Properties of the forecaster on seeded synthetic series."""

from dataclasses import astuple

import numpy as np
import pytest

from incident_commander._facts.forecasting.backtest import Outcome, run_backtest, summarise_backtests
from incident_commander._facts.forecasting.catalogue import Resource
from incident_commander._facts.forecasting.forecaster import forecast_deadline, forecast_usage
from incident_commander._facts.forecasting.result import Prediction, Reason, Status
from incident_commander._facts.forecasting.usage import forecast_resource, join_limits

HORIZON = 4 * 3600
DAY = 288
SEEDS = range(20)
SCALES = pytest.mark.parametrize(("count", "step"), [(80, 15), (720, 60), (14 * DAY, 300)])


def sample(values, step=15, seed=0, noise=0.002):
    return np.c_[np.arange(len(values)) * step, values + np.random.default_rng(seed).normal(0, noise, len(values))]


def predict(points, limit=1.0):
    return forecast_usage(points, limit, now=points[-1, 0], horizon_seconds=HORIZON)


def daily_peaks(heights):
    return np.concatenate([0.2 + (height - 0.2) * np.sin(np.pi * np.arange(DAY) / DAY) ** 4 for height in heights])


@SCALES
@pytest.mark.parametrize("missing", [0, 0.2])
def test_growth_is_timed_at_any_scale_and_across_gaps(count, step, missing):
    for seed in SEEDS:
        points = sample(np.linspace(0.4, 0.8, count), step, seed)
        prediction = predict(points[np.random.default_rng(seed).random(count) >= missing])
        assert prediction.exhaustion.earliest <= 1.5 * points[-1, 0] <= prediction.exhaustion.latest
        assert prediction.growth_per_second == pytest.approx(0.4 / points[-1, 0], rel=0.1)
        assert prediction.status is (Status.WARNING if count == 80 else Status.WATCH)


@pytest.mark.parametrize("repeats", [1, 2, 4])
def test_a_leak_at_low_usage_warns_even_if_scrapes_are_slower_than_the_step(repeats):
    assert predict(sample(np.linspace(0.1, 0.3, 80 // repeats).repeat(repeats), noise=0)).status is Status.WARNING


HARMLESS = {
    "flat": lambda x: 0.9 + 0 * x,
    "step": lambda x: 0.3 + 0.55 * (x > 0.7),
    "spike": lambda x: 0.3 + 0.6 * (x == x[-5]),
    "plateau": lambda x: np.minimum(0.2 + 2 * x, 0.9),
    "warm-up": lambda x: 0.9 - 0.7 * np.exp(-4 * x),
    "sawtooth": lambda x: 0.3 + 0.6 * (3.9 * x % 1),
    "shallow sawtooth": lambda x: 0.8 + 0.05 * (3.9 * x % 1),
    "fast sawtooth": lambda x: 0.3 + 0.6 * (11.3 * x % 1),
    "wave": lambda x: 0.6 + 0.3 * np.sin(20 * x),
    "falling": lambda x: 0.95 - 0.5 * x,
}


@SCALES
@pytest.mark.parametrize("shape", HARMLESS)
def test_harmless_shapes_give_no_warning_once_they_have_shown(shape, count, step):
    for seed in range(5):
        points = sample(HARMLESS[shape](np.linspace(0, 1, count)), step, seed)
        for end in np.linspace(0.5 * count, count, 9, dtype=int):
            assert predict(points[:end]).status is not Status.WARNING, (seed, end)


@pytest.mark.parametrize("shape", ["flat", "plateau", "sawtooth", "fast sawtooth", "falling"])
def test_harmless_shapes_are_stable(shape):
    assert predict(sample(HARMLESS[shape](np.linspace(0, 1, 80)))).status is Status.STABLE


def test_a_missed_clean_up_warns():
    tooth = np.linspace(0.3, 0.7, 40)
    assert predict(sample(np.r_[tooth, tooth, tooth, tooth[:35]])).reason is Reason.SAWTOOTH
    assert predict(sample(np.r_[tooth, tooth, tooth, np.linspace(0.3, 0.8, 50)])).status is Status.WARNING


def test_a_leak_under_garbage_collection_is_found():
    steps = np.arange(240)
    exhaustion = predict(sample(0.2 + 0.02 * (steps % 11) + steps / 600)).exhaustion
    assert exhaustion.earliest <= 360 * 15 <= exhaustion.latest


@pytest.mark.parametrize("peak", [0.97, 0.995])
def test_oom_kills_are_exhaustions_and_not_clean_ups(peak):
    points = sample(np.tile(np.linspace(0.2, peak, 40), 6)[:-5], 300, noise=0)
    assert predict(points).status is Status.WARNING
    record = summarise_backtests([run_backtest(points, 1, 7200)])
    assert (record.exhaustions, record.hits, record.false_warnings, record.pending) == (5, 5, 0, 1)


def test_daily_peaks_warn_only_if_they_reach_the_limit():
    assert not [w for w in run_backtest(sample(daily_peaks([0.9] * 7), 300), 1, HORIZON).warnings if w.at > 86400]
    record = summarise_backtests([run_backtest(sample(daily_peaks([1.1] * 7), 300), 1, HORIZON)])
    assert (record.exhaustions, record.false_warnings) == (7, 0)
    assert record.within_interval >= 5


@pytest.mark.parametrize(
    ("week", "peak_days"), [([1.1] * 5 + [0.5] * 2, [7, 8, 9, 10, 11]), ([0.5] * 3 + [1.1] + [0.5] * 3, [10])]
)
def test_weekly_cycles_warn_on_the_right_days(week, peak_days):
    warnings = run_backtest(sample(daily_peaks(week * 2), 300), 1, HORIZON).warnings
    assert [w.at // 86400 for w in warnings if w.at > 7 * 86400] == peak_days


def test_a_warning_that_does_not_come_true_is_false():
    points = sample(np.minimum(0.2 + np.arange(600) / 100, 0.9))
    assert [warning.outcome for warning in run_backtest(points, 1, 3600).warnings] == [Outcome.FALSE]


@pytest.mark.parametrize("seed", range(6))
def test_backtest_warnings_equal_live_forecasts_in_any_unit(seed):
    random = np.random.default_rng(seed)
    values = daily_peaks(random.uniform(1, 1.3, 6)) if seed % 2 else random.exponential(0.004, 1500).cumsum() % 1.1
    points = sample(values, 300, seed)[random.random(len(values)) > 0.05]
    warnings = run_backtest(points, 1, HORIZON).warnings
    assert warnings
    for warning in warnings:
        unit = 10.0 ** random.integers(-9, 15)
        live = forecast_usage(random.permutation(points) * [1, unit], unit, now=warning.at, horizon_seconds=HORIZON)
        assert live.status is Status.WARNING
        assert astuple(live.exhaustion) == pytest.approx(astuple(warning.exhaustion))


@pytest.mark.parametrize(
    ("values", "limit", "age", "reason"),
    [
        ([], 1, 0, Reason.TOO_FEW_SAMPLES),
        ([0.5] * 14, 1, 0, Reason.TOO_FEW_SAMPLES),
        ([0.5] * 50 + [np.nan] * 200 + [0.8], 1, 0, Reason.TOO_FEW_SAMPLES),
        ([0.5] * 80, 1, 600, Reason.STALE),
        ([0.5] * 80, 0, 0, Reason.NO_LIMIT),
        ([0.8] * 80 + [0.1] * 5, 1, 0, Reason.RECENT_RESET),
        ([0.5, 0.99] * 40, 1, 0, Reason.ERRATIC),
    ],
)
def test_no_forecast_has_a_reason(values, limit, age, reason):
    prediction = forecast_usage(sample(values), limit, now=15 * len(values) + age, horizon_seconds=HORIZON)
    assert prediction == Prediction(Status.NO_FORECAST, reason)


def test_arbitrary_input_gives_an_ordered_interval_or_none():
    for seed in range(150):
        random = np.random.default_rng(seed)
        count = random.integers(1, 200)
        values = random.normal(random.uniform(0, 0.01), 10 ** random.uniform(-4, 0), count).cumsum()
        values[random.integers(count)] = random.choice([np.nan, np.inf, 1e308, -1e308, 0])
        points = np.c_[random.integers(1, 4, count).cumsum() * random.choice([0.01, 15, 1700, 1e6]), values]
        if exhaustion := predict(points).exhaustion:
            assert points[-1, 0] <= exhaustion.earliest <= exhaustion.expected <= exhaustion.latest < np.inf
        if backtest := run_backtest(points[np.isfinite(values)], 1, HORIZON):
            assert summarise_backtests([backtest]).hits <= len(backtest.exhaustions)


def test_deadlines():
    statuses = [forecast_deadline(at, now=10, horizon_seconds=5).status for at in (10, 15, 16)]
    assert statuses == [Status.EXHAUSTED, Status.WARNING, Status.WATCH]


@pytest.mark.parametrize(("earlier_peak", "warns"), [(0.3, True), (0.9, False)])
def test_the_last_hour_overrides_the_history_only_at_a_record_high(earlier_peak, warns):
    points = sample(np.r_[daily_peaks([earlier_peak]).repeat(20), np.linspace(0.2, 0.6, 61)])
    usage, recent = join_limits(Resource("queue", "", 1.0), [({}, points[::20]), ({}, points[-240:])], [])
    prediction = forecast_resource(usage, now=points[-1, 0], horizon_seconds=HORIZON, recent=recent)
    assert (prediction.status is Status.WARNING) is warns
