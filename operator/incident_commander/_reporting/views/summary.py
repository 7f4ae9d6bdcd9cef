"""An Incident as one row of a list."""

from incident_commander._reporting.formatting.headline import build_headline, describe_fix
from incident_commander._reporting.formatting.story import opened_at
from incident_commander._reporting.history.attention import label_state, needs_attention
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.history.current import describe_correction
from incident_commander._reporting.reports.verdicts import (
    get_root_incident,
    get_verdict,
    is_outage_ongoing,
)
from incident_commander.api.certainty import (
    read_certainty,
)
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.meta import Model, Timestamp
from incident_commander.api.outcomes import Tone
from incident_commander.api.statement import Certainty, Severity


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
    """Whether the Incident waits for a decision, a manual fix or a follow-up, and has not been closed."""
    is_open: bool = False
    """Whether the Incident is in progress or needs attention."""
    headline: str = ""
    """One sentence: what broke, what was changed and what remains."""
    label: str = ""
    """The phase or outcome, for display."""
    fix: str = ""
    """The applied, undone or proposed change, with its object."""
    correction: str | None = None
    """Set if a user marked the cause as wrong."""
    certainty: Certainty | None = None
    """How certain the cause is. Absent before the diagnosis."""
    is_ongoing: bool = False
    """Whether an alert about a present failure is firing, and no recovery has been verified."""


def build_summary(incident: Incident) -> IncidentSummary:
    """Build the redacted summary of an Incident."""
    meta, spec, status = incident.metadata, incident.spec, incident.status
    text, tone = get_verdict(incident)
    needs_human = needs_attention(incident)
    summary = IncidentSummary(
        namespace=meta.namespace or "",
        name=meta.name,
        uid=meta.uid,
        severity=incident.severity,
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
        root_incident=get_root_incident(incident),
        opened_at=opened_at(incident),
        finished_at=status.finished_at,
        approve_by=status.approval.expires_at if status.approval and status.phase is Phase.AWAITING_APPROVAL else None,
        needs_attention=needs_human,
        is_open=needs_human or not status.phase.terminal,
        headline=build_headline(incident),
        label=label_state(incident),
        correction=describe_correction(incident) or None,
        fix=describe_fix(incident),
        certainty=next((read_certainty(h) for h in status.hypotheses if h.cause == status.cause), None),
        is_ongoing=is_outage_ongoing(incident),
    )
    # Clients address the Incident by these fields, so redaction must not alter them.
    identity = summary.model_dump(include={"namespace", "name", "uid"})
    return redact_for_audience(summary, incident).model_copy(update=identity)
