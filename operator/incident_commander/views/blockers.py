"""The reasons why an Incident's fixes were not applied."""

from __future__ import annotations

from incident_commander.api.incident import Incident, StepOutcome
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Decision, RejectedPlan
from incident_commander.api.stored_text import parse_rejected_plans


def list_rejected_plans(incident: Incident) -> list[RejectedPlan]:
    """Return the Runbooks that matched the cause but were rejected in the latest planning round."""
    status = incident.status
    if status.rejected_plans is not None:
        return status.rejected_plans
    messages = [entry.message for entry in status.timeline if entry.reason in (Reason.DECLINED, Reason.NO_PLAN)]
    return parse_rejected_plans(messages[-1] if messages else status.message)


def list_blocking_reasons(incident: Incident) -> set[str]:
    """Return the CamelCase reasons with which the planner, a voter or the executor refused a fix."""
    status = incident.status
    return {
        *(plan.reason for plan in list_rejected_plans(incident)),
        *(vote.reason for vote in status.consensus.votes if vote.decision is Decision.REJECT),
        *(guard.reason for guard in status.execution.guards if not guard.allowed),
        *(attempt.reason for attempt in status.execution.attempts if attempt.outcome is StepOutcome.REFUSED),
    }
