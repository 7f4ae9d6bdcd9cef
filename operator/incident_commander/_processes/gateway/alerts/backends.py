"""Lookup of the workload behind a Service or PodDisruptionBudget, so that their alerts can share one Incident."""

import asyncio
from collections.abc import Mapping
from contextlib import nullcontext, suppress
from dataclasses import dataclass
from functools import partial

from incident_commander import errors
from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._facts.intake.subjects.index import get_pod_labels
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.rollouts import desired_pods, ready_pods
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef

_TTL_SECONDS = 10.0
_MAX_CACHED_NAMESPACES, _MAX_CACHED_TARGETS = 64, 1024
_SELECTING_KINDS = {kind.kind: kind for kind in (kinds.SERVICE, kinds.POD_DISRUPTION_BUDGET)}


@dataclass(frozen=True, slots=True)
class Backend:
    """A workload's correlation key, its pod labels, and whether any of its pods is missing or unready."""

    lane: Lane
    pod_labels: Mapping[str, str]
    degraded: bool
    is_idle: bool = False
    """Whether it is scaled to zero."""


class BackendFinder:
    """Matches selectors against pod templates, which also works while a workload has no pods."""

    def __init__(self, cluster: Cluster, clock: Clock, slots: asyncio.Semaphore) -> None:
        self._cluster = cluster
        self._slots = slots
        self._workloads: LoadingCache[str, list[Backend]] = LoadingCache(
            clock, _MAX_CACHED_NAMESPACES, lambda _: _TTL_SECONDS
        )
        self._backends: LoadingCache[TargetRef, Backend | None] = LoadingCache(
            clock, _MAX_CACHED_TARGETS, lambda _: _TTL_SECONDS
        )

    async def find(self, target: TargetRef | None) -> Backend | None:
        """Return the only workload that the target selects. Return None for none, several, or missing permissions."""
        if target is None or target.kind not in _SELECTING_KINDS or not target.uid:
            return None
        return await self._backends.get(target, partial(self._read_backend, target))

    async def _read_backend(self, target: TargetRef) -> Backend | None:
        kind, namespace = _SELECTING_KINDS[target.kind], target.namespace or ""
        try:
            async with self._slots:
                selector = fields.mapping(await self._cluster.get(kind, namespace, target.name), "spec", "selector")
            if not selector:
                return None
            workloads = await self._workloads.get(namespace, partial(self._list_workloads, namespace))
        except errors.NotFound, errors.Forbidden:
            return None
        selector = {"matchLabels": selector} if kind is kinds.SERVICE else selector
        selected = [workload for workload in workloads if matches_selector(workload.pod_labels, selector)]
        selected = [workload for workload in selected if not workload.is_idle] or selected
        return selected[0] if len(selected) == 1 else None

    async def _list_workloads(self, namespace: str) -> list[Backend]:
        workloads: list[Backend] = []
        async with self._slots:
            for kind in (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.ROLLOUT):
                with suppress(errors.ClusterError) if kind is kinds.ROLLOUT else nullcontext():
                    async for page in iter_pages(self._cluster, kind, None, namespace):
                        workloads += (_summarise_workload(kind, workload) for workload in page)
        return workloads


def _summarise_workload(kind: kinds.Kind, workload: Object) -> Backend:
    namespace, name, uid = (fields.text(workload, "metadata", key) for key in ("namespace", "name", "uid"))
    ref = TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=namespace, name=name, uid=uid)
    has_unready_surge = bool(fields.value(workload, "status", "unavailableReplicas"))
    return Backend(
        Lane.for_target(namespace, ref),
        get_pod_labels(workload),
        has_unready_surge or ready_pods(workload) < desired_pods(workload),
        fields.integer(workload, "spec", "replicas") == 0,
    )
