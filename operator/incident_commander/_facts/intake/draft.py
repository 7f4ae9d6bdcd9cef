"""Changes to one Incident, accumulated from many alerts for a single write."""

from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, NamedTuple

from incident_commander._core.ports import Object
from incident_commander._facts.intake.bounds import TEXT_LIMIT, estimate_size, sanitize_text
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._facts.intake.early_warning import parse_early_warning
from incident_commander._facts.intake.fingerprint import firing_key
from incident_commander._facts.intake.known import StoredAlert, StoredIncident
from incident_commander._facts.intake.omitted import ANNOTATION_OMITTED, Omitted
from incident_commander._facts.intake.revision import ANNOTATION_TARGET_REVISION
from incident_commander._facts.intake.severity import get_highest_severity, get_severity
from incident_commander._facts.intake.skew import describe_skew, sent_start, skewed_fields
from incident_commander._facts.intake.subjects.record import describe_resolution
from incident_commander.api.detection import HEALED_ANNOTATION
from incident_commander.api.evaluation import STATE_REASON, is_measured
from incident_commander.api.incident import Alert, AlertStatus, IncidentSpec
from incident_commander.api.kinds import INCIDENT
from incident_commander.api.meta import format_time
from incident_commander.api.names import LABEL_PREDICTED_TARGET, LABEL_STORM, LABEL_TARGET_HASH
from incident_commander.api.statement import Severity

ALERTS_LIMIT = 50
STORM_ALERTS_LIMIT = 20
"""A storm Incident is written often, so it keeps only a small sample of alerts."""
ALERTS_BYTES = 96 * 1024
"""The total size limit of an Incident's recorded alerts. Further alerts are only counted."""
_DESCRIPTION_LIMIT = 8192
_UNMEASURED = "Alert {}: its query failed or found no data, so its condition was not evaluated. Check the data source."
_DESCRIPTION_KEYS = ("description", "message", "summary")


class AlertState(NamedTuple):
    """The fields by which a recorded alert is compared."""

    starts_at: datetime
    firing: bool


@dataclass(slots=True)
class Draft:
    """Pending changes to the stored Incident ``base``, or the content of a new one if ``base`` is None."""

    base: StoredIncident | None
    limit: int = ALERTS_LIMIT
    omitted: Omitted = field(default_factory=Omitted)
    severity: Severity = Severity.INFO
    weight: int = 0
    """Roughly the bytes of ``added``."""
    added: dict[str, Alert] = field(default_factory=dict)
    """By fingerprint, in the order of arrival."""
    replaced: dict[str, Alert] = field(default_factory=dict)
    resolved: dict[str, Alert] = field(default_factory=dict)

    @classmethod
    def of(cls, base: StoredIncident | None, lane: Lane) -> Draft:
        """Create a draft with no changes."""
        limit = STORM_ALERTS_LIMIT if lane.storm else ALERTS_LIMIT
        return cls(base, limit) if base is None else cls(base, limit, base.omitted, base.severity)

    @property
    def changed(self) -> bool:
        """Whether there is anything to write."""
        if self.base is None:
            return bool(self.added) or self.omitted.total > 0
        return bool(self.added or self.replaced or self.resolved) or self.omitted != self.base.omitted

    def state_of(self, fingerprint: str) -> AlertState | None:
        """Return an alert's state including pending changes, or None if it is not recorded."""
        pending = self.added.get(fingerprint) or self.replaced.get(fingerprint) or self.resolved.get(fingerprint)
        if pending is not None:
            return AlertState(sent_start(pending), pending.status is AlertStatus.FIRING)
        stored = self.base.alerts.get(fingerprint) if self.base is not None else None
        return AlertState(stored.starts_at, stored.firing) if stored is not None else None

    def has_capacity(self, alert: Alert) -> bool:
        """Return True if the alert fits within the list's count and size limits."""
        count, size = (self.base.alert_count or 0, self.base.weight) if self.base is not None else (0, 0)
        return count + len(self.added) < self.limit and size + self.weight + _estimate_bytes(alert) <= ALERTS_BYTES

    def record(self, alert: Alert) -> bool:
        """Add a new alert and return True. If the list is full, only count it and return False."""
        self._raise_severity(alert)
        if self.has_capacity(alert):
            self.added[alert.fingerprint] = alert
            self.weight += _estimate_bytes(alert)
            return True
        self.omitted = self.omitted.with_firing(firing_key(alert.fingerprint, sent_start(alert)))
        return False

    def update(self, alert: Alert) -> None:
        """Replace a recorded alert that has a new ``startsAt`` or is firing again."""
        self._raise_severity(alert)
        if alert.fingerprint in self.added:
            self.added[alert.fingerprint] = alert
        else:
            self.resolved.pop(alert.fingerprint, None)
            self.replaced[alert.fingerprint] = alert

    def resolve(self, alert: Alert) -> None:
        """Mark a recorded alert as resolved."""
        for pending in (self.added, self.replaced):
            if alert.fingerprint in pending:
                pending[alert.fingerprint] = alert
                return
        if "endsAt" in skewed_fields(alert):
            self.replaced[alert.fingerprint] = alert  # replace it to keep the original endsAt annotation
        else:
            self.resolved[alert.fingerprint] = alert

    def _raise_severity(self, alert: Alert) -> None:
        """Raise the Incident's severity to that of a firing alert, unless the outage has ended."""
        if alert.status is AlertStatus.FIRING and (self.base is None or self.base.open or self.base.reopenable):
            self.severity = get_highest_severity((self.severity, get_severity(alert.labels)))


