"""Correction of impossible timestamps: an unparsable or future start, or an end before the start.

Senders do not retry after a 4xx, so rejecting the alert would lose it. The receive time is used instead, which keeps
comparisons with changes and metrics meaningful. The original value is kept in an annotation.
"""

from datetime import UTC, datetime, timedelta

from incident_commander._facts.intake.times import UNKNOWN_START, has_zone, read_time
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.meta import format_time
from incident_commander.api.names import GROUP

TOLERANCE = timedelta(minutes=5)
"""The tolerated clock skew."""
SENT_START = f"{GROUP}/sent-starts-at"
"""The annotation on a recorded alert that holds the original ``startsAt``, if it was corrected."""
SENT_END = f"{GROUP}/sent-ends-at"
OWN_ANNOTATIONS = frozenset({SENT_START, SENT_END})


def correct_timestamps(alert: Alert, now: datetime) -> Alert:
    """Return the alert with any impossible timestamps corrected."""
    marks: dict[str, str] = {}
    starts_at, ends_at = alert.starts_at, alert.ends_at
    received = now.astimezone(UTC).replace(microsecond=now.microsecond // 1000 * 1000)
    if starts_at > received + TOLERANCE:
        marks[SENT_START], starts_at = format_time(starts_at), received
    if ends_at is not None and (ends_at < starts_at or ends_at > received + TOLERANCE):
        # If the start was moved to the receive time, an earlier end is plausible and is not flagged.
        if SENT_START not in marks | alert.annotations:
            marks[SENT_END] = format_time(ends_at)
        ends_at = max(starts_at, received)
    if not marks:
        return alert
    annotations = alert.annotations | marks
    return alert.model_copy(update={"starts_at": starts_at, "ends_at": ends_at, "annotations": annotations})


def sent_start(alert: Alert) -> datetime:
    """Return the start time as sent, which identifies one firing across repeated deliveries."""
    return start_of(alert.annotations.get(SENT_START), alert.starts_at)


def start_of(sent: str | None, starts_at: datetime) -> datetime:
    """Return the original start time ``sent`` if there is one, otherwise ``starts_at``."""
    return starts_at if sent is None else read_time(sent) or UNKNOWN_START


def skewed_fields(alert: Alert) -> tuple[str, ...]:
    """Return the names of the corrected fields: ``startsAt``, ``endsAt`` or both."""
    marks = ((SENT_START, "startsAt"), (SENT_END, "endsAt"))
    return tuple(field for mark, field in marks if mark in alert.annotations)


def describe_skew(alert: Alert) -> str:
    """Describe the alert's timestamp correction for its Incident, or return an empty string."""
    raw_start, raw_end = alert.annotations.get(SENT_START), alert.annotations.get(SENT_END)
    if raw_start is not None and read_time(raw_start) is None:
        problem = (
            f"startsAt is {raw_start!r}, which is not a valid time; using the receive time "
            f"{format_time(alert.starts_at)}"
        )
    elif raw_start is not None and not has_zone(raw_start):
        problem = f"startsAt is {raw_start!r}, without a zone; assuming UTC"
    elif raw_start is not None:
        problem = f"startsAt is {raw_start}, in the future; using the receive time {format_time(alert.starts_at)}"
    elif raw_end is not None and alert.status is AlertStatus.RESOLVED:
        problem = (
            f"endsAt is {raw_end}, which is impossible for an alert that started at {format_time(alert.starts_at)}"
        )
    else:
        return ""
    return f"Alert {alert.name or alert.fingerprint}: {problem}. Compare the clocks of Prometheus and of the gateway."
