"""Phases Executing, Verifying and RollingBack: what becomes of what was done."""

from dataclasses import replace

import pytest

from incident_commander._core.tables.page.facts import POLL_INTERVAL
from incident_commander._facts.workloads.health.course import RolloutProgress
from incident_commander._processes.coordinator.view import TargetState
from incident_commander._processes.notifier.policies import build_default_policy
from incident_commander._processes.notifier.schedule import Rules, list_pending_notifications
from incident_commander._reporting.history.timeline import last_serial
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import (
    AlertStatus,
    Check,
    Outcome,
    Phase,
    StepOutcome,
    UndoRequest,
)
from incident_commander.api.plan import ActionName, Verb
from tests.unit.processes.coordinator.board import BLIND, HEALTHY, SICK, Board, a_plan, a_step, executed, later


class TestActing:
    def executing(self, **policy: object) -> Board:
        board = Board(policy_values=dict(policy))
        board.voting()
        board.step(vote_envelopes=board.ballots(6))
        assert board.status.phase is Phase.EXECUTING
        return board

    def verifying(self) -> Board:
        board = self.executing()
        executed(board, StepOutcome.APPLIED)
        board.step()
        assert board.status.phase is Phase.VERIFYING
        return board

    def asked(self) -> Board:
        """The window is over, all is well, and diagnosis is asked for the cause."""
        board = self.verifying()
        board.step(now=later(300), observation=HEALTHY)
        assert board.status.phase is Phase.VERIFYING
        return board

    def test_a_healthy_workload_whose_cause_is_gone_is_resolved_at_the_end_of_the_window(self) -> None:
        board = self.verifying()
        board.step(now=later(299), observation=HEALTHY)
        assert board.status.phase is Phase.VERIFYING
        board.step(now=later(300), observation=HEALTHY)
        assert board.status.phase is Phase.VERIFYING
        board.step(board.seen_after(), now=later(301), observation=HEALTHY)
        assert (board.status.phase, board.status.outcome) == (Phase.RESOLVED, Outcome.REMEDIATED)
        assert find_condition(board.status.conditions, ConditionType.RESOLVED).status == "True"  # type: ignore[union-attr]

    def test_an_incident_marked_as_predicted_without_a_series_is_prevented(self) -> None:
        board = self.verifying()
        board.spec = board.spec.model_copy(update={"predicted": True})
        board.step(now=later(300), observation=HEALTHY)
        board.step(board.seen_after(), now=later(301), observation=HEALTHY)
        assert board.status.outcome is Outcome.PREVENTED

    def test_after_a_rollback_it_says_what_is_to_be_mended_before_what_is_released_again(self) -> None:
        board = Board()
        board.voting(a_plan("rollback", a_step(ActionName.ROLLBACK_ROLLOUT)))
        board.step(vote_envelopes=board.ballots(6))
        executed(board, StepOutcome.APPLIED)
        board.step()
        board.step(now=later(300), observation=HEALTHY)
        board.step(board.seen_after(), now=later(301), observation=HEALTHY)
        assert board.status.message.endswith("Fix the cause before Deployment/web is released again: it hangs")

    def test_a_cause_that_is_still_there_is_told_to_people_and_what_helped_stays(self) -> None:
        board = self.asked()
        ended = board.step(board.seen_after(90), now=later(301), observation=HEALTHY)
        assert (board.status.phase, board.status.outcome) == (Phase.ESCALATED, Outcome.ESCALATED)
        assert "the cause is still present: it hangs" in board.status.message
        assert [a.reason for a in ended.announcements] == ["CauseRemains"]
        assert find_condition(board.status.conditions, ConditionType.VERIFIED).status == "False"  # type: ignore[union-attr]

    def test_nothing_is_called_mended_that_diagnosis_did_not_look_at(self) -> None:
        board = self.asked()
        old = board.seen_after(attempt="another")
        board.step(old, now=later(419), observation=HEALTHY)
        assert board.status.phase is Phase.VERIFYING
        board.step(old, now=later(420), observation=HEALTHY)
        assert (board.status.phase, board.status.outcome) == (Phase.ESCALATED, Outcome.INCONCLUSIVE)

    def test_a_workload_that_fails_while_the_cause_is_asked_for_has_the_change_undone(self) -> None:
        board = self.asked()
        board.step(board.seen_after(), now=later(301), observation=SICK)
        assert board.status.phase is Phase.ROLLING_BACK

    @pytest.mark.parametrize(("sure", "phase"), [(90, Phase.ROLLING_BACK), (0, Phase.ESCALATED)])
    def test_what_fails_after_it_was_well_is_undone_only_where_the_cause_is_back(self, sure: int, phase: Phase) -> None:
        board = self.verifying()
        board.step(now=later(20), observation=HEALTHY)
        assert board.step(now=later(300), observation=SICK).status.phase is Phase.VERIFYING
        assert board.step(board.seen_after(sure), now=later(301), observation=SICK).status.phase is phase

    def test_to_be_ready_for_a_moment_before_a_crash_is_no_help(self) -> None:
        board = self.verifying()
        board.step(now=later(5), observation=HEALTHY)
        board.step(now=later(20), observation=SICK)
        assert board.step(now=later(300), observation=SICK).status.phase is Phase.ROLLING_BACK

    def test_a_change_that_no_pod_can_get_stays_and_people_are_told_what_it_waits_for(self) -> None:
        board = self.verifying()
        board.step(now=later(100), observation=replace(SICK, failed_permanently=True, progress=RolloutProgress.BLOCKED))
        assert (board.status.phase, board.status.outcome) == (Phase.ESCALATED, Outcome.INCONCLUSIVE)

    def test_a_plan_of_mode_auto_that_meets_mode_approve_is_planned_anew(self) -> None:
        board = self.executing()
        executed(board, StepOutcome.REFUSED, "NotApproved")
        assert board.step().status.phase is Phase.PLANNING

    def test_who_has_made_the_same_change_first_is_told_so_and_it_ends_when_all_is_well(self) -> None:
        board = self.executing()
        executed(board, StepOutcome.NO_OP, "NothingToChange", message="web is so already")
        board.step()
        board.step(board.proposed(a_plan("ask", a_step(ActionName.ESCALATE))))
        assert board.status.message.startswith("web is so already. ")
        over = [alert.model_copy(update={"status": AlertStatus.RESOLVED}) for alert in board.spec.alerts]
        board.spec = board.spec.model_copy(update={"alerts": over})
        assert board.step(now=later(900), observation=HEALTHY).status.phase is Phase.CLOSED

    def test_health_is_shown_meanwhile_whenever_it_turns_and_not_at_every_look(self) -> None:
        board = self.verifying()
        shown = []
        for seconds, seen in ((5, SICK), (20, HEALTHY), (40, HEALTHY), (60, SICK), (75, SICK), (90, HEALTHY)):
            before = board.status
            board.step(now=later(seconds), observation=seen)
            if board.status != before and board.status.verification is not None:
                shown.append((seconds, board.status.verification.checks[0].result.value))
        assert shown == [(20, "Pass"), (60, "Fail"), (90, "Pass")]

    def test_a_target_that_is_gone_after_the_change_is_closed_and_nothing_claimed(self) -> None:
        board = self.verifying()
        board.step(target=TargetState.MISSING)
        assert (board.status.phase, board.status.outcome) == (Phase.CLOSED, Outcome.INCONCLUSIVE)

    @pytest.mark.parametrize(
        ("measured", "phase"),
        [(False, Phase.VERIFYING), (True, Phase.CLOSED)],
        ids=["whether it is gone", "its health"],
    )
    def test_a_target_that_the_plan_was_to_delete_is_not_missed_unless_its_health_is_measured(
        self, measured: bool, phase: Phase
    ) -> None:
        board = self.verifying()
        plan, attempts = board.status.plan, board.status.execution.attempts
        assert plan is not None
        steps = [step.model_copy(update={"verb": Verb.DELETE}) for step in attempts[-1].steps]
        execution = board.status.execution.model_copy(
            update={"attempts": [*attempts[:-1], attempts[-1].model_copy(update={"steps": steps})]}
        )
        verification = plan.verification.model_copy(update={"workload_healthy": measured})
        plan = plan.model_copy(update={"verification": verification})
        board.status = board.status.model_copy(update={"execution": execution, "plan": plan})
        board.step(target=TargetState.MISSING)
        assert board.status.phase is phase

    def test_missing_data_is_inconclusive_and_the_change_stays_for_people_to_judge(self) -> None:
        board = self.verifying()
        board.step(now=later(300), observation=BLIND)
        assert board.status.phase is Phase.VERIFYING
        board.step(now=later(600), observation=BLIND)
        assert (board.status.phase, board.status.outcome) == (Phase.ESCALATED, Outcome.INCONCLUSIVE)
        assert find_condition(board.status.conditions, ConditionType.VERIFIED).status == "Unknown"  # type: ignore[union-attr]

    def test_what_a_person_made_of_the_change_is_neither_taken_back_nor_called_ours(self) -> None:
        """A release, or a larger limit, while the fix is measured."""
        board = self.verifying()
        board.step(now=later(299), observation=replace(SICK, changed_since="helm changed web"))
        assert board.status.phase is Phase.VERIFYING
        board.step(now=later(300), observation=replace(SICK, changed_since="helm changed web"))
        assert board.status.phase is Phase.VERIFYING, "what they made of it may still be starting"
        board.step(now=later(360), observation=replace(HEALTHY, changed_since="helm changed web"))
        assert (board.status.phase, board.status.outcome) == (Phase.CLOSED, Outcome.INCONCLUSIVE)
        assert board.status.message.startswith("helm changed web")

    @pytest.mark.parametrize(("seconds", "for_good"), [(600, False), (30, True)])
    def test_people_are_called_where_what_they_made_of_the_change_is_not_well(
        self, seconds: float, for_good: bool
    ) -> None:
        board = self.verifying()
        seen = replace(SICK, changed_since="helm changed web", failed_permanently=for_good)
        board.step(now=later(seconds), observation=seen)
        assert (board.status.phase, board.status.outcome) == (Phase.ESCALATED, Outcome.ESCALATED)
        assert "0 of 3 ready" in board.status.message

    def test_a_fix_that_does_not_help_is_undone_checked_and_the_next_plan_tried(self) -> None:
        board = self.verifying()
        board.step(now=later(300), observation=SICK)
        assert board.status.phase is Phase.ROLLING_BACK
        executed(board, StepOutcome.UNDONE, "Undone")
        board.step(now=later(301), undo_seen=True)
        assert (board.status.phase, board.status.planning_serial) == (Phase.PLANNING, 2)
        board.step(board.proposed(), now=later(302))
        assert (board.status.phase, board.status.outcome) == (Phase.ESCALATED, Outcome.ROLLED_BACK)

    def test_what_was_carried_out_and_undone_stays_verifiable_when_people_take_over(self) -> None:
        board = self.verifying()
        certified = board.status.plan
        board.step(now=later(300), observation=SICK)
        executed(board, StepOutcome.UNDONE, "Undone")
        board.step(now=later(301), undo_seen=True)
        board.step(board.proposed(a_plan("ask", a_step(ActionName.ESCALATE)), serial=2), now=later(302))
        status = board.status
        assert status.phase is Phase.ESCALATED
        assert status.plan == certified
        assert status.consensus.certificate is not None
        assert status.plan is not None
        assert status.consensus.certificate.plan_digest == status.plan.digest
        assert status.verification is not None
        assert (status.verification.result, status.verification.undo_checked) == ("Fail", "Pass")

    def test_people_take_over_in_one_write_where_the_proposal_puts_them_next(self) -> None:
        board = Board()
        ask = a_plan("ask", a_step(ActionName.ESCALATE))
        plan = board.voting()
        said = board.proposed(plan, ask)
        board.step(vote_envelopes=board.ballots(6))
        executed(board, StepOutcome.APPLIED, runbook="restart")
        board.step()
        board.step(now=later(300), observation=SICK)
        executed(board, StepOutcome.UNDONE, "Undone", runbook="restart")
        ended = board.step(said, now=later(301), undo_seen=True)
        assert (board.status.phase, board.status.outcome) == (Phase.ESCALATED, Outcome.ROLLED_BACK)
        assert board.status.message.startswith("the plan did not help and was undone. Escalate of web")
        assert [a.reason for a in ended.announcements] == ["EscalationPlanned"]
        assert [e.reason for e in board.status.timeline][-2:] == ["Undone", "EscalationPlanned"]

    def test_another_plan_that_changes_something_is_asked_for_anew(self) -> None:
        board = Board(policy_values={"limits": {"maxAttempts": 3}})
        scale, ask = a_plan("scale", a_step()), a_plan("ask", a_step(ActionName.ESCALATE))
        plan = board.voting()
        said = board.proposed(plan, scale, ask)
        board.step(vote_envelopes=board.ballots(6))
        executed(board, StepOutcome.APPLIED, runbook="restart")
        board.step()
        board.step(now=later(300), observation=SICK)
        executed(board, StepOutcome.UNDONE, "Undone", runbook="restart")
        undone = board.step(said, now=later(301), undo_seen=True)
        assert (board.status.phase, board.status.planning_serial) == (Phase.PLANNING, 2)
        assert [a.reason for a in undone.announcements] == ["Undone"]

    def test_people_take_over_from_a_rejected_plan_where_the_proposal_puts_them_next(self) -> None:
        board = Board()
        plans = board.voting(), a_plan("ask", a_step(ActionName.ESCALATE))
        board.step(board.proposed(*plans), vote_envelopes=board.ballots(2, reject=4))
        board.step(board.proposed(*plans))
        board.step(board.proposed(*plans), vote_envelopes=board.ballots(2, reject=4))
        assert (board.status.phase, board.status.outcome) == (Phase.ESCALATED, Outcome.ESCALATED)

    def test_a_plan_that_is_out_of_date_is_made_anew_before_people_are_asked(self) -> None:
        board = Board()
        said = board.proposed(board.voting(), a_plan("ask", a_step(ActionName.ESCALATE)), serial=1)
        board.step(said, vote_envelopes=board.ballots(2, reject=4, reason="PlanStale"))
        assert (board.status.phase, board.status.planning_serial) == (Phase.PLANNING, 2)

    def test_an_undo_that_cannot_be_seen_is_not_believed(self) -> None:
        board = self.verifying()
        board.step(now=later(300), observation=SICK)
        executed(board, StepOutcome.UNDONE, "Undone")
        board.step(now=later(301), undo_seen=False)
        assert board.status.phase is Phase.ESCALATED
        assert find_condition(board.status.conditions, ConditionType.RESOLVED).reason == "UndoFailed"  # type: ignore[union-attr]

    def test_attempts_that_did_nothing_count(self) -> None:
        board = self.executing(limits={"maxAttempts": 1})
        executed(board, StepOutcome.NO_OP, "NothingToChange")
        board.step()
        assert board.status.phase is Phase.ESCALATED

    def test_a_refusal_by_a_guard_ends_with_people(self) -> None:
        board = self.executing()
        executed(board, StepOutcome.REFUSED, "CircuitBreakerTripped")
        board.step()
        assert board.status.phase is Phase.ESCALATED
        assert "CircuitBreakerTripped" in board.status.message

    def test_a_target_that_is_gone_when_the_executor_comes_is_closed_honestly(self) -> None:
        board = self.executing()
        executed(board, StepOutcome.REFUSED, "TargetDeleted")
        board.step(target=TargetState.MISSING)
        assert (board.status.phase, board.status.outcome) == (Phase.CLOSED, Outcome.INCONCLUSIVE)

    def test_a_workload_gets_another_plan_if_only_the_planned_object_is_gone(self) -> None:
        board = self.executing()
        executed(board, StepOutcome.REFUSED, "TargetDeleted")
        board.step(target=TargetState.PRESENT)
        assert board.status.phase is Phase.PLANNING

    def test_an_executor_that_never_answers_is_not_waited_for_for_ever(self) -> None:
        board = self.executing()
        board.step(now=later(600))
        assert board.status.phase is Phase.ESCALATED
        assert "the plan was not applied" in board.status.message

    def test_an_intent_without_an_outcome_is_said_to_be_unknown(self) -> None:
        board = self.executing()
        executed(board, StepOutcome.INTENDED, "", finished_at=None)
        board.step(now=later(600))
        assert "recorded no outcome" in board.status.message

    def test_containment_with_an_escalation_is_not_called_resolved(self) -> None:
        board = Board()
        board.voting(a_plan("contain", a_step(), a_step(ActionName.ESCALATE)))
        board.step(vote_envelopes=board.ballots(6))
        executed(board, StepOutcome.APPLIED)
        board.step()
        board.step(now=later(300), observation=HEALTHY)
        assert (board.status.phase, board.status.outcome) == (Phase.ESCALATED, Outcome.ESCALATED)

    def undo_asked(self) -> Board:
        """Resolved, and then a person wants the change taken back."""
        board = self.asked()
        board.step(board.seen_after(), now=later(301), observation=HEALTHY)
        undo = UndoRequest(plan_digest=board.status.consensus.plan_digest, requester="ann@example.org")
        board.spec = board.spec.model_copy(update={"undo": undo})
        board.step(now=later(400))
        return board

    def test_a_person_can_have_a_resolved_change_taken_back(self) -> None:
        board = self.undo_asked()
        assert board.status.phase is Phase.ROLLING_BACK
        executed(board, StepOutcome.UNDONE, "Undone")
        board.step(now=later(401), undo_seen=True)
        assert (board.status.phase, board.status.outcome) == (Phase.CLOSED, Outcome.ROLLED_BACK)

    def test_an_undo_that_is_refused_leaves_the_outcome_as_it_was(self) -> None:
        board = self.undo_asked()
        executed(board, StepOutcome.UNDO_FAILED, "ChangedSince", message="image is web:3")
        board.step(now=later(401))
        assert (board.status.phase, board.status.outcome) == (Phase.RESOLVED, Outcome.REMEDIATED)
        assert "the undo was refused and the fix remains applied: ChangedSince: image is web:3" in board.status.message
        assert board.step(now=later(402)).status.phase is Phase.RESOLVED, "and it is not tried again"

    def test_an_undo_waits_for_an_executor_that_is_away_and_people_are_told_once(self) -> None:
        board = self.undo_asked()
        before = board.incident
        late = board.step(now=later(700))
        known = board.status.model_copy(update={"delivered": {"pager": last_serial(before.status.timeline)}})
        told = board.incident.model_copy(update={"status": known})
        assert [
            c.event
            for c in list_pending_notifications(Rules((), build_default_policy(["pager"])), told, "pager", later(700))
        ] == ["Escalated"]
        assert [a.reason for a in late.announcements] == ["UndoFailed"]
        for hour in range(1, 48):
            before = board.incident
            again = board.step(now=later(3600 * hour))
            assert again.status == before.status, "nothing is written, so nobody is told again"
            assert again.requeue_seconds == POLL_INTERVAL.total_seconds()
        executed(board, StepOutcome.UNDONE, "Undone")
        board.step(now=later(200_000), undo_seen=True)
        assert (board.status.phase, board.status.outcome) == (Phase.CLOSED, Outcome.ROLLED_BACK)

    def test_a_fix_that_another_client_reverted_is_not_called_useless(self) -> None:
        board, reverted = self.verifying(), Check(name="ChangeInPlace", result="Fail", message="it was reverted")
        board.step(now=later(300), observation=replace(SICK, checks=(reverted, *SICK.checks)))
        entry = board.status.timeline[-1]
        assert (entry.reason, entry.message.partition(":")[0]) == ("UndoStarted", "the fix is not in effect")

    def test_what_the_executor_does_not_take_back_without_a_persons_word_stays_with_people(self) -> None:
        board = self.verifying()
        board.step(now=later(300), observation=SICK)
        executed(board, StepOutcome.APPLIED, "NotTakenBack", message="it stands; kubectl incident undo inc")
        board.step(now=later(9000))
        assert (board.status.phase, board.status.message) == (
            Phase.ESCALATED,
            "the fix did not help (WorkloadHealthy: 0 of 3 ready), but it stands; kubectl incident undo inc",
        )
        undo = UndoRequest(plan_digest=board.status.consensus.plan_digest, requester="ann@example.org")
        board.spec = board.spec.model_copy(update={"undo": undo})
        for seconds in (9001, 9002, 9003):
            board.step(now=later(seconds))
            assert board.status.phase is Phase.ROLLING_BACK
