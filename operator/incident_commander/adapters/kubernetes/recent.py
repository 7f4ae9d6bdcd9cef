"""A short-lived cache that deduplicates repeated and concurrent list requests."""

from __future__ import annotations

import asyncio
import math
from collections import OrderedDict
from collections.abc import Callable, Collection, Coroutine
from contextlib import suppress
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

from incident_commander.api.kinds import INCIDENT, Kind
from incident_commander.api.names import GROUP
from incident_commander.ports import Object

_Objects = list[Object]
_Key = tuple[Kind, str | None, str | None, str | None]
_MAX_TRACKED_WRITES = 1024
_ListTasks = dict[_Key, asyncio.Task[_Objects]]


@dataclass(slots=True)
class _Snapshot:
    """Reads cached for one task. ``incident`` holds the Incident from the watch event until it is first read."""

    incident: Object | None
    lists: dict[RecentLists, _ListTasks] = field(default_factory=dict)


_snapshot: ContextVar[_Snapshot | None] = ContextVar("look", default=None)


def start_read_snapshot(told: Object | None = None) -> None:
    """Start a snapshot in which the current task and its children read each list only once.

    Otherwise a reconcile slowed by CPU pressure would outlive the cache and add load. ``told`` is the Incident from the
    watch event; it serves only the first read.
    """
    snapshot = _Snapshot(told)
    _snapshot.set(snapshot)
    with suppress(RuntimeError):  # no event loop, so no list is read
        if (task := asyncio.current_task()) is not None:
            # Pooled connections and timers inherit the task's context and would retain its lists.
            task.add_done_callback(lambda _: snapshot.lists.clear())


class RecentLists:
    """A cache that retains lists for ``seconds``, or for the duration of a ``start_read_snapshot`` snapshot.

    ``kinds`` restricts caching to those kinds. Entries are evicted on expiry, because lists can be large.
    """

    def __init__(self, seconds: float, kinds: Collection[Kind] | None = None) -> None:
        self._seconds = seconds
        self._kinds = kinds
        self._tasks: _ListTasks = {}
        self._last_write_at: dict[Kind, float] = {}
        self._written: OrderedDict[tuple[str | None, str], float] = OrderedDict()
        """The resourceVersion of this client's last write to each Incident."""

    async def get(self, key: _Key, ask: Callable[[], Coroutine[Any, Any, _Objects]]) -> _Objects:
        """Return the cached list, or fetch it with ``ask``. Errors are not cached."""
        if self._kinds is not None and key[0] not in self._kinds:
            return await ask()
        snapshot = self._get_snapshot_lists()
        task = snapshot.get(key)
        if task is None or _has_failed(task):
            task = self._tasks.get(key)
        if task is None:
            task = self._tasks[key] = asyncio.ensure_future(ask())
            task.add_done_callback(lambda done: self._evict_if_failed(key, done))
            asyncio.get_running_loop().call_later(self._seconds, self._evict, key, task)
        snapshot[key] = task
        return list(await asyncio.shield(task))

    def told(self, kind: Kind, namespace: str | None, name: str) -> Object | None:
        """Return the snapshot's Incident once, unless it predates this client's last write."""
        snapshot = _snapshot.get()
        if snapshot is None or snapshot.incident is None or kind != INCIDENT:
            return None
        meta = snapshot.incident["metadata"]
        if (meta.get("namespace"), meta["name"]) != (namespace, name):
            return None
        incident, snapshot.incident = snapshot.incident, None
        return incident if _version(incident) >= self._written.get((namespace, name), 0) else None

    def writes(self, kind: Kind, namespace: str | None, name: str) -> None:
        """Mark an Incident write as in flight. All watched versions are stale until the response arrives."""
        if kind == INCIDENT:
            self._written[namespace, name] = math.inf
            self._written.move_to_end((namespace, name))
            while len(self._written) > _MAX_TRACKED_WRITES:
                self._written.popitem(last=False)

    def wrote(self, kind: Kind, stored: Object) -> None:
        """Record the resourceVersion of a completed Incident write."""
        if kind == INCIDENT:
            meta = stored["metadata"]
            self._written[meta.get("namespace"), meta["name"]] = _version(stored) or math.inf

    def changed(self, kind: Kind) -> None:
        """Invalidate the lists of a kind so that this client reads its own writes."""
        self._last_write_at[kind] = asyncio.get_running_loop().time()
        for cache in (self._tasks, self._get_snapshot_lists()):
            for key in [key for key in cache if key[0] == kind]:
                del cache[key]

    def may_lag(self, kind: Kind, namespace: str | None) -> bool:
        """Return True if a list may come from the server's watch cache. That is unpaginated, so it must be small."""
        few = namespace is not None or (kind.group == GROUP and not kind.namespaced)
        covered = few and (self._kinds is None or kind in self._kinds)
        wrote = self._last_write_at.get(kind)
        return covered and (wrote is None or asyncio.get_running_loop().time() - wrote > self._seconds)

    def _get_snapshot_lists(self) -> _ListTasks:
        """Return the lists in the current task's snapshot."""
        snapshot = _snapshot.get()
        return {} if snapshot is None else snapshot.lists.setdefault(self, {})

    def _evict(self, key: _Key, task: asyncio.Task[_Objects]) -> None:
        if self._tasks.get(key) is task:
            del self._tasks[key]

    def _evict_if_failed(self, key: _Key, task: asyncio.Task[_Objects]) -> None:
        if _has_failed(task):
            self._evict(key, task)


def _version(obj: Object) -> float:
    """Return the resourceVersion as a number, or 0. It increases within a kind: https://kep.k8s.io/5504."""
    version = str(obj["metadata"].get("resourceVersion"))
    return int(version) if version.isdecimal() else 0


def _has_failed(task: asyncio.Task[_Objects]) -> bool:
    return task.done() and (task.cancelled() or task.exception() is not None)
