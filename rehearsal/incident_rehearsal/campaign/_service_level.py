"""The requests that truly fail or are slow, whatever the metrics show."""

from __future__ import annotations

import math
from collections.abc import Iterator

from incident_rehearsal.campaign.site import Site
from incident_rehearsal.campaign.workload import Workload
from incident_rehearsal.dataplane._monitoring import MAX_LATENCY_SECONDS
from incident_rehearsal.objects import is_ready


def measure_requests(site: Site, workload: Workload) -> tuple[float, float]:
    """Return the fractions of a service's requests that fail, and that succeed slowly, in whole percent."""
    total = failed = slow = 0.0
    for rate, success_ratio, latency in list(_list_sent(site, workload)) or _list_assumed(workload):
        total += rate
        failed += rate * (1 - success_ratio)
        slow += rate * success_ratio * (math.exp(-MAX_LATENCY_SECONDS / latency) if latency else 0.0)
    return (round(failed / total, 2), round(slow / total, 2)) if total else (0.0, 0.0)


def _list_sent(site: Site, workload: Workload) -> Iterator[tuple[float, float, float]]:
    """Yield the rate, success ratio and mean latency of simulated requests, except those that may be blocked."""
    for flow in site.traffic.flows.get(workload.spec.key, ()) if site.traffic else ():
        client = site.find_owner(flow.client.pod)
        if client is None or "unwanted" not in client.spec.traits:
            yield flow.per_second, flow.success_ratio, flow.latency_seconds


def _list_assumed(workload: Workload) -> list[tuple[float, float, float]]:
    """Return what a request to each ready pod would get, for a service without simulated clients."""
    if "Service" not in workload.parts:
        return []
    if not workload.count_endpoints():
        return [(1.0, 0.0, 0.0)]
    behaviours = (container.behaviour for pod, container in workload.running if is_ready(pod))
    return [(1.0, 1 - behaviour.error_ratio, behaviour.delay_seconds) for behaviour in behaviours]
