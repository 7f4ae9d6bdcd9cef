"""The next audit event to send to a sink. Pure: the same Incident and cursor give the same event."""

import hashlib
import json
from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime, timedelta

from pydantic import ValidationError

from incident_commander._core.ports import AuditEvent, Object
from incident_commander._facts.kube import fields
from incident_commander._reporting.audit.event import ENTRY, RECORD, build_audit_event, build_snapshot
from incident_commander.api.incident import AuditSinkStatus, Phase
from incident_commander.api.names import LABEL_ARCHIVED

SNAPSHOT_DELAY = timedelta(seconds=10)
"""Delay before the first snapshot, because some fields are written just after an Incident ends."""
MIN_SNAPSHOT_INTERVAL = timedelta(minutes=5)
"""Minimum time between snapshots. Alerts and users can still change a finished Incident."""
MAX_SINK_WAIT = timedelta(days=7)
"""How long a finished Incident is retained for a sink that has not received it."""
WAITING = "audit events wait for sink {}: "
"""Prefix of the Event for a failing sink."""


@dataclass(frozen=True, slots=True)
class Step:
    """An event, the sink's cursor after it, and the number of timeline entries lost before it."""

    event: AuditEvent
    mark: AuditSinkStatus
    lost: int = 0


def get_cursor(incident: Object, sink: str) -> AuditSinkStatus:
    """Return a sink's delivery cursor from a raw Incident."""
    try:
        return AuditSinkStatus.model_validate(fields.mapping(incident, "status", "recorded", sink))
    except ValidationError:
        return AuditSinkStatus()


def next_audit_step(incident: Object, mark: AuditSinkStatus, source: str, now: datetime) -> Step | timedelta | None:
    """Return the next event to send, the time until one is due, or None if the sink is up to date."""
    number = mark.number + 1
    for entry in fields.items(incident, "status", "timeline"):
        serial = entry.get("serial")
        if not isinstance(serial, int) or serial <= mark.serial:
            continue
        event = build_audit_event(
            ENTRY, incident, number, mark.digest, fields.text(entry, "at"), source, {"entry": dict(entry)}
        )
        cursor = mark.model_copy(update={"number": number, "digest": event.digest, "serial": serial})
        return Step(event, cursor, lost=serial - mark.serial - 1)
    if not (due := _get_snapshot_due_time(incident, mark)):
        return None
    if due > now:
        return due - now
    state = build_snapshot(incident)
    ended = fields.text(incident, "status", "finishedAt")
    event = build_audit_event(RECORD, incident, number, mark.digest, ended, source, {"incident": state})
    update = {"number": number, "digest": event.digest, "state": _fingerprint(state), "at": now}
    return Step(event, mark.model_copy(update=update))


def has_pending_events(incident: Object, mark: AuditSinkStatus) -> bool:
    """Return True if the raw Incident has events beyond the cursor ``mark``."""
    last = max((entry.get("serial") or 0 for entry in fields.items(incident, "status", "timeline")), default=0)
    return last > mark.serial or _get_snapshot_due_time(incident, mark) is not None


def list_pending_sinks(incident: Object, sinks: Collection[str], now: datetime) -> list[str]:
    """Return the sinks whose pending events prevent the deletion of a finished Incident."""
    ended = fields.moment(incident, "status", "finishedAt")
    if ended is None or now - ended > MAX_SINK_WAIT or LABEL_ARCHIVED in fields.strings(incident, "metadata", "labels"):
        return []
    return [sink for sink in sinks if has_pending_events(incident, get_cursor(incident, sink))]


def _fingerprint(state: Object) -> str:
    """Hash a snapshot to detect changes. Plain JSON is enough for this, and much faster than canonical JSON."""
    return hashlib.sha256(json.dumps(state, sort_keys=True).encode()).hexdigest()


def _get_snapshot_due_time(incident: Object, mark: AuditSinkStatus) -> datetime | None:
    """Return when the next snapshot is due, or None if the Incident is open or its snapshot is current."""
    ended = fields.moment(incident, "status", "finishedAt")
    phase = fields.text(incident, "status", "phase")
    if ended is None or phase not in list(Phase) or not Phase(phase).terminal:
        return None
    if mark.state and mark.state == _fingerprint(build_snapshot(incident)):
        return None
    # An undo or a recurrence invalidates the last snapshot, and the Incident cannot be restored until the next one.
    if mark.at is None or mark.at <= ended:
        return ended + SNAPSHOT_DELAY
    return mark.at + MIN_SNAPSHOT_INTERVAL
