"""What comes back while people have it is looked into, and told only when there is something new."""

from datetime import timedelta

import pytest

from incident_commander._processes.coordinator.view import TargetState
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert, AlertStatus, Outcome, Phase, TimelineEntry
from tests.unit.processes.coordinator.board import HEALTHY, NOW, Board, later


def ended(phase: Phase, outcome: Outcome) -> Board:
    """With people, for a cause that is known; its alert has come back since."""
    board = Board()
    board.step()
    cause = board.diagnosed().body.hypotheses  # type: ignore[union-attr]
    end = TimelineEntry(at=NOW, actor="x", reason="Escalated", message="it hangs", phase=phase, outcome=outcome)
    known = {"phase": phase, "outcome": outcome, "hypotheses": cause, "timeline": [end], "finished_at": later(10)}
    board.status = board.status.model_copy(update=known)
    fires(board, at=60)
    return board


def fires(board: Board, at: float) -> None:
    firing = Alert(fingerprint="f1", status=AlertStatus.FIRING, labels={"alertname": "Down"}, starts_at=later(at))
    board.spec = board.spec.model_copy(update={"alerts": [firing]})


@pytest.mark.parametrize(
    ("phase", "outcome"), [(Phase.ESCALATED, Outcome.ESCALATED), (Phase.CLOSED, Outcome.RECOMMENDED)]
)
def test_the_same_cause_ends_it_as_people_know_it_and_another_one_goes_on(phase: Phase, outcome: Outcome) -> None:
    for cause, same in ((Cause.APP_NOT_ANSWERING, True), (Cause.MEMORY_LEAK, False)):
        board = ended(phase, outcome)
        before = board.status.timeline
        assert board.step(now=later(61)).status.phase is Phase.DIAGNOSING
        board.step(board.diagnosed(cause=cause), board.proposed(), now=later(63))
        assert (board.status.timeline == before) is same
        assert ((board.status.phase, board.status.outcome) == (phase, outcome)) is (same or phase is Phase.ESCALATED)


def test_that_the_cause_is_still_unknown_is_not_told_again() -> None:
    board = ended(Phase.ESCALATED, Outcome.ESCALATED)
    unknown = board.diagnosed(10, Cause.UNKNOWN)
    board.status = board.status.model_copy(update={"hypotheses": unknown.body.hypotheses})  # type: ignore[union-attr]
    before = board.status.timeline
    board.step(now=later(61))
    board.step(unknown, now=later(130))
    assert (board.status.phase, board.status.timeline) == (Phase.ESCALATED, before)


def test_what_has_fired_on_since_before_the_end_is_what_people_were_told() -> None:
    board = ended(Phase.ESCALATED, Outcome.ESCALATED)
    fires(board, at=5)
    assert board.step(now=later(61), target=TargetState.PRESENT).status.phase is Phase.ESCALATED


def test_it_is_called_well_only_after_ten_quiet_minutes() -> None:
    board = ended(Phase.ESCALATED, Outcome.ESCALATED)
    over = board.spec.alerts[0].model_copy(update={"status": AlertStatus.RESOLVED, "ends_at": later(90)})
    board.spec = board.spec.model_copy(update={"alerts": [over]})
    waits = board.step(now=later(100), observation=HEALTHY)
    assert (waits.status.phase, waits.requeue_seconds) == (Phase.ESCALATED, 590)
    board.step(now=later(90) + timedelta(minutes=10), observation=HEALTHY)
    assert board.status.outcome is Outcome.SELF_HEALED
