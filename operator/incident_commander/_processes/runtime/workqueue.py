"""A controller work queue with deduplication, delays, backoff and bounded concurrency.

Modelled on client-go's ``util/workqueue`` and controller-runtime's reconcile loop. A key is queued at most once. If it
is added during its reconcile, it runs again afterwards, never concurrently. Timing uses the event loop's clock, so
tests can use virtual time.
"""

import asyncio
import random
from collections.abc import Awaitable, Callable
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass

import structlog

from incident_commander._adapters.telemetry.registry import PrometheusTelemetry
from incident_commander._adapters.telemetry.tracing import record_span_error
from incident_commander.errors import ClusterError, Throttled

_log = structlog.get_logger(__name__)

Reconcile = Callable[[str, str], Awaitable[float | None]]
"""Reconciles one object and returns the requeue delay in seconds, or None."""


@dataclass(frozen=True, slots=True, order=True)
class Key:
    """An object by namespace and name."""

    namespace: str
    name: str

    def __str__(self) -> str:
        """Format as ``namespace/name``."""
        return f"{self.namespace}/{self.name}"


@dataclass(frozen=True, slots=True)
class Backoff:
    """Exponential backoff in seconds, doubling up to ``cap``, with jitter between 50 and 100 %."""

    first: float = 0.25
    cap: float = 60.0

    def delay(self, failures: int, jitter: float) -> float:
        """Return the delay after this many consecutive failures. ``jitter`` is a random number from 0 to 1."""
        full: float = min(self.cap, self.first * 2.0 ** min(failures - 1, 32))
        return full * (0.5 + jitter / 2)


class WorkQueue:
    """Calls ``reconcile`` for each added key. ``run`` does the work until ``stop``.

    A ``ClusterError`` is retried with back-off; any other exception is a defect: it is logged with its
    traceback, retried in the same way, and stops neither the process nor other keys.
    """

    def __init__(
        self,
        component: str,
        reconcile: Reconcile,
        *,
        workers: int = 8,
        backoff: Backoff = Backoff(),
        telemetry: PrometheusTelemetry | None = None,
        jitter: Callable[[], float] = random.random,
        open_span: Callable[[Key], AbstractContextManager[object]] = nullcontext,
    ) -> None:
        self.component = component
        self.grace_seconds = 0.0
        """How much longer than others this queue's reconciles may run before the liveness probe fails."""
        self._reconcile = reconcile
        self._workers = workers
        self._backoff = backoff
        self._telemetry = telemetry
        self._jitter = jitter
        self._open_span = open_span
        self._due: asyncio.Queue[Key | None] = asyncio.Queue()
        self._waiting: dict[Key, float] = {}
        self._working: dict[Key, float] = {}
        self._dirty: set[Key] = set()
        self._timers: dict[Key, asyncio.TimerHandle] = {}
        self._failures: dict[Key, int] = {}
        self._stopping = False

    def add(self, key: Key) -> None:
        """Queue the key for the next free worker."""
        if self._stopping:
            return
        timer = self._timers.pop(key, None)
        if timer is not None:
            timer.cancel()
        if key in self._working:
            self._dirty.add(key)
        elif key not in self._waiting:
            self._waiting[key] = _now()
            self._due.put_nowait(key)

    def add_after(self, key: Key, seconds: float) -> None:
        """Queue the key after a delay, unless it is already due earlier."""
        if seconds <= 0:
            self.add(key)
            return
        if self._stopping or key in self._waiting or key in self._dirty:
            return
        when = _now() + seconds
        timer = self._timers.get(key)
        if timer is not None:
            if timer.when() <= when:
                return
            timer.cancel()
        self._timers[key] = asyncio.get_running_loop().call_at(when, self._fire, key)

    def busiest_seconds(self) -> float:
        """Return the age of the longest-running reconcile, or 0 if idle, for the liveness probe."""
        return max((_now() - started for started in self._working.values()), default=0.0)

    def depth(self) -> int:
        """Return the number of keys waiting for a worker."""
        return len(self._waiting)

    def oldest_seconds(self) -> float:
        """Return how long the oldest key has waited for a worker, or 0 if none is waiting."""
        return max((_now() - due_at for due_at in self._waiting.values()), default=0.0)

    def idle(self) -> bool:
        """Return True if no key is waiting or being reconciled. Delayed keys are ignored."""
        return not self._waiting and not self._working and not self._dirty

    async def run(self) -> None:
        """Process keys until ``stop`` is called, then finish the reconciles in progress."""
        await asyncio.gather(*(self._run_worker() for _ in range(self._workers)))

    def stop(self) -> None:
        """Stop starting new reconciles."""
        self._stopping = True
        for timer in self._timers.values():
            timer.cancel()
        self._timers.clear()
        for _ in range(self._workers):
            self._due.put_nowait(None)

    def _fire(self, key: Key) -> None:
        self._timers.pop(key, None)
        self.add(key)

    async def _run_worker(self) -> None:
        """Reconcile queued keys until stopped, requeueing a key that was added again during its reconcile."""
        while (key := await self._due.get()) is not None and not self._stopping:
            due_at = self._waiting.pop(key)
            self._working[key] = _now()
            if self._telemetry is not None:
                self._telemetry.waited(self.component, _now() - due_at)
            try:
                await self._reconcile_once(key)
            finally:
                del self._working[key]
            if key in self._dirty:
                self._dirty.discard(key)
                self.add(key)

    async def _reconcile_once(self, key: Key) -> None:
        """Run one reconcile in a separate task, so that its exception can be inspected without stopping the worker."""
        started = _now()
        with structlog.contextvars.bound_contextvars(component=self.component, incident=str(key)), self._open_span(key):
            task = asyncio.ensure_future(self._reconcile(key.namespace, key.name))
            try:
                await asyncio.wait({task})
            except asyncio.CancelledError:
                task.cancel()
                await asyncio.wait({task})
                raise
            result = self._handle_result(key, task)
        if self._telemetry is not None:
            self._telemetry.reconciled(self.component, result, _now() - started)

    def _handle_result(self, key: Key, task: asyncio.Future[float | None]) -> str:
        """Requeue the key according to the task's outcome, and return the result label for metrics."""
        if task.cancelled():
            return "Cancelled"
        error = task.exception()
        if error is None:
            self._failures.pop(key, None)
            requeue_after = task.result()
            if requeue_after is not None:
                self._requeue(key, requeue_after)
            return "Done"
        record_span_error(error)
        failures = self._failures[key] = self._failures.get(key, 0) + 1
        delay = self._backoff.delay(failures, self._jitter())
        if isinstance(error, Throttled):
            delay = max(delay, error.retry_after)
        self._requeue(key, delay)
        if isinstance(error, ClusterError):
            if failures & (failures - 1) == 0:  # log only failures 1, 2, 4, 8, ...
                _log.warning("Reconcile failed", error=str(error), failures=failures, again_in_seconds=round(delay, 2))
            return "Retried"
        _log.error("Reconcile crashed", exc_info=error, failures=failures, again_in_seconds=round(delay, 2))
        return "Crashed"

    def _requeue(self, key: Key, seconds: float) -> None:
        """Requeue the key whose reconcile is just finishing."""
        if key in self._dirty or self._stopping:
            return
        if seconds <= 0:
            self._dirty.add(key)
        else:
            self.add_after(key, seconds)


def _now() -> float:
    return asyncio.get_running_loop().time()
