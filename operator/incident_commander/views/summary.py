"""An Incident as one row of a list."""

from __future__ import annotations

from incident_commander.api.incident import AlertStatus, Incident, Outcome, Phase
from incident_commander.api.meta import Model, Timestamp
from incident_commander.api.outcomes import OUTCOMES, Tone
from incident_commander.api.statement import Severity
from incident_commander.history.audience import redact_for_audience
from incident_commander.history.reports.verdicts import get_outage_end, get_verdict
from incident_commander.history.words.story import opened_at


class IncidentSummary(Model):
    """The fields needed to list, filter and sort Incidents."""

    namespace: str
    name: str
    uid: str
    severity: Severity
    phase: Phase
    outcome: Outcome | None
    verdict: str
    tone: Tone
    target: str
    alert: str
    cause: str
    confidence: int | None
    action: str
    votes: str
    claimed_by: str | None
    root_incident: str | None
    """Namespace/name of the Incident that this one is an effect of."""
    opened_at: Timestamp | None
    finished_at: Timestamp | None
    approve_by: Timestamp | None
    """The approval deadline, while a plan awaits approval."""
    needs_attention: bool = False
    """Whether the Incident awaits approval, or was escalated or left unfixed and the outage continues."""
    is_open: bool = False
    """Whether the Incident is in progress or needs attention."""


def build_summary(incident: Incident) -> IncidentSummary:
    """Build the redacted summary of an Incident."""
    meta, spec, status = incident.metadata, incident.spec, incident.status
    text, tone = get_verdict(incident)
    is_unresolved = _is_unresolved(incident)
    summary = IncidentSummary(
        namespace=meta.namespace or "",
        name=meta.name,
        uid=meta.uid,
        severity=spec.severity,
        phase=status.phase,
        outcome=status.outcome,
        verdict=text,
        tone=tone,
        target=status.target or (spec.target_ref.short_ref if spec.target_ref else ""),
        alert=status.alert,
        cause=status.cause,
        confidence=status.confidence,
        action=status.action,
        votes=status.votes,
        claimed_by=spec.claim.by if spec.claim else None,
        root_incident=status.cascade.incident if status.cascade else None,
        opened_at=opened_at(incident),
        finished_at=status.finished_at,
        approve_by=status.approval.expires_at if status.approval and status.phase is Phase.AWAITING_APPROVAL else None,
        needs_attention=is_unresolved or status.phase is Phase.AWAITING_APPROVAL,
        is_open=is_unresolved or not status.phase.terminal,
    )
    # Clients address the Incident by these fields, so redaction must not alter them.
    identity = summary.model_dump(include={"namespace", "name", "uid"})
    return redact_for_audience(summary, incident).model_copy(update=identity)


def _is_unresolved(incident: Incident) -> bool:
    """Return True if the operator has finished with the Incident but the outage continues."""
    alerts, status = incident.spec.alerts, incident.status
    if status.phase is Phase.CLOSED and status.outcome is Outcome.ROLLED_BACK:
        # A user undid the fix, so an earlier verification does not show that the target is healthy now.
        has_recovered = status.problem is not None and status.problem.recovered_at is not None
        return not has_recovered and any(alert.status is AlertStatus.FIRING for alert in alerts)
    is_left_unfixed = status.outcome is not None and OUTCOMES[status.outcome].applies_no_fix and bool(alerts)
    return (status.phase is Phase.ESCALATED or is_left_unfixed) and get_outage_end(incident) is None
