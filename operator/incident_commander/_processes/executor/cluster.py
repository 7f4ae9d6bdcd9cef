"""Cluster wrappers for the executor: one caches reads, the other restricts writes to the leader."""

import asyncio
from collections.abc import Callable
from functools import partial
from typing import Any, cast

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.cache import await_shared
from incident_commander.api.kinds import INCIDENT
from incident_commander.errors import Unavailable

_WRITES = frozenset({"create", "patch", "delete", "evict"})
_READS = frozenset({"get", "list", "offers"})


def restrict_writes_to_leader(
    cluster: Cluster, is_leader: Callable[[], bool], note: Callable[[Object], None]
) -> Cluster:
    """Wrap a cluster client to reject writes unless ``is_leader()`` confirms that this process holds the Lease.

    ``note`` receives each Incident read or written.
    """
    return cast(Cluster, _LeaderOnlyCluster(cluster, is_leader, note))


def cache_reads(cluster: Cluster) -> Cluster:
    """Wrap a cluster so that identical reads share one request, for the duration of one decision."""
    return cast(Cluster, _CachingCluster(cluster))


class _LeaderOnlyCluster:
    def __init__(self, cluster: Cluster, is_leader: Callable[[], bool], note: Callable[[Object], None]) -> None:
        self._cluster = cluster
        self._held = is_leader
        self._note = note

    def __getattr__(self, name: str) -> Any:
        method = getattr(self._cluster, name)
        return partial(self._call, method, name in _WRITES) if name in _WRITES or name == "get" else method

    async def _call(self, method: Any, is_write: bool, *args: Any, **options: Any) -> Any:
        """Forward an API call, refusing writes without the Lease and passing Incident responses to the callback."""
        if is_write and not options.get("dry_run") and not self._held():
            raise Unavailable("write refused: the executor no longer holds its Lease", reason="NotInCharge")
        response = await method(*args, **options)
        if args[0] == INCIDENT:
            self._note(response)
        return response


class _CachingCluster:
    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._responses: dict[object, asyncio.Future[Any]] = {}

    def __getattr__(self, name: str) -> Any:
        method = getattr(self._cluster, name)
        return partial(self._call_once, name, method) if name in _READS else method

    async def _call_once(self, name: str, method: Any, *args: Any, **options: Any) -> Any:
        """Forward an API call, sharing one response among all calls with the same arguments."""
        key = (name, args, tuple(sorted(options.items())))
        if key not in self._responses:
            self._responses[key] = asyncio.ensure_future(method(*args, **options))
        return await await_shared(self._responses[key])
