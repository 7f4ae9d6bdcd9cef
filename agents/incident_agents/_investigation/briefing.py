"""An Incident's earlier fixes and conclusions, as context for the model. Pure."""

from typing import Any

from incident_agents._investigation.scope import format_moment
from incident_commander._fixes.actions.differences import list_changes
from incident_commander._reporting.formatting.plans import describe_changes, describe_origin, describe_step
from incident_commander.api.incident import Attempt, Incident, Phase, StepRecord
from incident_commander.api.investigation import Investigation
from incident_commander.api.reasons import Reason

_RESULT_REASONS = (
    Reason.VERIFICATION_FAILED,
    Reason.VERIFICATION_INCONCLUSIVE,
    Reason.CAUSE_REMAINS,
    Reason.ROLLING_BACK,
    Reason.UNDO_REQUESTED,
    Reason.UNDO_FAILED,
)


def build_briefing(incident: Incident | None) -> dict[str, Any]:
    """Return the unredacted entries of the first message, without empty ones."""
    if incident is None:
        return {}
    status = incident.status
    plan = status.plan if status.phase is Phase.AWAITING_APPROVAL else None
    briefing = {
        "earlierFixes": list_earlier_fixes(incident),
        "earlierInvestigation": status.investigation and _describe_investigation(status.investigation),
        "pendingPlan": plan and {"steps": list(map(describe_step, plan.steps)), "doubt": plan.approval_reason},
    }
    return {key: value for key, value in briefing.items() if value}


def list_earlier_fixes(incident: Incident) -> list[dict[str, Any]]:
    """Return the attempts that came from a Runbook, oldest first, and the last investigation's refused previews."""
    status = incident.status
    fixes = [describe_attempt(incident, a) for a in status.execution.attempts if a.fix_proposal is None]
    refused = (step for step in (status.investigation.steps if status.investigation else ()) if step.refusal)
    return fixes + [
        {"author": "investigator", "steps": [step.arguments], "outcome": "PreviewRefused", "message": step.refusal}
        for step in refused
    ]


def describe_attempt(incident: Incident, attempt: Attempt) -> dict[str, Any]:
    """Return what an attempt wrote, what was measured afterwards, and why it was undone or kept."""
    status, verification = incident.status, incident.status.verification
    end = min((a.started_at for a in status.execution.attempts if a.started_at > attempt.started_at), default=None)
    entries = (e for e in status.timeline if attempt.started_at <= e.at and (end is None or e.at < end))
    description = {
        "author": describe_origin(attempt, "Runbook "),
        "at": format_moment(attempt.started_at),
        "steps": list(map(_describe_write, attempt.steps)),
        "outcome": attempt.effective_outcome.value,
        "message": attempt.message,
        "results": list(dict.fromkeys(entry.message for entry in entries if entry.reason in _RESULT_REASONS)),
    }
    if verification is not None and verification.attempt_id == attempt.id:  # Only the latest attempt has its checks.
        description["effect"] = verification.effect or ""
        description["measurements"] = [f"{check.result}: {check.message}" for check in verification.checks]
    return {key: value for key, value in description.items() if value}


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
