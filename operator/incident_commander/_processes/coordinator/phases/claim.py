"""Claimed Incidents: plans are shown but not executed until the user releases the claim."""

from incident_commander._fixes.guards.claim import describe_claim
from incident_commander._processes.coordinator.phases.execution import current_attempt
from incident_commander._processes.coordinator.phases.hold import report_blocking_claim
from incident_commander._processes.coordinator.phases.outcome import replan_or_escalate
from incident_commander._processes.coordinator.phases.vote import discard_round
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import Phase
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.api.stored_text import parse_claimant

_SUSPENDABLE_PHASES = frozenset({Phase.PLANNING, Phase.VOTING, Phase.AWAITING_APPROVAL, Phase.EXECUTING})


def record_claim(view: View) -> Transition | None:
    """Record that a user took over or released the Incident. Return None if the status is up to date.

    This runs before every other decision and discards a plan that has not started. A running attempt is stopped by the
    executor before its next write, and the coordinator then requests an undo of the partial change.
    """
    incident, phase = view.incident, view.incident.status.phase
    claim, condition = incident.spec.claim, find_condition(incident.status.conditions, ConditionType.CLAIMED)
    claimed = condition.message if condition is not None and condition.status == "True" else ""
    previous = incident.status.claimed_by or parse_claimant(claimed) or "the claimant"
    claimant = claim.by if claim is not None else None
    # Comparing the message too prevents a write loop if an outdated CRD prunes claimedBy.
    is_recorded = claimed == (describe_claim(claim)[:1024] if claim is not None else "") or claimant == previous
    draft, failure = Draft(incident, view.now).set(claimed_by=claimant), incident.status.failure
    if failure is not None and failure.earlier_claim is not None and incident.current_claim is not None:
        draft.set(failure=failure.model_copy(update={"earlier_claim": None}))  # It was renewed for this failure.
    elif is_recorded:
        return None
    if claim is None:
        message = f"{previous} released the claim"  # Admission control allows only the claimant to release it.
        draft.condition(ConditionType.CLAIMED, False, Reason.RELEASED, message).record(Reason.RELEASED, message)
        return (
            replan_or_escalate(view, draft, Reason.RELEASED, message) if phase is Phase.PLANNING else draft.build(0.0)
        )
    claim_message = describe_claim(claim)[:1024]
    draft.condition(ConditionType.CLAIMED, True, Reason.CLAIMED, claim_message).record(Reason.CLAIMED, claim_message)
    begun = phase is Phase.EXECUTING and current_attempt(incident) is not None
    if phase in _SUSPENDABLE_PHASES and not begun:
        draft.condition(ConditionType.CONSENSUS_REACHED, False, Reason.CLAIMED, claim_message)
        if phase is not Phase.PLANNING:
            draft.condition(ConditionType.APPROVED, False, Reason.CLAIMED, claim_message)
            draft.set(
                phase=Phase.PLANNING,
                deadline=None,
                consensus=discard_round(view, claim_message),
                approval=None,
                message=claim_message,
            )
    return draft.build(0.0)


def wait_for_release(view: View, draft: Draft, plan: Plan) -> Transition:
    """Show the plan without executing it, and wait without a deadline for the claim to be released."""
    claim, shown = view.incident.spec.claim, view.incident.status.plan
    if claim is not None and view.incident.current_claim is None:
        change = f"the failure has changed since {claim.by} claimed this Incident"
        report_blocking_claim(draft, f"{change}; release the claim to allow a fix")
    elif shown is None or shown.digest != plan.digest:
        draft.record(Reason.PLANNED, plan.summary or plan.steps[0].summary)
    message = describe_claim(claim) if claim is not None else ""
    return draft.set(phase=Phase.PLANNING, deadline=None, message=message[:1024]).build(60.0)
