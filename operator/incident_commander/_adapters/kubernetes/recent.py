"""A short-lived cache that deduplicates repeated and concurrent reads."""

import asyncio
import math
from collections import Counter, OrderedDict
from collections.abc import Callable, Collection, Coroutine
from contextlib import suppress
from contextvars import ContextVar
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any, NamedTuple

from incident_commander._core.ports import Object
from incident_commander._core.ports.cache import TTLCache, await_shared
from incident_commander._core.ports.freshness import may_reuse, needs_fresh_reads, stamp_read
from incident_commander._facts.kube.selectors import matches_fields, matches_labels, parse_fields, parse_labels
from incident_commander.api.kinds import AGENT, EVENT, INCIDENT, LEASE, POD, REMEDIATION_POLICY, Kind
from incident_commander.api.names import GROUP
from incident_commander.errors import NotFound

LIST_CACHE_SECONDS = 1.0
"""The list cache TTL for the coordinator and agents. The executor has no such cache."""
COORDINATOR_CACHED_KINDS = frozenset({AGENT, REMEDIATION_POLICY})

_Objects = list[Object]
_Key = tuple[Kind, str | None, str | None, str | None]
_COMPACTED_KINDS = frozenset({EVENT, LEASE, POD})
"""Listed objects of these kinds may lack managed fields, so they cannot serve a GET."""
_MAX_TRACKED_WRITES = 1024
_MAX_LISTS = 512
_MAX_REQUEST_AGE = timedelta(seconds=10)
"""An unfinished request that is older is not joined."""
_MAX_BATCH_WAIT_SECONDS = 2.0


class _Request(NamedTuple):
    task: asyncio.Task[_Objects]
    stamp: int
    started_at: datetime
    writes: int
    """The number of this client's writes to the kind before the request."""


_ListTasks = dict[_Key | tuple[Kind, str | None, str], _Request]
"""Requests for lists, and for single objects by name."""


@dataclass(slots=True)
class _Snapshot:
    """Reads cached for one task. ``incident`` holds the Incident from the watch event until it is first read."""

    incident: Object | None
    lists: dict[RecentLists, _ListTasks] = field(default_factory=dict)


_snapshot: ContextVar[_Snapshot | None] = ContextVar("look", default=None)


def start_read_snapshot(incident: Object | None = None) -> None:
    """Start a snapshot in which the current task and its children read each list only once.

    Otherwise a reconcile slowed by CPU pressure would outlive the cache and add load. ``incident`` is the Incident from
    the watch event; it serves only the first read.
    """
    snapshot = _Snapshot(incident)
    _snapshot.set(snapshot)
    with suppress(RuntimeError):  # no event loop, so no list is read
        if (task := asyncio.current_task()) is not None:
            # Pooled connections and timers inherit the task's context and would retain its lists.
            task.add_done_callback(lambda _: snapshot.lists.clear())


