"""Measure the traffic of the workloads behind a proposed fix."""

from collections.abc import Sequence
from datetime import datetime, timedelta
from functools import partial
from statistics import median_high

from incident_commander._core.ports import Cluster, Metrics, Object
from incident_commander._facts.collect.service import read_requests
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.requests.catalogue import Shape
from incident_commander._facts.metrics.requests.discovery import read_objects
from incident_commander._facts.metrics.service.history import RequestSeries
from incident_commander._facts.metrics.service.profiles import read_profiles
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._facts.workloads.possible_calls import PossibleCalls, extract_hosts
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS, Topology
from incident_commander._fixes.actions.patch.effects import is_low_risk
from incident_commander._fixes.verification.service.backends import Backend, describe_idle_backend, note_unmeasured
from incident_commander._fixes.verification.service.harm import LOOKBACK
from incident_commander._fixes.verification.service.served import build_unknown_check
from incident_commander._processes.coordinator.verification.timeline import read_configured_topology
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, Check, Incident
from incident_commander.errors import MetricsUnavailable

_MINUTE, _MAX_SHARED_RANGE = timedelta(minutes=1), timedelta(hours=1)
_MAX_BACKENDS = 20


async def observe_backends(
    cluster: Cluster,
    metrics: Metrics,
    incident: Incident,
    attempt: Attempt,
    *,
    served: Check,
    sibling_targets: set[str],
    onset: datetime,
    now: datetime,
) -> Check:
    """Revise ``served`` for callees and siblings' targets that are idle or unmeasured. Raises ``ClusterError``."""
    namespace = incident.metadata.namespace or ""
    topology, objects = await _read_topology(cluster, namespace), await read_objects(cluster, namespace)
    calls = PossibleCalls(topology)
    subjects = {str(incident.spec.target_ref), *([str(attempt.before.workload)] if attempt.before else [])}
    called = sorted(subjects)
    for ref in called:
        called += sorted(calls.callees.get(ref, set()).difference(called))
    # The steps' pre-images have the addresses that the fix removed.
    planned = incident.status.plan.steps if incident.status.plan else []
    hosts = extract_hosts(step.model_dump_json(exclude={"target"}) for step in (*attempt.steps, *planned))
    named = {ref for service, refs in calls.backends if fields.name(service) in hosts for ref in refs}
    others = {reference(workload): workload for workload in topology.workloads if reference(workload) not in subjects}
    watched = [others[ref] for ref in dict.fromkeys([*sorted(named | sibling_targets), *called]) if ref in others]
    period = max(_MINUTE, (now - attempt.started_at) / 2)
    since = max(onset - LOOKBACK - _MINUTE, now - _MAX_SHARED_RANGE)

    async def measure(workload: Object) -> Backend:
        read = partial(read_requests, metrics, workload, objects)
        recent = await read(since, now) or await read(since, now, discovered_at=onset)  # Its series may have ended.

        async def read_rate(end: datetime, length: timedelta, count: int = 1) -> float | None:
            start = end - count * length - _MINUTE
            return _measure_median_rate(recent if start >= since else await read(start, end), end, length, count)

        before = await read_rate(attempt.started_at, _MINUTE) or 0
        usual = await read_rate(onset, _MINUTE, LOOKBACK // _MINUTE)
        name, ref, after = build_target_ref(workload).short_ref, reference(workload), await read_rate(now, period)
        return Backend(name, before if usual is None else usual, before, after, ref in called)

    try:
        backends = [await measure(workload) for workload in watched[:_MAX_BACKENDS]]
    except MetricsUnavailable as error:
        return build_unknown_check(f"the backends' requests cannot be counted: {error}")
    skipped = [build_target_ref(workload).short_ref for workload in watched[_MAX_BACKENDS:]]
    unmeasured = [] if all(map(is_low_risk, planned)) else [b.name for b in backends if b.after is None] + skipped
    idle = describe_idle_backend(backends)
    return build_unknown_check(idle) if idle else note_unmeasured(served, unmeasured)


async def _read_topology(cluster: Cluster, namespace: str) -> Topology:
    objects: dict[str, list[Object]] = {}
    for kind in (*LONG_RUNNING_KINDS, kinds.SERVICE):
        objects[kind.resource] = [kind.body(**obj) for obj in await cluster.list(kind, namespace)]
    objects[kinds.SERVICE_PROFILE.resource] = await read_profiles(cluster, namespace)
    return await read_configured_topology(cluster, namespace, objects)


def _measure_median_rate(series: Sequence[RequestSeries], end: datetime, length: timedelta, count: int) -> float | None:
    """Return the busiest source's median rate over ``count`` periods, or None without data."""
    rates = (
        [counts.rate for n in range(count) if (counts := s.count(end - (n + 1) * length, end - n * length))]
        for s in series
        if s.source.shape is not Shape.PROBE
    )
    return max(map(median_high, filter(None, rates)), default=None)
