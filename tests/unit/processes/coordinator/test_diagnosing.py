"""Phases Pending, Diagnosing and Planning: what an Incident needs until its first round."""

import pytest

from incident_commander._cli.render.incident import without_repeats
from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.tables.page.facts import POLL_INTERVAL
from incident_commander.api.agent import Offence
from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import (
    Outcome,
    Phase,
)
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Mode
from tests.unit.processes.coordinator.board import Board, a_plan, a_step, later


class TestDiagnosing:
    def test_diagnosis_and_plan_are_recorded_in_one_write(self) -> None:
        board = Board()
        board.voting()
        assert board.status.cause == "AppNotAnswering"
        assert [c.type for c in board.status.conditions if c.status == "True"] == ["Diagnosed", "Planned"]
        assert (board.status.consensus.quorum, board.status.votes) == (4, "0/6")

    def test_an_alert_that_nobody_measured_gets_no_plan_for_whatever_else_is_ill(self) -> None:
        board = Board()
        blind = [one.model_copy(update={"annotations": {"grafana_state_reason": "Error"}}) for one in board.spec.alerts]
        board.spec = board.spec.model_copy(update={"alerts": blind, "target_ref": None})
        board.step()
        status = board.step(board.diagnosed(), board.proposed(a_plan())).status
        assert (status.phase, status.plan) == (Phase.ESCALATED, None)
        assert "check the data source. Possibly related: it hangs" in status.message

    def test_whoever_decides_about_the_plan_reads_why_and_the_timeline_says_it_once(self) -> None:
        board = Board()
        board.voting()
        why, plan = board.status.hypotheses[0].summary, board.status.plan
        assert plan is not None
        assert plan.summary == f"{why} → restart web"
        assert [why in entry.message for entry in board.status.timeline[1:]] == [True, False, False, False]

    def test_the_mode_stands_there_from_the_beginning_also_where_no_policy_matches(self) -> None:
        board, without = Board(mode=Mode.APPROVE), Board(mode=None)
        for one in (board, without):
            one.step()
            assert one.status.phase is Phase.DIAGNOSING
        assert (board.status.mode, board.status.policy) == ("Approve", "shop")
        assert (without.status.mode, without.status.policy) == ("Observe", "")

    def test_a_silent_diagnosis_ends_with_people(self) -> None:
        board = Board()
        board.step()
        waiting = board.step(now=later(30))
        assert waiting.requeue_seconds == 30
        assert board.step(now=later(60)).requeue_seconds == POLL_INTERVAL.total_seconds()
        assert (board.status.phase, board.status.message) == (
            Phase.DIAGNOSING,
            "waiting for the diagnosis agent to start",
        )
        board.step(now=later(120))
        assert (board.status.phase, board.status.outcome) == (Phase.ESCALATED, Outcome.ESCALATED)
        assert "no valid diagnosis within 120 s" in board.status.message
        assert "diagnosis agent did not respond" in board.status.message

    def test_a_diagnosis_agent_that_starts_late_is_heard(self) -> None:
        board = Board()
        board.step()
        board.step(now=later(60))
        board.step(board.diagnosed(), board.proposed(a_plan()), now=later(90))
        assert board.status.phase is Phase.VOTING

    def test_a_plan_has_its_time_from_the_diagnosis_on_however_late_that_came(self) -> None:
        board = Board()
        board.step()
        diagnosed = board.diagnosed(at=later(55))
        assert board.step(diagnosed, now=later(55)).requeue_seconds == POLL_INTERVAL.total_seconds()
        assert board.step(diagnosed, now=later(110)).requeue_seconds == 5
        board.step(diagnosed, now=later(115))
        assert board.status.proposer == "verification"
        board.step(diagnosed, now=later(175))
        assert board.status.phase is Phase.ESCALATED
        assert "no valid proposal within 60 s" in board.status.message

    def test_who_diagnoses_again_and_again_puts_off_nothing(self) -> None:
        board = Board()
        board.step()
        board.step(board.diagnosed(at=later(119)), now=later(119))
        assert board.status.phase is Phase.DIAGNOSING
        board.step(board.diagnosed(at=later(120)), now=later(120))
        assert board.status.proposer == "verification"
        board.step(board.diagnosed(at=later(240)), now=later(240))
        assert board.status.outcome is Outcome.ESCALATED

    def test_an_early_diagnosis_gives_the_plan_no_less_than_the_rest_of_its_own_time(self) -> None:
        board = Board()
        board.step()
        assert board.step(board.diagnosed(), now=later(40)).requeue_seconds == 20
        assert board.status.phase is Phase.DIAGNOSING

    @pytest.mark.parametrize(("confidence", "cause"), [(49, Cause.CRASH_LOOP), (95, Cause.UNKNOWN)])
    def test_an_unknown_cause_is_never_acted_upon(self, confidence: int, cause: Cause) -> None:
        board = Board()
        board.step()
        said = (board.diagnosed(confidence, cause), board.proposed(a_plan()))
        assert board.step(*said).status.phase is Phase.DIAGNOSING
        board.step(*said, now=later(60))
        assert board.status.phase is Phase.ESCALATED
        assert board.status.hypotheses[0].confidence == confidence

    def test_half_a_suspicion_is_acted_upon_where_a_plan_says_that_little_is_at_stake(self) -> None:
        board = Board()
        board.step()
        assert board.step(board.diagnosed(55)).status.phase is Phase.DIAGNOSING
        board.step(board.diagnosed(55), board.proposed(a_plan()))
        assert board.status.phase is Phase.VOTING

    def test_and_nobody_is_asked_about_it_before_the_time_for_a_better_diagnosis_is_over(self) -> None:
        board = Board()
        board.step()
        ask = a_plan("ask", a_step(ActionName.ESCALATE))
        board.step(board.diagnosed(55), board.proposed(ask))
        assert board.status.phase is Phase.DIAGNOSING

    def test_a_proposal_for_an_earlier_request_does_not_count(self) -> None:
        board = Board()
        board.step()
        board.step(board.diagnosed(), board.proposed(a_plan(), serial=2))
        assert board.status.phase is Phase.DIAGNOSING

    def test_a_plan_of_another_incident_or_with_a_wrong_digest_is_not_taken(self) -> None:
        board = Board()
        board.step()
        foreign = a_plan().model_copy(update={"incident_uid": "u-other"})
        board.step(board.diagnosed(), board.proposed(foreign, a_plan().model_copy(update={"runbook": "other"})))
        assert board.status.phase is Phase.ESCALATED

    def test_escalation_needs_no_votes(self) -> None:
        board = Board()
        board.step()
        board.step(board.diagnosed(), board.proposed(a_plan("ask", a_step(ActionName.ESCALATE))))
        assert (board.status.phase, board.status.consensus.round) == (Phase.ESCALATED, 0)

    def test_advice_follows_the_diagnosis_rather_than_another_causes_runbook(self) -> None:
        board = Board()
        board.step()
        step = a_step(ActionName.ESCALATE).model_copy(update={"summary": "push the image"})
        plan = with_digest(a_plan("ask", step).model_copy(update={"cause": Cause.IMAGE_NOT_FOUND}))
        board.step(board.diagnosed(), board.proposed(plan))
        assert "push the image" not in board.status.message
        assert "deadlock" in board.status.message

    def test_a_gitops_target_ends_as_a_recommendation(self) -> None:
        board = Board()
        board.step()
        plan = a_plan(proposal_only=True, proposal_reason="owned by Argo CD application shop")
        board.step(board.diagnosed(), board.proposed(plan))
        assert (board.status.phase, board.status.outcome) == (Phase.CLOSED, Outcome.RECOMMENDED)
        assert "Argo CD" in board.status.message
        assert without_repeats(board.status.message, board.incident) == ""
        assert without_repeats("closed by ann", board.incident) == "closed by ann"

    def test_fewer_than_four_agents_never_decide(self) -> None:
        board = Board()
        board.step()
        board.step(board.diagnosed(), board.proposed(a_plan()), agents=board.agents[:3])
        assert board.status.phase is Phase.ESCALATED
        assert find_condition(board.status.conditions, ConditionType.CONSENSUS_REACHED).reason == "TooFewAgents"  # type: ignore[union-attr]

    def test_a_proposal_outside_of_the_catalogue_quarantines_its_author(self) -> None:
        from incident_commander._core.consensus.envelope import sign

        board = Board()
        board.step()
        proposal = board.proposed(a_plan())
        transition = board.step(
            board.diagnosed(),
            proposal,
            catalogue_mismatches=("the write is not what RestartRollout yields",),
            proposal_envelope=sign(proposal, board.keys["resolution"]),
        )
        assert [(a, q.offence) for a, q in transition.quarantines] == [("resolution", Offence.OUTSIDE_CATALOGUE)]
        assert (board.status.proposer, board.status.plan) == ("verification", None)


class TestAnUnknownCause:
    def test_is_told_once(self) -> None:
        board = Board()
        board.step()
        board.step(board.diagnosed(20, Cause.UNKNOWN), now=later(60))
        assert board.status.phase is Phase.ESCALATED
        assert [entry.reason for entry in board.status.timeline].count("CauseUnknown") == 1
