"""The operator's metrics for Incident transitions."""

from collections.abc import Mapping, Sequence

from incident_commander._core.ports import Telemetry
from incident_commander._processes.coordinator.transition import Transition
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.history import feed
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import Incident, IncidentStatus, Outcome, Phase, RoundDecision
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Decision

_RECOVERED = frozenset({Outcome.REMEDIATED, Outcome.PREVENTED, Outcome.SELF_HEALED})
_DEFERRAL_REASONS = frozenset({Reason.FREEZE_WINDOW, Reason.HELD_UP})
_DECIDED = {
    RoundDecision.CERTIFIED: Decision.APPROVE,
    RoundDecision.REJECTED: Decision.REJECT,
    RoundDecision.STALE: Decision.REJECT,
}


def count(telemetry: Telemetry, incident: Incident, transition: Transition, view: View) -> None:
    """Update the metrics for a stored transition."""
    roles = {agent.metadata.name: agent.spec.role.value for agent in view.agents}
    for event in feed.derive_events(incident, transition.status, view.now):
        if isinstance(event, feed.RoundDecided):
            _count_round(telemetry, event, [roles.get(agent, "unknown") for agent in transition.silent])
        else:
            _count_event(telemetry, event, incident.severity.value)
    _count_refusals(telemetry, transition, roles)
    _count_deferral(telemetry, incident.status, transition.status, view)


def _count_round(telemetry: Telemetry, ended: feed.RoundDecided, silent: Sequence[str]) -> None:
    """Record a voting round's result and duration, and the agent roles that dissented or did not vote."""
    telemetry.round_decided(ended.decision.value, ended.seconds)
    decided = _DECIDED.get(ended.decision)
    for vote in ended.votes:
        if decided is not None and vote.decision is not decided:
            telemetry.dissented(vote.role, vote.decision.value)
    for role in silent:
        telemetry.dissented(role, "Silent")


def _count_event(telemetry: Telemetry, event: feed.Event, severity: str) -> None:
    match event:
        case feed.PhaseChanged(before, after, seconds):
            if before is Phase.PENDING:
                telemetry.incident_opened(severity)
            if after is Phase.AWAITING_APPROVAL:
                telemetry.approval_requested()
            telemetry.phase_changed(before.value, after.value, seconds)
        case feed.Diagnosed(causes, gaps):
            telemetry.diagnosed(causes, gaps)
        case feed.ApprovalEnded(decision, seconds):
            telemetry.approval_ended(decision, seconds)
        case feed.Measured(result):
            telemetry.verified(result.value)
        case feed.UndoEnded(proven):
            telemetry.undone("Undone" if proven else "Failed")
        case feed.Ended(outcome, cause, seconds, firing_seconds):
            telemetry.incident_ended(outcome.value, severity, cause, seconds)
            if outcome in _RECOVERED:
                telemetry.recovered(outcome.value, firing_seconds)


def _count_refusals(telemetry: Telemetry, transition: Transition, roles: Mapping[str, str]) -> None:
    """Count the invalid statements and missing votes, by agent role."""
    for suspicion in transition.suspicions:
        telemetry.statement_refused(roles.get(suspicion.agent, "unknown"), suspicion.offence.value)
    for agent in transition.silent:
        telemetry.statement_refused(roles.get(agent, "unknown"), "Silent")


def _count_deferral(telemetry: Telemetry, before: IncidentStatus, after: IncidentStatus, view: View) -> None:
    """Count a deferred vote, once for each distinct blocker."""
    current = find_condition(after.conditions, ConditionType.CONSENSUS_REACHED)
    previous = find_condition(before.conditions, ConditionType.CONSENSUS_REACHED)
    proposal = view.proposal
    if current is None or current.reason not in _DEFERRAL_REASONS or proposal is None or proposal.hold is None:
        return
    if previous is None or (previous.reason, previous.message) != (current.reason, current.message):
        telemetry.guard_refused(proposal.hold.guard, proposal.hold.reason, "Waiting")
