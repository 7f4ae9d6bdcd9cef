"""Parsing of Alertmanager's webhook into alerts that fit an Incident.

Senders do not retry after a 4xx, so parsing is lenient: a malformed field loses no alert. Corrections are noted in the
Incident.

Source: prometheus/alertmanager, notify/webhook/webhook.go and template/template.go. Versions 3 and 4 differ only in
``groupKey`` and ``fingerprint``, and Grafana's version 1 has more fields.
"""

import json
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from pydantic_core import from_json

from incident_commander._facts.intake.bounds import LABELS_LIMIT, bounded_maps, sanitize_text
from incident_commander._facts.intake.fingerprint import compute_fingerprint
from incident_commander._facts.intake.senders import to_webhook
from incident_commander._facts.intake.skew import OWN_ANNOTATIONS, SENT_START, correct_timestamps
from incident_commander._facts.intake.spelling import parse_label_name
from incident_commander._facts.intake.subjects.record import RESOLUTION_ANNOTATIONS
from incident_commander._facts.intake.target import TARGET_LABELS
from incident_commander._facts.intake.times import has_zone, read_time
from incident_commander.api.evaluation import STATE_REASON
from incident_commander.api.forwarding import FORWARDED_FROM, FORWARDED_IN_GROUP
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.names import GROUP
from incident_commander.errors import InvalidPayload

POLLED_FROM = f"{GROUP}/polled-from"
"""On a recorded alert: a digest of the Alertmanager URL from which it was polled."""
_PRIORITY_KEYS = ("alertname", "severity", *TARGET_LABELS, STATE_REASON)
_GATEWAY_ANNOTATIONS = (*OWN_ANNOTATIONS, *RESOLUTION_ANNOTATIONS, FORWARDED_FROM, FORWARDED_IN_GROUP, POLLED_FROM)
_RESERVED_ANNOTATIONS = (*OWN_ANNOTATIONS, *RESOLUTION_ANNOTATIONS, STATE_REASON, POLLED_FROM)
"""Annotations that an alert may get once it is recorded."""
_FINGERPRINT_LIMIT = 64
_MAX_TRUNCATED = 1_000_000
_STATES = {
    **dict.fromkeys(("firing", "fired", "alerting", "active", "activated", "open"), AlertStatus.FIRING),
    **dict.fromkeys(("resolved", "ok", "normal", "inactive", "deactivated", "closed"), AlertStatus.RESOLVED),
}


@dataclass(frozen=True, slots=True)
class Notification:
    """One webhook POST. ``truncated``: how many alerts of the group Alertmanager left out (``max_alerts``)."""

    group_key: str
    alerts: tuple[Alert, ...]
    truncated: int = 0
    unreadable: int = 0
    """The number of entries that could not be parsed as alerts."""


def parse_notification(body: bytes, now: datetime, *, alerts: int | None = None) -> Notification:
    """Parse a request body received at ``now``.

    For a truncated body, ``alerts`` is the total sent; missing and partial alerts are counted as truncated. Long
    strings are shortened without changing the fingerprint. Impossible timestamps are corrected and annotated. Raises
    ``InvalidPayload`` with the field's path if the body has no usable alert.
    """
    webhook = to_webhook(_parse_json(body, truncated=alerts is not None))
    entries = webhook["alerts"]
    if not isinstance(entries, list):
        type_name = "null" if entries is None else type(entries).__name__
        raise InvalidPayload("alerts", f"is {type_name}; it must be an array of alerts")
    truncated = _parse_count(webhook.get("truncatedAlerts"))
    if alerts is not None:
        if next(reversed(webhook)) == "alerts":
            del entries[-1:]  # nothing follows the list: it was cut within it
        truncated += max(0, alerts - len(entries))
    if not entries and truncated:
        raise InvalidPayload("alerts", f"is empty, but truncatedAlerts is {truncated}; send at least one alert")
    total, status = len(entries), webhook.get("status")
    common = _to_string_map(webhook.get("commonLabels"))
    parsed = []
    entries.reverse()
    while entries:  # each is let go as soon as it is read: a body may hold thousands
        alert = _parse_alert(entries.pop(), status, common, now)
        if alert is not None:
            parsed.append(alert)
    if total and not parsed:
        raise InvalidPayload("alerts[0].labels", "is required: a map of strings, as in Alertmanager's webhook")
    key = webhook.get("groupKey")
    group_key = str(key) if key else _build_group_key(_to_string_map(webhook.get("groupLabels")))
    return Notification(group_key, tuple(parsed), truncated, total - len(parsed))


