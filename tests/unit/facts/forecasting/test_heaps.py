"""Heaps rise in steps and keep some garbage, which changes what counts as a plateau."""

import pytest

from incident_commander._facts.forecasting.catalogue import find_resource
from incident_commander._facts.forecasting.comparison import compare_with_workload
from incident_commander._facts.forecasting.lifetimes import WorkloadHistory
from incident_commander._facts.forecasting.result import Precedent, Status
from incident_commander._facts.forecasting.usage import apply_limit, forecast_resource, join_limits


def build_usage(resource, pod, curve, start, end):
    """Return a series with a limit of 100. The times and the curve's argument are in minutes."""
    points = [(at, curve(at / 60 - start)) for at in range(60 * start, 60 * end + 1, 15)]
    (usage,) = join_limits(find_resource(resource), [({"namespace": "shop", "pod": pod}, points)], ())
    return apply_limit(usage, 100)


def forecast(resource, curve, minutes, earlier=None, restarts=()):
    usage, now = build_usage(resource, "web-1", curve, 0, minutes), 60 * minutes
    others = [build_usage(resource, "web-0", earlier, -30, 0)] if earlier else []
    own = forecast_resource(usage, now=now, horizon_seconds=14400, recent=usage)
    history = WorkloadHistory([usage, *others], restarts, now)
    return compare_with_workload(own, usage, usage, history, now=now, horizon_seconds=14400)


def test_the_lag_of_nodes_floor_is_neither_extra_time_nor_a_plateau():
    prediction = forecast("node-heap", lambda age: 10 + 3 * max(0, age - 2), 8)
    assert (prediction.status, prediction.precedent) == (Status.WATCH, Precedent.NONE)
    assert prediction.exhaustion.expected == pytest.approx(30 * 60, abs=45)


@pytest.mark.parametrize(("minutes", "status"), [(9, Status.WATCH), (12, Status.WARNING)])
def test_a_jvms_first_rise_may_be_a_warm_up_until_two_thirds_are_used(minutes, status):
    assert forecast("jvm-heap", lambda age: 10 + 5 * age, minutes).status is status


@pytest.mark.parametrize(("minutes", "status"), [(12, Status.STABLE), (14, Status.WARNING)])
def test_a_heap_must_clearly_pass_the_level_of_its_predecessor(minutes, status):
    prediction = forecast("jvm-heap", lambda age: 10 + 4 * age, minutes, lambda age: min(10 + 4 * age, 50))
    assert prediction.status is status


def test_a_heap_that_stays_just_below_its_limit_is_exhausted():
    assert forecast("jvm-heap", lambda _: 99.9, 30).status is Status.EXHAUSTED


def test_a_series_without_a_container_label_learns_from_the_pods_restarts():
    labels = {"namespace": "shop", "pod": "web-1", "container": "app"}
    restarts = [(labels, [(at, at // 1200) for at in range(0, 3001, 15)])]
    prediction = forecast("file-descriptors", lambda age: 10 + 2 * (age % 20), 50, restarts=restarts)
    assert prediction.precedent is Precedent.CRASHED
