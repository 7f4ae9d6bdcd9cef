"""Find workloads in other namespaces whose requests began to fail at a given time, even with ready pods."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.coordinator._paging.gather import try_read_service
from incident_commander.evidence._service.comparison import Trend, compare_service
from incident_commander.evidence._service.history import ServiceHistory
from incident_commander.evidence._workloads.calls import list_configured_hosts, parse_service_host
from incident_commander.evidence.evidence import build_target_ref
from incident_commander.evidence.kube import fields
from incident_commander.ports import Cluster, Metrics
from incident_commander.ports.cluster import iter_pages

_MAX_MEASURED = 8
_BASELINE, _MARGIN = timedelta(minutes=3), timedelta(minutes=1)
_MAX_ROLLOUT_TIME = timedelta(minutes=5)


@dataclass(frozen=True, slots=True)
class PeerSearch:
    """The failure to find peers for. Workloads are given as ``Kind/namespace/name``."""

    namespace: str
    started_at: datetime
    hosts: frozenset[str]
    """The hosts outside the namespace that the failing workload is configured to call or logs errors about."""
    alerting: Collection[str]
    """Workloads whose Incidents have no diagnosis yet."""
    diagnosed: Collection[str]

    def rank(self, workload: TargetRef, hosts: frozenset[str]) -> int | None:
        """Rank a workload by how likely it shares the cause, best first. Return None if it need not be measured."""
        called = {parse_service_host(host, self.namespace) for host in self.hosts}
        is_unexplained = str(workload) not in self.diagnosed
        signs = (
            (workload.namespace, workload.name) in called,
            is_unexplained and str(workload) in self.alerting,
            is_unexplained and bool(hosts & self.hosts),
            is_unexplained and any(namespace == workload.namespace for namespace, _ in called),
        )
        return signs.index(True) if any(signs) and workload.namespace != self.namespace else None


@dataclass(frozen=True, slots=True)
class DegradedPeer:
    """A workload that got worse at the same time, its configured hosts, and whether it was released just before."""

    workload: str
    hosts: frozenset[str]
    was_released: bool


@dataclass(frozen=True, slots=True)
class PeerMeasurement:
    """The likely peers that got worse, and those that have no known request metrics."""

    degraded: Sequence[DegradedPeer] = ()
    unmeasured: frozenset[str] = frozenset()


async def read_degraded_peers(cluster: Cluster, metrics: Metrics, search: PeerSearch, now: datetime) -> PeerMeasurement:
    """Measure the most likely peers. Raises ``ClusterError``."""
    if not search.hosts and not search.alerting:
        return PeerMeasurement()
    candidates: list[tuple[int, TargetRef, frozenset[str]]] = []
    for kind in (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET):
        async for page in iter_pages(cluster, kind):
            for obj in page:
                ref, hosts = build_target_ref(obj), list_configured_hosts(fields.mapping(obj, "spec", "template"))
                if (rank := search.rank(ref, hosts)) is not None:
                    candidates.append((rank, ref, hosts))
    best, onset = sorted(candidates, key=lambda candidate: candidate[0])[:_MAX_MEASURED], search.started_at
    start = onset - _MARGIN - _BASELINE
    histories = await asyncio.gather(*(try_read_service(cluster, metrics, ref, start, now) for _, ref, _ in best))
    degraded = [
        DegradedPeer(str(ref), hosts, _was_released(history, onset))
        for (_, ref, hosts), history in zip(best, histories, strict=True)
        if history is not None and _got_worse(history, onset)
    ]
    measured = {str(history.target.pods.workload) for history in histories if history and history.target.series}
    return PeerMeasurement(degraded, frozenset(str(ref) for _, ref, _ in candidates) - measured)


def _got_worse(history: ServiceHistory, onset: datetime) -> bool:
    before = history.measure(onset - _MARGIN - _BASELINE, onset - _MARGIN)
    return compare_service(before, history.measure(onset, min(history.now, onset + 2 * _MARGIN))).trend is Trend.WORSE


def _was_released(history: ServiceHistory, onset: datetime) -> bool:
    released_at = history.target.released_at
    return released_at is not None and -2 * _MARGIN <= onset - released_at <= _MAX_ROLLOUT_TIME
