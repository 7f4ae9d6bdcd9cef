"""The timeline entry of a page that no change of phase announces. It states facts, and no next step. Pure."""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._processes.coordinator.attention.assess import find_new_failure
from incident_commander._processes.coordinator.failure.rule import find_suspected_causes
from incident_commander._processes.coordinator.phases.execution import current_attempt, find_running_job
from incident_commander._processes.coordinator.view import View
from incident_commander.api.attention import AttentionReason, PageDetail
from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import MIN_CONFIDENCE, Hypothesis

_MAX_PART_LENGTH = 1024
_TIMED_GUARDS = ("cooldown", "freeze", "hourly-budget", "release-grace")
"""Guards whose denial ends at its retry time. The others are only evaluated again then."""


def describe_page(reason: AttentionReason, view: View, incident: Incident) -> PageDetail | None:
    """Return the parts of the entry, or None for any other row. ``incident`` has the new status."""
    status, outage = incident.status, (view.outage and view.outage.impact) or "the alert is still firing"
    match reason:
        case AttentionReason.NEW_FAILURE if (job := find_running_job(incident)) and (new := find_new_failure(incident)):
            wait = f"no fix can start while Job {job.name} is running"
            return _build_detail(new.message, wait, find_suspected_causes(view) or ())
        case AttentionReason.HARMFUL_FIX if status.verification:
            return _build_detail(f"the fix made the service worse and is being undone: {status.verification.message}")
        case AttentionReason.OUTAGE_AFTER_FIX:
            return _build_detail(f"the service fails although the fix is applied ({outage}). Verification continues")
        case AttentionReason.FIX_OVERDUE:
            causes = [
                h for h in status.hypotheses[:1] if h.cause is not Cause.UNKNOWN and h.confidence >= MIN_CONFIDENCE
            ]
            return _build_detail(outage, f"no fix is in effect yet: {_describe_wait(view, incident)}", causes)
    return None


def format_page(reason: AttentionReason, detail: PageDetail) -> str:
    """Join the parts into the message of the timeline entry."""
    message = ", and ".join(filter(None, (detail.outage, detail.wait)))
    label = "Diagnosis" if reason is AttentionReason.NEW_FAILURE else "Cause"
    return f"{message}. {label}: {detail.diagnosis}" if detail.diagnosis else message


def _build_detail(outage: str, wait: str = "", causes: Sequence[Hypothesis] = ()) -> PageDetail:
    diagnosis = causes[0].summary if causes else ""
    return PageDetail(outage=outage[:_MAX_PART_LENGTH], wait=wait[:_MAX_PART_LENGTH], diagnosis=diagnosis)


def _describe_wait(view: View, incident: Incident) -> str:
    status, hold, now = incident.status, view.proposal.hold if view.proposal else None, view.now
    if (run := find_running_job(incident)) is not None:
        return f"Job {run.name} is still running"
    if status.phase is Phase.EXECUTING and current_attempt(incident) is None:
        until = status.execution.waiting_until
        denials = (g.message for g in status.execution.guards if not (g.allowed or _has_expired(g.guard, until, now)))
        return next(denials, "the executor has not started the plan")
    if _is_vote_deferred(incident) and (hold is None or _has_expired(hold.guard, hold.until, now)):
        return "the fix was delayed by a guard, and now waits for a new plan from the agents"
    return status.message.removeprefix("waiting: ")


def _is_vote_deferred(incident: Incident) -> bool:
    """Return True if the status message is that of a guard's hold."""
    held = find_condition(incident.status.conditions, ConditionType.CONSENSUS_REACHED)
    return bool(
        held and held.reason in (Reason.HELD_UP, Reason.FREEZE_WINDOW) and held.message == incident.status.message
    )


def _has_expired(guard: str, until: datetime | None, now: datetime) -> bool:
    return guard in _TIMED_GUARDS and until is not None and until <= now
