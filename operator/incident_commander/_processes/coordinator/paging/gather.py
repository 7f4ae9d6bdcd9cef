"""Read the measure of service for a decision that must not wait for it."""

import asyncio
from contextlib import suppress
from datetime import datetime, timedelta

from incident_commander._core.ports import Cluster, Metrics
from incident_commander._facts.collect.service import read_service
from incident_commander._facts.metrics.service.history import ServiceHistory
from incident_commander._facts.metrics.service.pods import MEASURED_KINDS
from incident_commander.api.meta import TargetRef
from incident_commander.errors import ClusterError, MetricsUnavailable, Refusal

_MAX_HISTORY = timedelta(hours=2)
_TIMEOUT_SECONDS = 20.0


async def try_read_service(
    cluster: Cluster,
    metrics: Metrics | None,
    target: TargetRef | None,
    start: datetime,
    now: datetime,
    *,
    with_callers: bool = False,
) -> ServiceHistory | None:
    """Return the workload's history, only its pods if Prometheus fails, or None if it cannot be measured."""
    if target is None or target.kind not in MEASURED_KINDS:
        return None
    start = max(start, now - _MAX_HISTORY)
    with suppress(ClusterError, Refusal):
        with suppress(MetricsUnavailable, TimeoutError):
            async with asyncio.timeout(_TIMEOUT_SECONDS):
                return await read_service(cluster, metrics, target, start, now, with_callers=with_callers)
        return await read_service(cluster, None, target, start, now, with_callers=False)
    return None
