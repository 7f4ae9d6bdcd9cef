"""`show` always says what a person can do next, or until when it can be left alone."""

from datetime import timedelta
from typing import Any

import pytest

from incident_commander._reporting.summary import summarise
from incident_commander.api import kinds
from incident_commander.api.incident import (
    Check,
    CheckResult,
    Execution,
    Outcome,
    Phase,
    StepOutcome,
    UndoRequest,
    Verification,
)
from incident_commander.api.plan import Plan, PromQLCheck, VerificationPlan
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.system import build_policy
from tests.unit.cli.stage import PLAN, Stage, applied, incident, words
from tests.unit.core.consensus.council import NOW, plan

UNDO = "`ic undo web-crash -n shop` reverts the change"
UNTIL = {"deadline": NOW + timedelta(minutes=10)}


def said(phase: Phase, **status: Any) -> str:
    return summarise(incident(phase, **status), "ic").advice


@pytest.mark.parametrize("phase", Phase)
def test_no_phase_leaves_a_person_without_a_word(phase: Phase) -> None:
    assert said(phase)


def test_a_fix_that_was_only_recommended_comes_with_its_command() -> None:
    back = plan(steps=[PLAN.steps[0].model_copy(update={"parameters": {"toRevision": "3"}})])

    def recommended(of: Plan, outcome: Outcome = Outcome.RECOMMENDED, phase: Phase = Phase.CLOSED) -> str:
        return said(phase, plan=of, outcome=outcome)

    command = "`kubectl rollout undo deployment/web -n shop --to-revision=3`"
    assert recommended(back) == f"Apply the plan manually: {command}."
    assert command in recommended(back, Outcome.EXPIRED, Phase.ESCALATED)
    in_git = back.model_copy(update={"proposal_only": True})
    assert "in git, which `ic proposal web-crash -n shop` prints" in recommended(in_git)


def test_what_is_measured_says_until_when_by_what_and_how_to_take_it_back_now() -> None:
    assert said(Phase.VERIFYING, execution=applied(), **UNTIL) == (
        f"Wait for the result of the verification, which is due by 12:10 UTC. {UNDO} that the operator made."
    )
    query = PromQLCheck(name="errors", query="up", operator="<", threshold="0.01")
    of = plan(verification=VerificationPlan(promql=[query]))
    under_way = incident(Phase.VERIFYING, of=of, verification=Verification(started_at=NOW), **UNTIL)
    page = words(Stage.of(under_way).run("show", "web-crash", columns=200).out)
    assert "whether the workload is healthy, the alert has resolved and errors < 0.01, until 2026-" in page


def test_what_was_measured_to_be_over_does_not_stand_there_as_firing() -> None:
    over = Verification(checks=[Check(name="AlertResolved", result=CheckResult.PASS)])
    ended = incident(Phase.RESOLVED, outcome=Outcome.REMEDIATED, verification=over)
    assert "WebDown (resolved)" in Stage.of(ended).run("show", "web-crash").out


def test_what_is_under_way_can_be_stopped_where_something_would_be_done() -> None:
    stop = "`ic claim web-crash -n shop` stops automatic changes"
    assert said(Phase.VOTING, **UNTIL) == f"No action is needed yet. {stop}."
    assert stop not in said(Phase.VOTING, mode="Observe")
    assert stop not in said(Phase.ROLLING_BACK)


def test_an_undo_is_offered_only_where_something_can_be_undone() -> None:
    for phase in (Phase.RESOLVED, Phase.ESCALATED, Phase.VERIFYING):
        assert UNDO in said(phase, execution=applied())
        assert UNDO not in said(phase, execution=applied(undo_possible=False))
        assert UNDO not in said(phase, execution=Execution())


def test_who_turned_a_plan_down_can_ask_for_another() -> None:
    again = "`ic trigger deployment/web -n shop` requests a new plan"
    assert again in said(Phase.CLOSED, outcome=Outcome.REJECTED)
    assert again not in said(Phase.CLOSED, outcome=Outcome.SELF_HEALED)


def test_after_an_undo_by_a_person_it_says_how_changes_are_allowed_again() -> None:
    undone = incident(Phase.CLOSED, outcome=Outcome.ROLLED_BACK, execution=applied(StepOutcome.UNDONE))
    allowed = "kubectl incident allow deployment/web -n shop"
    assert allowed not in summarise(undone, "ic").advice
    undo = UndoRequest(plan_digest=PLAN.digest, requester="ann")
    by_ann = undone.model_copy(update={"spec": undone.spec.model_copy(update={"undo": undo})})
    assert allowed in summarise(by_ann, "ic").advice


@pytest.mark.parametrize(
    ("phase", "was", "by_now", "told"),
    [
        (Phase.AWAITING_APPROVAL, "Approve", "Auto", "which applies to new plans: this one still needs approval"),
        (Phase.CLOSED, "Observe", "Approve", "; `kubectl incident trigger deployment/web -n shop` requests a new plan"),
        (Phase.CLOSED, "Approve", "Approve", ""),
        (Phase.CLOSED, "Approve", "Observe", ""),
    ],
)
def test_a_policy_that_allows_more_by_now_is_told(phase: Phase, was: str, by_now: str, told: str) -> None:
    where = Stage.of(incident(phase, mode=was, outcome=Outcome.RECOMMENDED if phase.terminal else None))
    where.cluster.put(kinds.REMEDIATION_POLICY, build_policy(Mode(by_now), name="shop").to_json())
    page = words(where.run("show", "web-crash", columns=300).out)
    assert (f"Policy shop is now in mode {by_now}" in page) == bool(told)
    assert told in page
