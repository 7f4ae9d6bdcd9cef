"""Recognise a worker's pause that is no longer and no worse than one that it has recovered from by itself.

The record is in the worker's earlier Incidents, so it outlasts the baseline and a restart of the detector.
"""

from contextlib import suppress
from datetime import UTC, datetime

from incident_commander._core.ports import Cluster, Metrics
from incident_commander._facts.metrics.queues.sources import QueueSource
from incident_commander._facts.metrics.workers.flows import assess_queue
from incident_commander._facts.metrics.workers.gather import BASELINE, read_history
from incident_commander._facts.metrics.workers.health import QueueHealth
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._processes.scanner.detection.recurrences import MAX_LENGTH, MAX_LENGTH_RATIO, list_unaided
from incident_commander._processes.scanner.detection.workloads import Workload
from incident_commander.api.incident import Alert
from incident_commander.errors import MetricsUnavailable

_MAX_RECORDS, _MAX_ARRIVAL_RATIO, _MAX_FURTHER_FALL = 3, 2, 0.2


async def is_known_pause(
    cluster: Cluster, metrics: Metrics, workload: Workload, source: QueueSource, alert: Alert, health: QueueHealth
) -> bool:
    """Return True if the unsent ``alert`` reports such a pause. A failed read excuses nothing."""
    now = workload.now
    ready_times = [readiness_changed_at(pod) or now for pod in workload.pods]
    began = _get_start(health, now)
    if now - began > MAX_LENGTH or any(now - at < BASELINE for at in ready_times):
        return False
    with suppress(MetricsUnavailable):
        for record, end in (await list_unaided(cluster, alert, now))[:_MAX_RECORDS]:
            start = record.starts_at
            if any(start <= at <= end for at in ready_times):
                continue  # A restart may have ended it.
            intervals = await read_history(metrics, source, start, start)
            earlier = assess_queue(source.queue, intervals, start.timestamp())
            length = end - _get_start(earlier, end)
            if length <= MAX_LENGTH and now - began <= MAX_LENGTH_RATIO * length and _is_no_worse(health, earlier):
                return True
    return False


def _get_start(health: QueueHealth, default: datetime) -> datetime:
    return datetime.fromtimestamp(health.failing_since, UTC) if health.failing_since else default


def _is_no_worse(present: QueueHealth, earlier: QueueHealth) -> bool:
    """Compare the consumers, the fraction of the usual rate that is consumed, and the rate of arrivals."""
    if not earlier.state.is_worker_failure or present.has_lost_consumers > earlier.has_lost_consumers:
        return False
    before, after = ((health.consumed_rate or 0) / health.usual_rate for health in (earlier, present))
    return before - after <= _MAX_FURTHER_FALL and present.arrival_rate <= _MAX_ARRIVAL_RATIO * earlier.arrival_rate
