"""Somebody has taken the Incident over: plans are shown, and what is not begun is put aside until it is handed back."""

from datetime import timedelta
from typing import Any

import pytest

from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import (
    Alert,
    AlertStatus,
    Claim,
    Outcome,
    Phase,
    StepOutcome,
    UndoRequest,
)
from incident_commander.api.policy import Mode
from tests.unit.processes.coordinator.board import HEALTHY, NOW, SICK, Board, a_plan, executed, later, shown

MODES = [Mode.AUTO, Mode.APPROVE]


def claim(board: Board, by: str | None = "ann") -> None:
    held = Claim(by=by, at=NOW) if by is not None else None
    board.spec = board.spec.model_copy(update={"claim": held})


def reasons(board: Board) -> list[str]:
    return [entry.reason for entry in board.status.timeline]


def proposing(board: Board, **values: Any) -> None:
    board.step(board.diagnosed(), board.proposed(a_plan()), **values)


class TestBeforeAnythingIsDone:
    @pytest.mark.parametrize("mode", MODES)
    def test_a_plan_is_shown_and_waits_without_a_deadline(self, mode: Mode) -> None:
        board = Board(mode=mode)
        claim(board)
        board.step()
        assert board.status.phase is Phase.PENDING
        board.step()
        proposing(board)
        assert (board.status.phase, board.status.plan) == (Phase.PLANNING, shown(a_plan()))
        assert board.status.message.startswith("ann has claimed this Incident")
        assert board.status.timeline[-1].message == "restart web"
        before = board.status
        proposing(board, now=later(7 * 24 * 3600))
        assert board.status == before

    @pytest.mark.parametrize("approvals", [0, 6])
    @pytest.mark.parametrize("mode", MODES)
    def test_what_is_voted_on_or_agreed_is_put_aside(self, mode: Mode, approvals: int) -> None:
        board = Board(mode=mode)
        board.voting()
        if approvals:
            board.step(vote_envelopes=board.ballots(approvals), now=later(1))
            assert board.status.phase in (Phase.EXECUTING, Phase.AWAITING_APPROVAL)
        claim(board)
        board.step(now=later(2))
        assert (board.status.phase, board.status.plan) == (Phase.PLANNING, shown(a_plan()))
        assert board.status.consensus.certificate is None
        assert [past.decision for past in board.status.consensus.history] == ["Outdated"]
        proposing(board, now=later(3))
        assert board.status.phase is Phase.PLANNING

    def test_handed_back_a_new_plan_is_asked_for_and_put_to_the_vote(self) -> None:
        board = Board()
        board.voting()
        claim(board)
        board.step()
        claim(board, None)
        board.step(now=later(3600))
        assert (board.status.phase, board.status.planning_serial) == (Phase.PLANNING, 2)
        assert board.status.deadline is not None
        assert board.status.deadline > later(3600)
        proposing(board, now=later(3601))
        assert (board.status.phase, board.status.consensus.round) == (Phase.VOTING, 2)
        assert "TakenOver" in reasons(board)
        assert "HandedBack" in reasons(board)
        assert [e.message for e in board.status.timeline if e.reason == "HandedBack"] == ["ann released the claim"]

    @pytest.mark.parametrize("acted", [False, True])
    def test_it_ends_once_the_person_has_mended_it(self, acted: bool) -> None:
        board = Board()
        board.voting()
        if acted:
            executed(board, StepOutcome.UNDONE, "Undone")
            board.status = board.status.model_copy(update={"phase": Phase.PLANNING})
        claim(board)
        board.step()
        over = Alert(
            fingerprint="f1",
            status=AlertStatus.RESOLVED,
            labels={"alertname": "Down"},
            starts_at=NOW,
            ends_at=NOW + timedelta(minutes=5),
        )
        board.spec = board.spec.model_copy(update={"alerts": [over]})
        board.step(now=later(600), observation=HEALTHY)
        assert (board.status.phase, board.status.outcome) == (Phase.CLOSED, Outcome.SELF_HEALED)


class TestWhatIsUnderWay:
    def test_is_followed(self) -> None:
        board = Board()
        board.voting()
        board.step(vote_envelopes=board.ballots(6), now=later(1))
        executed(board, StepOutcome.INTENDED)
        claim(board)
        board.step(now=later(2))
        assert board.status.phase is Phase.EXECUTING
        executed(board, StepOutcome.APPLIED)
        board.step(now=later(3))
        assert board.status.phase is Phase.VERIFYING

    def test_is_undone_where_it_is_half_done(self) -> None:
        board = Board()
        board.voting()
        board.step(vote_envelopes=board.ballots(6), now=later(1))
        executed(board, StepOutcome.FAILED, "PartlyApplied")
        claim(board)
        board.step(now=later(2))
        board.step(now=later(2))
        assert board.status.phase is Phase.ROLLING_BACK

    def test_is_left_in_place_where_it_does_not_help_and_people_know(self) -> None:
        board = self.measured()
        claim(board)
        board.step(now=later(10), observation=SICK)
        board.step(now=later(3600), observation=SICK)
        assert (board.status.phase, board.status.outcome) == (Phase.ESCALATED, Outcome.ESCALATED)
        assert "the fix did not help" in board.status.message
        assert "kubectl incident undo inc" in board.status.message

    def test_is_undone_where_a_person_asks_for_it(self) -> None:
        board = self.measured()
        claim(board)
        board.step(now=later(10), observation=SICK)
        undo = UndoRequest(plan_digest=board.status.consensus.plan_digest, requester="ann")
        board.spec = board.spec.model_copy(update={"undo": undo})
        board.step(now=later(11), observation=SICK)
        assert board.status.phase is Phase.ROLLING_BACK

    @staticmethod
    def measured() -> Board:
        board = Board()
        board.voting()
        board.step(vote_envelopes=board.ballots(6), now=later(1))
        executed(board, StepOutcome.APPLIED)
        board.step(now=later(2))
        assert board.status.phase is Phase.VERIFYING
        return board


def test_who_takes_over_from_another_is_on_record() -> None:
    board = Board()
    claim(board)
    board.step()
    claim(board, "bob")
    board.step()
    known = find_condition(board.status.conditions, ConditionType.CLAIMED)
    assert known is not None
    assert (known.status, known.message.split()[0]) == ("True", "bob")
    assert reasons(board) == ["TakenOver", "TakenOver"]


def test_what_was_handed_to_people_tells_who_sees_to_it() -> None:
    board = Board()
    board.step()
    board.step(now=later(3600))
    board.step(now=later(7200))
    assert board.status.phase is Phase.ESCALATED
    claim(board)
    board.step(now=later(7300))
    assert (board.status.phase, reasons(board)[-1]) == (Phase.ESCALATED, "TakenOver")
