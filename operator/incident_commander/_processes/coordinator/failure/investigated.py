"""Whether an Incident's failure has ended, or has been investigated already. Pure."""

from incident_commander._facts.intake.naming import short_hash
from incident_commander._processes.coordinator.phases.recovery import are_alerts_resolved
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.investigation import Investigation
from incident_commander.api.paging import Problem
from incident_commander.api.statement import MIN_CONFIDENCE


def shows_no_failure(incident: Incident) -> bool:
    """Return True if the Incident shows that nothing fails now. The failure may still recur."""
    spec, status, problem = incident.spec, incident.status, incident.status.problem or Problem()
    if spec.closure or (status.phase, status.outcome) == (Phase.CLOSED, Outcome.INCONCLUSIVE):
        return True
    # Without an alert, the target may have looked healthy all along.
    recovered_at = problem.healthy_since if spec.alerts else problem.recovered_at
    return are_alerts_resolved(incident) or (status.phase.terminal and recovered_at is not None)


def compute_failure_digest(incident: Incident) -> str:
    """Return a digest of the failure's revision, mode and confident cause. Alerts and severity are not part of it."""
    status = incident.status
    parts = [status.failure.identity.revision, status.failure.identity.mode] if status.failure else []
    named = (top for top in status.hypotheses[:1] if top.cause is not Cause.UNKNOWN)
    return short_hash(" ".join([*parts, *(f"{h.cause} {h.object}" for h in named if h.confidence >= MIN_CONFIDENCE)]))


def is_investigated(incident: Incident) -> bool:
    """Return True if the current failure has an investigation other than a second opinion on a plan."""
    latest = incident.status.investigation
    return latest is not None and not latest.plan_digest and not _is_outdated(latest, incident)


def _is_outdated(investigation: Investigation, incident: Incident) -> bool:
    """Return True if the Incident was reopened for another failure, after a recovery, or around an attempted fix."""
    status, at = incident.status, investigation.at
    if (status.started_at or at) <= at:
        return False
    has_changed = status.failure is not None and (status.failure.changed_at or at) > at
    has_recurred = status.problem is not None and (status.problem.resumed_at or at) > at
    attempts = [attempt for attempt in status.execution.attempts if attempt.started_at > at]
    if has_recurred or any(attempt.fix_proposal is None for attempt in attempts):
        return True
    return has_changed and (bool(attempts) or investigation.failure_digest != compute_failure_digest(incident))
