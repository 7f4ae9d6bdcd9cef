"""The detector process: its watches, loop and probes."""

import asyncio
from collections.abc import Awaitable
from datetime import datetime, timedelta
from functools import partial

import structlog

from incident_commander._adapters.kubernetes.following import WatchEventType
from incident_commander._adapters.options import parse_address
from incident_commander._adapters.prometheus.alertmanager import fetch_silences
from incident_commander._core.ports import Metrics, Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.journal.memory import Memory
from incident_commander._processes.gateway.health import HealthServer
from incident_commander._processes.gateway.openapi import ALERTS_PATH
from incident_commander._processes.runtime.process import Process
from incident_commander._processes.runtime.release_metrics import ReleaseMetrics
from incident_commander._processes.runtime.scanning import post_to_gateway
from incident_commander._processes.scanner.detection.changes.feed import JournalFeed
from incident_commander._processes.scanner.detection.changes.watch import ChangeWatch
from incident_commander._processes.scanner.detection.detector import Detector
from incident_commander._processes.scanner.detection.queue_watch import QueueWatch
from incident_commander._processes.scanner.detection.release_watch import ReleaseWatch, get_seconds_to_next_look
from incident_commander._processes.scanner.detection.store import WATCHED_KINDS, ObjectStore
from incident_commander.api import kinds
from incident_commander.errors import ClusterError, ConfigurationError, MetricsUnavailable, NotDelivered, NotFound
from incident_commander.settings import PREFIX

_TICK_SECONDS = 0.5
"""Changes within one tick share an evaluation."""
_RETRY_SECONDS, _MISSING_KIND_SECONDS, _SILENCE_CHECK_SECONDS = 5.0, 300.0, 60.0
_log = structlog.get_logger(__name__)


def add_detector(process: Process) -> None:
    """Add the detector. It needs no Lease, because the gateway deduplicates alerts."""
    if not process.settings.scanner_gateway_url:
        raise ConfigurationError(f"the detector needs {PREFIX}SCANNER_GATEWAY_URL; set it to the gateway's URL")
    process.serve(_DetectorService(process).run)


