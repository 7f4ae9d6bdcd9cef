"""The evidence that a proposed fix needs for the UsersServed check."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents._voters.proposed.warm_up import is_warming_up
from incident_commander._facts.metrics.service.history import RequestSeries, ServiceHistory, WorkloadHistory
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._fixes.planning.verifiable import weakens_probes
from incident_commander._fixes.verification.cause import check_service_restored, drop_unexplained_anomalies
from incident_commander._fixes.verification.service.backends import Backend, describe_idle_backend
from incident_commander._fixes.verification.service.baseline import UndonePeriods, measure_usual
from incident_commander._fixes.verification.service.harm import Change, measure_latest
from incident_commander._fixes.verification.service.jobs import check_runs
from incident_commander._fixes.verification.service.served import (
    Signals,
    check_residual_errors,
    check_served,
    is_outage_lasting,
)
from incident_commander._fixes.verification.symptom import (
    FixTimes,
    discount_earlier_recoveries,
    judge_symptoms,
    judge_thresholds,
)
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Attempt, Check, StepOutcome
from incident_commander.api.plan import VerificationPlan
from incident_commander.api.statement import Citation, CitationKind, Diagnosis, Hypothesis
from tests.unit.fixes.verification.test_service import SOURCE, WRITE, build_pods, serve, step

UNREADY, UNMEASURED = build_pods(serving=0, failure="NotReady"), WorkloadHistory(build_pods())


def judge(target, *callers, pods=None, **signals):
    change = Change(WRITE, WRITE + timedelta(seconds=30), pods or build_pods())
    check = check_served(ServiceHistory(WRITE + timedelta(minutes=5), target, callers), change, Signals(**signals))
    return f"{check.result} {check.reason}"


CASES = {
    "nothing fails": ("Pass NothingFailed", {}),
    "a batch ends": ("Pass NothingFailed", {"rate": lambda t: 10 * (-300 < t <= 0)}),
    "a long outage ends": ("Pass Better", {"errors": step(1, 0)}),
    "fewer errors": ("Fail Better", {"errors": step(1, 0.3)}),
    "somewhat fewer errors": ("Fail Better", {"errors": step(0.6, 0.45)}),
    "errors that returned": ("Fail StillFailing", {"errors": lambda t: 0.6 * (not 0 < t <= 180)}),
    "the same errors": ("Fail StillFailing", {"errors": step(0.3, 0.3)}),
    "failing traffic is dropped": ("Fail NotServed", {"errors": step(1, 0), "rate": step(10, 0)}),
    "a new service's traffic is dropped": (
        "Fail NotServed",
        {"errors": step(1, 0), "rate": lambda t: None if t < -480 else 10 * (-420 < t <= 0)},
    ),
    "scraping breaks": ("Fail NotServed", {"errors": step(1, 0), "rate": step(10, None)}),
    "healthy traffic is dropped": ("Fail NoLongerServed", {"rate": step(10, 0)}),
    "scraping breaks later": ("Inconclusive Unknown", {"errors": step(1, 0), "rate": step(10, None, at=200)}),
}


@pytest.mark.parametrize("name", CASES)
def test_requests_of_one_workload(name):
    expected, shape = CASES[name]
    assert judge(serve(**shape)) == expected


@pytest.mark.parametrize(("errors", "result"), [(0.4, "Inconclusive"), (0.07, None)])
def test_a_diagnosed_fix_is_doubtful_while_many_requests_fail(errors, result):
    check = check_residual_errors(measure_latest(ServiceHistory(WRITE, serve(step(errors, errors)))))
    assert (check and check.result) == result


@pytest.mark.parametrize(
    ("errors", "reason"),
    [(step(0, 0.8), "NewOutage"), (step(0, 0.3), "StillFailing"), (step(0.45, 0.6), "StillFailing")],
)
def test_an_outage_beside_a_failing_pod_is_new_only_if_half_of_the_requests_were_lost(errors, reason):
    pods = build_pods(serving=2, failure="CrashLoopBackOff")
    assert judge(replace(serve(errors), pods=pods), pods=pods) == f"Fail {reason}"


def test_client_errors_are_no_recovery():
    intervals = [
        replace(i, requests=0, failures=0, client_errors=i.requests) if i.end > WRITE.timestamp() else i
        for i in serve(step(1, 1)).series[0].intervals
    ]
    assert judge(replace(UNMEASURED, series=[RequestSeries(SOURCE, intervals)])) == "Fail NotServed"


def test_a_changed_probe_passes_only_with_successful_requests():
    context = {"pods": UNREADY, "readiness_doubt": "the probe changed"}
    assert judge(serve(rate=step(None, 10)), **context) == "Pass Served"
    assert judge(UNMEASURED, serve(step(1, 0), name="web"), **context) == "Pass Better"
    assert judge(serve(step(1, 1), rate=step(None, 10)), **context) == "Fail NotServed"
    assert judge(UNMEASURED, serve(step(1, 1), name="web"), **context) == "Fail NotServed"
    assert judge(UNMEASURED, serve(name="web"), **context) == "Inconclusive Unknown"
    assert judge(UNMEASURED, pods=UNREADY) == "Pass Better"


def test_missing_data_neither_passes_nor_fails():
    assert judge(serve(), was_alerting=True, lost_series="queue_length") == "Inconclusive Unknown"
    assert judge(serve(rate=step(10, None)), is_scraping=False) == "Inconclusive Unknown"


def test_a_caller_that_was_already_failing_does_not_fail_a_measured_fix():
    broken = serve(step(1, 1), name="web")
    assert judge(serve(step(1, 0)), broken) == "Pass Better"
    assert judge(serve(), broken) == "Pass NothingFailed"
    assert judge(serve(), broken, subjects={"Deployment/web"}) == "Fail NotServed"


def test_a_backend_that_recovered_is_an_improvement_although_the_front_end_still_fails():
    assert judge(serve(step(1, 0)), serve(step(1, 1), name="web"), subjects={"Deployment/web"}) == "Fail Better"


def test_a_write_that_blinds_the_measurement_is_a_doubt():
    lost = {"was_alerting": True, "lost_series": "queue_length"}
    assert judge(serve(), **lost) == "Inconclusive Unknown"
    assert judge(serve(step(1, 0)), **lost) == "Pass Better"
    assert judge(UNMEASURED, pods=UNREADY, readiness_doubt="no probe") == "Inconclusive Unknown"


@pytest.mark.parametrize("rate", [1, 20])
@pytest.mark.parametrize(
    ("usual", "before", "after", "expected"),
    [
        (0.07, 0.07, 0.07, "Pass NothingFailed"),
        (0.01, 0.01, 0.01, "Pass NothingFailed"),
        (0.07, 0.6, 0.07, "Pass Better"),
        (0.07, 0.4, 0.4, "Fail StillFailing"),
        (0, 0.2, 0.2, "Fail StillFailing"),
        (0.4, 0.4, 0.4, "Fail StillFailing"),
    ],
)
def test_failures_count_above_the_services_own_level(usual, before, after, expected, rate):
    def errors(at):
        return after if at > 0 else before if at > -200 else usual

    targets = [serve(errors, rate=lambda _: rate, seed=seed) for seed in range(20)]
    verdicts = [judge(target, usual=measure_usual(ServiceHistory(WRITE, target), WRITE)) for target in targets]
    assert verdicts.count(expected) >= (20 if rate > 1 else 18), verdicts


@pytest.mark.parametrize(
    ("errors", "seconds"),
    [
        (step(1, 1), 120),
        (step(0.85, 0.85), 120),
        (lambda at: float(not 0 < at <= 180), 270),
        (lambda at: float(at <= 90), None),
        (lambda at: max(0, min(1, 1 - at / 300)), None),
        (step(0.3, 0.3), None),
    ],
    ids=["unchanged", "mostly failing", "relapse", "rollout's dip", "fading", "partial"],
)
def test_a_steady_outage_needs_no_more_waiting(errors, seconds):
    change, target = Change(WRITE, WRITE + timedelta(seconds=30)), serve(errors, rate=lambda _: 100)
    polls = (
        at
        for at in range(60, 601, 30)
        if is_outage_lasting(ServiceHistory(WRITE + timedelta(seconds=at), target), change, ())
    )
    assert next(polls, None) == seconds


@pytest.mark.parametrize(
    ("reason", "expected"),
    [("LastJobCompleted", "Pass"), ("NoFinishedJob", "Inconclusive"), ("Suspended", "Inconclusive")],
)
def test_only_a_completed_run_shows_that_a_patched_cron_job_works(reason, expected):
    health = Check(name="WorkloadHealthy", result="Pass", reason=reason)
    assert check_runs(health, "CronJob/export", was_alerting=True, may_stop_work=True).result == expected


def test_an_alert_about_an_unmeasured_caller_rules_out_no_harm():
    assert judge(UNMEASURED, unmeasured_alert="Slow is pending") == "Inconclusive Unknown"


@pytest.mark.parametrize(
    ("usual", "after", "expected"),
    [(0.3, 0.3, "Fail StillFailing"), (0.3, 0, "Pass Better"), (0, 0, "Pass NothingFailed")],
)
def test_a_fix_gets_no_credit_for_the_previous_undo(usual, after, expected):
    harmful = Attempt.model_construct(
        outcome=StepOutcome.UNDONE, started_at=WRITE - timedelta(seconds=200), finished_at=WRITE - timedelta(seconds=20)
    )
    history = ServiceHistory(WRITE, serve(lambda t: after if t > 0 else 1 if t > -200 else usual))
    assert judge(history.target).endswith("Better")
    assert judge(UndonePeriods.before(WRITE, [harmful, harmful]).cut_history(history).target) == expected


@pytest.mark.parametrize(("after", "course"), [(0, "Recovered"), (0.1, "Better"), (0.5, "Unchanged")])
def test_after_a_long_outage_the_threshold_replaces_the_baseline(after, course):
    points = [(WRITE.timestamp() + at, after if at > 60 else 0.5) for at in range(-3600, 301, 15)]
    symptom = Symptom("burn", "errors", "errors", Quantity.ERROR_RATIO, 1, 0.03, 30, 60, points)
    verdict = judge_thresholds(None, [symptom], FixTimes(WRITE, WRITE, WRITE), WRITE + timedelta(minutes=5))
    assert (verdict.check.reason, "burn" in verdict.outdated_alerts) == (course, not after)


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ({"httpGet": {"path": "/"}}, False),
        ({"httpGet": {"path": "/ready"}, "failureThreshold": 100}, False),
        ({"tcpSocket": {"port": 80}}, True),
        (None, True),
    ],
)
def test_only_a_weaker_type_of_probe_is_certainly_weaker(change, expected):
    probe = {"httpGet": {"path": "/ready"}}
    before, after = (
        {"spec": {"template": {"spec": {"containers": [{"name": "api", "readinessProbe": value}]}}}}
        for value in (probe, change)
    )
    assert weakens_probes(before, after) is expected


@pytest.mark.parametrize(
    ("levels", "expected"), [((8, 7, 6, 5), True), ((8, 8, 6, 4), False), ((8, 7, 6, 6), False), ((6, 5), False)]
)
def test_only_steadily_falling_latency_is_a_warm_up(levels, expected):
    points = [(WRITE.timestamp() - 60 * (len(levels) - n), level) for n, level in enumerate(levels, 1)]
    symptom = Symptom("slow", "latency", "latency", Quantity.LATENCY, 1, 1, 30, 60, points)
    assert is_warming_up(symptom, WRITE) is expected
    assert not is_warming_up(replace(symptom, quantity=Quantity.ERROR_RATIO), WRITE)


@pytest.mark.parametrize(("ended", "course"), [(-240, "Unchanged"), (15, "Mixed")])
def test_a_fix_gets_no_credit_for_a_symptom_that_ended_before_it(ended, course):
    def build_symptom(name, end):
        points = [(WRITE.timestamp() + at, 0.5 * (-600 < at < end)) for at in range(-1800, 301, 15)]
        return Symptom(name, name, name, Quantity.ERROR_RATIO, 1, 0.03, 30, 60, points)

    symptoms, plan = (
        [build_symptom("old", ended), build_symptom("new", 999)],
        VerificationPlan.model_construct(window_seconds=300),
    )
    inputs = symptoms, plan, FixTimes(WRITE, WRITE, WRITE), WRITE + timedelta(minutes=5)
    verdict = judge_symptoms(*inputs)
    assert (verdict.check.reason, discount_earlier_recoveries(verdict, *inputs).check.reason) == ("Mixed", course)


@pytest.mark.parametrize(("cause", "result"), [(Cause.NETWORK_LATENCY, "Pass"), (Cause.MEMORY_LEAK, "Fail")])
def test_a_past_rise_in_request_metrics_is_no_remaining_cause(cause, result):
    evidence = [Citation.model_construct(kind=CitationKind.METRIC)]
    hypotheses = [Hypothesis.model_construct(cause=cause, confidence=65, summary="it rose", evidence=evidence)]
    follow_up = drop_unexplained_anomalies(Diagnosis.model_construct(hypotheses=hypotheses))
    assert check_service_restored(hypotheses, follow_up).result == result


@pytest.mark.parametrize(
    ("backends", "is_idle"),
    [
        ([Backend("api", 10, 0, 0), Backend("redis", 0, 0, None)], True),
        ([Backend("api", 10, 10, 0), Backend("spare", 0, 0, 10)], False),
        ([Backend("api", 0, 10, 0)], False),
        ([Backend("api", 10, 10, None)], True),
        ([Backend("api", 10, 10, 0), Backend("spare", 0, 0, 10, is_called=False)], True),
        ([Backend("api", 10, 10, 0), Backend("busy", 900, 900, 910)], True),
    ],
)
def test_a_backends_usual_traffic_must_go_somewhere(backends, is_idle):
    assert describe_idle_backend(backends).startswith("api ") is is_idle
