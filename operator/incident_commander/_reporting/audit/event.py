"""Hash-chained audit events: a timeline entry, or a snapshot of a finished Incident.

The format is CloudEvents 1.0 (https://github.com/cloudevents/spec/blob/v1.0.2/cloudevents/spec.md) with three extension
attributes: ``number``, ``previousdigest`` and ``digest``, which covers all other fields.
"""

import json
from collections.abc import Mapping
from typing import Any

from incident_commander._core.consensus.canonical import compute_digest as digest
from incident_commander._core.ports import AuditEvent, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander.api.names import LABEL_ARCHIVED

ENTRY, RECORD = "io.incidentcommander.audit.Entry", "io.incidentcommander.audit.Record"
_META = ("name", "namespace", "uid", "creationTimestamp", "generation", "labels", "annotations")
_DELIVERY_FIELDS = frozenset({"delivered", "told", "recorded"})
"""Status fields that only track delivery, and are excluded from snapshots."""


def build_snapshot(incident: Object) -> Object:
    """Return the parts of a raw Incident that are needed to restore it, including the signed envelopes."""
    meta = fields.mapping(incident, "metadata")
    labels = {key: value for key, value in fields.strings(meta, "labels").items() if key != LABEL_ARCHIVED}
    return {
        "apiVersion": incident.get("apiVersion"),
        "kind": incident.get("kind"),
        "metadata": {**{key: meta[key] for key in _META if key in meta}, "labels": labels},
        "spec": incident.get("spec") or {},
        "status": {
            key: value for key, value in fields.mapping(incident, "status").items() if key not in _DELIVERY_FIELDS
        },
    }


def build_audit_event(
    type_: str, incident: Object, number: int, previous: str, at: str, source: str, data: Object
) -> AuditEvent:
    """Build an audit event. ``previous`` is the predecessor's digest, empty for the first event."""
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
    event_digest = compute_digest({**event, "data": data})
    text = json.dumps({**event, "digest": event_digest, "data": data}, ensure_ascii=False, separators=(",", ":"))
    return AuditEvent(uid, number, event_digest, text)


def compute_digest(event: Mapping[str, Any]) -> str:
    """Compute the digest of all fields except ``digest``. Raises ``ValueError`` if they have no canonical form."""
    return digest({key: value for key, value in event.items() if key != "digest"})