def _parse_json(body: bytes, *, truncated: bool) -> object:
    try:
        return from_json(body, allow_partial="trailing-strings" if truncated else False)
    except ValueError as error:
        reason = str(error)
    try:
        # Retry leniently: the body may use another encoding or contain a split character.
        return json.loads(body.decode(json.detect_encoding(body), "replace"))
    except ValueError, RecursionError:
        raise InvalidPayload("", f"the body is not valid JSON: {reason}") from None


def _parse_alert(raw: object, status: object, common: Mapping[str, str], now: datetime) -> Alert | None:
    """Parse one alert, or return None if the entry has no usable content."""
    if not isinstance(raw, dict):
        return None
    raw_labels = _to_string_map(raw.get("labels")) or dict(common)
    raw_annotations = {
        name: text for name, text in _to_string_map(raw.get("annotations")).items() if name not in _GATEWAY_ANNOTATIONS
    }
    if not raw_labels and not raw_annotations and "startsAt" not in raw:
        return None
    if "valueString" in raw and not raw["valueString"] and not raw.get("values"):
        # Grafana includes the evaluated values. Empty values mean NoData even if it gives no state reason.
        raw_annotations.setdefault(STATE_REASON, "NoData")
    first = (
        _PRIORITY_KEYS
        if len(raw_labels) <= LABELS_LIMIT
        else (*_PRIORITY_KEYS, *filter(parse_label_name, sorted(raw_labels)))
    )
    labels, annotations = bounded_maps(raw_labels, raw_annotations, first=first, reserved=len(_RESERVED_ANNOTATIONS))
    starts_at, ends_at = read_time(raw.get("startsAt")), read_time(raw.get("endsAt"))
    if starts_at is None or not has_zone(raw["startsAt"]):
        annotations[SENT_START] = sanitize_text(str(raw.get("startsAt") or "missing"), 64)
    state = _parse_status(raw.get("status"), ends_at, now) or _parse_status(status, ends_at, now) or AlertStatus.FIRING
    raw_fingerprint = raw.get("fingerprint")
    alert = Alert(
        fingerprint=raw_fingerprint
        if isinstance(raw_fingerprint, str) and _is_valid_fingerprint(raw_fingerprint)
        else compute_fingerprint(raw_labels),
        status=state,
        labels=labels,
        annotations=annotations,
        starts_at=starts_at or now,
        ends_at=ends_at if state is AlertStatus.RESOLVED else None,
        generator_url=sanitize_text(str(raw.get("generatorURL") or "")),
    )
    return correct_timestamps(alert, now)


def _parse_status(status: object, ends_at: datetime | None, now: datetime) -> AlertStatus | None:
    """Parse an alert's status. Prometheus sends none, only an end time that is in the future while firing."""
    if status is None and ends_at is not None and ends_at <= now:
        return AlertStatus.RESOLVED
    return _STATES.get(status.strip().lower()) if isinstance(status, str) else None


def _to_string_map(value: object) -> dict[str, str]:
    """Coerce a mapping's values to strings. Return an empty dict for any other type."""
    if not isinstance(value, dict):
        return {}
    return {name: text if isinstance(text, str) else _to_string(text) for name, text in value.items()}


def _to_string(value: Any) -> str:
    return "" if value is None else json.dumps(value, ensure_ascii=False)


def _parse_count(value: object) -> int:
    """Parse ``truncatedAlerts`` to a bounded, non-negative number. An invalid value is 0."""
    try:
        count = int(value) if isinstance(value, (int, float, str)) else 0
    except ValueError, OverflowError:
        return 0
    return min(max(count, 0), _MAX_TRUNCATED)


def _is_valid_fingerprint(value: str) -> bool:
    return 0 < len(value) <= _FINGERPRINT_LIMIT and value.isascii() and value.isalnum()


def _build_group_key(labels: Mapping[str, str]) -> str:
    """Build a group key from the group labels, for senders that provide none."""
    inner = ", ".join(f"{name}={labels[name]!r}" for name in sorted(labels))
    return f"{{}}:{{{inner}}}"
