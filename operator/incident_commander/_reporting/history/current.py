"""A diagnosis in the light of later facts: feedback, applied fixes and refusals. Pure."""

from incident_commander._facts.redaction.outbound import redact
from incident_commander._reporting.reports.verdicts import get_applied_attempt, get_root_incident, has_shared_fix
from incident_commander.api.feedback import Feedback, FeedbackVerdict
from incident_commander.api.incident import Incident, StepOutcome
from incident_commander.api.names import ANNOTATION_ROLLBACK
from incident_commander.api.plan import ACTION_TRAITS
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Decision, Hypothesis, RejectedPlan
from incident_commander.api.stored_text import parse_rejected_plans, strip_commands

BARRIER_WARNING = f"do not roll back or revert: the deployment is marked {ANNOTATION_ROLLBACK}: never"


def get_current_feedback(incident: Incident) -> Feedback | None:
    """Return the user's rating, unless the diagnosis has changed since."""
    feedback = incident.spec.feedback
    return feedback if feedback is not None and feedback.diagnosed == incident.status.cause else None


def describe_correction(incident: Incident) -> str:
    """Return a user's correction of the diagnosis, or an empty string."""
    feedback = get_current_feedback(incident)
    if feedback is None or feedback.verdict is not FeedbackVerdict.WRONG:
        return ""
    cause = " ".join(redact(feedback.real_cause).split())
    return f"{feedback.by} marked the diagnosis as wrong" + (f"; real cause: {cause}" if cause else "")


def get_remaining_advice(incident: Incident, hypothesis: Hypothesis) -> str:
    """Return the hypothesis's advice without the commands that were carried out. A refuted diagnosis has none."""
    if describe_correction(incident) and hypothesis.cause == incident.status.cause:
        return ""
    if is_rollback_forbidden(incident) and "revertCommand" in hypothesis.facts:
        return "Fix it forward with a new deployment."
    advice, root = hypothesis.facts.get("remedy", ""), get_root_incident(incident)
    if advice and (root or has_shared_fix(incident)):
        return f"See Incident {root}." if root else ""
    attempt = get_applied_attempt(incident)
    steps = attempt.steps if attempt else ()
    done = [(subcommand, step.target) for step in steps if (subcommand := ACTION_TRAITS[step.action].subcommand)]
    return strip_commands(advice, done)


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


def is_rollback_forbidden(incident: Incident) -> bool:
    """Return True if a plan was refused because it goes back across a deployment marked ``never``."""
    return Reason.ROLLBACK_FORBIDDEN in list_blocking_reasons(incident)


def warn_of_barrier(incident: Incident) -> str:
    """Return the warning that stands beside any advice after such a refusal, or an empty string."""
    return BARRIER_WARNING if is_rollback_forbidden(incident) else ""
