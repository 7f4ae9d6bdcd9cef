"""The detector as a simulated process."""

from contextlib import suppress

from incident_commander._fixes.journal.memory import Memory
from incident_commander._processes.scanner.detection.changes.feed import JournalFeed
from incident_commander._processes.scanner.detection.changes.watch import ChangeWatch
from incident_commander._processes.scanner.detection.detector import Detector
from incident_commander._processes.scanner.detection.queue_watch import QueueWatch
from incident_commander._processes.scanner.detection.release_watch import ReleaseWatch, get_seconds_to_next_look
from incident_commander._processes.scanner.detection.store import WATCHED_KINDS, ObjectStore
from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import ClusterError, MetricsUnavailable, NotDelivered
from incident_rehearsal._simulator.engine import Engine, Receiver
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.store import WatchEvent, WatchType

DETECTOR = "detector"
_RELEASES = ("", "releases")
"""The work item that judges the releases of every namespace."""
_QUEUES = ("", "queues")


class _DetectorProcess:
    def __init__(
        self,
        detector: Detector,
        ready: set[tuple[str, str]],
        watch: ReleaseWatch,
        changes: ChangeWatch,
        queues: QueueWatch,
    ) -> None:
        self._watch, self._changes, self._queues = watch, changes, queues
        ready.update([_QUEUES, _RELEASES])
        self._detector, self._ready, self._is_restored = detector, ready, False
        ready.update((namespace, "") for namespace in detector.store.namespaces)

    async def reconcile(self, namespace: str, name: str) -> float | None:
        if not self._is_restored:
            self._ready.update((restored, "") for restored in await self._detector.restore())
            await self._watch.restore()
            await self._queues.restore()
            self._is_restored = True
        if (namespace, name) == _QUEUES:
            for watched in self._queues.namespaces:
                with suppress(ClusterError, MetricsUnavailable, NotDelivered):
                    await self._queues.reconcile(watched)
            return get_seconds_to_next_look(self._detector.clock.now())
        if (namespace, name) == _RELEASES:
            for watched in self._watch.namespaces:
                with suppress(ClusterError, MetricsUnavailable, NotDelivered):
                    await self._watch.reconcile(watched)
            with suppress(ClusterError, MetricsUnavailable, NotDelivered):
                await self._changes.reconcile()
            return get_seconds_to_next_look(self._detector.clock.now())
        return await self._detector.reconcile(namespace)


def add_detector(engine: Engine, submit: Receiver) -> None:
    """Start a detector whose store follows the simulated API server."""
    world, store = engine.world, ObjectStore()
    watched = (*WATCHED_KINDS, kinds.CONFIG_MAP, kinds.JOB)

    def build() -> _DetectorProcess:
        cluster = world.cluster(service_account(DETECTOR))
        detector = Detector(store, cluster, world.clock, submit, world.alertmanager.list_silences)
        watch = ReleaseWatch(detector, world.metrics(service_account(DETECTOR)))
        feed = JournalFeed(Memory(cluster, world.clock.now, OPERATOR_NAMESPACE), OPERATOR_NAMESPACE)
        changes = ChangeWatch(watch, feed)
        queues = QueueWatch(detector, world.metrics(service_account(DETECTOR)))
        return _DetectorProcess(detector, engine.components[DETECTOR].ready, watch, changes, queues)

    def follow(event: WatchEvent) -> None:
        if event.kind not in watched:
            return
        if event.type is WatchType.DELETED:
            store.remove(event.kind, *event.key)
        else:
            store.put(event.kind, event.object)
        namespaces = [event.key[0]] if event.key[0] else store.namespaces
        engine.components[DETECTOR].ready.update((namespace, "") for namespace in namespaces)

    for kind in watched:
        for obj in world.api.store.scan(kind):
            store.put(kind, obj)
    engine.add(DETECTOR, build, kinds=())
    world.api.store.watch(follow)
