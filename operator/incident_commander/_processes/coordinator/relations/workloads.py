"""Find the workloads that began to fail together with a target, before any Incident of theirs is diagnosed."""

import asyncio
from collections.abc import AsyncIterator, Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._core.ports import Cluster, Metrics, Query
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.listing import format_selector
from incident_commander._facts.kube.rollouts import desired_pods, ready_pods
from incident_commander._facts.metrics.service.comparison import Aspect, Trend, compare_service, has_slowed
from incident_commander._facts.metrics.service.history import ServiceHistory
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.calls import list_configured_hosts, parse_service_host
from incident_commander._processes.coordinator.paging.gather import try_read_service
from incident_commander._processes.coordinator.relations.failure import Failure
from incident_commander._processes.coordinator.relations.unready_workloads import (
    find_hang_before_crashes,
    iter_failure_onsets,
)
from incident_commander.api import kinds
from incident_commander.api.effect import ServiceMeasure
from incident_commander.api.meta import TargetRef
from incident_commander.api.onset import FailureMode
from incident_commander.api.statement import Severity
from incident_commander.errors import MetricsUnavailable

_ANY_DEGRADATION = frozenset({Aspect.ERRORS, Aspect.LATENCY})
_MAX_MEASURED, _MAX_POD_LISTS = 12, 50
_BASELINE, _MARGIN = timedelta(minutes=3), timedelta(minutes=1)
_PENDING_ALERTS = Query("pending_alerts", 'count by (namespace) (ALERTS{alertstate="pending"})')


@dataclass(frozen=True, slots=True)
class Workload:
    """A Deployment, StatefulSet or DaemonSet that should have pods."""

    ref: TargetRef
    hosts: frozenset[str]
    """The hosts that it is configured to call."""
    selector: str | None
    is_down: bool
    has_ports: bool


@dataclass(frozen=True, slots=True)
class PeerSearch:
    """The failure to find peers for. Workloads are given as ``Kind/namespace/name``."""

    namespace: str
    started_at: datetime
    hosts: frozenset[str]
    """The hosts outside the namespace that the failing workload is configured to call or logs errors about."""
    alerting: Collection[str]
    """Workloads whose Incidents have no diagnosis yet, or only a suspected cause without an onset."""
    diagnosed: Collection[str]

    def is_linked(self, workload: Workload) -> bool:
        """Return True if the workload uses one of the hosts, or is in a namespace that they address."""
        called = {parse_service_host(host, self.namespace)[0] for host in self.hosts}
        return bool(workload.hosts & self.hosts) or workload.ref.namespace in called

    def rank(self, workload: Workload, pending: Collection[str]) -> int | None:
        """Rank a workload by how likely it shares the cause, best first. Return None if it need not be measured.

        ``pending`` holds the namespaces that have a pending alert.
        """
        ref, called = workload.ref, {parse_service_host(host, self.namespace) for host in self.hosts}
        is_unexplained = str(ref) not in self.diagnosed
        signs = (
            (ref.namespace, ref.name) in called,
            is_unexplained and str(ref) in self.alerting,
            is_unexplained and self.is_linked(workload),
            is_unexplained and workload.has_ports and ref.namespace in pending,
            is_unexplained and workload.has_ports,
        )
        return signs.index(True) if any(signs) and ref.namespace != self.namespace else None


@dataclass(frozen=True, slots=True)
class PeerMeasurement:
    """The workloads whose requests got worse, and the candidates whose requests are unknown."""

    degraded: Sequence[Failure] = ()
    unmeasured: Sequence[Workload] = ()


async def read_workloads(cluster: Cluster) -> list[Workload]:
    """List the workloads of all namespaces. Raises ``ClusterError``."""
    return [
        Workload(
            build_target_ref(obj),
            list_configured_hosts(template := fields.mapping(obj, "spec", "template")),
            format_selector(obj),
            is_down=not ready_pods(obj),
            has_ports=any(container.get("ports") for container in fields.items(template, "spec", "containers")),
        )
        for kind in (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET)
        async for page in iter_pages(cluster, kind)
        for obj in page
        if desired_pods(obj)
    ]


