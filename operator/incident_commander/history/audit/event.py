"""Audit events: an entry of a timeline, or a whole Incident after its end. Each names the one before by its digest.

CloudEvents 1.0 (https://github.com/cloudevents/spec/blob/v1.0.2/cloudevents/spec.md), with three attributes of our own:
``number``, ``previousdigest`` and ``digest``, which is of all the rest.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from incident_commander.api.names import LABEL_ARCHIVED
from incident_commander.consensus.canonical import digest
from incident_commander.evidence import fields
from incident_commander.evidence.redaction.outbound import redact
from incident_commander.ports import AuditEvent, Object

ENTRY, RECORD = "io.incidentcommander.audit.Entry", "io.incidentcommander.audit.Record"
_META = ("name", "namespace", "uid", "creationTimestamp", "generation", "labels", "annotations")
_OURS = frozenset({"delivered", "told", "recorded"})
"""Of the status: how much others know of it, which is no part of what happened."""


def snapshot(incident: Object) -> Object:
    """What is kept of a whole Incident (as JSON): enough to make it again, with the signed envelopes."""
    meta = fields.mapping(incident, "metadata")
    labels = {key: value for key, value in fields.strings(meta, "labels").items() if key != LABEL_ARCHIVED}
    return {
        "apiVersion": incident.get("apiVersion"),
        "kind": incident.get("kind"),
        "metadata": {**{key: meta[key] for key in _META if key in meta}, "labels": labels},
        "spec": incident.get("spec") or {},
        "status": {key: value for key, value in fields.mapping(incident, "status").items() if key not in _OURS},
    }


def made(type_: str, incident: Object, number: int, previous: str, at: str, source: str, data: Object) -> AuditEvent:
    """The event of that number. ``previous`` is the digest of the one before, empty for the first."""
    data = redact(data)
    uid = fields.text(incident, "metadata", "uid")
    event = {
        "specversion": "1.0",
        "id": f"{uid}/{number}",
        "source": source,
        "type": type_,
        "subject": f"{fields.namespace(incident)}/{fields.name(incident)}",
        "time": at,
        "datacontenttype": "application/json",
        "number": number,
        **({"previousdigest": previous} if previous else {}),
    }
    found = digest_of({**event, "data": data})
    text = json.dumps({**event, "digest": found, "data": data}, ensure_ascii=False, separators=(",", ":"))
    return AuditEvent(uid, number, found, text)


def digest_of(event: Mapping[str, Any]) -> str:
    """Of all but the digest itself. Raises ``ValueError`` for what has none."""
    return digest({key: value for key, value in event.items() if key != "digest"})