def _estimate_bytes(alert: Alert) -> int:
    return estimate_size(alert.labels, alert.annotations) + len(alert.generator_url)


def patch_of(draft: Draft, base: StoredIncident) -> list[dict[str, Any]]:
    """Build the JSON Patch for a draft, with preconditions on the Incident that was read.

    It tests the UID, generation and phase, so that status updates and agent annotations cause no conflicts. It tests
    the resourceVersion instead if the phase or annotations are missing.
    """
    operations: list[dict[str, Any]] = [{"op": "test", "path": "/metadata/uid", "value": base.uid}]
    if base.phase and base.annotated:
        operations.append({"op": "test", "path": "/metadata/generation", "value": base.generation})
        operations.append({"op": "test", "path": "/status/phase", "value": base.phase})
    else:
        operations.append({"op": "test", "path": "/metadata/resourceVersion", "value": base.resource_version})
    if draft.added and base.alert_count is None:
        operations.append({"op": "add", "path": "/spec/alerts", "value": []})
    for fingerprint, alert in draft.replaced.items():
        path = f"/spec/alerts/{base.alerts[fingerprint].index}"
        operations.append({"op": "replace", "path": path, "value": alert.to_json()})
    for fingerprint, alert in draft.resolved.items():
        operations += _build_resolve_operations(alert, base.alerts[fingerprint])
    operations += [{"op": "add", "path": "/spec/alerts/-", "value": a.to_json()} for a in draft.added.values()]
    if draft.severity is not base.severity:
        operations.append({"op": "add", "path": "/spec/severity", "value": draft.severity.value})
    if draft.omitted != base.omitted:
        operations.append({"op": "add", "path": "/spec/omittedAlerts", "value": draft.omitted.total})
        if not base.annotated:
            operations.append({"op": "add", "path": "/metadata/annotations", "value": {}})
        path = "/metadata/annotations/" + ANNOTATION_OMITTED.replace("/", "~1")
        operations.append({"op": "add", "path": path, "value": draft.omitted.to_text()})
    return operations


def _build_resolve_operations(alert: Alert, recorded: StoredAlert) -> list[dict[str, Any]]:
    """Return the operations that set an alert's status, end time and any annotation on how it ended."""
    path = f"/spec/alerts/{recorded.index}"
    operations: list[dict[str, Any]] = [{"op": "add", "path": f"{path}/status", "value": AlertStatus.RESOLVED.value}]
    if alert.ends_at is not None:
        operations.append({"op": "add", "path": f"{path}/endsAt", "value": format_time(alert.ends_at)})
    notes = {name: text for name in (STATE_REASON, HEALED_ANNOTATION) if (text := alert.annotations.get(name))}
    if recorded.annotated:
        operations += ({"op": "add", "path": f"{path}/annotations/{name}", "value": notes[name]} for name in notes)
    elif notes:
        operations.append({"op": "add", "path": f"{path}/annotations", "value": notes})
    return operations


def build_incident(draft: Draft, lane: Lane, name: str, group_key: str) -> Object:
    """Build the body of a new Incident."""
    alerts = list(draft.added.values())
    labels = {LABEL_TARGET_HASH: lane.hash} | ({LABEL_STORM: "true"} if lane.storm else {})
    revision = {ANNOTATION_TARGET_REVISION: lane.revision} if lane.revision else {}
    warnings = [parse_early_warning(alert, lane.namespace) for alert in alerts if not lane.storm]
    spec = IncidentSpec(
        alerts=alerts,
        omitted_alerts=draft.omitted.total,
        severity=draft.severity,
        target_ref=lane.target,
        description=_build_description(alerts, lane),
        group_key=sanitize_text(group_key, TEXT_LIMIT),
        prediction=warnings[0] if warnings and all(warnings) else None,
        storm=lane.storm,
    )
    return INCIDENT.body(
        metadata={
            "name": name,
            "namespace": lane.namespace,
            "labels": labels | ({LABEL_PREDICTED_TARGET: lane.hash} if spec.prediction else {}),
            # Always create the map, so that a later patch cannot overwrite annotations written by agents.
            "annotations": {ANNOTATION_OMITTED: draft.omitted.to_text()} | revision,
        },
        spec=spec.to_json(),
    )


def _build_description(alerts: list[Alert], lane: Lane) -> str:
    """Build ``spec.description`` from the first alert text, with notes on its target, missing data and timestamps."""
    if lane.storm:
        return f"Alert storm in namespace {lane.namespace}: this Incident collects all alerts above the limit."
    descriptions = (alert.annotations.get(key) for alert in alerts for key in _DESCRIPTION_KEYS)
    skew_note = next((text for text in map(describe_skew, alerts) if text), "")
    no_data_note = next((_UNMEASURED.format(alert.name) for alert in alerts if not is_measured(alert)), "")
    target_note = next(filter(None, map(describe_resolution, alerts)), "")
    texts = (next((text for text in descriptions if text), ""), target_note, no_data_note, skew_note)
    return sanitize_text("\n".join(text for text in texts if text), _DESCRIPTION_LIMIT)
