"""Forecasts that compare a container with its siblings and predecessors. Times are in minutes, usage in percent."""

import numpy as np
import pytest

from incident_commander._facts.forecasting.catalogue import load_catalogue
from incident_commander._facts.forecasting.comparison import compare_with_workload
from incident_commander._facts.forecasting.lifetimes import WorkloadHistory
from incident_commander._facts.forecasting.result import Precedent, Reason, Status
from incident_commander._facts.forecasting.usage import forecast_resource, join_limits

MEMORY = next(resource for resource in load_catalogue() if resource.name == "memory")
OLD, OLD_2, NEW, NEW_2 = "web-6d5f7c9b8-x2k4q", "web-6d5f7c9b8-bq7zt", "web-7c8d9f6b5-m4n8p", "web-7c8d9f6b5-kk2wz"


def leak(age):
    return 20 + age


def fill_cache(age):
    return min(20 + 3 * age, 70)


def collect_garbage(age):
    return 20 + 3 * (age % 18)


def run_batch(age):
    return 20 + 3 * age if age < 17 else 20


def run(pod, start, end, curve, *, restarts=0, uid="a", limit=100, container="app"):
    labels = {"namespace": "shop", "pod": pod, "container": container}
    minutes = np.arange(start, end, 0.25)
    return labels, uid, [(60 * m, curve(m - start)) for m in minutes], restarts, limit


def forecast(now, *runs, pod=NEW):
    usages, restarts = [], []
    for labels, uid, points, count, limit in runs:
        usages += join_limits(MEMORY, [(labels, points)], [(labels, [(at, limit) for at, _ in points])])
        restarts.append((labels | {"uid": uid}, [(at, count) for at, _ in points]))
    labels, _, _, _, limit = next(each for each in reversed(runs) if each[0]["pod"] == pod)
    points = [point for each in runs if each[0] == labels for point in each[2] if point[0] <= 60 * now]
    (own,) = join_limits(MEMORY, [(labels, points)], [(labels, [(0, limit)])])
    options = {"now": 60 * now, "horizon_seconds": 4 * 3600}
    alone = forecast_resource(own, recent=own, **options)
    return compare_with_workload(alone, own, own, WorkloadHistory(usages, restarts, 60 * now), **options)


def count_minutes_left(prediction, now):
    return prediction.exhaustion.expected / 60 - now


@pytest.mark.parametrize(("end", "status"), [(21, Status.STABLE), (17, Status.WATCH)])
def test_a_short_plateau_counts_if_the_container_was_replaced_on_it(end, status):
    def fill_unevenly(age):
        return fill_cache(age) + age % 0.5

    assert forecast(35, run(OLD, 0, end, fill_unevenly), run(NEW, 25, 40, fill_unevenly)).status is status


@pytest.mark.parametrize("curve", [fill_cache, collect_garbage, run_batch])
@pytest.mark.parametrize("end", [60, 80], ids=["predecessor", "sibling"])
def test_a_rise_that_ended_before_is_expected_to_end_again(curve, end):
    prediction = forecast(75, run(OLD, 0, end, curve), run(NEW, 60, 80, curve))
    assert (prediction.status, prediction.reason) == (Status.STABLE, Reason.LEVELS_OFF)
    assert prediction.level == pytest.approx(72, abs=3)


def test_a_rise_beyond_the_earlier_level_is_a_warning():
    prediction = forecast(80, run(OLD, 0, 60, lambda _: 30), run(NEW, 60, 90, leak))
    assert (prediction.status, prediction.precedent, prediction.level) == (Status.WARNING, Precedent.PASSED, 30)
    assert count_minutes_left(prediction, 80) == pytest.approx(60, rel=0.1)


