"""A process that runs components on one connection pool, with queues, Leases, probes and graceful shutdown."""

import asyncio
import gc
import importlib.metadata
import math
import os
import signal
import time
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from contextlib import AbstractContextManager
from datetime import datetime
from functools import partial
from types import MappingProxyType
from typing import Any

import structlog
from prometheus_client import (
    CollectorRegistry,
    GCCollector,
    PlatformCollector,
    ProcessCollector,
    disable_created_metrics,
)

from incident_commander._adapters.clock import SystemClock
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._adapters.kubernetes.reachability import ReachabilityMonitor
from incident_commander._adapters.kubernetes.readiness import Readiness
from incident_commander._adapters.kubernetes.recent import start_read_snapshot
from incident_commander._adapters.kubernetes.transport import Identity, Transport
from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._adapters.telemetry.gauges import IncidentGauges
from incident_commander._adapters.telemetry.registry import PrometheusTelemetry
from incident_commander._adapters.telemetry.tracing import get_tracer, trace_incident
from incident_commander._adapters.traces import build_traces
from incident_commander._processes.gateway.health import HealthServer
from incident_commander._processes.runtime.heap import trim_heap_periodically
from incident_commander._processes.runtime.lease import LeaseHold
from incident_commander._processes.runtime.open_incidents import OpenIncidents
from incident_commander._processes.runtime.predicates import Interest
from incident_commander._processes.runtime.tracing import IncidentTraces
from incident_commander._processes.runtime.watcher import Listener, Subscriber, watch
from incident_commander._processes.runtime.workqueue import Key, Reconcile, WorkQueue
from incident_commander.api.kinds import POD, REPLICA_SET
from incident_commander.errors import BackgroundTaskExited
from incident_commander.settings import Settings

STUCK_SECONDS = 300.0
"""A reconcile that runs longer than this is stuck, since all its calls have timeouts."""
GRACE_SECONDS = 15.0
"""The grace period for work in progress at shutdown."""
NOT_IN_CHARGE_SECONDS = 5.0
MAX_STARTUP_SECONDS = 30.0
"""The longest time for which a service may delay readiness. The process is useful without any one of them."""

_log = structlog.get_logger(__name__)


