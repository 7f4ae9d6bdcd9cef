"""A step that only the approver can write, or that the Helm runner has referred to one. Pure."""

from incident_commander._fixes.actions.delegated.revert import describe_hazard
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander.api.delegation import NEEDS_APPROVAL


def explain_delegation(write: Write) -> str | None:
    """Say why the operator cannot make the write, and what the write can break."""
    if (delegation := write.step.delegation) is None or delegation.account:
        return None
    if delegation.revert is None:
        return f"only an approver's own Helm can restore everything that {delegation.description} changed"
    hazard = describe_hazard(delegation.revert)
    return f"the operator may not write {delegation.revert.object}" + (f"; {hazard}" if hazard else "")


def explain_referral(derivation: Derivation) -> str | None:
    """Repeat what the Helm runner found in the release, which no voter can read."""
    attempts = derivation.incident.status.execution.attempts if derivation.plan.is_delegated else []
    return next((attempt.message for attempt in reversed(attempts) if attempt.reason == NEEDS_APPROVAL), None)
