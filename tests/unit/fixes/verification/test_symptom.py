"""How the series after a fix decides the SymptomRecovered check."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._fixes.verification.credit.steps import locate_symptom_steps
from incident_commander._fixes.verification.symptom import (
    FixTimes,
    find_new_failure,
    is_measurement_due,
    judge_symptoms,
)
from incident_commander.api.incident import Alert
from incident_commander.api.plan import VerificationPlan

FIX = datetime(2026, 1, 1, tzinfo=UTC)
PLAN = VerificationPlan(window_seconds=600)
BAD = 0.4


def build_symptom(minutes, traffic=10, quantity=Quantity.ERROR_RATIO):
    """Return 20 normal and 5 bad minutes, then one value for each minute after the fix."""
    values = [value for value in [0] * 20 + [BAD] * 5 + minutes for _ in range(4)]
    points = tuple((FIX.timestamp() + 15 * (index - 99), value) for index, value in enumerate(values))
    requests = tuple((at, traffic if at > FIX.timestamp() else 10) for at, _ in points)
    return Symptom("alert", "errors", "", quantity, 1, 0.05, 15, 60, points, requests)


def judge(*symptoms, delivered_at=FIX):
    now = datetime.fromtimestamp(symptoms[0].points[-1][0], UTC)
    return judge_symptoms(symptoms, PLAN, FixTimes(FIX, FIX, delivered_at), now)


@pytest.mark.parametrize(
    ("minutes", "course", "is_decisive", "excuses_alert"),
    [
        ([0] * 10, "Recovered", False, True),
        ([BAD] * 8 + [0] * 2, "Recovered", False, False),
        ([0.15] * 10, "Better", False, False),
        ([0] * 5 + [1] * 5, "Relapsed", True, False),
        ([BAD - 0.005 * n for n in range(10)], "Better", False, False),
        ([BAD] * 6, "Unchanged", False, False),
        ([BAD] * 8, "Unchanged", True, False),
        ([1] * 6, "Worse", True, False),
    ],
)
def test_course_after_the_fix(minutes, course, is_decisive, excuses_alert):
    verdict = judge(build_symptom(minutes))
    assert (verdict.check.reason, verdict.is_decisive) == (course, is_decisive)
    assert (verdict.check.result == "Pass", bool(verdict.outdated_alerts)) == (course == "Recovered", excuses_alert)


def test_no_errors_without_traffic_is_inconclusive():
    assert judge(build_symptom([0] * 10, traffic=0)).check.result == "Inconclusive"


@pytest.mark.parametrize("delivered_at", [None, FIX + timedelta(seconds=590)])
def test_slow_rollout_does_not_fail_the_fix(delivered_at):
    assert judge(build_symptom([BAD] * 10), delivered_at=delivered_at).check.result == "Inconclusive"


def test_fix_of_one_of_two_symptoms_is_an_improvement():
    check = judge(build_symptom([BAD] * 10), build_symptom([0] * 10)).check
    assert (check.result, check.reason) == ("Fail", "Mixed")


@pytest.mark.parametrize(
    ("outage", "is_at_fix"), [([1] * 8 + [0.6] * 12, True), ([1 - n / 30 for n in range(20)], False)]
)
def test_an_earlier_fall_from_the_peak_dates_the_recovery_only_if_it_continued(outage, is_at_fix):
    symptom = build_symptom([0] * 5)
    values = [0] * 80 + outage + [0] * 20
    symptom = replace(symptom, points=[(at, value) for (at, _), value in zip(symptom.points, values, strict=True)])
    (step,) = locate_symptom_steps("Deployment/shop/web", [symptom], FIX, FIX + timedelta(minutes=5))
    assert (step.onset[1] > FIX.timestamp()) is is_at_fix


def test_backlog_is_left_to_its_alert():
    assert judge(build_symptom([BAD] * 10, quantity=Quantity.GAUGE)) is None


@pytest.mark.parametrize("poll", [5, 15, 40, 90])
def test_series_is_measured_from_the_first_minutes_to_the_last_quarter(poll):
    plan = PLAN.model_copy(update={"poll_seconds": poll})
    due = [at for at in range(1, 600, poll) if is_measurement_due(plan, timedelta(seconds=at))]
    assert 60 <= due[0] <= 150 <= 450 <= due[-1]


@pytest.mark.parametrize(
    ("ratio", "traffic", "course"),
    [
        (0.2, 10, "Worse"),
        (1, 0.05, "Worse"),
        (0.005, 10, "Recovered"),
        (0.3, 0.05, "Recovered"),
    ],
    ids=["harm", "outage of a quiet service", "strict rule", "three requests"],
)
def test_errors_that_begin_with_a_working_fix_fail_it_only_if_they_are_harm(ratio, traffic, course):
    errors = build_symptom([ratio] * 3, traffic)
    points = tuple((at, value * (at > FIX.timestamp())) for at, value in errors.points)
    pending = replace(errors, fingerprint="", threshold=0.001, points=points)
    assert judge(build_symptom([0] * 3, quantity=Quantity.LATENCY), pending).check.reason == course


@pytest.mark.parametrize(
    ("cured", "ratio", "is_undone"),
    [(Quantity.ERROR_RATIO, 0.1, False), (Quantity.ERROR_RATIO, 0.6, True), (Quantity.SLOW_RATIO, 0.1, False)],
)
def test_new_errors_page_but_fail_a_fix_only_if_they_outweigh_what_it_cured(cured, ratio, is_undone):
    errors = build_symptom([ratio] * 3)
    points = tuple((at, value * (at > FIX.timestamp())) for at, value in errors.points)
    symptoms = build_symptom([0] * 3, quantity=cured), replace(errors, fingerprint="", points=points)
    assert judge(*symptoms).is_decisive is is_undone
    assert find_new_failure(symptoms, [], FixTimes(FIX, FIX, FIX), FIX + timedelta(minutes=3)).is_overdue


@pytest.mark.parametrize(("delivered_at", "is_overdue"), [(None, True), (FIX + timedelta(minutes=3), False)])
def test_the_page_for_new_errors_does_not_prevent_the_undo_of_a_slow_rollout(delivered_at, is_overdue):
    errors = build_symptom([1] * 4)
    errors = replace(errors, points=tuple((at, value * (at > FIX.timestamp())) for at, value in errors.points))
    alert = Alert(fingerprint="alert", status="firing", starts_at=FIX + timedelta(seconds=45))
    failure = find_new_failure([errors], [alert], FixTimes(FIX, FIX, delivered_at), FIX + timedelta(minutes=4))
    assert failure.is_overdue is is_overdue


@pytest.mark.parametrize(
    ("minutes", "is_outage"),
    [([0.8, 0.8], True), ([0.8], False), ([0.3, 0.3], False), ([0.9, 0.7], False)],
    ids=["steady", "too recent", "most requests succeed", "warming up"],
)
def test_new_errors_are_an_outage_if_most_requests_fail_steadily(minutes, is_outage):
    errors = build_symptom(minutes)
    errors = replace(errors, points=tuple((at, value * (at > FIX.timestamp())) for at, value in errors.points))
    failure = find_new_failure([errors], [], FixTimes(FIX, FIX, FIX), FIX + timedelta(minutes=len(minutes)))
    assert failure.is_outage is is_outage
