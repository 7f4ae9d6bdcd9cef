"""An Incident's timeline merged with its alerts' transitions."""

from collections.abc import Iterator
from datetime import datetime

from incident_commander.api.detection import is_detected
from incident_commander.api.incident import Alert, AlertStatus, CheckResult, Incident, Phase, TimelineEntry
from incident_commander.api.meta import format_time
from incident_commander.api.names import LABEL_RESTORED
from incident_commander.api.reasons import Reason
from incident_commander.api.stored_text import strip_check_names, strip_rejected_plans

FIRED, RESOLVED = "AlertFiring", "AlertResolved"
_DISTINGUISHING_LABELS = ("pod", "container", "node", "instance", "job_name", "service")
"""Labels that distinguish alerts with the same name, most specific first."""


def merge_timeline(incident: Incident) -> list[TimelineEntry]:
    """Return timeline entries and alert transitions by time. Simultaneous entries keep their recorded order."""
    entries = [*incident.status.timeline, *(entry for _, entry in iter_alert_entries(incident))]
    return sorted(entries, key=lambda entry: entry.at)


def build_readable_timeline(incident: Incident) -> list[TimelineEntry]:
    """Return the merged timeline for display, with users' notes and without the names of verification checks."""
    spec, entries, has_waited = incident.spec, [], False
    for entry in merge_timeline(incident):
        # The coordinator records each start of a diagnosis as a received alert.
        reason = "DiagnosisStarted" if has_waited and entry.reason == Reason.RECEIVED else entry.reason
        has_waited |= entry.reason in (Reason.EFFECT, Reason.QUEUED)
        entries.append(entry.model_copy(update={"reason": reason, "message": _strip_checks(entry.message, incident)}))
    entries += [TimelineEntry(at=n.at, actor=n.by, reason="NoteAdded", message=n.text) for n in spec.notes or ()]
    if (closure := spec.closure) is not None:
        entries.append(TimelineEntry(at=closure.at, actor=closure.by, reason="ClosedByUser", message=closure.reason))
    return sorted(entries, key=lambda entry: entry.at)


def describe_status(incident: Incident) -> str:
    """Return the status message without rejected plans and the names of verification checks.

    An escalation opens with what a related Incident has found.
    """
    status = incident.status
    message = _strip_checks(strip_rejected_plans(status.message), incident)
    if status.related is None or status.phase is not Phase.ESCALATED:
        return message
    return f"{status.related.message} This Incident: {message}"[:1024]


def _strip_checks(message: str, incident: Incident) -> str:
    if (verification := incident.status.verification) is None:
        return message
    if verification.result is CheckResult.PASS and verification.message and message.startswith(verification.message):
        message = f"recovery is verified{message.removeprefix(verification.message)}"[:1024]
    return strip_check_names(message, verification.checks)


def opened_at(incident: Incident) -> datetime | None:
    """Return when the Incident was created; ``startedAt`` is later if it waited for a root Incident.

    For a restored Incident, whose creation time is that of the restore, use the first timeline entry.
    """
    status, created = incident.status, incident.metadata.creation_timestamp
    if LABEL_RESTORED in incident.metadata.labels:
        return status.timeline[0].at if status.timeline else status.started_at or created
    return created or status.started_at


def began_at(incident: Incident) -> datetime | None:
    """Return when the first alert started firing, or else when the Incident was created."""
    opened = opened_at(incident)
    return min([*([opened] if opened is not None else []), *(a.starts_at for a in incident.spec.alerts)], default=None)


def iter_alert_entries(incident: Incident) -> Iterator[tuple[Alert, TimelineEntry]]:
    """Yield a timeline entry for each time an alert fired or resolved, with that alert."""
    alerts = incident.spec.alerts
    for alert in alerts:
        others = [other for other in alerts if other.name == alert.name and other is not alert]
        label = _format_alert(alert, others)
        actor = "detector" if is_detected(alert) else "alertmanager"
        yield alert, TimelineEntry(at=alert.starts_at, actor=actor, reason=FIRED, message=label)
        if alert.status is AlertStatus.RESOLVED and alert.ends_at is not None:
            message = f"{label}, which fired since {format_time(alert.starts_at)}"
            yield alert, TimelineEntry(at=alert.ends_at, actor=actor, reason=RESOLVED, message=message[:1024])


def _format_alert(alert: Alert, others: list[Alert]) -> str:
    name = alert.name or alert.fingerprint
    labels = [f"{label} {alert.labels[label]}" for label in _DISTINGUISHING_LABELS if label in alert.labels]
    return (f"{name} ({labels[0]})" if others and labels else name)[:900]
