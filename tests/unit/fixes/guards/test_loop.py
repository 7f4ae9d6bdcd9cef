"""The same fix for the same alert does not run a third time within a week."""

from dataclasses import replace

import pytest

from incident_commander._fixes.guards.loop import check_loop
from incident_commander.api.incident import Attempt, StepOutcome
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE
from tests.unit.fixes.actions.workloads import workload
from tests.unit.fixes.guards.scene import incident, past, scene

DAY = 60 * 24


@pytest.mark.parametrize("outcome", [o for o in StepOutcome if o is not StepOutcome.REFUSED])
def test_the_third_run_is_refused_whatever_came_of_the_first_two(outcome: StepOutcome) -> None:
    runs = [past(outcome, uid=f"i{n}", minutes_ago=n * 3 * DAY) for n in (1, 2)]
    assert check_loop(scene(history=runs[:1])).allowed
    verdict = check_loop(scene(history=runs))
    assert (verdict.allowed, verdict.reason, verdict.retry_at) == (False, "LoopDetected", None)


def test_what_ran_before_the_last_seven_days_stops_nothing() -> None:
    runs = [past(uid=f"i{n}", minutes_ago=7 * DAY + 1) for n in range(5)]
    assert check_loop(scene(history=runs)).message == "run 1 of 2"


def test_other_runbooks_alerts_and_refused_attempts_are_not_runs() -> None:
    others = [
        past(uid="a", runbook="another"),
        past(uid="b", fingerprints=("f2",), target_uid="another"),
        past(StepOutcome.REFUSED, uid="c"),
        past(uid="d"),
    ]
    assert check_loop(scene(history=others)).message == "run 2 of 2"


def test_one_shared_alert_is_enough() -> None:
    runs = [past(uid=f"i{n}", fingerprints=("x", "f2")) for n in (1, 2)]
    assert not check_loop(scene(incident=incident(fingerprints=("f1", "f2")), history=runs)).allowed


def test_an_incident_without_alerts_is_known_by_its_target() -> None:
    without = incident(fingerprints=())
    same = [past(uid=f"i{n}", fingerprints=()) for n in (1, 2)]
    assert not check_loop(scene(incident=without, history=same)).allowed
    other = [past(uid=f"i{n}", target_uid="another", fingerprints=()) for n in (1, 2)]
    assert check_loop(scene(incident=without, history=other)).allowed


@pytest.mark.parametrize(
    ("manager", "changed", "allowed"),
    [
        ("helm", "2026-03-04T08:00:00Z", False),
        ("helm", "2026-03-04T11:30:00Z", True),
        ("kube-controller-manager", "2026-03-04T11:30:00Z", False),
    ],
    ids=["released before", "released since", "scaled since"],
)
def test_new_pods_bring_new_alerts_and_only_a_release_a_new_fault(manager: str, changed: str, allowed: bool) -> None:
    """A restart or a rollback makes pods of other names, so an alert about pods has another fingerprint each time."""
    entry = {"manager": manager, "operation": "Update", "time": changed, "fieldsV1": {"f:spec": {"f:template": {}}}}
    target = workload(managedFields=[entry])
    runs = [past(uid=f"i{n}", fingerprints=(f"pod-{n}",), minutes_ago=60 * n) for n in (1, 2)]
    assert check_loop(scene(target=target, history=runs[:1])).allowed
    assert check_loop(scene(target=target, history=runs)).allowed is allowed
    elsewhere = [past(uid=f"i{n}", target_uid="another", fingerprints=("x",)) for n in (1, 2)]
    assert check_loop(scene(target=target, history=elsewhere)).allowed


@pytest.mark.parametrize(
    ("since", "said"),
    [("2026-03-04T10:30:00Z", "run 2 of 2"), ("2026-03-04T11:00:00Z", "run 1 of 2"), ("yes", ""), ("", "")],
    ids=["after one of two", "after both", "no time", "never"],
)
def test_a_permission_by_a_person_starts_the_count_anew_for_that_target(since: str, said: str) -> None:
    """Whoever took a fix back and then allowed it must not hear that it came back."""
    target = workload(annotations={ANNOTATION_ALLOWED_SINCE: since} if since else {})
    runs = [past(StepOutcome.UNDONE, uid=f"i{n}", minutes_ago=60 * n) for n in (1, 2)]
    verdict = check_loop(scene(target=target, history=runs))
    assert (verdict.allowed, verdict.message if said else "") == (bool(said), said)
    elsewhere = [past(uid=f"i{n}", target_uid="another") for n in (1, 2)]
    elsewhere = [replace(p, attempt=_about("api", p.attempt)) for p in elsewhere]
    assert not check_loop(scene(target=target, history=elsewhere)).allowed


def _about(name: str, attempt: Attempt) -> Attempt:
    steps = [
        step.model_copy(update={"target": step.target.model_copy(update={"name": name})}) for step in attempt.steps
    ]
    return attempt.model_copy(update={"steps": steps})
