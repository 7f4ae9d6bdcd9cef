"""The failed requests that a service always has are no failure, and hide no new one."""

import random
from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import run_diagnosis
from incident_commander._core.ports import Series
from incident_commander._facts.logs.rates import exceeds_ratio
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NOW, log
from tests.unit.agents.diagnosis.failure.test_failure_errors import FAILED, NOISE, SERVED
from tests.unit.agents.diagnosis.shop import shop

INVOICE, INVOICE_SERVED = (line.replace("orders", "invoices") for line in (FAILED, SERVED))
REJECTED = 'INFO "PUT /drafts HTTP/1.1" 400 12'
EXPIRED = "ERROR rate feed: x509: certificate has expired or is not yet valid"
MISSING = 'ERROR:  column "shipped_at" does not exist at character 12'
TRAFFIC = {SERVED: [n / 4 for n in range(2400)]}
RARE = [age + 0.1 for age in range(3, 600, 12)]
"""Two percent of the traffic."""


def diagnose(ages, *, ratio=None, released=None, workload="orders"):
    """Diagnose a log with each line at its ages in seconds. ``ratio`` gives the error ratio at an age."""
    app = shop()
    if released:
        app.release("orders", released)
    rows = sorted((NOW.timestamp() - age, line) for line, group in ages.items() for age in group)
    times, lines = zip(*rows, strict=True)
    container = app.pods[workload]["spec"]["containers"][0]["name"]
    app.logs.append(replace(log(app.pods[workload], *lines, container=container), times=times))
    labels = {"namespace": "shop", "pod": app.pods["orders"]["metadata"]["name"]}
    points = tuple((NOW.timestamp() - age, ratio(age)) for age in range(1800, -1, -30)) if ratio else ()
    workup = run_diagnosis(
        app.evidence(series={"request_error_ratio": [Series(labels, points)]} if ratio else {}), None, NOW
    )
    return workup.verdict, workup.diagnosis.hypotheses[0]


@pytest.mark.parametrize("released", [None, 610])
@pytest.mark.parametrize("seed", range(3))
def test_a_rare_route_that_has_always_failed_is_only_mentioned(seed, released):
    rng = random.Random(seed)
    noise = {line: range(1, 600, rng.choice((5, 11, 45))) for line in (EXPIRED, *rng.sample(NOISE, 2))}
    verdict, top = diagnose(TRAFFIC | noise | {INVOICE: RARE}, ratio=lambda _: 0.02, released=released)
    assert verdict == "Healthy"
    assert "failed the last 50 requests to GET /invoices" in top.summary


def test_a_rare_route_is_a_failure_if_nothing_failed_before_the_release():
    verdict, _ = diagnose(TRAFFIC | {INVOICE: RARE}, ratio=lambda age: 0.02 * (age < 600), released=610)
    assert verdict != "Healthy"


def test_a_rare_route_is_a_failure_if_it_used_to_succeed():
    verdict, _ = diagnose(TRAFFIC | {INVOICE_SERVED: range(500, 600, 12), INVOICE: RARE[:41]}, ratio=lambda _: 0.02)
    assert verdict != "Healthy"


@pytest.mark.parametrize(("released", "verdict"), [(None, "Healthy"), (910, "Unknown")])
def test_without_metrics_a_long_log_since_before_the_release_shows_what_is_usual(released, verdict):
    assert diagnose({SERVED: range(900), INVOICE: range(3, 900, 40)}, released=released)[0] == verdict


def test_without_metrics_or_a_long_log_a_failing_route_is_not_healthy_and_gets_no_unrelated_cause():
    verdict, top = diagnose({SERVED: TRAFFIC[SERVED][:1200], INVOICE: RARE[:25], EXPIRED: range(9, 300, 12)})
    assert (verdict, "certificate" in f"{top.summary} {top.explanation.error}") == ("Unknown", False)


def test_without_metrics_a_serving_workloads_error_is_no_cause():
    assert diagnose(TRAFFIC | {EXPIRED: range(1, 600, 11)})[0] != "CauseFound"


def test_a_log_of_failed_requests_alone_does_not_overrule_the_metrics():
    assert diagnose({FAILED: RARE, EXPIRED: range(1, 600, 11)}, ratio=lambda _: 0.02)[0] == "Healthy"


@pytest.mark.parametrize(("released", "verdict"), [(None, "Healthy"), (610, "Unknown")])
def test_rejected_updates_are_usual_only_if_they_precede_the_release(released, verdict):
    assert diagnose(TRAFFIC | {REJECTED: RARE}, ratio=lambda _: 0.0, released=released)[0] == verdict


def test_an_error_that_rises_with_the_load_is_still_chronic():
    tripled = [*range(200, 600, 3), *range(200)]
    assert diagnose(TRAFFIC | {EXPIRED: tripled}, ratio=lambda _: 0.0)[0] == "Healthy"


def test_a_statement_that_the_database_refuses_is_the_fault_of_its_client():
    _, top = diagnose({MISSING: range(100)}, workload="db")
    assert (top.cause, top.object.name) == (Cause.APPLICATION_ERROR, "orders")


@pytest.mark.parametrize(
    ("hits", "total", "is_above"), [(2, 15, False), (5, 15, True), (1, 1, True), (55, 1000, False), (80, 1000, True)]
)
def test_a_few_failures_in_a_short_tail_may_be_chance(hits, total, is_above):
    assert exceeds_ratio(hits, total, 0.05) is is_above
