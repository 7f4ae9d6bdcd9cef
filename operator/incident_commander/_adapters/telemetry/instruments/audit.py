"""Audit events."""

from incident_commander._adapters.telemetry.instruments.instrument import Source, counter, gauge

_SINK = "audit sink name (at most 4)"
AUDIT_EVENTS = counter(
    "audit_events_total",
    Source.COORDINATOR,
    "Audit events by result. Taken: stored by the sink. Failed: rejected or repeatedly unreachable; will be "
    "retried. Lost: deleted from the cluster before delivery.",
    sink=_SINK,
    result=("Taken", "Failed", "Lost"),
)
AUDIT_WAITING = gauge(
    "audit_waiting_seconds",
    Source.COORDINATOR,
    "Longest time that an Incident has had undelivered audit events. Expect 10 seconds after an Incident closes, or "
    "five minutes if a closed Incident changes.",
    sink=_SINK,
)
