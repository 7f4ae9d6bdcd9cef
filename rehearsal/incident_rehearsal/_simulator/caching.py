"""The production list cache and watch predicates, connected to the simulated API server."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Sequence
from functools import partial
from typing import Any, cast

from incident_commander._adapters.kubernetes.recent import LIST_CACHE_SECONDS, RecentLists, start_read_snapshot
from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._facts.kube.cache import VersionCache
from incident_commander._processes.runtime.predicates import ChangeFilter, Interest
from incident_commander.api.kinds import Kind
from incident_rehearsal._simulator.objects import copy_json
from incident_rehearsal._simulator.store import Key, WatchEvent, WatchType


def cache_lists(cluster: Cluster, clock: Clock, kinds: Collection[Kind] | None = None) -> Cluster:
    """Wrap a client in the list cache that production processes use, expiring in virtual time."""
    return cast(Cluster, _CachingCluster(cluster, RecentLists(LIST_CACHE_SECONDS, kinds, clock.now)))


class _CachingCluster:
    immediate = True

    def __init__(self, cluster: Cluster, recent: RecentLists) -> None:
        self._cluster = cluster
        self._recent = recent
        self._versions = VersionCache()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._cluster, name)

    async def get(self, kind: Kind, namespace: str | None, name: str) -> Object:
        return await self._recent.get_object(kind, namespace, name, partial(self._cluster.get, kind, namespace, name))

    async def list(
        self, kind: Kind, namespace: str | None = None, *, labels: str | None = None, fields: str | None = None
    ) -> list[Object]:
        async def request() -> list[Object]:
            return self._versions.share(await self._cluster.list(kind, namespace, labels=labels, fields=fields))

        return await self._recent.get((kind, namespace, labels, fields), request)

    async def pages(
        self,
        kind: Kind,
        namespace: str | None = None,
        *,
        labels: str | None = None,
        fields: str | None = None,
        size: int,
    ) -> AsyncIterator[Sequence[Object]]:
        """Yield the whole list as one uncached page, without the optional prefilter ``fields``."""
        yield await self._cluster.list(kind, namespace, labels=labels)

    async def patch(self, kind: Kind, namespace: str | None, name: str, body: Any, **options: Any) -> Object:
        """Patch an object and invalidate cached lists, also on an error, because the write may have succeeded."""
        self._recent.writes(kind, namespace, name)
        try:
            stored = await self._cluster.patch(kind, namespace, name, body, **options)
        finally:
            if not options.get("dry_run"):
                self._recent.changed(kind)
        self._recent.record_write(kind, stored)
        return stored


class Subscription:
    """One process's watch: it filters events and passes the latest object to the next reconcile."""

    def __init__(self, interest: Interest | None = None) -> None:
        self._filter = ChangeFilter(interest) if interest is not None else None
        self._latest: dict[Key, Object] = {}

    def accept(self, event: WatchEvent) -> bool:
        """Record a delivered event, and return True if it triggers a reconcile."""
        if self._filter is None:
            return True
        was_queued = self._latest.pop(event.key, None) is not None
        if event.type is WatchType.DELETED:
            self._filter.discard(event.object)
            return False
        changed = self._filter.detect_change(event.object)
        if changed or (was_queued and self._filter.is_relevant(event.object)):
            self._latest[event.key] = event.object
        return changed

    def needs_resync(self, obj: Object) -> bool:
        """Return True if the process may have work to do for the object."""
        return self._filter is None or self._filter.is_relevant(obj)

    async def run(self, reconcile: Callable[[str, str], Awaitable[float | None]], key: Key) -> float | None:
        """Run one reconcile, which reads the Incident from the latest watch event if the process filters events.

        A separate task keeps that reconcile's cached reads from leaking into the next.
        """

        async def run_in_snapshot() -> float | None:
            start_read_snapshot(copy_json(self._latest.pop(key, None)))
            return await reconcile(*key)

        return await (reconcile(*key) if self._filter is None else asyncio.create_task(run_in_snapshot()))
