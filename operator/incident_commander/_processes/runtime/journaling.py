"""The change journal's writer, with one watch per kind and batched writes.

The watches are independent, so a forbidden or missing kind does not affect the others.
"""

import asyncio
import contextlib
import random
from collections.abc import Awaitable, Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta
from functools import partial
from http import HTTPStatus

import structlog

from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._adapters.kubernetes.following import WatchEventType
from incident_commander._adapters.telemetry.registry import PrometheusTelemetry
from incident_commander._core.ports import Clock, Metrics
from incident_commander._facts.kube import fields
from incident_commander._fixes.journal.journal import Journal, Key, key_of_object
from incident_commander._fixes.journal.revision_recorder import SYNC_INTERVAL, RevisionRecorder
from incident_commander._fixes.journal.store import Store
from incident_commander._fixes.journal.watched import LABEL, WATCHED
from incident_commander._processes.runtime.workqueue import Backoff
from incident_commander._reporting.change_queries.responder import Responder
from incident_commander.api.change_query import CHANGE_QUERY
from incident_commander.api.incident import Phase
from incident_commander.api.kinds import INCIDENT, JOB, SECRET, Kind
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.api.role import Role
from incident_commander.errors import ClusterError, Forbidden, NotFound, Throttled, Unavailable

WRITE_DELAY, SUSTAINED_WRITE_INTERVAL = timedelta(seconds=2), timedelta(seconds=30)
"""The write delay after a change, kept short because an alert may follow, and the interval under constant churn."""
WRITE_BURST = 30
"""The burst of writes allowed after a quiet period. Releases change many objects and cause most failures."""
HEARTBEAT_INTERVAL = timedelta(minutes=5)
_POLL_SECONDS = 1.0
_QUERY_PAUSE_SECONDS = 0.25
_BACKOFF = Backoff(first=1.0, cap=30.0)
"""For writes, and for kinds that were readable. A restarted API server refuses both until it has loaded its roles."""
_SLOW_BACKOFF = Backoff(first=1.0, cap=600.0)
"""For a kind that is not installed or has always been forbidden."""
_MIN_STABLE_WATCH = timedelta(minutes=1)
"""A watch that lasted this long resets its backoff."""

_packing_thread = ThreadPoolExecutor(1, "journal")
"""glibc retains the compressor's memory for each thread that has used it, and the default pool has up to 32."""
_log = structlog.get_logger(__name__)


async def _run_in_packing_thread[Result](work: Callable[[], Result]) -> Result:
    return await asyncio.get_running_loop().run_in_executor(_packing_thread, work)


