"""Which symptoms are a different failure."""

import random

import pytest

from incident_commander.api._failure import CurrentFailure, OutageMode
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert, Claim, Outcome, Phase, Snooze
from incident_commander.api.role import Role
from incident_commander.api.statement import Severity
from incident_commander.coordinator._failure.identity import Symptoms, identify_baseline
from incident_commander.coordinator._failure.rule import follow_failure
from tests.unit.coordinator.board import NOW, Board, later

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
        (ALERT_ONLY, ALERT_ONLY, CRITICAL, None, True),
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
