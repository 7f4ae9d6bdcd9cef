"""What claiming or releasing an Incident does in each phase."""

from __future__ import annotations

from incident_commander.api.incident import Incident, Phase, StepOutcome


def describe_claim_effect(incident: Incident) -> str:
    """Describe what happens to work in progress when a user claims the Incident."""
    status = incident.status
    if status.phase is Phase.ESCALATED:
        return "Other responders can now see that you are handling it."
    if any(attempt.outcome is StepOutcome.INTENDED for attempt in status.execution.attempts[-1:]):
        return "The fix in progress stops before its next write, and partial changes are undone."
    if status.phase is Phase.VERIFYING:
        return "The applied fix stays in place, and verification continues."
    if status.phase is Phase.ROLLING_BACK:
        return "An undo that was requested or has started will finish; otherwise the fix stays in place."
    return "The operator continues to diagnose and propose fixes, but changes nothing."


def describe_release_effect(incident: Incident) -> str:
    """Describe what the operator does after a user releases the Incident."""
    match incident.status.phase:
        case Phase.ESCALATED:
            return "It remains escalated and still needs manual action."
        case Phase.RESOLVED | Phase.CLOSED:
            return f"It has ended: {incident.status.outcome}."
        case Phase.VERIFYING:
            return "Verification continues, and the fix is undone if it fails."
        case Phase.ROLLING_BACK:
            return "The undo in progress continues."
        case Phase.EXECUTING:
            return "The fix in progress is either finished and verified, or undone."
        case Phase.PENDING | Phase.DIAGNOSING:
            return "The operator continues the diagnosis and acts as the policy allows."
    return "The operator requests a new plan and acts as the policy allows."