async def read_unready_peers(
    cluster: Cluster, workloads: Sequence[Workload], diagnosed: Collection[str] = ()
) -> AsyncIterator[Failure]:
    """Yield each workload that lost all ready pods, once per mode and possible onset. Raises ``ClusterError``.

    A ``diagnosed`` workload is yielded only for a hang that preceded its crashes, which their cause does not explain.
    """
    for workload in [workload for workload in workloads if workload.is_down and workload.selector][:_MAX_POD_LISTS]:
        members = await cluster.list(kinds.POD, workload.ref.namespace, labels=workload.selector)
        if hung_at := find_hang_before_crashes(members):
            yield _build_peer(workload, FailureMode.UNREADY, hung_at)
        for mode, began in () if str(workload.ref) in diagnosed else iter_failure_onsets(members):
            yield _build_peer(workload, mode, began)


async def read_degraded_peers(
    cluster: Cluster, metrics: Metrics | None, workloads: Sequence[Workload], search: PeerSearch, now: datetime
) -> PeerMeasurement:
    """Measure the requests of the most likely peers in other namespaces."""
    candidates = [workload for workload in workloads if search.rank(workload, ()) is not None]
    if metrics is None:
        return PeerMeasurement(unmeasured=candidates)
    pending = await _read_pending_namespaces(metrics, now) if len(candidates) > _MAX_MEASURED else set()
    best = sorted(candidates, key=lambda workload: search.rank(workload, pending) or 0)[:_MAX_MEASURED]
    onset = search.started_at
    start = onset - _MARGIN - _BASELINE
    histories = await asyncio.gather(*(try_read_service(cluster, metrics, w.ref, start, now) for w in best))
    measured = {str(w.ref): h for w, h in zip(best, histories, strict=True) if h is not None and h.target.series}
    degraded = [
        _build_peer(workload, FailureMode.ALERT_ONLY, onset)
        for workload in best
        if (history := measured.get(str(workload.ref))) is not None and _got_worse(history, onset)
    ]
    return PeerMeasurement(degraded, [workload for workload in candidates if str(workload.ref) not in measured])


async def read_degradation(
    cluster: Cluster, metrics: Metrics | None, workload: Workload, onset: datetime, now: datetime
) -> set[Aspect]:
    """Return whether the workload's requests fail, are slow or both. Both are assumed if neither is measured."""
    history = await try_read_service(cluster, metrics, workload.ref, onset - _MARGIN - _BASELINE, now)
    if history is None:
        return set(_ANY_DEGRADATION)
    before, after = _measure_around(history, onset)
    worse = {change.aspect for change in compare_service(before, after).select(Trend.WORSE)}
    if has_slowed(before.target, after.target):
        worse.add(Aspect.LATENCY)
    return worse & _ANY_DEGRADATION or set(_ANY_DEGRADATION)


def shares_host(own: Workload, other: Workload, workloads: Sequence[Workload]) -> bool:
    """Return True if both are configured to call a remote host that most workloads do not call."""
    common = (host for host in own.hosts & other.hosts if "." in host)
    return any(2 * sum(host in workload.hosts for workload in workloads) <= len(workloads) for host in common)


async def _read_pending_namespaces(metrics: Metrics, now: datetime) -> set[str]:
    with suppress(MetricsUnavailable):
        return {series.labels.get("namespace", "") for series in await metrics.query(_PENDING_ALERTS, now)}
    return set()


def _build_peer(workload: Workload, mode: FailureMode, began: datetime) -> Failure:
    return Failure("", str(workload.ref), began, mode, workload.hosts, Severity.INFO, frozenset())


def _got_worse(history: ServiceHistory, onset: datetime) -> bool:
    return compare_service(*_measure_around(history, onset)).trend is Trend.WORSE


def _measure_around(history: ServiceHistory, onset: datetime) -> tuple[ServiceMeasure, ServiceMeasure]:
    before = history.measure(onset - _MARGIN - _BASELINE, onset - _MARGIN)
    return before, history.measure(onset, min(history.now, onset + 2 * _MARGIN))