class Process:
    """A host for components: add them, then call ``run``.

    With ``impersonate``, each acts as its own ServiceAccount, which requires the impersonate permission.
    """

    def __init__(self, settings: Settings, transport: Transport, *, impersonate: bool = False) -> None:
        self.settings = settings
        self.clock = SystemClock()
        self.registry = CollectorRegistry()
        for collector in (ProcessCollector, PlatformCollector, GCCollector):
            collector(registry=self.registry)
        # The ``_created`` series would double the scrape size and are unused.
        disable_created_metrics()  # type: ignore[no-untyped-call]
        self.telemetry = PrometheusTelemetry(self.registry)
        self.telemetry.export_build_info(importlib.metadata.version("incident-commander"))
        self.metrics = (
            PrometheusMetrics.of(settings, settings.prometheus_url, self.telemetry.queried)
            if settings.prometheus_url
            else None
        )
        self.traces = build_traces(settings)
        self._transport = transport
        transport.listener = ReachabilityMonitor(time.monotonic).heard
        self._impersonate = impersonate
        self._base = KubernetesCluster(transport, Identity())
        self._subscribers: list[Subscriber] = []
        self._subscribers_by_lease: dict[str, list[Subscriber]] = {}
        """Subscribers by Lease name."""
        self._open_incidents: OpenIncidents | None = None
        self._traces = IncidentTraces(self._is_coordinating)
        self._listeners: list[Listener] = [self._traces] if get_tracer() else []
        self._only_open = True
        self._leases: dict[str, LeaseHold] = {}
        self._services: list[Callable[[], Coroutine[Any, Any, None]]] = []
        self._closers: list[Callable[[], Awaitable[None]]] = [
            client.close for client in (self.metrics, self.traces) if client is not None
        ]
        self._starting: list[tuple[str, Callable[[], bool]]] = []
        self._connected_at: datetime | None = None
        self._watching = asyncio.Event()
        self._readiness = Readiness(self._base, self.clock)
        self.stop = asyncio.Event()

    def cluster(self, component: str) -> KubernetesCluster:
        """Return an API client for the component, whose ServiceAccount has the same name.

        If the component has a Lease, the client writes only while that is held.
        """
        user = f"system:serviceaccount:{self.settings.namespace}:{component}" if self._impersonate else None
        return self._base.with_identity(
            f"incident-commander/{importlib.metadata.version('incident-commander')} ({component})",
            impersonate=user,
            observe=partial(self.telemetry.requested, component),
            compact_lists=True,
            shared_kinds=(POD, REPLICA_SET),
            lease_seconds_left=partial(self._get_lease_seconds_left, component),
        )

    def person(self, user: str) -> KubernetesCluster:
        """Return an API client that impersonates the user."""
        return self._base.with_identity(
            f"incident-commander/{importlib.metadata.version('incident-commander')} (decisions)",
            impersonate=user,
            observe=partial(self.telemetry.requested, "decisions"),
        )

    def lease(
        self, component: str, cluster: KubernetesCluster, annotations: Mapping[str, str] = MappingProxyType({})
    ) -> LeaseHold:
        """Create the component's Lease. Acquiring it requeues all open Incidents."""
        hold = LeaseHold(
            cluster.for_leader_election(),
            self.clock,
            namespace=self.settings.namespace,
            name=component,
            holder=f"{self.settings.identity}_{os.getpid()}",
            changed=partial(self._on_lease_change, component),
            annotations=annotations,
        )
        self._leases[component] = hold
        return hold

    def add(
        self,
        component: str,
        reconcile: Reconcile,
        interest: Interest,
        lease: LeaseHold,
        *,
        workers: int = 1,
        use_snapshot: bool = False,
        only_open: bool = False,
    ) -> WorkQueue:
        """Add a reconciler that runs while ``lease`` is held, and return its queue. Reconcilers may share a Lease.

        ``workers`` multiplies the configured worker count. ``use_snapshot`` serves the first read from the watch event,
        which is safe only if the reconciler detects stale data before or during a write. ``only_open`` means that it
        ignores terminal Incidents.
        """

        async def reconcile_if_leader(namespace: str, name: str) -> float | None:
            cached = subscriber.pop_cached(Key(namespace, name))
            if not lease.is_held():
                return None
            if use_snapshot:
                start_read_snapshot(cached)
            return await reconcile(namespace, name)

        def open_span(key: Key) -> AbstractContextManager[None]:
            incident = self._traces.find(key.namespace, key.name)
            return trace_incident(f"reconcile {component}", incident if incident and lease.is_held() else None)

        queue = WorkQueue(
            component,
            reconcile_if_leader,
            workers=workers * self.settings.workers,
            telemetry=self.telemetry,
            open_span=open_span,
        )
        self.telemetry.register_queue(component, queue)
        subscriber = Subscriber(queue, interest, cache_objects=use_snapshot)
        self._subscribers.append(subscriber)
        self._only_open &= only_open
        self._subscribers_by_lease.setdefault(lease.name, []).append(subscriber)
        return queue

    def listen(self, listener: Listener) -> None:
        """Register a listener for Incident watch events."""
        self._listeners.append(listener)
        self._only_open = False

    def count_open_incidents(self) -> None:
        """Export gauges of open Incidents from the watch."""
        self._open_incidents = OpenIncidents(IncidentGauges(self.registry), self.clock)
        self.listen(self._open_incidents)

    def is_occupied(self) -> bool:
        """Return True if an Incident is waiting for the operator, or the watch is not ready."""
        return not self._watching.is_set() or (
            self._open_incidents is not None and self._open_incidents.has_pending_work()
        )

    def repeat(self, component: str, work: Callable[[], Awaitable[float]], lease: LeaseHold) -> None:
        """Run ``work`` repeatedly while the Lease is held. It returns the next delay; failures use backoff."""

        async def work_if_leader(namespace: str, name: str) -> float:
            return await work() if lease.is_held() else NOT_IN_CHARGE_SECONDS

        queue = WorkQueue(component, work_if_leader, workers=1, telemetry=self.telemetry)
        self.telemetry.register_queue(component, queue)
        queue.add(Key("", component))
        self._subscribers.append(Subscriber(queue, lambda body: None))

    def serve(self, service: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Register a background service that ``run`` starts. It must keep running until ``stop`` is set."""
        self._services.append(service)

    def close_on_exit(self, close: Callable[[], Awaitable[None]]) -> None:
        """Register a client's ``close``, to be called after the work that uses the client has ended."""
        self._closers.append(close)

    def delay_readiness(self, service: str, has_started: Callable[[], bool]) -> None:
        """Report unready until ``has_started`` first returns True, for at most ``MAX_STARTUP_SECONDS``.

        The limit starts when the API server is first usable, because the service cannot start earlier.
        """
        self._starting.append((service, has_started))

    async def run(self) -> None:
        """Run until SIGTERM or SIGINT. Task errors propagate; an early task exit raises ``BackgroundTaskExited``."""
        self._install_signal_handlers()
        # Exclude imported modules from garbage collection. Scanning them takes 50 ms, several times per Incident.
        gc.collect()
        gc.freeze()
        gc.set_threshold(20_000, 4, 4)  # Decoded lists have no cycles, and most are freed before they are scanned.
        show = self._open_incidents.show if self._open_incidents is not None else None
        health = HealthServer(
            self.settings.health_bind, self.registry, self._check_liveness, self._check_readiness, before_scrape=show
        )
        if self._subscribers:
            await health.start()
        work = [asyncio.create_task(s.queue.run(), name=f"queue {s.queue.component}") for s in self._subscribers]
        leases = [asyncio.create_task(lease.run(), name="lease") for lease in self._leases.values()]
        work += [asyncio.create_task(service(), name="server") for service in self._services]
        others = [asyncio.create_task(self._wait_for_stop(), name="signals")]
        trimming = asyncio.create_task(trim_heap_periodically(), name="heap")
        if self._subscribers:
            others.append(asyncio.create_task(self._watch(), name="watch"))
        _log.info("Started", components=[s.queue.component for s in self._subscribers])
        try:
            done, _ = await asyncio.wait([*work, *leases, *others], return_when=asyncio.FIRST_COMPLETED)
            for part in done:
                part.result()
            if not self.stop.is_set():
                # A clean exit would look like a requested shutdown. The supervisor must see a failure.
                parts = ", ".join(sorted(part.get_name() for part in done))
                raise BackgroundTaskExited(f"{parts} exited unexpectedly; the process cannot work without it")
        finally:
            trimming.cancel()
            await self._shut_down(work, leases, others)
            await health.stop()
            _log.info("Stopped")

    def _install_signal_handlers(self) -> None:
        for stop_signal in (signal.SIGTERM, signal.SIGINT):
            asyncio.get_running_loop().add_signal_handler(stop_signal, self._on_stop_signal, stop_signal.name)

    def _on_stop_signal(self, by: str) -> None:
        _log.info("Shutdown requested", signal=by)
        self.stop.set()

    async def _wait_for_stop(self) -> None:
        await self.stop.wait()

    async def _watch(self) -> None:
        await watch(
            self._transport,
            [*self._listeners, *self._subscribers],
            stop=self.stop,
            ready=self._watching,
            find_problem=self._readiness.find_problem,
            signals=self._install_signal_handlers,
            only_open=self._only_open,
        )

    async def _shut_down(
        self, work: list[asyncio.Task[None]], leases: list[asyncio.Task[None]], others: list[asyncio.Task[None]]
    ) -> None:
        """Let the queues and services finish while the Leases are held, release them, and disconnect.

        If work had to be cancelled, the Leases are left to expire, because the server may still store its last write.
        """
        self.stop.set()
        for subscriber in self._subscribers:
            subscriber.queue.stop()
        has_finished = await _drain_tasks(work)
        for task in leases:
            task.cancel()
        await _drain_tasks(leases)
        if has_finished:
            await asyncio.gather(*(hold.release() for hold in self._leases.values()))
        else:
            _log.warning("Work in progress was cancelled", leases_left_to_expire=list(self._leases))
        await _drain_tasks(others)
        for close in self._closers:
            await close()
        await self._base.close()

    def _on_lease_change(self, component: str, held: bool) -> None:
        self.telemetry.lease(component, held)
        if held:
            for subscriber in self._subscribers_by_lease.get(component, []):
                subscriber.look_again()

    def _get_lease_seconds_left(self, component: str) -> float:
        return self._leases[component].seconds_left() if component in self._leases else math.inf

    def _is_coordinating(self) -> bool:
        return "coordinator" in self._leases and self._leases["coordinator"].is_held()

    def _check_liveness(self) -> str:
        queues = (subscriber.queue for subscriber in self._subscribers)
        stuck = [queue.component for queue in queues if queue.busiest_seconds() > STUCK_SECONDS + queue.grace_seconds]
        return f"a reconcile of {', '.join(stuck)} has run for more than {STUCK_SECONDS:.0f} s" if stuck else ""

    async def _check_readiness(self) -> str:
        if problem := await self._readiness.find_problem():
            return problem
        self._connected_at = self._connected_at or self.clock.now()
        self._starting = [(service, has_started) for service, has_started in self._starting if not has_started()]
        if self._starting and (self.clock.now() - self._connected_at).total_seconds() < MAX_STARTUP_SECONDS:
            return f"{self._starting[0][0]} is starting"
        return "" if self._watching.is_set() else "Incidents are not being watched yet"


async def _drain_tasks(tasks: list[asyncio.Task[None]]) -> bool:
    """Wait for the tasks for the grace period, then cancel them. Return True if all had ended by then."""
    if tasks:
        await asyncio.wait(tasks, timeout=GRACE_SECONDS)
    cancelled = [task for task in tasks if task.cancel()]
    await asyncio.gather(*tasks, return_exceptions=True)
    return not cancelled
