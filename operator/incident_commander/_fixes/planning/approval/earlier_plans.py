"""Keep a fix that was undone or withdrawn from returning unasked as another plan. Pure."""

from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.writes import find_source
from incident_commander.api.incident import StepOutcome
from incident_commander.api.reasons import Reason


def explain_undone_revert(derivation: Derivation) -> str | None:
    """Name an object that the plan reverts, and whose fields an undone attempt of this Incident also wrote."""
    undone = {
        (str(record.target), operation.path)
        for attempt in derivation.incident.status.execution.attempts
        for record in attempt.steps
        if record.outcome is StepOutcome.UNDONE
        for operation in record.operations
    }
    for step in filter(find_source, derivation.plan.steps):
        if any((str(step.target), operation.path) in undone for operation in step.operations):
            return f"an earlier fix changed the same fields of {step.target}, and was undone"
    return None


def explain_withdrawn_request(derivation: Derivation) -> str | None:
    """Return a reason if a request of this Incident went stale. Its page has woken a user, who should decide."""
    status = derivation.incident.status
    reasons = [entry.reason for entry in status.timeline if entry.at >= (status.started_at or entry.at)]
    if Reason.APPROVAL_REQUIRED in reasons and Reason.PLAN_STALE in reasons[reasons.index(Reason.APPROVAL_REQUIRED) :]:
        return "this plan replaces one that needed approval, and the evidence has changed since"
    return None
