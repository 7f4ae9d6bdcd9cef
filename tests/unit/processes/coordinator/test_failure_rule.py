"""Which symptoms are a different failure."""

import random
from unittest.mock import AsyncMock

import pytest

from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._fixes.verification.observation import WORKLOAD_HEALTHY, Observation
from incident_commander._processes.coordinator.failure import alert_series
from incident_commander._processes.coordinator.failure.identity import Symptoms, identify_baseline
from incident_commander._processes.coordinator.failure.rule import follow_failure
from incident_commander._processes.coordinator.phases.again import may_still_recur
from incident_commander._processes.coordinator.phases.verification import verify
from incident_commander.api.causes import Cause
from incident_commander.api.failure import CurrentFailure, OutageMode
from incident_commander.api.incident import Alert, Check, CheckResult, Claim, Outcome, Phase, Snooze, Verification
from incident_commander.api.role import Role
from incident_commander.api.statement import Severity
from tests.unit.processes.coordinator.board import NOW, Board, a_plan, later

ALERT_ONLY, DEGRADED, DOWN = OutageMode
SAME, OTHER = Cause.APP_NOT_ANSWERING, Cause.MEMORY_LEAK
CLAIM, SNOOZE = {"claim": Claim(by="ann", at=NOW)}, {"snooze": Snooze(by="ann", until=later(3600))}
CRITICAL = {"severity": Severity.CRITICAL}
WAITING = (Phase.PLANNING, Phase.AWAITING_APPROVAL, Phase.AWAITING_MERGE, Phase.ESCALATED)


def identify(board, mode, revision="first", now=NOW):
    return identify_baseline(board.incident, {}, {}, now).model_copy(update={"mode": mode, "revision": revision})


def wait_in(phase, mode):
    board = Board()
    board.voting()
    failure = CurrentFailure(identity=identify(board, mode), fix_revision="fixed")
    board.status = board.status.model_copy(update={"phase": phase, "failure": failure})
    return board


def is_new(board, mode, cause=SAME, revision="first", at=600, **release):
    """Apply the rule until it settles. The diagnosis agent reports ``cause``, or nothing for None."""
    for now in (later(at), later(at + 60), later(at + 61)):
        body = board.diagnosed(cause=cause or OTHER).body
        body = body.model_copy(update={"after": cause and board.status.failure.check_id})
        symptoms = Symptoms(identify(board, mode, revision, now), is_ready=mode is ALERT_ONLY, **release)
        transition = follow_failure(board.view(board.statement(Role.DIAGNOSIS, body), now=now, symptoms=symptoms))
        if transition is None:
            return False
        board.status = transition.status
        if board.status.phase is Phase.DIAGNOSING:
            return True
    raise AssertionError("the rule did not settle")


def fire(board, name, at=590, **spec):
    alert = Alert(fingerprint="f2", status="firing", labels={"alertname": name}, starts_at=later(at))
    board.spec = board.spec.model_copy(update={"alerts": [board.spec.alerts[0], alert], **spec})


@pytest.mark.parametrize("phase", WAITING)
@pytest.mark.parametrize(
    ("before", "after", "spec", "cause", "expected"),
    [
        (ALERT_ONLY, DOWN, {}, SAME, True),
        (ALERT_ONLY, ALERT_ONLY, {}, OTHER, True),
        (ALERT_ONLY, ALERT_ONLY, {}, SAME, False),
        (ALERT_ONLY, ALERT_ONLY, {}, None, False),
        (ALERT_ONLY, ALERT_ONLY, CRITICAL, SAME, False),
        (ALERT_ONLY, ALERT_ONLY, CLAIM, SAME, True),
        (DEGRADED, DEGRADED, CLAIM, SAME, False),
        (DEGRADED, DOWN, {}, SAME, False),
        (DEGRADED, DOWN, SNOOZE, SAME, True),
        (DOWN, ALERT_ONLY, {}, OTHER, True),
    ],
)
def test_another_alert(phase, before, after, spec, cause, expected):
    board = wait_in(phase, before)
    fire(board, "Errors", **spec)
    assert is_new(board, after, cause) is expected
    if expected:
        assert (board.status.plan, board.incident.current_claim, board.incident.current_snooze) == (None, None, None)


@pytest.mark.parametrize("phase", WAITING)
@pytest.mark.parametrize("cause", [None, Cause.UNKNOWN], ids=["timeout", "unknown"])
def test_a_critical_alert_without_another_cause_keeps_only_a_request_for_approval(phase, cause):
    board = wait_in(phase, ALERT_ONLY)
    fire(board, "Errors", **CRITICAL)
    assert is_new(board, ALERT_ONLY, cause) is (phase is not Phase.AWAITING_APPROVAL)


@pytest.mark.parametrize(("spec", "expected"), [(CRITICAL, False), (CRITICAL | CLAIM, True)])
def test_a_first_cause_for_an_undiagnosed_failure_keeps_its_request_for_approval(spec, expected):
    board = wait_in(Phase.AWAITING_APPROVAL, ALERT_ONLY)
    board.status = board.status.model_copy(update={"hypotheses": board.diagnosed(cause=Cause.UNKNOWN).body.hypotheses})
    fire(board, "Errors", **spec)
    assert is_new(board, ALERT_ONLY, OTHER) is expected


@pytest.mark.parametrize("phase", [*WAITING, Phase.VERIFYING])
@pytest.mark.parametrize(
    ("revision", "is_failing", "expected"),
    [("next", True, True), ("next", False, False), ("fixed", True, False), ("first", True, False)],
)
def test_only_a_users_failing_revision_is_new(phase, revision, is_failing, expected):
    board = wait_in(phase, DOWN)
    assert is_new(board, DOWN, revision=revision, released_at=later(300), is_release_failing=is_failing) is expected


