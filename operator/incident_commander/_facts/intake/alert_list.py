"""Parsing of Alertmanager's alert list, from its API or a bundle."""

from collections.abc import Sequence
from typing import Any

from incident_commander._facts.intake.bounds import bounded_maps, sanitize_text
from incident_commander._facts.intake.fingerprint import compute_fingerprint
from incident_commander._facts.intake.target import TARGET_LABELS
from incident_commander._facts.kube import fields
from incident_commander.api.incident import Alert, AlertStatus


def read_alerts(entries: Sequence[Any]) -> list[Alert]:
    """Convert API entries to Alerts, skipping those without labels or a start time."""
    alerts = []
    for entry in entries:
        labels, starts_at = fields.strings(entry, "labels"), fields.moment(entry, "startsAt")
        if not labels or starts_at is None:
            continue
        bounded_labels, annotations = bounded_maps(
            labels, fields.strings(entry, "annotations"), first=("alertname", "severity", *TARGET_LABELS)
        )
        alerts.append(
            Alert(
                fingerprint=sanitize_text(fields.text(entry, "fingerprint"), 64) or compute_fingerprint(labels),
                status=AlertStatus.FIRING,
                labels=bounded_labels,
                annotations=annotations,
                starts_at=starts_at,
                ends_at=fields.moment(entry, "endsAt"),
                generator_url=sanitize_text(fields.text(entry, "generatorURL")),
            )
        )
    return alerts
