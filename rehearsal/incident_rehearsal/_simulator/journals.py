"""The real change journals, connected directly to the simulator's store.

They bypass the API server, so that they affect neither the timing nor the random sequence of a simulation.
"""

from collections.abc import Coroutine, Sequence
from contextlib import suppress
from datetime import datetime
from typing import Any, cast

from incident_commander._core.ports import Object, Query, Series, Version
from incident_commander._fixes.journal.journal import Journal, key_of_object
from incident_commander._fixes.journal.revision_recorder import REVISION_KINDS, SYNC_INTERVAL, RevisionRecorder
from incident_commander._fixes.journal.store import Store
from incident_commander._fixes.journal.watched import WATCHED, WRITERS
from incident_commander.api.kinds import CONFIG_MAP, JOB, Kind
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.role import Role
from incident_commander.errors import NotFound
from incident_rehearsal._simulator.clock import VirtualClock
from incident_rehearsal._simulator.objects import copy_json
from incident_rehearsal._simulator.patching import merge
from incident_rehearsal._simulator.prometheus.server import Prometheus
from incident_rehearsal._simulator.store import Store as Etcd
from incident_rehearsal._simulator.store import WatchEvent, WatchType

_FLUSH_DELAY_SECONDS, _HEARTBEAT_SECONDS = 2.0, 300.0


class RehearsedJournal:
    """The change journal of one writer. While ``away`` is True, it misses all changes."""

    def __init__(self, etcd: Etcd, clock: VirtualClock, writer: Role, prometheus: Prometheus | None = None) -> None:
        self.away = False
        self._metrics = _InstantMetrics(prometheus) if prometheus else None
        self._clock = clock
        self._etcd = etcd
        self._journal = Journal()
        self._store = Store(ConfigMaps(etcd), OPERATOR_NAMESPACE, writer)
        self._is_sync_scheduled = self._has_missed_jobs = False
        self._write_heartbeat()
        self.restart_recorder()
        clock.every(_HEARTBEAT_SECONDS, self._confirm_jobs)
        for kind in WATCHED:
            for obj in etcd.scan(kind):
                self._journal.record_object(kind, obj, clock.now(), listed=True)
        etcd.watch(self._handle_event)
        etcd.watch(self._record_revision)

    def lie(self, version: Version) -> None:
        """Add a false version of an object to the change history, as a compromised agent would."""
        run_synchronously(self._store.append([version], self._clock.now()))

    def restart_recorder(self) -> None:
        """Discard the revision recorder's memory, as a restart of the agent does."""
        run_synchronously(self._store.load())
        self._revisions = RevisionRecorder(ConfigMaps(self._etcd), self._store, self._metrics)
        for kind in REVISION_KINDS:
            for obj in self._etcd.scan(kind):
                self._revisions.record_object(kind, obj, self._clock.now())
        self._list_jobs()
        self._schedule_sync()

    def _list_jobs(self) -> None:
        jobs, now = tuple(self._etcd.scan(JOB)), self._clock.now()
        for job in jobs:
            self._revisions.jobs.record(job, now)
        self._revisions.jobs.record_listing({key_of_object(JOB, job)[1:] for job in jobs}, now)
        self._has_missed_jobs = False

    def _confirm_jobs(self) -> None:
        if not self.away:
            self._revisions.jobs.confirm(self._clock.now())
            self._schedule_sync()

    def _record_revision(self, event: WatchEvent) -> None:
        if self._has_missed_jobs and not self.away:
            self._list_jobs()
        if self.away:
            self._revisions.interrupt(event.kind)
            self._has_missed_jobs = True
        elif event.kind == JOB:
            self._revisions.jobs.record(event.object, self._clock.now(), is_deleted=event.type is WatchType.DELETED)
        elif event.type is WatchType.DELETED:
            self._revisions.record_deletion(event.object)
        else:
            self._revisions.record_object(event.kind, event.object, self._clock.now())
        self._schedule_sync()

    def _schedule_sync(self) -> None:
        if not self._is_sync_scheduled and not self._revisions.is_idle:
            self._is_sync_scheduled = True
            self._clock.after(SYNC_INTERVAL.total_seconds(), self._sync_revisions)

    def _sync_revisions(self) -> None:
        if not self.away:
            with suppress(NotFound):  # The next heartbeat recreates a deleted journal.
                run_synchronously(self._revisions.sync(self._clock.now()))
        self._is_sync_scheduled = False
        self._schedule_sync()

    def _write_heartbeat(self) -> None:
        if not self.away:
            if not self._journal.waiting:
                self._flush()  # States that the rate limit held back.
            run_synchronously(self._store.alive(self._clock.now()))
        self._clock.after(_HEARTBEAT_SECONDS, self._write_heartbeat)

    def _handle_event(self, event: WatchEvent) -> None:
        """Buffer a change to a tracked object, and schedule a flush if the buffer was empty."""
        if self.away or event.kind not in WATCHED:
            return
        idle = not self._journal.waiting
        if event.type is WatchType.DELETED:
            self._journal.record_deletion(event.kind, event.object, self._clock.now())
        else:
            self._journal.record_object(event.kind, event.object, self._clock.now())
        if idle and self._journal.waiting:
            self._clock.after(_FLUSH_DELAY_SECONDS, self._flush)

    def _flush(self) -> None:
        now = self._clock.now()
        run_synchronously(self._store.append(self._journal.take(now), now))


def start_journals(
    etcd: Etcd, clock: VirtualClock, prometheus: Prometheus | None = None
) -> dict[Role, RehearsedJournal]:
    """Start recording object history to ConfigMaps, separately for each agent that keeps a change journal."""
    return {writer: RehearsedJournal(etcd, clock, writer, prometheus) for writer in WRITERS}


def run_synchronously[T](work: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine that never suspends."""
    try:
        work.send(None)
    except StopIteration as done:
        return cast(T, done.value)
    raise RuntimeError("a request suspended, but the simulated store is synchronous")


class _InstantMetrics:
    """A ``Metrics`` client without latency or faults."""

    def __init__(self, prometheus: Prometheus) -> None:
        self._prometheus = prometheus

    async def query(self, query: Query, at: datetime) -> list[Series]:
        samples = self._prometheus.evaluate(query.promql, at)
        return [Series(dict(sample.labels), [(at.timestamp(), sample.value)]) for sample in samples]

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        return self._prometheus.evaluate_range(query.promql, start, end, step_seconds)


class ConfigMaps:
    """The subset of ``Cluster`` that a journal needs."""

    def __init__(self, etcd: Etcd) -> None:
        self._etcd = etcd

    async def get(self, kind: Kind, namespace: str | None, name: str) -> Object:
        """See ``Cluster``."""
        stored = self._etcd.get(kind, namespace, name)
        if stored is None:
            raise NotFound(name)
        return stored

    async def list(self, kind: Kind, namespace: str | None, **_: Any) -> Sequence[Object]:
        """List a namespace without applying selectors. The recorder filters by owner."""
        return tuple(self._etcd.scan(kind, namespace))

    async def create(self, kind: Kind, namespace: str | None, body: Object) -> Object:
        """See ``Cluster``."""
        name = body["metadata"]["name"]
        meta = {**body["metadata"], "namespace": namespace, "uid": name}
        return self._etcd.put(kind, {**CONFIG_MAP.body(), **copy_json(body), "metadata": meta})

    async def patch(self, kind: Kind, namespace: str | None, name: str, body: Object, **_: Any) -> Object:
        """Apply a merge patch."""
        return self._etcd.put(kind, merge(copy_json(await self.get(kind, namespace, name)), body))
