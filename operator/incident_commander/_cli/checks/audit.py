"""Check that the audit sinks are up to date, without sending events."""

from collections.abc import Iterator
from datetime import datetime, timedelta

from incident_commander._cli.checks.facts import Facts, Sink, Unread
from incident_commander._cli.checks.finding import Finding, ok, skipped, warn
from incident_commander._cli.checks.inputs import find_env_value, read
from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.kube import fields
from incident_commander._processes.runtime.event_sinks import CONFIG_MAP, FILE, parse_each_sink
from incident_commander._reporting.audit.pending import get_cursor, list_pending_sinks
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_AUDIT_ERROR, ANNOTATION_AUDIT_SINK
from incident_commander.api.reasons import Reason
from incident_commander.api.stored_text import parse_sink_failure
from incident_commander.errors import ConfigurationError

_MAX_DELIVERY_DELAY = timedelta(minutes=10)
"""How long a finished Incident may be missing from a sink, since delivery is asynchronous."""


async def read_sinks(cluster: Cluster, namespace: str, now: datetime) -> list[Sink]:
    """Return the delivery status of each configured sink. Raises ``ClusterError``."""
    if not find_env_value(await cluster.list(kinds.DEPLOYMENT, namespace), "INCIDENT_COMMANDER_AUDIT_SINKS_FILE"):
        return []
    stored = await cluster.get(kinds.CONFIG_MAP, namespace, CONFIG_MAP)
    try:
        valid, invalid = parse_each_sink(fields.text(stored, "data", FILE))
    except ConfigurationError as error:
        valid, invalid = {}, {CONFIG_MAP: str(error)}
    sinks = [*map(Sink, valid), *(Sink(name, failed=now, problem=problem) for name, problem in invalid.items())]
    if not sinks:
        return []
    async for page in iter_pages(cluster, kinds.INCIDENT):
        for incident in page:
            for sink in sinks:
                _update_sink(sink, incident, now)
    events = await read(lambda: cluster.list(kinds.EVENT, fields=f"reason={Reason.NOT_RECORDED}"))
    for event in () if isinstance(events, Unread) else events:
        at = fields.moment(event, "lastTimestamp")
        name, problem = _read_failure(event)
        for sink in sinks:
            if at is not None and sink.name == name and (sink.failed is None or at > sink.failed):
                sink.failed, sink.problem = at, problem
    return sinks


def _read_failure(event: Object) -> tuple[str, str]:
    """Return the sink and the error that an Event reports."""
    if name := fields.text(event, "metadata", "annotations", ANNOTATION_AUDIT_SINK):
        return name, fields.text(event, "metadata", "annotations", ANNOTATION_AUDIT_ERROR)
    return parse_sink_failure(fields.text(event, "message"))


def _update_sink(sink: Sink, incident: Object, now: datetime) -> None:
    """Update the sink's delivery status from one Incident."""
    sink.last_delivered_at = max(
        filter(None, (sink.last_delivered_at, get_cursor(incident, sink.name).at)), default=None
    )
    ended = fields.moment(incident, "status", "finishedAt")
    if ended is not None and list_pending_sinks(incident, [sink.name], now):
        sink.undelivered.append(ended)


def check_audit_sinks(facts: Facts) -> Iterator[Finding]:
    """Check that each audit sink receives events."""
    if isinstance(facts.sinks, Unread):
        advice = f"request `get` permission on configmaps in {facts.namespace}, and `list` on incidents"
        yield skipped("Audit events", facts.sinks.message, advice)
        return
    for sink in facts.sinks:
        yield _check_sink(sink, facts.now)


def _check_sink(sink: Sink, now: datetime) -> Finding:
    """Check one audit sink, warning if deliveries are failing or finished Incidents are overdue."""
    late = [at for at in sink.undelivered if now - at > _MAX_DELIVERY_DELAY]
    if sink.failed is not None and (sink.last_delivered_at is None or sink.last_delivered_at < sink.failed):
        return warn(
            "Audit events",
            f"{sink.name} has been failing since at least {sink.failed:%Y-%m-%d %H:%M} and is missing "
            f"{len(sink.undelivered)} finished Incidents: {sink.problem}",
            "fix the error; missing events are then sent automatically (docs/reference/audit.md)",
        )
    if late:
        return warn(
            "Audit events",
            f"{sink.name} is missing {len(late)} finished Incidents, the oldest from {min(late):%Y-%m-%d %H:%M}",
            "check the coordinator's log for delivery errors (docs/reference/audit.md)",
        )
    if sink.last_delivered_at is None:
        return skipped(
            "Audit events",
            f"no delivery to {sink.name} is recorded yet",
            "run doctor again a few minutes after an Incident finishes",
        )
    return ok("Audit events", f"{sink.name} has every Incident that finished more than 10 minutes ago")
