"""Read the pods and requests of a workload and its callers."""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime

from incident_commander._core.ports import Cluster, Metrics, Object
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.requests import counts
from incident_commander._facts.metrics.requests.catalogue import Shape
from incident_commander._facts.metrics.requests.discovery import discover_sources, read_objects
from incident_commander._facts.metrics.requests.sources import PROFILE, Source
from incident_commander._facts.metrics.service.group_callers import read_group_callers
from incident_commander._facts.metrics.service.history import RequestSeries, ServiceHistory, WorkloadHistory
from incident_commander._facts.metrics.service.pods import MEASURED_KINDS, measure_state
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.situation import Situation
from incident_commander.api.effect import MAX_MEASURED_CALLERS, WorkloadState
from incident_commander.api.meta import TargetRef
from incident_commander.errors import NotFound

_STEP_SECONDS = 15
_MAX_COUNTERS = 3
_MAX_GROUP_CALLERS = 4


async def read_service(
    cluster: Cluster,
    metrics: Metrics | None,
    workload: TargetRef,
    start: datetime,
    now: datetime,
    *,
    dependants: Iterable[TargetRef] = (),
    with_callers: bool = True,
    changed_at: datetime | None = None,
    with_group: bool = False,
) -> ServiceHistory | None:
    """Read the present pods and the requests since ``start``, or return None if the workload does not exist.

    ``dependants`` in the workload's namespace are measured like callers. With ``changed_at``, restarts count from then,
    and the sources are those that existed then. ``with_group`` adds the callers in the namespace group whose requests
    are counted. Raises ``ClusterError`` or ``MetricsUnavailable``.
    """
    try:
        own = await read_situation(cluster, workload, with_callers=with_callers, with_producers=False)
    except NotFound:
        return None
    objects = await read_objects(cluster, workload.namespace or "") if metrics else []

    async def read(situation: Situation, objects: Sequence[Object] = objects) -> WorkloadHistory:
        series = await read_requests(metrics, situation.target, objects, start, now, changed_at) if metrics else []
        released_at = max((r.since for r in situation.revision_history.releases if r.since), default=None)
        return WorkloadHistory(measure_state(situation.target, situation.related, now, changed_at), series, released_at)

    refs = (*dependants, *(build_target_ref(caller.workload) for caller in own.callers))
    others = {ref.short_ref: ref for ref in refs if ref.kind in MEASURED_KINDS and ref.namespace == workload.namespace}
    others.pop(workload.short_ref, None)
    callers = []
    for ref in list(others.values())[:MAX_MEASURED_CALLERS]:
        with suppress(NotFound):
            callers.append(await read(await read_situation(cluster, ref, with_callers=False)))
    limit = min(_MAX_GROUP_CALLERS, MAX_MEASURED_CALLERS - len(callers))
    for remote in await read_group_callers(cluster, own.target, limit) if with_group and metrics else ():
        with suppress(NotFound):
            situation = await read_situation(cluster, build_target_ref(remote), with_callers=False)
            history = await read(situation, await read_objects(cluster, fields.namespace(remote)))
            callers += [replace(history, is_remote=True)] if history.series else []
    return ServiceHistory(now, await read(own), callers)


async def read_requests(
    metrics: Metrics,
    workload: Object,
    objects: Sequence[Object],
    start: datetime,
    end: datetime,
    discovered_at: datetime | None = None,
) -> list[RequestSeries]:
    """Discover and read a workload's sources. ``objects`` come from ``read_objects``. Raises ``MetricsUnavailable``."""
    return await read_sources(
        metrics, await discover_sources(metrics, workload, objects, discovered_at or end), start, end
    )


async def read_sources(
    metrics: Metrics, sources: Sequence[Source], start: datetime, end: datetime
) -> list[RequestSeries]:
    """Read the best source of each kind, because each can miss what another shows.

    Only a proxy or probe sees dropped connections, and a profile or gRPC server counts other requests than HTTP does.
    """
    best: dict[object, Source] = {}
    for source in (source for source in sources if source.shape is not Shape.PROBE):
        best.setdefault((bool(source.pod_label), source.family == PROFILE, source.family.endswith("rpc")), source)
    probes = [source for source in sources if source.shape is Shape.PROBE]
    return [
        RequestSeries(source, intervals)
        for source in (*list(best.values())[:_MAX_COUNTERS], *probes[:1])
        if (intervals := await counts.read_counts(metrics, source, start, end, _STEP_SECONDS))
    ]


async def read_state(
    cluster: Cluster, workload: TargetRef, now: datetime, since: datetime | None = None
) -> WorkloadState | None:
    """Read the workload's state, or return None if it was deleted. Raises ``ClusterError``."""
    try:
        situation = await read_situation(cluster, workload, with_callers=False)
    except NotFound:
        return None
    return measure_state(situation.target, situation.related, now, since)
