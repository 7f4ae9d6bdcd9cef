"""Recognise a worker's pause that is no longer and no worse than one that it has recovered from by itself.

The record is in the worker's earlier Incidents, so it outlasts the baseline and a restart of the detector.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from datetime import UTC, datetime, timedelta

from pydantic import ValidationError

from incident_commander.api import kinds
from incident_commander.api.detection import is_backlog
from incident_commander.api.incident import Alert, AlertStatus, Incident
from incident_commander.errors import ClusterError, MetricsUnavailable
from incident_commander.evidence._queues.counts import read_queue
from incident_commander.evidence._queues.sources import QueueSource
from incident_commander.evidence._workers.flows import assess_queue
from incident_commander.evidence._workers.gather import BASELINE
from incident_commander.evidence._workers.health import QueueHealth
from incident_commander.evidence.config_state import readiness_changed_at
from incident_commander.ports import Cluster, Metrics, Object
from incident_commander.ports.cluster import iter_pages
from incident_commander.scanner.detection.workloads import Workload

_MAX_PAUSE, _MAX_RECORD_AGE, _MAX_RECORDS = timedelta(minutes=15), timedelta(days=7), 3
_MAX_LENGTH_RATIO, _MAX_ARRIVAL_RATIO, _MAX_FURTHER_FALL = 1.25, 2, 0.2


async def is_known_pause(
    cluster: Cluster, metrics: Metrics, workload: Workload, source: QueueSource, alert: Alert, health: QueueHealth
) -> bool:
    """Return True if the unsent ``alert`` reports such a pause. A failed read excuses nothing."""
    now = workload.now
    ready_times = [readiness_changed_at(pod) or now for pod in workload.pods]
    began = _get_start(health, now)
    if now - began > _MAX_PAUSE or any(now - at < BASELINE for at in ready_times):
        return False
    with suppress(ClusterError, MetricsUnavailable):
        pages = iter_pages(cluster, kinds.INCIDENT, None, alert.labels["namespace"])
        periods = [period async for page in pages for obj in page for period in _iter_unaided(obj, alert)]
        for start, end in sorted(periods, reverse=True)[:_MAX_RECORDS]:
            if now - end > _MAX_RECORD_AGE or any(start <= at <= end for at in ready_times):
                continue  # A restart may have ended it.
            intervals = await read_queue(metrics, source, start - BASELINE, start)
            earlier = assess_queue(source.queue, intervals, start.timestamp() - source.family.delay_seconds)
            length = end - _get_start(earlier, end)
            if length <= _MAX_PAUSE and now - began <= _MAX_LENGTH_RATIO * length and _is_no_worse(health, earlier):
                return True
    return False


def _iter_unaided(obj: Object, alert: Alert) -> Iterator[tuple[datetime, datetime]]:
    """Yield when the same alert fired, if the Incident had no alert of the team, no fix and no claim."""
    try:
        incident = Incident.model_validate(obj)
    except ValidationError:
        return
    spec = incident.spec
    if all(map(is_backlog, spec.alerts)) and not (spec.claim or incident.status.execution.attempts):
        for earlier in spec.alerts:
            if earlier.labels == alert.labels and earlier.status is AlertStatus.RESOLVED and earlier.ends_at:
                yield earlier.starts_at, earlier.ends_at


def _get_start(health: QueueHealth, default: datetime) -> datetime:
    return datetime.fromtimestamp(health.failing_since, UTC) if health.failing_since else default


def _is_no_worse(present: QueueHealth, earlier: QueueHealth) -> bool:
    """Compare the consumers, the fraction of the usual rate that is consumed, and the rate of arrivals."""
    if not earlier.state.is_worker_failure or present.has_lost_consumers > earlier.has_lost_consumers:
        return False
    before, after = ((health.consumed_rate or 0) / health.usual_rate for health in (earlier, present))
    return before - after <= _MAX_FURTHER_FALL and present.arrival_rate <= _MAX_ARRIVAL_RATIO * earlier.arrival_rate