@pytest.mark.parametrize(
    "other",
    [
        run(NEW_2, 60, 140, leak),
        run(OLD, 0, 60, leak),
        run("web-agent-x2k4q", 0, 140, fill_cache),
        run(OLD, 0, 60, fill_cache, container="proxy"),
        run(OLD, 0, 60, lambda age: min(20 + 8 * age, 100)),
        run(OLD, 0, 8.5, lambda age: 20 + 10 * min(age, 6)),
        run(NEW_2, 140, 200, fill_cache),
    ],
    ids=["same age", "replaced", "other workload", "other container", "full", "repeated last sample", "future"],
)
def test_a_first_rise_is_only_watched_while_there_is_time_to_act(other):
    early, late = (forecast(now, other, run(NEW, 60, 140, leak)) for now in (80, 130))
    assert (early.status, late.status) == (Status.WATCH, Status.WARNING)
    assert early.describe(str) == "steady growth; no earlier container shows where it ends"


def test_a_rise_after_a_long_steady_period_is_not_a_first_rise():
    prediction = forecast(120, run(NEW, 0, 121, lambda age: 20 + max(0, age - 100)))
    assert (prediction.status, prediction.precedent) == (Status.WARNING, None)


def crash(pod, at_minute, *, restarts=0, curve=leak, **options):
    return run(pod, at_minute - 30, at_minute, curve, restarts=restarts, **options)


def list_crashed_pods(**options):
    return [
        each
        for pod in (OLD, OLD_2)
        for each in (crash(pod, 30, **options), run(pod, 30, 32, leak, restarts=1, limit=options.get("limit", 100)))
    ]


def test_a_level_at_which_containers_died_is_the_limit():
    prediction = forecast(52, *list_crashed_pods(), run(NEW, 32, 60, leak))
    assert (prediction.status, prediction.precedent) == (Status.WARNING, Precedent.CRASHED)
    assert count_minutes_left(prediction, 52) == pytest.approx(10, rel=0.1)


@pytest.mark.parametrize(
    ("others", "now"),
    [
        (list_crashed_pods()[:2], 52),
        (list_crashed_pods(limit=50), 52),
        (list_crashed_pods(curve=lambda age: min(20 + 6 * age, 35)), 52),
        (list_crashed_pods(), 72),
        ([crash("db-0", 30), crash("db-0", 60, uid="b"), run("db-0", 60, 62, leak, uid="c")], 52),
    ],
    ids=["one crash", "limit was raised", "crashes on a plateau", "level was survived", "other workload"],
)
def test_other_crashes_do_not_lower_the_limit(others, now):
    prediction = forecast(now, *others, run(NEW, 32, 80, leak))
    assert count_minutes_left(prediction, now) == pytest.approx(112 - now, rel=0.1)


def test_a_pod_that_is_replaced_under_the_same_name_has_not_crashed():
    runs = [crash("db-0", 30), crash("db-0", 60, uid="b"), run("db-0", 60, 90, leak, uid="c")]
    assert forecast(80, *runs, pod="db-0").precedent is not Precedent.CRASHED


@pytest.mark.parametrize("age", [2, 10])
def test_repeated_crashes_below_the_limit_are_not_a_harmless_sawtooth(age):
    runs = [crash(NEW, 30), crash(NEW, 60, restarts=1), run(NEW, 60, 90, leak, restarts=2)]
    prediction = forecast(60 + age, *runs)
    assert prediction.status is Status.WARNING
    assert count_minutes_left(prediction, 60 + age) == pytest.approx(30 - age, rel=0.1)


def test_a_container_that_repeats_the_rise_before_its_crash_is_a_warning():
    prediction = forecast(34, crash(NEW, 30), run(NEW, 30, 60, leak, restarts=1))
    assert (prediction.status, count_minutes_left(prediction, 34)) == (Status.WARNING, pytest.approx(26, rel=0.1))


@pytest.mark.parametrize(("curve", "now"), [(lambda _: 20, 32), (lambda age: min(leak(age), 28), 45)])
def test_a_container_that_stays_level_after_a_crash_gets_no_warning(curve, now):
    assert forecast(now, crash(NEW, 30), run(NEW, 30, 60, curve, restarts=1)).exhaustion is None


def test_a_plateau_after_the_crashes_shows_that_the_leak_was_fixed():
    def warm_up(age):
        return min(leak(age), 45)

    prediction = forecast(110, *list_crashed_pods(), run(NEW_2, 32, 120, warm_up), run(NEW, 100, 120, warm_up))
    assert prediction.reason is Reason.LEVELS_OFF
