"""The path from an alert to the Incident's result, with the alternatives that were rejected."""

from collections.abc import Iterator
from typing import Literal, NamedTuple

from incident_commander._reporting.formatting.members import list_members
from incident_commander._reporting.formatting.plans import describe_origin, describe_votes
from incident_commander._reporting.history.attempts import AttemptState, get_attempt_state
from incident_commander._reporting.history.current import list_rejected_plans
from incident_commander._reporting.reports.verdicts import get_verdict
from incident_commander._reporting.views.base import View
from incident_commander.api.certainty import (
    describe_certainty,
)
from incident_commander.api.incident import CheckResult, Incident, Phase, RoundDecision, StepOutcome
from incident_commander.api.outcomes import Tone
from incident_commander.api.phrases import split_camel_case
from incident_commander.api.statement import Decision

Stage = Literal["alert", "hypothesis", "plan", "vote", "approval", "guard", "execution", "verification", "result"]
_TONES: dict[str | None, Tone] = {
    **dict.fromkeys((RoundDecision.CERTIFIED, Decision.APPROVE, CheckResult.PASS), Tone.GOOD),
    **dict.fromkeys((AttemptState.APPLIED, AttemptState.LIFTED), Tone.GOOD),
    **dict.fromkeys((RoundDecision.OPEN, AttemptState.INTENDED, AttemptState.NO_OP, None), Tone.PLAIN),
}


class DecisionNode(View):
    """A node of the decision tree. Parents precede their children."""

    id: str
    parent: str | None
    stage: Stage
    label: str
    detail: str
    tone: Tone
    chosen: bool
    """False for rejected hypotheses, rejected plans and earlier rounds."""


class _Option(NamedTuple):
    stage: Stage
    label: str
    detail: str
    tone: Tone = Tone.PLAIN
    chosen: bool = True


def build_decision_tree(incident: Incident) -> list[DecisionNode]:
    """Build the tree, without redaction. Each node's parent is the last chosen node of an earlier stage."""
    nodes: list[DecisionNode] = []
    for option in (*_iter_planning(incident), *_iter_consent(incident), *_iter_execution(incident)):
        parent = next((node.id for node in reversed(nodes) if node.chosen and node.stage != option.stage), None)
        nodes.append(DecisionNode(id=f"{option.stage}-{len(nodes)}", parent=parent, **option._asdict()))
    return nodes


def _get_tone(result: str | None) -> Tone:
    """Return whether a vote, step or check result is displayed as good, neutral or (by default) bad."""
    return _TONES.get(result, Tone.BAD)


def _iter_planning(incident: Incident) -> Iterator[_Option]:
    """Yield the tree nodes for the alert, the hypotheses, and the chosen and rejected plans."""
    status, plan = incident.status, incident.status.plan
    yield _Option("alert", status.alert or "Incident opened", status.target)
    causes = [hypothesis.cause for hypothesis in status.hypotheses]
    chosen_index = causes.index(plan.cause) if plan is not None and plan.cause in causes else 0
    for index, hypothesis in enumerate(status.hypotheses):
        label = f"{hypothesis.cause} ({describe_certainty(hypothesis)})"
        yield _Option("hypothesis", label, hypothesis.summary, chosen=index == chosen_index)
    if plan is not None:
        yield _Option("plan", describe_origin(plan), "; ".join(step.summary for step in plan.steps))
    for rejected in list_rejected_plans(incident):
        yield _Option("plan", rejected.runbook, rejected.message or rejected.reason, Tone.BAD, chosen=False)


def _iter_consent(incident: Incident) -> Iterator[_Option]:
    """Yield the tree nodes for the agents' voting rounds and the user's approval."""
    status, consensus, approval = incident.status, incident.status.consensus, incident.spec.approval
    for past in consensus.history:
        if past.round != consensus.round:
            detail = f"{past.runbook}: {past.approvals} approved, {past.rejections} rejected"
            yield _Option("vote", f"Round {past.round}: {past.decision}", detail, chosen=False)
    if consensus.members:
        label = f"Round {consensus.round}: {consensus.decision}"
        yield _Option("vote", label, describe_votes(consensus, list_members(incident)), _get_tone(consensus.decision))
    if approval is not None and approval.plan_digest == consensus.plan_digest:
        label = f"{'Approved' if approval.decision == Decision.APPROVE else 'Rejected'} by {approval.approver}"
        yield _Option("approval", label, approval.reason, _get_tone(approval.decision))
    elif status.phase is Phase.AWAITING_APPROVAL:
        yield _Option("approval", "Awaiting approval", "")


def _iter_execution(incident: Incident) -> Iterator[_Option]:
    """Yield the tree nodes for the guards, execution attempts, verification and final result."""
    status = incident.status
    guards, attempts = status.execution.guards, status.execution.attempts
    # An attempt of an earlier round must not appear as the result of the current plan.
    current = next((attempt for attempt in attempts if attempt.round == status.consensus.round), None)
    if denials := [guard for guard in guards if not guard.allowed]:
        yield from (_Option("guard", guard.guard, guard.message, Tone.BAD) for guard in denials)
    elif current is not None and current.outcome is not StepOutcome.REFUSED:
        yield _Option("guard", "All guards passed", "; ".join(guard.message for guard in guards), Tone.GOOD)
    for attempt in attempts:
        state = get_attempt_state(attempt)
        label = f"{describe_origin(attempt)}: {split_camel_case(state)}"
        yield _Option("execution", label, attempt.message, _get_tone(state), chosen=attempt is current)
    if (verification := status.verification) is not None:
        label = f"Verification: {verification.result or 'no result'}"
        is_current = current is not None and verification.attempt_id == current.id
        yield _Option("verification", label, verification.message, _get_tone(verification.result), is_current)
    if status.outcome is not None:
        headline, tone = get_verdict(incident)
        yield _Option("result", headline, "", tone)
