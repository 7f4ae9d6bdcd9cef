"""Restoration of finished Incidents from the audit log after the loss of a cluster. Pure."""

import json
import zlib
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta

from pydantic import ValidationError

from incident_commander._core.ports import Object, StoredEvent
from incident_commander._facts.kube import fields
from incident_commander._reporting.audit.check import get_identity, read
from incident_commander._reporting.audit.event import RECORD
from incident_commander._reporting.formatting.story import began_at
from incident_commander._reporting.history.record import Record, record_of
from incident_commander._reporting.reports.verdicts import get_original_end_time, get_outage_end
from incident_commander.api.impact import Impact
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.names import LABEL_ARCHIVED, LABEL_RESTORED

_TERMINAL_PHASES = frozenset(phase.value for phase in Phase if phase.terminal)


@dataclass(frozen=True, slots=True)
class Ended:
    """The compressed snapshot of a finished Incident."""

    uid: str
    key: str
    at: datetime
    packed: bytes

    def incident(self) -> Object:
        """Decompress the snapshot."""
        snapshot: Object = json.loads(zlib.decompress(self.packed))
        return snapshot


class Archive:
    """A collector of the newest ``limit`` snapshots of Incidents that ended after ``since``."""

    def __init__(self, since: datetime, limit: int) -> None:
        self._since = since
        self._max_incidents = limit
        self._ended: dict[str, Ended] = {}
        self.open: dict[str, str] = {}
        """Names of Incidents without a final snapshot, by UID."""

    def add_event(self, stored: StoredEvent) -> None:
        """Process the next audit event, retaining the latest snapshot of each finished Incident."""
        event = read(stored.text)
        uid, _ = get_identity(event)
        if not uid:
            return
        snapshot = fields.mapping(event, "data", "incident")
        at = fields.moment(snapshot, "status", "finishedAt")
        if event.get("type") != RECORD or at is None:
            phase = fields.text(event, "data", "entry", "phase")
            # Only reopening invalidates a snapshot.
            if uid not in self._ended or (phase and phase not in _TERMINAL_PHASES):
                self._ended.pop(uid, None)
                self.open[uid] = fields.text(event, "subject")
            return
        self.open.pop(uid, None)
        if at >= self._since:
            key = f"{fields.namespace(snapshot)}/{fields.name(snapshot)}"
            self._ended[uid] = Ended(uid, key, at, zlib.compress(json.dumps(snapshot).encode()))
        if len(self._ended) > 2 * self._max_incidents:
            self._ended = {entry.uid: entry for entry in self._list_newest()}

    def ended(self, without: Collection[str]) -> Iterator[Ended]:
        """Return the snapshots of finished Incidents, newest first, excluding the UIDs in ``without``."""
        return (entry for entry in self._list_newest() if entry.uid not in without)

    def _list_newest(self) -> list[Ended]:
        """Return the snapshots of the most recently finished Incidents, up to the restore limit."""
        return sorted(self._ended.values(), key=lambda entry: entry.at, reverse=True)[: self._max_incidents]


def build_restored_incident(incident: Object) -> tuple[Object, Object]:
    """Return the object to create and its status. The restored label stops controllers from acting on it.

    Owner references and finalizers are omitted: they refer to the lost cluster, and would get the Incident
    garbage-collected or block its deletion.
    """
    meta = fields.mapping(incident, "metadata")
    labels = {**fields.strings(meta, "labels"), LABEL_RESTORED: fields.text(meta, "uid"), LABEL_ARCHIVED: "true"}
    body = {
        "apiVersion": incident.get("apiVersion"),
        "kind": incident.get("kind"),
        "metadata": {
            "name": meta.get("name"),
            "namespace": meta.get("namespace"),
            "labels": labels,
            "annotations": fields.strings(meta, "annotations"),
        },
        "spec": incident.get("spec") or {},
    }
    return body, fields.mapping(incident, "status")


def rebuild_record(incident: Object) -> Record | None:
    """Rebuild the monthly record from a snapshot; return None if it cannot be parsed or lacks timestamps."""
    try:
        parsed = Incident.model_validate(incident)
    except ValidationError:
        return None
    began, until = began_at(parsed), get_outage_end(parsed) or get_original_end_time(parsed)
    if began is None or until is None:
        return None
    cost = parsed.status.impact or Impact(since=began, until=max(began, until))
    return record_of(parsed, cost, None, followed=None)


def compute_cutoff(now: datetime, days: int) -> datetime:
    """Return the earliest end time to restore. Zero days means no limit."""
    return now - timedelta(days=days) if days else datetime.min.replace(tzinfo=now.tzinfo)
