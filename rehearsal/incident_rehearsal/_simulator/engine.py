"""The scheduler for the operator's processes in a simulation: work queues, watch events and crashes.

Components run one at a time, in an order determined by the seed. When all are idle, time advances to the next event.
"""

import random
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from functools import partial
from typing import Any, Protocol

from incident_commander import errors
from incident_commander._processes.runtime.predicates import Interest
from incident_commander.api.kinds import INCIDENT, Kind
from incident_rehearsal._simulator.caching import Subscription
from incident_rehearsal._simulator.faults import Crash
from incident_rehearsal._simulator.objects import name_of, namespace_of
from incident_rehearsal._simulator.store import Key, WatchEvent
from incident_rehearsal._simulator.world import World

RESYNC_SECONDS = 300.0
_RESTART_SECONDS = 2.0
_FIRST_RETRY_SECONDS, _MAX_RETRY_SECONDS = 0.5, 30.0
_REDELIVERY_SECONDS = 5.0
_LIVELOCK_WINDOW_SECONDS, _MAX_RECONCILES = 10.0, 500


class Reconciler(Protocol):
    """The entry point of a process: level-triggered and safe to call at any time."""

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Reconcile one object and return the requeue delay in seconds, or None to wait for a change."""
        ...


Receiver = Callable[[dict[str, Any]], Awaitable[None]]
"""The alert webhook. If it raises, the payload is redelivered."""


class Livelock(RuntimeError):
    """A component reconciles one object in a tight loop."""


@dataclass(frozen=True, slots=True)
class Failure:
    """A reconcile that raised an error and was requeued."""

    at: datetime
    component: str
    key: Key
    error: Exception


@dataclass(slots=True)
class Component:
    """A simulated process with its factory, watched kinds and work queue."""

    name: str
    factory: Callable[[], Reconciler]
    kinds: tuple[Kind, ...]
    process: Reconciler | None = None
    standby: Reconciler | None = None
    """The replica that was the leader before the last handover."""
    starts: int = 0
    reconciles: int = 0
    ready: set[Key] = field(default_factory=set)
    planned: dict[Key, datetime] = field(default_factory=dict)
    failures: dict[Key, int] = field(default_factory=dict)
    recent: deque[tuple[datetime, Key]] = field(default_factory=deque)
    runs_first: bool = False
    """Whether the process is scheduled before all others."""
    interest: Interest | None = None
    subscription: Subscription = field(default_factory=Subscription)


class Engine:
    """Runs components in virtual time, on any asyncio loop."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.components: dict[str, Component] = {}
        self.failures: list[Failure] = []
        self.crashes: list[tuple[datetime, str]] = []
        self.receiver: Receiver | None = None
        self.receiver_failures: list[tuple[datetime, Exception]] = []
        self.reconciling: Key = ("", "")
        """The object of the current or most recent reconcile."""
        self._order = random.Random(f"order/{world.seed}")
        self._next_delivery_at = world.clock.now()
        world.api.store.watch(self._handle_event)

    def add(
        self,
        name: str,
        factory: Callable[[], Reconciler],
        *,
        kinds: Sequence[Kind] = (INCIDENT,),
        interest: Interest | None = None,
    ) -> None:
        """Register and start a process. ``factory`` is called again after each crash, so in-memory state is lost."""
        self.components[name] = Component(name, factory, tuple(kinds), interest=interest)
        self.start(name)
        self.world.clock.after(RESYNC_SECONDS, lambda: self._resync(name))

    def start(self, name: str) -> None:
        """Start or restart a process and queue all objects that it watches."""
        component = self.components[name]
        component.process = component.factory()
        component.subscription = Subscription(component.interest)
        component.starts += 1
        self._enqueue_all(component)

    def stop(self, name: str) -> None:
        """Stop a process and discard its state. It misses all events until it is restarted."""
        component = self.components[name]
        component.process = None
        for state in (component.ready, component.planned, component.failures, component.recent):
            state.clear()

    def hand_over(self, name: str) -> None:
        """Move leadership to the other replica. The former leader keeps its in-memory state for its next term."""
        component = self.components[name]
        successor, component.standby = component.standby, component.process
        self.stop(name)
        component.process = successor or component.factory()
        component.subscription = Subscription(component.interest)
        component.starts += 1
        self._enqueue_all(component)

    async def run(self, *, seconds: float, until: Callable[[], bool] | None = None) -> bool:
        """Run for ``seconds`` of virtual time or until ``until`` is true. Return whether it became true."""
        clock = self.world.clock
        deadline = clock.now() + timedelta(seconds=seconds)
        while True:
            if until is not None and until():
                return True
            if await self._deliver_notification() or await self._reconcile_next():
                continue
            due = min(filter(None, (clock.agenda.next_due(), self._get_next_wakeup())), default=deadline)
            if due > deadline:
                clock.advance_to(deadline)
                return until is not None and until()
            clock.advance_to(due)

    def _handle_event(self, event: WatchEvent) -> None:
        """Queue a changed object for each running process that watches it, with injected loss, delay or duplication."""
        for component in self.components.values():
            if component.process is None or event.kind not in component.kinds:
                continue
            deliveries = self.world.faults.deliveries
            times = 1 if deliveries is None else deliveries(component.name, event)
            is_queued = times and component.subscription.accept(event)
            if is_queued and (delay := self.world.faults.watch_delay_seconds.get(component.name)):
                self.world.clock.after(delay, partial(component.ready.add, event.key))
            elif is_queued:
                component.ready.add(event.key)
            for repeat in range(1, times):
                self._schedule_requeue(component, event.key, repeat * _REDELIVERY_SECONDS)

    def _enqueue_all(self, component: Component) -> None:
        for kind in component.kinds:
            for obj in filter(component.subscription.needs_resync, self.world.api.store.scan(kind)):
                component.ready.add((namespace_of(obj) or "", name_of(obj)))

    def _resync(self, name: str) -> None:
        component = self.components[name]
        if component.process is not None:
            self._enqueue_all(component)
        self.world.clock.after(RESYNC_SECONDS, lambda: self._resync(name))

    def _get_next_wakeup(self) -> datetime | None:
        """Return the time of the earliest pending requeue or alert delivery, or None."""
        due = [when for component in self.components.values() for when in component.planned.values()]
        if self._has_pending_notification():
            due.append(self._next_delivery_at)
        return min(due, default=None)

    def _schedule_requeue(self, component: Component, key: Key, seconds: float) -> None:
        due = self.world.clock.now() + timedelta(seconds=seconds)
        component.planned[key] = min(due, component.planned.get(key, due))

    async def _reconcile_next(self) -> bool:
        """Reconcile one queued object. Return False if all queues are empty."""
        now = self.world.clock.now()
        for component in self.components.values():
            for key in [key for key, due in component.planned.items() if due <= now]:
                del component.planned[key]
                component.ready.add(key)
        choices = [(c, key) for c in self.components.values() if c.process is not None for key in sorted(c.ready)]
        if not choices:
            return False
        component, key = self._order.choice([choice for choice in choices if choice[0].runs_first] or choices)
        component.ready.discard(key)
        await self._reconcile(component, key)
        return True

    async def _reconcile(self, component: Component, key: Key) -> None:
        """Run one reconcile. An injected crash restarts the process; an operator error requeues with backoff."""
        process = component.process
        if process is None:
            return
        self._check_livelock(component, key)
        component.reconciles += 1
        self.reconciling = key
        try:
            requeue_seconds = await component.subscription.run(process.reconcile, key)
        except Crash:
            self._handle_crash(component)
            return
        except errors.IncidentCommanderError as error:
            attempts = component.failures[key] = component.failures.get(key, 0) + 1
            self.failures.append(Failure(self.world.clock.now(), component.name, key, error))
            backoff_seconds = min(_MAX_RETRY_SECONDS, _FIRST_RETRY_SECONDS * 2.0 ** (attempts - 1))
            self._schedule_requeue(
                component, key, error.retry_after if isinstance(error, errors.Throttled) else backoff_seconds
            )
            return
        component.failures.pop(key, None)
        if requeue_seconds is not None:
            self._schedule_requeue(component, key, requeue_seconds)

    def _handle_crash(self, component: Component) -> None:
        self.crashes.append((self.world.clock.now(), component.name))
        self.stop(component.name)
        self.world.clock.after(_RESTART_SECONDS, lambda: self.start(component.name))

    def _check_livelock(self, component: Component, key: Key) -> None:
        now = self.world.clock.now()
        component.recent.append((now, key))
        while (now - component.recent[0][0]).total_seconds() > _LIVELOCK_WINDOW_SECONDS:
            component.recent.popleft()
        if sum(recent == key for _, recent in component.recent) > _MAX_RECONCILES:
            raise Livelock(
                f"{component.name} is in a hot loop: {_MAX_RECONCILES} reconciles of {'/'.join(key)} in 10 s"
            )

    def _has_pending_notification(self) -> bool:
        return self.receiver is not None and bool(self.world.alertmanager.outbox)

    async def _deliver_notification(self) -> bool:
        """Deliver Alertmanager's next notification. Return True if one was accepted."""
        if (
            self.receiver is None
            or not self._has_pending_notification()
            or self.world.clock.now() < self._next_delivery_at
        ):
            return False
        payload = self.world.alertmanager.outbox[0]
        try:
            await self.receiver(payload)
        except (errors.IncidentCommanderError, Crash) as error:
            failure = error if isinstance(error, Exception) else RuntimeError("the gateway crashed")
            self.receiver_failures.append((self.world.clock.now(), failure))
            self._next_delivery_at = self.world.clock.now() + timedelta(seconds=_REDELIVERY_SECONDS)
            return False
        self.world.alertmanager.outbox.popleft()
        return True