@pytest.mark.parametrize("before", [DEGRADED, DOWN])
def test_losing_the_old_pods_of_a_stalled_release_is_new_once(before):
    assert is_new(wait_in(Phase.AWAITING_APPROVAL, before), DOWN, has_old_pods=True) is (before is DEGRADED)


@pytest.mark.parametrize("after", [DEGRADED, DOWN])
def test_a_rejection_does_not_cover_a_wider_outage(after):
    board = wait_in(Phase.CLOSED, DEGRADED)
    board.status = board.status.model_copy(update={"outcome": Outcome.REJECTED})
    assert is_new(board, after) is (after is DOWN)


@pytest.mark.parametrize(("at", "cause", "expected"), [(500, OTHER, True), (500, SAME, False), (-10, OTHER, False)])
def test_a_stall_after_a_brief_recovery_is_diagnosed(at, cause, expected):
    assert is_new(wait_in(Phase.AWAITING_APPROVAL, DOWN), DOWN, cause, stalled_at=later(at)) is expected


def test_harm_after_a_fix_is_left_to_verification():
    board = wait_in(Phase.VERIFYING, ALERT_ONLY)
    fire(board, "Errors", **CRITICAL)
    assert not is_new(board, DOWN, OTHER, revision="fixed")


@pytest.mark.parametrize("seed", range(10))
def test_alternating_states_and_refiring_alerts_are_one_failure(seed):
    rng = random.Random(seed)
    board = wait_in(rng.choice(WAITING), DOWN)
    timeline = board.status.timeline
    for at in range(100, 3000, 100):
        if rng.random() < 0.5:
            fire(board, "Down", at, **CLAIM)
        assert not is_new(board, rng.choice(list(OutageMode)), at=at)
    assert board.status.timeline == timeline


@pytest.mark.parametrize(("revision", "phase"), [("next", Phase.DIAGNOSING), ("first", Phase.ESCALATED)])
def test_a_failing_release_that_overwrote_the_fix_is_diagnosed_before_it_pages(revision, phase):
    board = wait_in(Phase.VERIFYING, DOWN)
    symptoms = Symptoms(identify(board, DOWN, revision), is_release_failing=True)
    overdue = Verification(started_at=later(-3600), deadline=later(-3000))
    board.status = board.status.model_copy(update={"plan": a_plan(), "verification": overdue})
    failing = Check(name=WORKLOAD_HEALTHY, result=CheckResult.FAIL, message="no pod is ready")
    seen = Observation((failing,), changed_since="helm changed it", failed_permanently=True)
    assert verify(board.view(symptoms=symptoms, observation=seen)).status.phase is phase


@pytest.mark.parametrize(("at", "expected"), [(700, True), (1300, False)])
def test_the_final_check_keeps_the_page_of_a_recent_alert_open(at, expected):
    board = wait_in(Phase.AWAITING_APPROVAL, DOWN)
    paged = board.status.timeline[-1].model_copy(update={"phase": Phase.AWAITING_APPROVAL})
    board.status = board.status.model_copy(update={"timeline": [paged]})
    fire(board, "CrashLooping")
    assert may_still_recur(board.view(now=later(at), is_final_check=True)) is expected


def serve_error_ratio(monkeypatch, levels):
    """Serve a series up to 600 s. ``levels`` maps each time to the value from then on."""
    levels = {-900: 0.0, **levels}
    points = tuple((later(at).timestamp(), levels[max(t for t in levels if t <= at)]) for at in range(-900, 601, 15))
    symptom = Symptom("f2", "orders_total", "", Quantity.ERROR_RATIO, 1, 0.05, 15, 60, points)
    monkeypatch.setattr(alert_series, "_read_series", AsyncMock(return_value=[symptom]))


@pytest.mark.parametrize(("levels", "expected"), [({330: 0.8}, True), ({}, False), ({330: 0.8, 450: 0.1}, False)])
async def test_an_alerts_series_shows_the_lasting_harm_of_a_release(monkeypatch, levels, expected):
    serve_error_ratio(monkeypatch, {0: 0.1, **levels})
    view = Board().view(now=later(600))
    assert bool(await alert_series.describe_harm_since(None, None, view, later(300))) is expected


@pytest.mark.parametrize(
    ("levels", "ready_at", "expected"), [({}, 400, True), ({460: 0}, 400, False), ({}, 570, False)]
)
async def test_a_late_alert_is_new_harm_only_if_recovered_pods_fail_requests(monkeypatch, levels, ready_at, expected):
    serve_error_ratio(monkeypatch, {0: 1.0, **levels})
    board = wait_in(Phase.ESCALATED, DOWN)
    fire(board, "Errors")
    view, known = board.view(now=later(600)), board.status.failure
    assert bool(await alert_series.describe_harm_after_recovery(None, None, view, known, later(ready_at))) is expected


@pytest.mark.parametrize("changed_at", [None, NOW])
async def test_an_alert_that_fires_again_for_recovered_pods_is_new_harm_once(monkeypatch, changed_at):
    serve_error_ratio(monkeypatch, {0: 1.0})
    board = Board()
    fire(board, "Errors")
    known, view = CurrentFailure(identity=identify(board, DOWN), changed_at=changed_at), board.view(now=later(600))
    assert bool(await alert_series.describe_harm_after_recovery(None, None, view, known, later(400))) != bool(
        changed_at
    )
