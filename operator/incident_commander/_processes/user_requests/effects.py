"""The consequences of a claim, a release or an undo."""

from collections.abc import Iterator

from incident_commander._fixes.actions.differences import list_changes
from incident_commander._reporting.formatting.plans import is_restart_only
from incident_commander._reporting.history.attention import needs_attention
from incident_commander._reporting.reports.verdicts import get_closure, get_verification_result
from incident_commander.api.certainty import (
    state_cause,
)
from incident_commander.api.feedback import FeedbackVerdict
from incident_commander.api.incident import Attempt, CheckResult, Incident, Phase, StepOutcome
from incident_commander.api.plan import MANUAL_UNDO_NOTE, Verb

LIFT_WARNING = "the fault returns if its cause is still present"


def describe_claim_effect(incident: Incident) -> str:
    """Describe what happens to work in progress when a user claims the Incident."""
    status = incident.status
    if status.phase.terminal:
        return "Other responders can now see that you are handling it. Automatic fixes of its target are paused."
    if status.phase is Phase.AWAITING_MERGE:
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
    if get_closure(incident) is not None:
        return "It remains closed."
    match incident.status.phase:
        case Phase.ESCALATED:
            return "It remains escalated and still needs manual action."
        case Phase.RESOLVED | Phase.CLOSED if needs_attention(incident):
            return "It still needs attention."
        case Phase.RESOLVED | Phase.CLOSED:
            return f"It has ended: {incident.status.outcome}."
        case Phase.VERIFYING:
            is_manual = incident.status.plan is not None and incident.status.plan.has_manual_undo
            undo = MANUAL_UNDO_NOTE if is_manual else "undone if it fails and an undo is safe"
            return f"Verification continues, and the fix is {undo}."
        case Phase.AWAITING_MERGE:
            return "It still waits for a change in git."
        case Phase.ROLLING_BACK:
            return "The undo in progress continues."
        case Phase.EXECUTING:
            return "The fix in progress is either finished and verified, or undone."
        case Phase.PENDING | Phase.DIAGNOSING:
            return "The operator continues the diagnosis and acts as the policy allows."
    return "The operator requests a new plan and acts as the policy allows."


def warn_about_rating(incident: Incident) -> Iterator[str]:
    """Yield a warning if a user marked the current diagnosis as wrong."""
    rating = incident.spec.feedback
    if rating is not None and rating.verdict is FeedbackVerdict.WRONG and rating.diagnosed == incident.status.cause:
        yield f"{rating.by} marked this diagnosis as wrong"


def warn_about_fault(incident: Incident, attempt: Attempt) -> Iterator[str]:
    """Yield a warning if an undo reintroduces the diagnosed fault. Restarts and failed fixes need none."""
    status = incident.status
    patched = [step for step in attempt.steps if step.verb is Verb.PATCH and step.undo_possible]
    diff = [change for step in patched for change in list_changes(step.operations, step.pre_image)]
    changes_existence = any(step.verb in (Verb.CREATE, Verb.DELETE) and step.undo_possible for step in attempt.steps)
    is_restart = is_restart_only(diff) and not changes_existence
    if not status.hypotheses or is_restart or get_verification_result(incident, attempt) is CheckResult.FAIL:
        return
    cause = status.plan.cause if status.plan is not None and status.plan.digest == attempt.plan_digest else None
    hypothesis = next((candidate for candidate in status.hypotheses if candidate.cause is cause), status.hypotheses[0])
    yield f"this reintroduces the original fault: {state_cause(hypothesis)}"