class Journaling:
    """One agent's journal writer. It runs only while this process holds the agent's Lease."""

    def __init__(
        self,
        writer: Role,
        cluster: KubernetesCluster,
        clock: Clock,
        *,
        namespace: str,
        is_leader: Callable[[], bool],
        telemetry: PrometheusTelemetry,
        resources: Sequence[str] = (),
        metrics: Metrics | None = None,
        store_emails: bool = False,
    ) -> None:
        self._cluster = cluster
        self._clock = clock
        self._is_leader = is_leader
        self._telemetry = telemetry
        self._writer = writer
        self._resources = resources
        self._metrics = metrics
        self._store_emails = store_emails
        self._journal = Journal(store_emails=store_emails)
        self._store = Store(cluster, namespace, writer, compute=_run_in_packing_thread)
        self._revisions = RevisionRecorder(cluster, self._store)
        self._responder = Responder(cluster, clock.now, namespace, writer)
        self._dropped = 0
        self._unlisted: set[Kind | str] = {*WATCHED, *resources}
        self._readable: set[str] = set()
        """The recorded resources that this process or an earlier one could list."""

    def has_started(self) -> bool:
        """Return True once every kind has been listed or found unreadable. A change before that can be missed."""
        return not self._unlisted

    async def run(self, stop: asyncio.Event) -> None:
        """Record changes until ``stop`` is set, retrying after API errors."""
        failures = 0
        while not stop.is_set():
            pause = _POLL_SECONDS
            if self._is_leader():
                try:
                    await self._record_changes(stop)
                    failures = 0
                except ClusterError as error:
                    failures += 1
                    pause = _report_write_error(error, failures)
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(stop.wait(), pause)

    async def _record_changes(self, stop: asyncio.Event) -> None:
        """Watch cluster objects and write their changes to the journal in batches while this process is leader."""
        await self._store.load(keep_emails=self._store_emails)
        recorded = {*map(_get_resource, WATCHED), *map(_get_resource, self._resources)}
        self._store.unwatched = {name: since for name, since in self._store.unwatched.items() if name in recorded}
        self._readable |= {*self._store.unwatched, *(key.kind.resource for key in self._store.known)} & recorded
        self._journal.resume(self._store.known, self._store.until, self._store.unwatched)
        self._revisions = RevisionRecorder(self._cluster, self._store, self._metrics)
        await self._store.alive(self._clock.now())
        self._update_metrics(0)
        kinds: list[Kind | str] = [*WATCHED, JOB, INCIDENT, CHANGE_QUERY, *self._resources]
        loops = (*map(self._watch_with_retry, kinds), self._record_revisions(), self._respond_to_queries())
        tasks = [asyncio.create_task(loop) for loop in loops]
        try:
            await self._write_batches(stop)
            if stop.is_set():
                await self._flush_changes(self._clock.now())
                self._revisions.jobs.interrupt()
                await self._revisions.save()
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)

    async def _write_batches(self, stop: asyncio.Event) -> None:
        """Write changes and heartbeats while this process is leader. The watches continue if a write fails."""
        pending_since: datetime | None = None
        retry_at = next_write_at = self._clock.now() - WRITE_BURST * SUSTAINED_WRITE_INTERVAL
        failures, published = 0, set(self._store.unwatched)
        while self._is_leader() and not stop.is_set():
            await asyncio.sleep(_POLL_SECONDS)
            now, unwatched = self._clock.now(), set(self._store.unwatched)
            pending_since = (pending_since or now) if self._journal.waiting or unwatched != published else None
            if pending_since is not None:
                due_at = max(pending_since + WRITE_DELAY, next_write_at)
            else:
                due_at = self._store.until + HEARTBEAT_INTERVAL if self._store.until else now
            if now < max(due_at, retry_at):
                continue
            try:
                # Even without pending changes, the rate limit may have held back some states.
                if not await self._flush_changes(now):
                    await self._store.alive(now)
            except (Forbidden, Throttled, Unavailable) as error:  # After any other error, the store is loaded again.
                failures += 1
                retry_at = self._clock.now() + timedelta(seconds=_report_write_error(error, failures))
                continue
            if pending_since is not None:
                burst_start = now - WRITE_BURST * SUSTAINED_WRITE_INTERVAL
                next_write_at = max(next_write_at, burst_start) + SUSTAINED_WRITE_INTERVAL
            pending_since, failures, published = None, 0, unwatched

    async def _record_revisions(self) -> None:
        """Run the recorder separately, so that a slow list of pods does not delay the journal's writes."""
        while True:
            await asyncio.sleep(SYNC_INTERVAL.total_seconds())
            self._revisions.jobs.confirm(self._clock.now())
            try:
                await self._revisions.sync(self._clock.now())
            except ClusterError as error:
                _log.warning("Cannot store revision records; retrying", error=str(error))

    async def _respond_to_queries(self) -> None:
        """Handle one query at a time, and rest for as long as it took, so that queries cannot starve the votes."""
        while True:
            started = self._clock.now()
            try:
                await self._responder.step()
            except (ClusterError, ValueError, OverflowError) as error:
                _log.warning("Cannot respond to a ChangeQuery", error=str(error))
            await asyncio.sleep(max(_QUERY_PAUSE_SECONDS, (self._clock.now() - started).total_seconds()))

    async def _flush_changes(self, now: datetime) -> int:
        """Store the pending versions and return their number. They are requeued if the write fails."""
        batch = self._journal.take(now)
        try:
            await self._store.append(batch, now)
        except ClusterError:
            self._journal.requeue(batch)
            raise
        self._update_metrics(len(batch))
        return len(batch)

    def _update_metrics(self, stored: int) -> None:
        """Update the journal metrics. Also called at startup, so that dashboards have data before the first change."""
        dropped, self._dropped = self._journal.dropped - self._dropped, self._journal.dropped
        self._telemetry.record_journal_stats(
            self._writer.value,
            stored=stored,
            dropped=dropped,
            objects=self._journal.objects,
            size=self._store.stored_bytes,
        )

    async def _watch_with_retry(self, resource: Kind | str) -> None:
        failures = 0
        while True:
            started = self._clock.now()
            try:
                kind = resource if isinstance(resource, Kind) else await self._cluster.kind_of(resource)
                special: dict[Kind | str, Callable[[], Awaitable[None]]] = {
                    INCIDENT: self._watch_escalations,
                    CHANGE_QUERY: self._watch_queries,
                    JOB: self._watch_jobs,
                }
                # ``changes.resources`` may also journal the versions of Jobs.
                await (special[kind]() if resource in special else self._watch_kind(kind, resource))
            except Exception as error:  # noqa: BLE001 an unexpected error must affect only this kind
                failures = 1 if self._clock.now() - started >= _MIN_STABLE_WATCH else failures + 1
                backoff = self._report_watch_error(resource, error, is_first=failures == 1)
                await asyncio.sleep(_compute_delay(backoff, error, failures))

    def _report_watch_error(self, resource: Kind | str, error: Exception, *, is_first: bool) -> Backoff:
        """Log a failed watch, warn the journal's readers if that leaves changes unrecorded, and return the backoff."""
        name = _get_resource(resource)
        if resource == JOB:
            self._revisions.jobs.interrupt()
        elif isinstance(resource, Kind) and (name in self._readable or not isinstance(error, NotFound | Forbidden)):
            self._revisions.interrupt(resource)
        if isinstance(error, NotFound):
            self._store.unwatched.pop(name, None)
        elif name in self._readable:
            self._set_watched(name, False)
        if not isinstance(error, ClusterError):
            _log.error("Change watch crashed; restarting later", kind=str(resource), error=repr(error))
            return _SLOW_BACKOFF
        if isinstance(error, NotFound | Forbidden):
            self._unlisted.discard(resource)
            if isinstance(error, NotFound) or name not in self._readable:
                if is_first and not (isinstance(error, NotFound) and isinstance(resource, Kind)):
                    _log.warning("Changes of this kind are not recorded", kind=str(resource), reason=str(error))
                return _SLOW_BACKOFF
        _log.warning("Change watch failed; retrying", kind=str(resource), error=str(error))
        return _BACKOFF

    def _set_watched(self, resource: str, is_watched: bool) -> None:
        """Add or remove the warning that the journal's readers get for this resource."""
        if is_watched:
            self._store.unwatched.pop(resource, None)
        else:
            self._store.unwatched.setdefault(resource, self._clock.now())

    async def _watch_escalations(self) -> None:
        """Pass escalated Incidents to the recorder. Kubernetes 1.30 rejects the field selector."""
        for selector in (f"status.phase={Phase.ESCALATED}", ""):
            try:
                async for _, incidents in self._cluster.follow(INCIDENT, labels=NOT_ARCHIVED, fields=selector):
                    for incident in incidents:
                        self._revisions.record_object(INCIDENT, incident, self._clock.now())
            except ClusterError as error:
                if not selector or error.status != HTTPStatus.BAD_REQUEST:
                    raise

    async def _watch_jobs(self) -> None:
        """Pass Jobs to the recorder. A resumed watch misses nothing, but one that lists again late may have."""
        jobs, listed = self._revisions.jobs, set[tuple[str | None, str]]()
        events = self._cluster.follow(
            JOB, on_connection=jobs.set_connected, on_progress=lambda: jobs.record_progress(self._clock.now())
        )
        async for event_type, objects in events:
            for job in objects:
                jobs.record(JOB.body(**job), self._clock.now(), is_deleted=event_type is WatchEventType.DELETED)
            if event_type is WatchEventType.LISTED:
                listed.update(key_of_object(JOB, job)[1:] for job in objects)
            elif event_type is WatchEventType.ALL_LISTED:
                jobs.record_listing(listed, self._clock.now())
                listed = set()

    async def _watch_queries(self) -> None:
        async for event_type, queries in self._cluster.follow(CHANGE_QUERY, metadata_only=True):
            for query in queries if event_type is not WatchEventType.DELETED else ():
                self._responder.enqueue(query)

    async def _watch_kind(self, kind: Kind, resource: Kind | str) -> None:
        listed: dict[Key, str] = {}
        set_watched = partial(self._set_watched, _get_resource(resource))
        events = self._cluster.follow(kind, labels=f"!{LABEL}", metadata_only=kind == SECRET, on_connection=set_watched)
        async for event_type, objects in events:
            now = self._clock.now()
            for obj in objects:
                if event_type is WatchEventType.DELETED:
                    self._revisions.record_deletion(obj)
                else:
                    self._revisions.record_object(kind, obj, now)
            match event_type:
                case WatchEventType.LISTED:
                    listed.update((key_of_object(kind, obj), fields.text(obj, "metadata", "uid")) for obj in objects)
                    for obj in objects:
                        self._journal.record_object(kind, obj, now, listed=True)
                case WatchEventType.ALL_LISTED:
                    self._journal.record_missing(kind, listed, now)
                    self._revisions.record_listing(kind, listed.values())
                    self._unlisted.discard(resource)
                    self._readable.add(_get_resource(resource))
                    set_watched(True)
                    listed = {}
                case WatchEventType.CHANGED:
                    for obj in objects:
                        self._journal.record_object(kind, obj, now)
                case WatchEventType.DELETED:
                    for obj in objects:
                        self._journal.record_deletion(kind, obj, now)


def _get_resource(resource: Kind | str) -> str:
    return resource.resource if isinstance(resource, Kind) else resource


def _compute_delay(backoff: Backoff, error: Exception, failures: int) -> float:
    """Return the seconds until the next attempt. The backoff's cap also limits the server's ``Retry-After``."""
    requested = min(error.retry_after, backoff.cap) if isinstance(error, Throttled) else 0.0
    return max(requested, backoff.delay(failures, random.random()))


def _report_write_error(error: ClusterError, failures: int) -> float:
    """Log a failed update of the journal, and return the seconds until the next attempt."""
    delay = _compute_delay(_BACKOFF, error, failures)
    _log.warning("Cannot update the change journal; retrying", error=str(error), again_in_seconds=round(delay, 1))
    return delay
