"""How the requests before and after a write decide the ServiceNotWorse check."""

import random
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import numpy as np
import pytest

from incident_commander._facts.metrics.requests.counts import Interval
from incident_commander._facts.metrics.requests.sources import Source
from incident_commander._facts.metrics.service.comparison import compare_service
from incident_commander._facts.metrics.service.history import RequestSeries, ServiceHistory, WorkloadHistory
from incident_commander._facts.metrics.symptoms.recovery import is_improving
from incident_commander._fixes.verification.service.harm import Change, check_service
from incident_commander.api.effect import WorkloadState
from incident_commander.api.meta import TargetRef

WRITE = datetime(2026, 1, 1, tzinfo=UTC)
SOURCE = Source("http/pod", "HTTP", (), (), (), (), (), pod_label="pod")


def build_pods(name="api", serving=3, failure=""):
    ref = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name=name)
    return WorkloadState(workload=ref, desired=3, serving=serving, updated_serving=serving, failure=failure)


def serve(errors=lambda t: 0, latency=lambda t: 0.03, rate=lambda t: 10, name="api", scrape=30, seed=0, released=None):
    """Sample random requests. The functions take the seconds since the write."""
    rng, intervals = np.random.default_rng(seed), []
    for at in range(-600, 601, scrape):
        if rate(at) is not None:
            count = int(rng.poisson(rate(at) * scrape))
            failures, seconds = int(rng.binomial(count, errors(at))), rng.gamma(count, latency(at))
            intervals.append(Interval(WRITE.timestamp() + at, "pod", count, failures, seconds, count))
    return WorkloadHistory(build_pods(name), [RequestSeries(SOURCE, intervals)], released)


def step(before, after, at=0):
    return lambda t: after if t > at else before


def follow(target, *callers, pods=None, adds_capacity=False):
    """Return the first decisive reason and its time, or the reason after ten minutes."""
    change = Change(WRITE, WRITE + timedelta(seconds=30), pods or build_pods(), adds_capacity)
    for at in range(60, 601, 30):
        check = check_service(ServiceHistory(WRITE + timedelta(seconds=at), target, callers), change)
        if check and check.reason in ("Worse", "Degraded"):
            break
    return check and check.reason, at


CASES = {
    "errors replace slowness": ("Worse", {"errors": step(0, 0.2), "latency": step(3, 0.03)}),
    "timeouts replace a few errors": ("Worse", {"errors": step(0.08, 0), "latency": step(0.03, 4)}),
    "successes take longer than failures": ("Better", {"errors": step(0.9, 0), "latency": step(0.2, 2)}),
    "a dip during the rollout": ("Better", {"errors": lambda t: 0.1 if t <= 0 else float(t <= 90)}),
    "a cache warms up": ("Unchanged", {"latency": lambda t: 0.03 + (t > 0) * 3 * 0.5 ** (t / 70)}),
    "an outage follows the recovery": ("Degraded", {"errors": lambda t: 0.3 if t <= 0 else 0.8 * (t > 90)}),
    "an outage begins later": ("Degraded", {"errors": step(0.1, 0.9, at=300)}),
    "the release was still spreading": ("Unchanged", {"errors": step(0, 0.3, at=-30)}),
    "the outage keeps growing": ("Degraded", {"errors": lambda t: max(0, t + 90) / 800, "rate": lambda t: 100}),
    "the traffic disappears": ("Degraded", {"errors": step(0.3, 0), "rate": step(10, 0)}),
    "retries end": ("Better", {"errors": step(0.9, 0), "rate": step(50, 10)}),
    "a batch ends": ("Unchanged", {"rate": lambda t: 10 * (-300 < t <= 0)}),
    "a spike ends": ("Unchanged", {"rate": lambda t: 100 if -300 < t <= 0 else 10}),
    "the series disappears": ("Unknown", {"rate": step(10, None)}),
}


@pytest.mark.parametrize("name", CASES)
def test_course_of_one_workload(name):
    reason, shape = CASES[name]
    assert follow(serve(**shape))[0] == reason


@pytest.mark.parametrize("scrape", [15, 30, 60])
@pytest.mark.parametrize("rate", [0.1, 1, 100])
def test_a_total_outage_is_decided_within_three_minutes(scrape, rate):
    reason, at = follow(serve(step(0, 1), rate=lambda t: rate, scrape=scrape))
    assert (reason, at <= 180) == ("Worse", True)


def test_chance_never_decides():
    for seed in range(100):
        rng = random.Random(seed)
        errors, latency, rate = rng.choice([0, 0.02, 0.3, 0.9]), 10 ** rng.uniform(-2, 1), 10 ** rng.uniform(-1.5, 2)
        target = serve(step(errors, errors), step(latency, latency), step(rate, rate), seed=seed)
        assert follow(target)[0] not in ("Worse", "Degraded"), seed


@pytest.mark.parametrize(
    ("api_errors", "released", "reason"),
    [(0.08, None, "Worse"), (1, None, "Degraded"), (0.08, WRITE + timedelta(seconds=5), "Better")],
    ids=["broken by the fix", "outweighed", "broken by its own release"],
)
def test_a_caller_gets_worse(api_errors, released, reason):
    assert follow(serve(step(api_errors, 0)), serve(step(0, 0.5), name="web", released=released))[0] == reason


@pytest.mark.parametrize(("rate", "reason"), [(10, "Worse"), (25, "Degraded")])
def test_errors_after_a_scale_up_are_its_own_only_at_the_same_load(rate, reason):
    assert follow(serve(step(0.05, 0.7), rate=step(10, rate)), adds_capacity=True)[0] == reason


