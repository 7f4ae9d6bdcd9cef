"""After a fix, new errors are reported and routine noise is not."""

from datetime import timedelta

import pytest

from incident_agents._diagnosis.ongoing_errors import find_ongoing_errors
from incident_commander._facts.snapshot.citing import cite_log
from incident_commander._facts.snapshot.evidence import Log, build_target_ref
from incident_commander.api.causes import Cause
from incident_commander.api.effect import RequestCounts, ServiceMeasure, WorkloadService
from incident_commander.api.incident import Alert, AlertStatus, Check, IncidentStatus, Verification
from incident_commander.api.plan import ActionName
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import NOW, ago, deployment, evidence, incident, pod, replica_set
from tests.unit.agents.voters.board import a_plan, a_step

HOUR, FAULT, ALERT, FIX = 3600, 1560, 660, 600
"""Seconds ago."""
OK, FAILED = '"GET /cart HTTP/1.1" 200 512', '"GET /cart HTTP/1.1" 500 145'
SCHEMA, NOISE = "ERROR column item.title does not exist", "ERROR failed to export traces: connection refused"
CASES = {
    "errors since the fault": (HOUR, SCHEMA, range(FAULT, 0, -20), True),
    "failing requests in a short log": (200, FAILED, range(200, 0, -10), True),
    "log begins during the outage": (1200, FAILED, range(1200, 0, -10), True),
    "errors until the fix": (HOUR, SCHEMA, range(FAULT, FIX - 60, -20), False),
    "one burst": (HOUR, SCHEMA, range(30, 10, -1), False),
    "routine errors": (HOUR, NOISE, range(HOUR, 0, -20), False),
    "routine failed requests": (HOUR, FAILED, range(HOUR, 0, -40), False),
    "noise without a baseline": (FIX, NOISE, range(FIX, 0, -20), False),
    "client errors": (HOUR, '"GET /favicon.ico HTTP/1.1" 404 0', range(FIX, 0, -5), False),
}


@pytest.mark.parametrize("zone_hours", [0, 2, -6])
@pytest.mark.parametrize("name", CASES)
def test_only_new_and_continuing_errors_are_reported(name: str, zone_hours: int) -> None:
    *log, is_reported = CASES[name]
    assert (find_errors(*log, zone_hours=zone_hours) is not None) is is_reported


@pytest.mark.parametrize("text", [FAILED, SCHEMA])
@pytest.mark.parametrize(
    ("result", "failures", "is_reported"), [("Pass", 30, False), ("Pass", 0, True), ("Fail", 30, True)]
)
def test_a_new_pod_may_log_the_failures_that_metrics_show_to_be_usual(text, result, failures, is_reported):
    counts = RequestCounts(source="http", seconds=60, requests=600, failures=failures)
    after = ServiceMeasure(target=WorkloadService(name=build_target_ref(deployment()).short_ref, requests=[counts]))
    checks = [Check(name="UsersServed", result=result)]
    errors = find_errors(200, text, range(200, 0, -10), has_access_log=text == FAILED, checks=checks, after=after)
    assert (errors is not None) is is_reported


@pytest.mark.parametrize(
    ("action", "facts", "is_reported"),
    [
        (ActionName.RESTART_ROLLOUT, {"failureOnset": "AfterLongRun"}, False),
        (ActionName.SET_RESOURCES, {"readyReplicas": "2"}, False),
        (ActionName.SET_RESOURCES, {"readyReplicas": "0"}, True),
        (ActionName.RESTART_ROLLOUT, {"readyReplicas": "2", "changedSinceStart": "ConfigMap/web"}, True),
        (ActionName.ROLLBACK_ROLLOUT, {"readyReplicas": "2"}, True),
    ],
)
def test_an_error_without_a_baseline_counts_only_if_the_first_diagnosis_may_have_missed_it(action, facts, is_reported):
    errors = find_errors(200, NOISE, range(200, 0, -10), has_access_log=False, action=action, facts=facts)
    assert (errors is not None) is is_reported


def find_errors(
    span, text, ages, *, zone_hours=0, has_access_log=True, action=ActionName.SCALE_WORKLOAD, facts=(), **measured
):
    """Without an access log, a hypothesis quotes the error."""
    records = sorted(
        [
            *((age, OK if has_access_log else "INFO done") for age in range(span, 0, -10)),
            *((age, text) for age in ages),
        ],
        reverse=True,
    )
    lines = tuple(f"{NOW + timedelta(hours=zone_hours, seconds=-age):%F %T} {line}" for age, line in records)
    web = deployment()
    revision = replica_set(web, "6d4b75cb6d", revision=1)
    member = pod(revision, "aaaaa")
    (container,) = member["status"]["containerStatuses"]
    container["state"]["running"]["startedAt"] = ago(seconds=2 * HOUR)
    log = Log(
        member["metadata"]["namespace"],
        member["metadata"]["name"],
        container["name"],
        False,
        lines,
        tuple(range(1, len(lines) + 1)),
    )
    alert = Alert(fingerprint="f", status=AlertStatus.FIRING, labels={}, starts_at=NOW - timedelta(seconds=ALERT))
    verification = Verification(started_at=NOW - timedelta(seconds=FIX), **measured)
    plan = a_plan(a_step().model_copy(update={"action": action}), object=build_target_ref(web))
    first = Hypothesis(cause=plan.cause, confidence=70, summary="failing", facts=dict(facts))
    status = IncidentStatus(plan=plan, hypotheses=[first], verification=verification)
    fixed = incident().model_copy(
        update={"status": status, "spec": incident().spec.model_copy(update={"alerts": [alert]})}
    )
    quote = cite_log(log, next(line for line in lines if text in line))
    suspect = Hypothesis(cause=Cause.APPLICATION_ERROR, confidence=70, summary="errors", evidence=[quote])
    follow_up = [] if has_access_log else [suspect]
    return find_ongoing_errors(evidence(web, revision, member, logs=[log]), fixed, follow_up, NOW)
