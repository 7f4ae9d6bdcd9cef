"""An Incident's earlier fixes and conclusions, as context for the model. Pure."""

from __future__ import annotations

from typing import Any

from incident_agents.investigation.scope import format_moment
from incident_commander.api.incident import Incident, Phase, StepRecord
from incident_commander.api.investigation import Investigation
from incident_commander.history.words.differences import list_changes
from incident_commander.history.words.plans import describe_changes, describe_step


def build_briefing(incident: Incident | None) -> dict[str, Any]:
    """Return the unredacted entries of the first message, without empty ones."""
    if incident is None:
        return {}
    status = incident.status
    plan = status.plan if status.phase is Phase.AWAITING_APPROVAL else None
    briefing = {
        "earlierFixes": list_rule_fixes(incident),
        "earlierInvestigation": status.investigation and _describe_investigation(status.investigation),
        "pendingPlan": plan and {"steps": list(map(describe_step, plan.steps)), "doubt": plan.approval_reason},
    }
    return {key: value for key, value in briefing.items() if value}


def list_rule_fixes(incident: Incident) -> list[dict[str, Any]]:
    """Return the attempts that came from a Runbook, oldest first."""
    return [
        {
            "author": f"Runbook {attempt.runbook}",
            "at": format_moment(attempt.started_at),
            "steps": list(map(_describe_write, attempt.steps)),
            "outcome": attempt.effective_outcome.value,
            "message": attempt.message,
        }
        for attempt in incident.status.execution.attempts
        if attempt.fix_proposal is None
    ]


def _describe_write(step: StepRecord) -> str:
    changes = list_changes(step.operations, step.pre_image)
    return f"{step.action} {step.target}" + (f": {describe_changes(changes)}" if changes else "")


def _describe_investigation(earlier: Investigation) -> dict[str, Any]:
    entries = {
        "at": format_moment(earlier.at),
        "cause": earlier.cause and f"{earlier.cause.object}: {earlier.cause.text}",
        "claims": [claim.text for claim in earlier.claims],
        "advice": earlier.advice and earlier.advice.text,
        "heldFix": earlier.held_fix,
        "stoppedEarly": earlier.partial,
    }
    return {key: value for key, value in entries.items() if value}
