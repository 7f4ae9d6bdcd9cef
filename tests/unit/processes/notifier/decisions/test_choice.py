"""A press becomes the field that is to be written, once; what is decided, too late or about another plan is told."""

from datetime import timedelta
from typing import Any

import pytest

from incident_commander._core.ports import Press
from incident_commander._processes.notifier.decisions.choice import build_request, describe_refusal
from incident_commander._processes.user_requests.errors import DecisionRefused
from incident_commander._processes.user_requests.rules import DEFAULT_SNOOZE, evaluate_decision
from incident_commander.api.incident import Approval, Claim, Incident, Outcome, Phase, Snooze, StepOutcome, UndoRequest
from tests.unit.cli.stage import PLAN, applied, incident
from tests.unit.core.consensus.council import NOW

OTHER = "sha256:" + "1" * 64


def press(decision: str, digest: str = PLAN.digest) -> Press:
    return Press("slack", "T1/U1", "ann", decision, "shop", "web-crash", digest)


def choose(incident, pressed, user, now):
    """Return the change for a button press, or the reply that refuses it."""
    try:
        return evaluate_decision(incident, build_request(pressed, user), now)
    except DecisionRefused as refusal:
        return describe_refusal(refusal, incident)


def found(phase: Phase = Phase.AWAITING_APPROVAL, status: dict[str, Any] | None = None, **spec: Any) -> Incident:
    it = incident(phase, **(status or {}))
    return it.model_copy(update={"spec": it.spec.model_copy(update=spec)})


STANDING = found(Phase.RESOLVED, {"execution": applied(), "outcome": Outcome.REMEDIATED})
UNTIL = NOW + DEFAULT_SNOOZE
HELD = Claim(by="ann", at=NOW)


def write(value: Any) -> Any:
    return None if value is None else value.to_json()


@pytest.mark.parametrize(
    ("decision", "incident", "field", "value"),
    [
        (
            "Approve",
            found(),
            "approval",
            Approval(plan_digest=PLAN.digest, decision="Approve", approver="ann", reason="by a button in slack"),
        ),
        (
            "Reject",
            found(),
            "approval",
            Approval(plan_digest=PLAN.digest, decision="Reject", approver="ann", reason="by a button in slack"),
        ),
        (
            "Undo",
            STANDING,
            "undo",
            UndoRequest(plan_digest=PLAN.digest, requester="ann", reason="by a button in slack"),
        ),
        ("Claim", found(), "claim", HELD),
        ("Claim", found(Phase.ESCALATED), "claim", HELD),
        ("Release", found(claim=HELD), "claim", None),
        ("Snooze", found(), "snooze", Snooze(by="ann", until=UNTIL)),
        ("Snooze", found(snooze=Snooze(by="bob", until=NOW)), "snooze", Snooze(by="ann", until=UNTIL)),
    ],
)
def test_what_can_be_decided_is_written_in_the_name_of_who_pressed(
    decision: str, incident: Incident, field: str, value: Any
) -> None:
    made = choose(incident, press(decision), "ann", NOW)
    assert not isinstance(made, str), made
    assert (made.field, write(made.value)) == (field, write(value))
    again = found(incident.status.phase, {"execution": incident.status.execution}, **{field: value})
    told = choose(again, press(decision), "ann", NOW + timedelta(seconds=1))
    assert isinstance(told, str), "a second press writes nothing"
    assert "already" in told


BOBS = Approval(plan_digest=PLAN.digest, decision="Reject", approver="bob")


@pytest.mark.parametrize(
    ("made", "incident", "said"),
    [
        (press("Approve", OTHER), found(), "the plan has changed"),
        (press("Reject", OTHER), found(), "the plan has changed"),
        (press("Undo", OTHER), STANDING, "the plan has changed"),
        (press("Approve"), found(approval=BOBS), "bob already decided: Reject"),
        (press("Approve"), found(claim=Claim(by="bob", at=NOW)), "claimed by bob"),
        (press("Approve"), found(Phase.VOTING), "in phase Voting"),
        (press("Undo"), found(Phase.CLOSED, {"execution": applied(StepOutcome.UNDONE)}), "ended as Undone"),
        (press("Undo"), found(Phase.RESOLVED, {"execution": applied(undo_possible=False)}), "manually"),
        (press("Claim"), found(claim=Claim(by="bob", at=NOW)), "claimed by bob"),
        (press("Claim"), STANDING, "has ended: Remediated"),
        (press("Release"), found(claim=Claim(by="bob", at=NOW)), "claimed by bob, not you"),
        (press("Explode"), found(), "another version"),
    ],
)
def test_what_cannot_is_told_with_the_reason(made: Press, incident: Incident, said: str) -> None:
    told = choose(incident, made, "ann", NOW)
    assert isinstance(told, str)
    assert said in told


def test_a_yes_after_the_time_to_decide_is_none() -> None:
    told = choose(found(), press("Approve"), "ann", NOW + timedelta(hours=1))
    assert "approval request expired" in str(told)


def test_a_plan_that_was_changed_after_the_vote_is_not_approved() -> None:
    forged = PLAN.model_copy(update={"issued_at": NOW - timedelta(days=1)})
    told = choose(found(status={"plan": forged}), press("Approve"), "ann", NOW)
    assert isinstance(told, str)
    assert "modified after the vote" in told
