"""Recognise Incidents that were restored from the audit log or a backup. They are never acted on. Pure."""

from collections.abc import Mapping
from typing import Any

from incident_commander._facts.kube import fields
from incident_commander.api.incident import Phase
from incident_commander.api.names import (
    LABEL_ARCHIVED,
    LABEL_RESTORED,
    LABEL_VELERO_RESTORE,
    ROLES,
    statement_annotation,
)
from incident_commander.api.reasons import Reason

_MIN_STATEMENTS = 2
"""One faulty agent must not be able to have a new Incident closed."""


def has_lost_status(incident: Mapping[str, Any]) -> bool:
    """Return True if a backup tool has recreated the Incident without its status.

    Velero's label alone is not enough, because it also labels the live objects that it updates. Other tools are
    recognised by metadata that a new Incident cannot have: agents publish nothing before its diagnosis begins.
    """
    status, labels = fields.mapping(incident, "status"), fields.mapping(incident, "metadata", "labels")
    if status.get("phase", Phase.PENDING) != Phase.PENDING or status.get("conditions") or status.get("timeline"):
        return False
    annotations = fields.mapping(incident, "metadata", "annotations")
    statements = sum(statement_annotation(role) in annotations for role in ROLES)
    has_history = LABEL_ARCHIVED in labels or statements >= _MIN_STATEMENTS
    # `audit restore` writes the status in a second request.
    return LABEL_VELERO_RESTORE in labels or (has_history and LABEL_RESTORED not in labels)


def is_restored_record(incident: Mapping[str, Any]) -> bool:
    """Return True if the Incident comes from the audit log, or was closed because it had lost its status."""
    reasons = (condition.get("reason") for condition in fields.items(incident, "status", "conditions"))
    return LABEL_RESTORED in fields.mapping(incident, "metadata", "labels") or Reason.RESTORED in reasons


def is_restored(incident: Mapping[str, Any]) -> bool:
    """Return True if the Incident was restored in any way, so that it covers no live alert."""
    return is_restored_record(incident) or has_lost_status(incident)
