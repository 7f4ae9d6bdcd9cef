"""Cached reads that trace an alert about a backlog to its consumers."""

import asyncio
from collections.abc import Collection
from functools import partial

from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._facts.intake.subjects.backlogs import Backlog, find_consumers
from incident_commander._facts.intake.subjects.summaries import Key
from incident_commander._facts.kube.namespace_groups import read_group_policies
from incident_commander._facts.metrics.queues.bindings import Bindings
from incident_commander._facts.metrics.queues.discovery import read_queue_objects
from incident_commander._processes.gateway.alerts.directory import Directory
from incident_commander.api.namespace_group import list_group_namespaces
from incident_commander.api.policy import RemediationPolicy

_TTL_SECONDS = 60.0
_MAX_CACHED_GROUPS = 32


class ConsumerFinder:
    """Reads on demand. Concurrent alerts share each read, so its cost does not grow in a storm."""

    def __init__(self, cluster: Cluster, clock: Clock, slots: asyncio.Semaphore, directory: Directory) -> None:
        self._cluster, self._slots, self._directory = cluster, slots, directory
        self._policies: LoadingCache[str, list[RemediationPolicy]] = LoadingCache(clock, 1, lambda _: _TTL_SECONDS)
        self._bindings: LoadingCache[frozenset[str], Bindings] = LoadingCache(
            clock, _MAX_CACHED_GROUPS, lambda _: _TTL_SECONDS
        )

    async def find(self, backlog: Backlog) -> list[Key]:
        """Return the possible consumers in the alert's namespace and its group. Raises ``ClusterError``."""
        namespaces = frozenset(await self._list_namespaces(backlog))
        return find_consumers(backlog, await self._bindings.get(namespaces, partial(self._read_bindings, namespaces)))

    async def _list_namespaces(self, backlog: Backlog) -> Collection[str]:
        """Like any other name in an alert without a namespace, a queue is then looked up in the whole cluster."""
        if backlog.namespace:
            return list_group_namespaces(await self._policies.get("", self._read_policies), backlog.namespace)
        index = await self._directory.get_index("")
        return index.list_queue_namespaces(name for pair in backlog.list_names() for name in pair) if index else ()

    async def _read_policies(self) -> list[RemediationPolicy]:
        async with self._slots:
            return await read_group_policies(self._cluster)

    async def _read_bindings(self, namespaces: Collection[str]) -> Bindings:
        objects: list[Object] = []
        for namespace in sorted(namespaces):
            async with self._slots:
                objects += await read_queue_objects(self._cluster, namespace)
        return Bindings(objects)
