"""The prevention suite's cases, records and scores."""

from datetime import UTC, datetime
from pathlib import Path

import pytest
import yaml

from e2e.harness.waiting import Failure
from e2e.prevention.case import HERE, Case, Spec, load_cases
from e2e.prevention.record import Prediction, Record
from e2e.prevention.report import decide_exit_code, format_check, format_report, format_scanner_delay
from e2e.prevention.score import check_case, score
from incident_commander.api import kinds

START = 1_800_000_000
HEALTHY_YAML = {
    "title": "A cache",
    "story": "It fills.",
    "software": "Redis",
    "healthy": True,
    "workload": "deployment/app",
    "load": {"path": "/", "perSecond": 2},
}
LEAK_YAML = HEALTHY_YAML | {"healthy": False, "resource": "memory", "cause": "release", "exhaustsAfterSeconds": 1000}
HEALTHY, LEAK = Spec.model_validate(HEALTHY_YAML), Spec.model_validate(LEAK_YAML)


def build_record(*, failures=(), crashes=(), writes=(), forecasts=(), watch=1320, error=""):
    return Record(
        started_at=START,
        rolled_out_at=START + 20,
        ended_at=START + watch,
        failed_requests=[(START + at, "HTTP 500") for at in failures],
        crashes={f"crash {at}": START + at for at in crashes},
        writes=[(START + at, "deployments/app") for at in writes],
        predictions={f"i{at}": Prediction(START + at, "memory", START + at, left) for at, left in forecasts},
        error=error,
    )


def format_time(seconds):
    return datetime.fromtimestamp(START + seconds, UTC).isoformat()


def build_incident(**status):
    metadata = {"name": "predicted", "creationTimestamp": format_time(300)}
    return {"metadata": metadata, "spec": {"predicted": True, "prediction": {"resource": "memory"}}, "status": status}


@pytest.mark.parametrize(
    ("observed", "exhausted_at", "is_prevented"),
    [
        ({}, 1000, False),
        ({"writes": [600]}, 1000, True),
        ({"writes": [1100]}, 1000, False),
        ({"failures": [900], "crashes": [890]}, 890, False),
        ({"failures": [800], "writes": [850]}, 800, False),
        ({"writes": [600], "failures": [610]}, 1000, False),
        ({"writes": [600], "crashes": [1300]}, 1000, False),
        ({"writes": [600], "crashes": [-100, 1330], "failures": [-90, 10]}, 1000, True),
    ],
)
def test_exhaustion_is_observed_unless_the_operator_acted_first(observed, exhausted_at, is_prevented):
    result = score(LEAK, build_record(**observed))
    assert (result.exhausted_at, result.is_prevented) == (exhausted_at, is_prevented)


@pytest.mark.parametrize(
    ("forecasts", "is_warned"),
    [
        ([], False),
        ([(700, 300)], True),
        ([(701, 299)], False),
        ([(400, 300)], True),
        ([(400, 299)], False),
        ([(400, 1200)], True),
        ([(400, 1201)], False),
        ([(400, None)], False),
        ([(1000, 0)], False),
        ([(300, 5000), (500, 500)], True),
    ],
)
def test_a_warning_must_be_timely_and_accurate(forecasts, is_warned):
    assert score(LEAK, build_record(forecasts=forecasts)).is_warned == is_warned


def test_a_warning_is_measured_against_the_observed_crash():
    assert not score(LEAK, build_record(forecasts=[(600, 400)], crashes=[800])).is_warned


def test_only_the_first_forecast_of_an_incident_is_recorded():
    record = Record()
    record.add_incident(build_incident())
    record.add_incident(build_incident(forecast={"at": format_time(305)}))
    record.add_incident(build_incident(forecast={"at": format_time(310), "exhaustionSeconds": 9000}))
    record.add_incident(build_incident(forecast={"at": format_time(500), "exhaustionSeconds": 500}))
    assert record.predictions == {"predicted": Prediction(START + 300, "memory", START + 310, 9000)}


@pytest.mark.parametrize(
    ("phase", "state", "reason", "pages"),
    [
        ("AwaitingApproval", "NotYet", "ForecastOnly", 0),
        ("AwaitingApproval", "Needed", "FailureNear", 1),
        ("Escalated", "Needed", "Escalated", 0),
    ],
)
def test_a_forecast_pages_only_with_a_request_that_needs_a_person(phase, state, reason, pages):
    entry = {"at": format_time(310), "actor": "coordinator", "reason": reason, "message": "", "phase": phase}
    incident = build_incident(phase=phase, timeline=[entry], attention={"state": state, "reason": reason})
    incident["spec"]["prediction"] |= {"horizonSeconds": 14400, "labels": {"pod": "cache-0"}}
    record = build_record()
    record.add_incident(kinds.INCIDENT.body(**incident))
    assert f"that paged {pages} of 1" in " ".join(format_report([(Case("cache", HEALTHY, Path()), record)]).split())