def test_crashing_pods_did_not_count_the_requests_that_they_missed():
    assert follow(serve(step(0, 0.1), rate=step(2, 10)), pods=build_pods(serving=1, failure="OOMKilled"))[0] == "Better"


@pytest.mark.parametrize("sign", [1, -1])
@pytest.mark.parametrize(
    ("before", "after", "expected"), [(18, -0.5, True), (18, 4, True), (18, 18, False), (0, 0, False), (0, -1, True)]
)
def test_trend_of_a_backlog(before, after, expected, sign):
    rng = random.Random(1)
    points = [(t, sign * (3000 + t * (after if t > 0 else before) + rng.gauss(0, 5))) for t in range(-120, 300, 15)]
    assert is_improving(points[:9], points[9:], sign, is_backlog=True) is expected


def test_a_value_that_reaches_its_limit_is_not_improving():
    points = [(t, min(500 + t, 620)) for t in range(-120, 300, 15)]
    assert not is_improving(points[:9], points[18:], 1, is_backlog=True)


@pytest.mark.parametrize(
    ("errors", "served", "refused", "reason"),
    [
        (0.1, 5, 5, "Degraded"),
        (1, 4, 6, "Degraded"),
        (0.1, 0, 10, "Degraded"),
        (1, 8.5, 1.5, "Better"),
        (0.1, 10, 10, "Better"),
    ],
    ids=["half", "after a total outage", "all", "usual ones reappear", "a scanner"],
)
def test_client_errors_in_place_of_server_errors_are_no_recovery(errors, served, refused, reason):
    (series,) = serve(step(errors, 0), rate=step(10, served)).series
    intervals = [replace(i, client_errors=30 * refused * (i.end > WRITE.timestamp())) for i in series.intervals]
    assert follow(WorkloadHistory(build_pods(), [RequestSeries(SOURCE, intervals)]))[0] == reason


def test_a_failing_rollout_beside_serving_pods_is_named():
    stuck = build_pods(failure="ErrImagePull").model_copy(update={"updated_serving": 0})
    measures = (ServiceHistory(WRITE, WorkloadHistory(pods)).measure(WRITE, WRITE) for pods in (build_pods(), stuck))
    assert "ErrImagePull" in compare_service(*measures).message


@pytest.mark.parametrize(
    ("failing", "settle", "rollout", "decided_at"),
    [
        ([1] * 8, 60, 2, 105),
        ([1] * 8, 180, 2, 210),
        ([1] * 8, 60, 55, 150),
        ([0.5] * 8, 60, 2, 150),
        ([1, 1, 1] + [0] * 5, 60, 2, None),
        ([1, 1, 1, 0.6] + [0] * 4, 60, 2, None),
    ],
    ids=["outage", "long settling time", "slow rollout", "partial", "dip of 70 s", "dip of 88 s"],
)
def test_an_outage_does_not_wait_for_the_settling_time_and_then_for_a_dip(failing, settle, rollout, decided_at):
    """One slow pod with 3 requests/s is replaced, and the new pod is first scraped 10 s after the write."""
    start, counts = WRITE.timestamp(), (34, 98, 78, 106, 67, 84, 90, 90)
    intervals = [Interval(start + at, "old", 82, 0, 42, 82) for at in range(-305, 0, 30)]
    intervals += [Interval(start + 10 + 30 * n, "new", c, c * failing[n], 0, c) for n, c in enumerate(counts)]
    target = WorkloadHistory(build_pods(), [RequestSeries(SOURCE, intervals)])
    change = Change(WRITE, WRITE + timedelta(seconds=settle), rolled_out_at=WRITE + timedelta(seconds=rollout))
    polls = {at: ServiceHistory(WRITE + timedelta(seconds=at), target) for at in range(15, 240, 15)}
    assert next((at for at in polls if check_service(polls[at], change).reason == "Worse"), None) == decided_at


def test_the_wait_is_not_shortened_while_recreated_pods_are_starting():
    target = replace(serve(errors=step(0, 1)), pods=build_pods(serving=0))
    change = Change(WRITE, WRITE + timedelta(seconds=60), build_pods(), rolled_out_at=WRITE)
    assert check_service(ServiceHistory(WRITE + timedelta(seconds=120), target), change).reason == "Unsettled"


@pytest.mark.parametrize("scrape", [15, 30, 60])
@pytest.mark.parametrize("age", [20, 26, 50, 100])
def test_a_young_outage_that_continues_is_not_made_worse_by_the_fix(scrape, age):
    target = serve(lambda t: min(1, max(0, (t + age) / scrape)), scrape=scrape)
    check = check_service(ServiceHistory(WRITE + timedelta(minutes=4), target), Change(WRITE, WRITE, build_pods()))
    assert (check.reason, check.message) == ("Unchanged", "Deployment/api fails 100% of requests (100% before)")


@pytest.mark.parametrize(("age", "level"), [(60, 0.4), (30, 0.05)])
def test_a_fix_can_still_worsen_a_young_outage(age, level):
    assert follow(serve(lambda t: 0 if t <= -age else level if t <= 0 else 1))[0] == "Worse"


def test_a_total_outage_that_one_scrape_had_partly_shown_is_unchanged():
    assert follow(serve(lambda t: 1 if t > 0 else 0.43 * (t == 0)))[0] == "Unchanged"
