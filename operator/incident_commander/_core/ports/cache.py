"""Short-lived caches for API responses."""

import asyncio
import copy
import weakref
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Hashable
from contextvars import Context
from datetime import datetime, timedelta

from incident_commander._core.ports import Clock
from incident_commander.errors import ClusterError

_MIN_SWEEP_SECONDS = 1.0


class TTLCache[K: Hashable, V]:
    """An LRU cache of at most ``size`` values that releases each value when it expires, even while unused.

    Only ``now`` decides expiry. The event loop's timer just triggers a sweep, so simulated time stays deterministic.
    """

    def __init__(self, now: Callable[[], datetime], size: int) -> None:
        self._now = now
        self._size = size
        self._entries: OrderedDict[K, tuple[datetime, V]] = OrderedDict()
        self._timer: asyncio.TimerHandle | None = None

    def __contains__(self, key: K) -> bool:
        entry = self._entries.get(key)
        return entry is not None and self._now() < entry[0]

    def __getitem__(self, key: K) -> V:
        """Return the value of a key that was just tested with ``in``, and mark it as recently used."""
        self._entries.move_to_end(key)
        return self._entries[key][1]

    def get(self, key: K) -> V | None:
        """Return the value, or None if it is missing or expired."""
        return self[key] if key in self else None

    def put(self, key: K, value: V, expires_at: datetime) -> None:
        """Store a value until ``expires_at``. Requires a running event loop."""
        self.discard(key)
        if expires_at <= self._now():
            return
        self._entries[key] = (expires_at, value)
        if len(self._entries) > self._size:
            self._entries.popitem(last=False)
        self._schedule_sweep(expires_at)

    def discard(self, key: K) -> None:
        """Remove the key if it is present."""
        self._entries.pop(key, None)

    def evict_expired(self) -> None:
        """Release expired values without waiting for the next sweep."""
        now = self._now()
        for key in [key for key, (expires_at, _) in self._entries.items() if expires_at <= now]:
            del self._entries[key]

    def _schedule_sweep(self, at: datetime) -> None:
        """Schedule the eviction of expired entries, unless an earlier one is already scheduled."""
        loop = asyncio.get_running_loop()
        when = loop.time() + max(_MIN_SWEEP_SECONDS, (at - self._now()).total_seconds())
        if self._timer is not None:
            if self._timer.when() <= when:
                return
            self._timer.cancel()
        # The timer must keep neither the cache nor the caller's context variables alive.
        self._timer = loop.call_at(when, _call_if_alive, weakref.WeakMethod(self._sweep), context=Context())

    def _sweep(self) -> None:
        """Evict expired entries and schedule the next eviction."""
        self._timer = None
        self.evict_expired()
        if self._entries:
            self._schedule_sweep(min(expires_at for expires_at, _ in self._entries.values()))


def _call_if_alive(reference: weakref.WeakMethod[Callable[[], None]]) -> None:
    if (method := reference()) is not None:
        method()


class LoadingCache[K: Hashable, V]:
    """An LRU cache of up to ``size`` values that merges concurrent loads of the same key.

    ``seconds`` returns a value's TTL. With 0, only concurrent callers share the value.
    """

    def __init__(self, clock: Clock, size: int, seconds: Callable[[V], float]) -> None:
        self._clock = clock
        self._seconds = seconds
        self._values: TTLCache[K, V] = TTLCache(clock.now, size)
        self._loading: dict[K, asyncio.Task[V]] = {}

    def knows(self, key: K) -> bool:
        """Return True if the key is cached or being loaded."""
        return key in self._loading or key in self._values

    def peek(self, key: K) -> V | None:
        """Return the cached value, or None, without loading it."""
        return self._values.get(key)

    async def get(self, key: K, ask: Callable[[], Awaitable[V]]) -> V:
        """Return the cached value, or load it with ``ask``. Errors reach all waiters and are not cached."""
        if key in self._values:
            return self._values[key]
        task = self._loading.get(key)
        if task is None:
            task = asyncio.ensure_future(self._load(key, ask))
            self._loading[key] = task
            task.add_done_callback(consume_exception)
        return await await_shared(asyncio.shield(task))

    def forget(self, key: K) -> None:
        """Invalidate the key."""
        self._values.discard(key)

    def put(self, key: K, value: V) -> None:
        """Cache a value that was loaded elsewhere."""
        seconds = self._seconds(value)
        if seconds > 0:
            self._values.put(key, value, self._clock.now() + timedelta(seconds=seconds))

    async def _load(self, key: K, load: Callable[[], Awaitable[V]]) -> V:
        try:
            value = await load()
        finally:
            del self._loading[key]
        self.put(key, value)
        return value


def consume_exception[V](task: asyncio.Future[V]) -> None:
    """Retrieve the task's exception, so that asyncio does not warn if all waiters were cancelled."""
    if not task.cancelled():
        task.exception()


async def await_shared[V](request: Awaitable[V]) -> V:
    """Await a cached request, and raise a copy of its API error.

    The request stores the original. Its traceback would form a cycle with the callers' frames and retain their data.
    """
    try:
        return await request
    except ClusterError as error:
        raise copy.copy(error.with_traceback(None)) from error.__cause__