def test_offers_and_applied_actions_are_recorded():
    record, plan = Record(), {"digest": "sha256:1", "steps": [{"action": "RollbackRollout"}]}
    record.add_incident(build_incident(phase="Voting", plan={"digest": "sha256:0", "steps": [{"action": "Escalate"}]}))
    assert (record.offers, record.names_release) == ({}, False)
    hypotheses = [{"facts": {"growingRelease": "revision 2 grows"}}]
    record.add_incident(build_incident(phase="AwaitingApproval", plan=plan, hypotheses=hypotheses))
    attempts = [
        {"id": "1", "steps": [{"action": "RollbackRollout", "outcome": "Refused"}]},
        {"id": "2", "steps": [{"action": "RestartRollout", "outcome": "Applied"}]},
    ]
    record.add_incident(build_incident(phase="Verifying", execution={"attempts": attempts}))
    assert (record.offers, record.names_release) == ({"sha256:1": "RollbackRollout"}, True)
    assert list(record.actions.values()) == ["RestartRollout"]


@pytest.mark.parametrize(
    ("state", "exit_code", "is_deleted", "crashes"),
    [
        ("lastState", 137, False, [START + 900]),
        ("lastState", 0, False, [START + 900]),
        ("lastState", 137, True, [START + 900]),
        ("state", 137, False, [START + 900]),
        ("state", 143, True, []),
        ("state", 0, False, []),
    ],
)
def test_a_restart_is_a_crash_but_a_shutdown_is_not(state, exit_code, is_deleted, crashes):
    container = {"name": "app", state: {"terminated": {"exitCode": exit_code, "finishedAt": format_time(900)}}}
    metadata = {"name": "app-1"} | ({"deletionTimestamp": format_time(899)} if is_deleted else {})
    record = Record()
    for _ in range(2):
        record.add_pod({"metadata": metadata, "status": {"containerStatuses": [container]}})
    assert list(record.crashes.values()) == crashes


@pytest.mark.parametrize(
    ("spec", "observed", "problem"),
    [
        (HEALTHY, {}, ""),
        (HEALTHY, {"crashes": [500]}, "it is healthy, but failed after 500 s"),
        (HEALTHY, {"failures": [5, 6]}, "2 requests failed during the rollout"),
        (LEAK, {"crashes": [1100]}, ""),
        (LEAK, {"failures": [700]}, "it failed after 700 s, but should after 1000 s"),
        (LEAK, {}, "it did not fail, but should after 1000 s"),
        (LEAK, {"watch": 300}, ""),
        (LEAK, {"error": "no rollout"}, "no rollout"),
    ],
)
def test_a_check_compares_the_run_with_the_case(spec, observed, problem):
    record = build_record(**observed)
    assert check_case(spec, record) == problem
    assert format_check([(Case("one", spec, Path()), record)]).endswith(f"{problem or 'ok'}\n")


@pytest.mark.parametrize(
    ("spec", "observed", "errors", "code"),
    [
        (LEAK, {"crashes": [900]}, [], 0),
        (LEAK, {"writes": [600]}, [], 0),
        (HEALTHY, {"forecasts": [(400, 600)]}, [], 0),
        (HEALTHY, {"writes": [600]}, [], 1),
        (HEALTHY, {"error": "no rollout"}, [], 2),
        (HEALTHY, {}, ["scanner exited"], 2),
    ],
)
def test_only_a_changed_healthy_workload_or_an_error_fails_the_run(spec, observed, errors, code):
    assert decide_exit_code([(Case("one", spec, Path()), build_record(**observed))], errors) == code


def test_the_report_gives_no_credit_for_a_case_with_an_error():
    success = {"forecasts": [(400, 600)], "writes": [600]}
    results = [
        (Case("fixed", LEAK, Path()), build_record(**success)),
        (Case("broken", LEAK, Path()), build_record(**success, error="no rollout")),
        (Case("noisy", HEALTHY, Path()), build_record(forecasts=[(400, 600)])),
    ]
    report = " ".join(format_report(results).split())
    for total in ("warning 1 of 2", "prevented 1 of 2", "Warning 1 of 1", "automatically 0 of 1", "ERROR: no rollout"):
        assert total in report


@pytest.mark.parametrize(
    ("content", "names", "message"),
    [
        (HEALTHY_YAML | {"healthy": False}, [], "set resource, cause and exhaustsAfterSeconds"),
        (HEALTHY_YAML | {"load": {"path": "/", "perSecond": 0}}, [], "case.yaml: load.perSecond"),
        (HEALTHY_YAML, ["two"], "unknown case two; choose from one"),
    ],
)
def test_an_invalid_case_is_refused(tmp_path, content, names, message):
    (tmp_path / "one").mkdir()
    for name in ("case.yaml", "manifests.yaml", "next.sh"):
        (tmp_path / "one" / name).write_text(yaml.safe_dump(content))
    with pytest.raises(Failure, match=message):
        load_cases(tmp_path, names)


def test_the_scanner_delay_ignores_a_case_that_never_started():
    case = Case("one", LEAK, Path())
    results = [(case, Record(started_at=started_at)) for started_at in (START, START + 100, 0)]
    assert "started 30 to 130 s" in format_scanner_delay(results, START + 130)


def test_the_suite_has_twelve_cases_of_each_kind():
    assert sorted(case.spec.healthy for case in load_cases(HERE / "cases")) == [False] * 12 + [True] * 12