class RecentLists:
    """A cache that retains lists for ``seconds``, or for the duration of a ``start_read_snapshot`` snapshot.

    ``kinds`` restricts caching to those kinds. Entries are evicted on expiry, because lists can be large. Inside
    ``require_fresh_reads``, earlier lists are not used.
    """

    def __init__(
        self, seconds: float, kinds: Collection[Kind] | None = None, now: Callable[[], datetime] | None = None
    ) -> None:
        self._ttl = timedelta(seconds=seconds)
        self._kinds = kinds
        self._now = now or _read_loop_clock
        self._requests: TTLCache[_Key, _Request] = TTLCache(self._now, _MAX_LISTS)
        self._write_counts: Counter[Kind] = Counter()
        self._last_write_at: dict[Kind, datetime] = {}
        self._written: OrderedDict[tuple[str | None, str], float] = OrderedDict()
        """The resourceVersion of this client's last write to each Incident."""

    async def get(self, key: _Key, fetch: Callable[[], Coroutine[Any, Any, _Objects]]) -> _Objects:
        """Return the cached list, or fetch it with ``fetch``. Errors are not cached."""
        if self._kinds is not None and key[0] not in self._kinds:
            return await fetch()
        snapshot = self._get_snapshot_lists()
        kind, namespace, labels, fields = key
        if (labels or fields) and (unfiltered := self._if_usable(kind, snapshot.get((kind, namespace, None, None)))):
            requirements, terms = parse_labels(labels or ""), parse_fields(kind, fields) if fields else []
            objects = await await_shared(asyncio.shield(unfiltered.task))
            return [obj for obj in objects if matches_labels(obj, requirements) and matches_fields(obj, terms)]
        request = snapshot[key] = self._if_usable(kind, snapshot.get(key)) or await self._join_or_start(key, fetch)
        return list(await await_shared(asyncio.shield(request.task)))

    async def get_object(
        self, kind: Kind, namespace: str | None, name: str, fetch: Callable[[], Coroutine[Any, Any, Object]]
    ) -> Object:
        """Return an object, which is read only once inside ``require_fresh_reads``.

        ``NotFound`` is shared too. An Incident is not, because a voter reads it again before signing.
        """
        if (incident := self.pop_incident(kind, namespace, name)) is not None:
            return incident
        if kind == INCIDENT or not needs_fresh_reads() or (self._kinds is not None and kind not in self._kinds):
            return await fetch()
        snapshot, key = self._get_snapshot_lists(), (kind, namespace, name)
        listing = self._if_usable(kind, snapshot.get((kind, namespace, None, None)))
        if key not in snapshot and listing is not None and listing.task.done() and kind not in _COMPACTED_KINDS:
            for obj in listing.task.result():
                if obj["metadata"]["name"] == name:
                    return obj

        async def fetch_as_list() -> _Objects:
            return [await fetch()]

        shared = self._if_usable(kind, snapshot.get(key), allow_missing=True)
        request = snapshot[key] = shared or self._start(kind, fetch_as_list)
        return (await await_shared(asyncio.shield(request.task)))[0]

    def _start(self, kind: Kind, fetch: Callable[[], Coroutine[Any, Any, _Objects]]) -> _Request:
        return _Request(asyncio.ensure_future(fetch()), stamp_read(), self._now(), self._write_counts[kind])

    async def _join_or_start(self, key: _Key, ask: Callable[[], Coroutine[Any, Any, _Objects]]) -> _Request:
        """Return a usable request for the list. Decisions that arrive during one request share the next."""
        running = self._requests.get(key)
        if running is not None and not running.task.done() and not may_reuse(running.stamp):
            await asyncio.wait([running.task], timeout=_MAX_BATCH_WAIT_SECONDS)
        shared = self._if_usable(key[0], self._requests.get(key))
        if shared is not None and may_reuse(shared.stamp, expired=self._now() >= shared.started_at + self._ttl):
            return shared
        request = self._start(key[0], ask)
        self._requests.put(key, request, self._now() + _MAX_REQUEST_AGE)
        request.task.add_done_callback(lambda task: self._schedule_eviction(key, task))
        return request

    def _if_usable(self, kind: Kind, request: _Request | None, *, allow_missing: bool = False) -> _Request | None:
        if request is None or request.task.cancelled() or request.writes != self._write_counts[kind]:
            return None
        if _has_failed(request.task) and not (allow_missing and isinstance(request.task.exception(), NotFound)):
            return None
        return request if may_reuse(request.stamp) else None

    def _schedule_eviction(self, key: _Key, task: asyncio.Task[_Objects]) -> None:
        ttl = timedelta() if _has_failed(task) else self._ttl
        if (request := self._requests.get(key)) is not None and request.task is task:
            self._requests.put(key, request, self._now() + ttl)

    def pop_incident(self, kind: Kind, namespace: str | None, name: str) -> Object | None:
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

    def record_write(self, kind: Kind, stored: Object) -> None:
        """Record the resourceVersion of a completed Incident write."""
        if kind == INCIDENT:
            meta = stored["metadata"]
            self._written[meta.get("namespace"), meta["name"]] = _version(stored) or math.inf

    def changed(self, kind: Kind) -> None:
        """Invalidate the lists of a kind so that this client reads its own writes."""
        self._last_write_at[kind] = self._now()
        self._write_counts[kind] += 1

    def may_lag(self, kind: Kind, namespace: str | None) -> bool:
        """Return True if a list may come from the server's watch cache. That is unpaginated, so it must be small."""
        few = namespace is not None or (kind.group == GROUP and not kind.namespaced)
        covered = few and (self._kinds is None or kind in self._kinds)
        wrote = self._last_write_at.get(kind)
        return covered and not needs_fresh_reads() and (wrote is None or self._now() - wrote > self._ttl)

    def _get_snapshot_lists(self) -> _ListTasks:
        """Return the lists in the current task's snapshot."""
        snapshot = _snapshot.get()
        return {} if snapshot is None else snapshot.lists.setdefault(self, {})


def _read_loop_clock() -> datetime:
    return datetime.fromtimestamp(asyncio.get_running_loop().time(), UTC)


def _version(obj: Object) -> float:
    """Return the resourceVersion as a number, or 0. It increases within a kind: https://kep.k8s.io/5504."""
    version = str(obj["metadata"].get("resourceVersion"))
    return int(version) if version.isdecimal() else 0


def _has_failed(task: asyncio.Task[_Objects]) -> bool:
    return task.done() and (task.cancelled() or task.exception() is not None)
