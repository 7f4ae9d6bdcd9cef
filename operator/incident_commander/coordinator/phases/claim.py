"""A person takes an Incident over: plans are shown, and nothing is carried out until it is handed back."""

from __future__ import annotations

from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import Phase
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.api.stored_text import parse_claimant
from incident_commander.coordinator.phases.execution import current_attempt
from incident_commander.coordinator.phases.outcome import ask_again
from incident_commander.coordinator.phases.vote import put_aside
from incident_commander.coordinator.transition import Draft, Transition
from incident_commander.coordinator.view import View
from incident_commander.guards.claim import held_by

_AGREEING = frozenset({Phase.PLANNING, Phase.VOTING, Phase.AWAITING_APPROVAL, Phase.EXECUTING})


def note(view: View) -> Transition | None:
    """Record that somebody took it over, or handed it back; None where that is known.

    It comes before every other decision: what was about to be carried out is put aside by it. What is under way goes
    on: the executor stops before its next write, and the coordinator has undone what is half done then.
    """
    incident, phase = view.incident, view.incident.status.phase
    claim, known = incident.spec.claim, find_condition(incident.status.conditions, ConditionType.CLAIMED)
    claimed = known.message if known is not None and known.status == "True" else ""
    previous = incident.status.claimed_by or parse_claimant(claimed) or "the claimant"
    claimant = claim.by if claim is not None else None
    # Comparing the message too prevents a write loop if an outdated CRD prunes claimedBy.
    if claimed == (held_by(claim)[:1024] if claim is not None else "") or claimant == previous:
        return None
    draft = Draft(incident, view.now).set(claimed_by=claimant)
    if claim is None:
        message = f"{previous} handed it back"  # admission lets nobody else do so
        draft.condition(ConditionType.CLAIMED, False, Reason.RELEASED, message).tell(Reason.RELEASED, message)
        return ask_again(view, draft, Reason.RELEASED, message) if phase is Phase.PLANNING else draft.done(0.0)
    said = held_by(claim)[:1024]
    draft.condition(ConditionType.CLAIMED, True, Reason.CLAIMED, said).tell(Reason.CLAIMED, said)
    begun = phase is Phase.EXECUTING and current_attempt(incident) is not None
    if phase in _AGREEING and not begun:
        draft.condition(ConditionType.CONSENSUS_REACHED, False, Reason.CLAIMED, said)
        if phase is not Phase.PLANNING:
            draft.condition(ConditionType.APPROVED, False, Reason.CLAIMED, said)
            draft.set(phase=Phase.PLANNING, deadline=None, consensus=put_aside(view, said), approval=None, message=said)
    return draft.done(0.0)


def look_on(view: View, draft: Draft, plan: Plan) -> Transition:
    """Show what would be done. It waits without a deadline: whoever took it over is at it."""
    claim, shown = view.incident.spec.claim, view.incident.status.plan
    if shown is None or shown.digest != plan.digest:
        draft.tell(Reason.PLANNED, plan.summary or plan.steps[0].summary)
    message = held_by(claim) if claim is not None else ""
    return draft.set(phase=Phase.PLANNING, deadline=None, message=message[:1024]).done(60.0)
