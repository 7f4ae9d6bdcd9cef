"""Decide when the agents vote on a certified plan again, because its write has waited. Pure."""

from incident_commander._core.consensus.autonomy.recency import REVOTE_AFTER, needs_recent_votes
from incident_commander._facts.kube import fields
from incident_commander._processes.coordinator.view import View
from incident_commander.api.incident import IncidentStatus, RoundDecision
from incident_commander.api.reasons import Reason


def is_revote_due(view: View) -> bool:
    """Return True if the plan's evidence must be read again before it is executed."""
    plan, certificate = view.incident.status.plan, view.incident.status.consensus.certificate
    if certificate is None or plan is None or not needs_recent_votes(plan):
        return False
    available = fields.condition(view.target_object, "Available")
    available_at = fields.moment(available, "lastTransitionTime") if available.get("status") == "True" else None
    has_recovered = available_at is not None and certificate.issued_at < available_at <= view.now
    return has_recovered or view.now - certificate.issued_at > REVOTE_AFTER


def is_revote_requested(status: IncidentStatus) -> bool:
    """Return True if only the age of the current certificate keeps the executor waiting."""
    denials, until = (
        [guard.reason for guard in status.execution.guards if not guard.allowed],
        status.execution.waiting_until,
    )
    certificate = status.consensus.certificate
    is_current = until is not None and certificate is not None and until > certificate.issued_at + REVOTE_AFTER
    return is_current and denials == [Reason.VOTES_OUTDATED]


def is_revote(status: IncidentStatus) -> bool:
    """Return True if the current round is about a plan that an earlier round has certified."""
    digest = status.consensus.plan_digest
    return any(
        (past.plan_digest, past.decision) == (digest, RoundDecision.OUTDATED) for past in status.consensus.history
    )
