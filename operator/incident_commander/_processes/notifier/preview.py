"""A dry run of notification routing for an Incident that gets no response. Pure."""

from collections.abc import Collection, Iterator
from datetime import datetime

from incident_commander._processes.notifier.schedule import (
    EXAMPLES,
    Rules,
    ScheduledNotification,
    list_entry_events,
    list_pending_notifications,
    record_delivery,
)
from incident_commander.api.incident import (
    Alert,
    AlertStatus,
    DestinationStatus,
    Incident,
    IncidentSpec,
    IncidentStatus,
    TimelineEntry,
)
from incident_commander.api.meta import ObjectMeta, TargetRef
from incident_commander.api.notification_policy import NotificationEvent
from incident_commander.api.statement import Severity


def preview(
    rules: Rules, incident: Incident, destination: str, since: datetime, until: datetime
) -> Iterator[tuple[datetime, ScheduledNotification]]:
    """Yield a destination's notifications in the time range, assuming that all are delivered and nothing changes."""
    now = since
    while now <= until and (pending := list_pending_notifications(rules, incident, destination, now)):
        call = next((call for call in pending if call.at <= now), None)
        if call is None:
            now = min(call.at for call in pending)
            continue
        yield now, call
        incident = _simulate_delivery(incident, destination, call, now)


def replay_last_event(incident: Incident, destinations: Collection[str], now: datetime) -> Incident | None:
    """Return the Incident as if its latest notifiable event had just happened, or None if it has none."""
    status = incident.status
    last = next((entry for entry in reversed(status.timeline) if entry.serial and list_entry_events(entry)), None)
    if last is None:
        return None
    marks = {"timeline": [last.model_copy(update={"at": now})], "delivered": dict.fromkeys(destinations, 0)}
    return incident.model_copy(update={"status": status.model_copy(update=marks)})


def build_example(event: NotificationEvent, severity: Severity, namespace: str, now: datetime) -> Incident:
    """Build an example Incident in which ``event`` has just happened."""
    phase, outcome, reason = EXAMPLES[event]
    ref = TargetRef(api_version="apps/v1", kind="Deployment", namespace=namespace, name="example")
    alert = Alert(fingerprint="example", status=AlertStatus.FIRING, labels={"alertname": "Example"}, starts_at=now)
    entry = TimelineEntry(at=now, actor="coordinator", reason=reason, phase=phase, outcome=outcome, serial=1)
    status_fields = {"target": ref.short_ref, "alert": alert.name, "message": "this is an example"}
    return Incident(
        metadata=ObjectMeta(name="example", namespace=namespace, uid="example"),
        spec=IncidentSpec(alerts=[alert], severity=severity, target_ref=ref),
        status=IncidentStatus(**status_fields, timeline=[entry]),
    )


def _simulate_delivery(incident: Incident, destination: str, call: ScheduledNotification, now: datetime) -> Incident:
    status = incident.status
    state = status.told.get(destination, DestinationStatus())
    update = {
        "delivered": status.delivered | {destination: max(status.delivered[destination], call.serial)},
        "told": status.told | {destination: record_delivery(incident, state, call, now)},
    }
    return incident.model_copy(update={"status": status.model_copy(update=update)})