class _DetectorService:
    """Feeds the store from watches and evaluates the namespaces that changed. It is unready while anything fails."""

    def __init__(self, process: Process) -> None:
        settings, silences = process.settings, None
        if settings.alertmanager_url:
            parse_address(settings.alertmanager_url, f"{PREFIX}ALERTMANAGER_URL")
            silences = partial(fetch_silences, settings.alertmanager_url, settings.prometheus_sigv4_region)
        self._process, self._clock = process, process.clock
        self._cluster, self._store = process.cluster("detector"), ObjectStore()
        self._detector = Detector(
            self._store, self._cluster, self._clock, self._submit, silences, settings.cluster_labels
        )
        self._unlisted = {*WATCHED_KINDS}
        self._unlisted |= {kinds.CONFIG_MAP, kinds.JOB} if process.metrics else set()
        self._due: dict[str, datetime] = {}
        self._problems: dict[str, str] = {}

    async def run(self) -> None:
        """Run until the process stops."""
        process = self._process
        health = HealthServer(process.settings.health_bind, process.registry, lambda: "", self._check_readiness)
        await health.start()
        try:
            async with asyncio.TaskGroup() as group:
                loops = (*map(self._watch, self._unlisted), self._evaluate(), self._check_silences())
                tasks = [group.create_task(loop) for loop in loops]
                if process.metrics:
                    tasks.append(group.create_task(self._watch_releases(process.metrics)))
                    tasks.append(group.create_task(self._watch_queues(process.metrics)))
                await process.stop.wait()
                for task in tasks:
                    task.cancel()
        finally:
            await health.stop()

    async def _check_readiness(self) -> str:
        unlisted = (f"{kind.plural} are not being watched" for kind in self._unlisted)
        return "; ".join(sorted({*self._problems.values(), *unlisted}))

    async def _submit(self, body: Object) -> None:
        await post_to_gateway(self._process.settings, ALERTS_PATH, body)
        for alert in body["alerts"]:
            _log.info("Alert sent", status=alert["status"], labels=alert["labels"])

    async def _watch(self, kind: kinds.Kind) -> None:
        while True:
            try:
                await self._follow(kind)
            except ClusterError as error:
                if isinstance(error, NotFound) and kind == kinds.ROLLOUT:
                    self._finish_list(kind, set())
                    await self._clock.sleep(_MISSING_KIND_SECONDS)
                else:
                    self._unlisted.add(kind)
                    _log.warning("Watch failed; detection is paused", kind=kind.plural, error=str(error))
                    await self._clock.sleep(_RETRY_SECONDS)

    async def _follow(self, kind: kinds.Kind) -> None:
        listed: set[tuple[str, str]] = set()
        metadata_only = kind in (kinds.CONFIG_MAP, kinds.JOB)
        async for event in self._cluster.follow(kind, metadata_only=metadata_only):
            for obj in event.objects:
                namespace, name = fields.namespace(obj), fields.name(obj)
                if event.type is WatchEventType.DELETED:
                    self._store.remove(kind, namespace, name)
                else:
                    self._store.put(kind, obj)
                if event.type is WatchEventType.LISTED:
                    listed.add((namespace, name))
                if kind not in (kinds.CONFIG_MAP, kinds.JOB):
                    self._enqueue([namespace] if namespace else self._store.namespaces)
            if event.type is WatchEventType.ALL_LISTED:
                self._finish_list(kind, listed)
                listed = set()

    def _finish_list(self, kind: kinds.Kind, listed: set[tuple[str, str]]) -> None:
        self._enqueue(self._store.namespaces)
        self._store.retain(kind, listed)
        self._unlisted.discard(kind)

    def _enqueue(self, namespaces: list[str], seconds: float = 0.0) -> None:
        due = self._clock.now() + timedelta(seconds=seconds)
        self._due |= {namespace: min(due, self._due.get(namespace, due)) for namespace in namespaces}

    async def _evaluate(self) -> None:
        while not await self._attempt("Incidents", self._restore()):
            await self._clock.sleep(_RETRY_SECONDS)
        while True:
            await self._clock.sleep(_TICK_SECONDS)
            now = self._clock.now()
            for namespace in [namespace for namespace, at in self._due.items() if at <= now and not self._unlisted]:
                del self._due[namespace]
                if not await self._attempt(f"namespace {namespace}", self._reconcile(namespace)):
                    self._enqueue([namespace], _RETRY_SECONDS)
                await asyncio.sleep(0)  # Most evaluations do no I/O, and would block the watches and probes.

    async def _watch_releases(self, metrics: Metrics) -> None:
        """Judge releases and changes in a loop of their own, so that a slow Prometheus delays no other detection."""
        settings = self._process.settings
        watch = ReleaseWatch(self._detector, metrics, ReleaseMetrics(self._process.registry).record)
        journals = Memory(self._cluster, self._clock.now, settings.namespace)
        changes = ChangeWatch(watch, JournalFeed(journals, settings.namespace))
        while not await self._attempt("regressions", watch.restore()):
            await self._clock.sleep(_RETRY_SECONDS)
        while True:
            for namespace in watch.namespaces:
                if not self._unlisted:
                    await self._attempt(f"releases in {namespace}", watch.reconcile(namespace))
                await asyncio.sleep(0)
            if not self._unlisted:
                await self._attempt("changes", changes.reconcile())
            await self._clock.sleep(get_seconds_to_next_look(self._clock.now()))

    async def _watch_queues(self, metrics: Metrics) -> None:
        """Look at the queues of workers, in a loop of their own."""
        watch = QueueWatch(self._detector, metrics)
        while not await self._attempt("backlogs", watch.restore()):
            await self._clock.sleep(_RETRY_SECONDS)
        while True:
            for namespace in watch.namespaces:
                if not self._unlisted:
                    await self._attempt(f"queues in {namespace}", watch.reconcile(namespace))
                await asyncio.sleep(0)
            await self._clock.sleep(get_seconds_to_next_look(self._clock.now()))

    async def _restore(self) -> None:
        self._enqueue(await self._detector.restore())

    async def _reconcile(self, namespace: str) -> None:
        if (seconds := await self._detector.reconcile(namespace)) is not None:
            self._enqueue([namespace], seconds)

    async def _check_silences(self) -> None:
        """Reveal an unreachable Alertmanager before an outage does, since nothing is reported without it."""
        while self._detector.silences is not None:
            is_reachable = await self._attempt("silences", self._detector.silences())
            await self._clock.sleep(_SILENCE_CHECK_SECONDS if is_reachable else _RETRY_SECONDS)

    async def _attempt(self, subject: str, work: Awaitable[object]) -> bool:
        """Return whether the work succeeded, and record its error for the readiness probe."""
        try:
            await work
        except (ClusterError, MetricsUnavailable, NotDelivered) as error:
            if subject not in self._problems:
                _log.warning("Detection failed; retrying", subject=subject, error=str(error))
            self._problems[subject] = f"cannot process {subject}; see the log"
            return False
        self._problems.pop(subject, None)
        return True
