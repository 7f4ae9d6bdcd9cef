"""The change journal's writer, with one watch per kind and batched writes.

The watches are independent, so a forbidden or missing kind does not affect the others.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Sequence
from datetime import datetime, timedelta
from http import HTTPStatus

import structlog

from incident_commander.adapters.kubernetes.cluster import KubernetesCluster
from incident_commander.adapters.kubernetes.following import WatchEventType
from incident_commander.adapters.telemetry.registry import PrometheusTelemetry
from incident_commander.api._change_query import CHANGE_QUERY
from incident_commander.api.incident import Phase
from incident_commander.api.kinds import INCIDENT, SECRET, Kind
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.api.role import Role
from incident_commander.errors import ClusterError, Forbidden, NotFound
from incident_commander.history.changes._queries.responder import Responder
from incident_commander.history.changes._revision_recorder import SYNC_INTERVAL, RevisionRecorder
from incident_commander.history.changes.journal import Journal, Key, key_of_object
from incident_commander.history.changes.store import Store
from incident_commander.history.changes.watched import LABEL, WATCHED
from incident_commander.ports import Clock, Metrics

WRITE_DELAY, SUSTAINED_WRITE_INTERVAL = timedelta(seconds=2), timedelta(seconds=30)
"""The write delay after a change, kept short because an alert may follow, and the interval under constant churn."""
WRITE_BURST = 30
"""The burst of writes allowed after a quiet period. Releases change many objects and cause most failures."""
HEARTBEAT_INTERVAL = timedelta(minutes=5)
_POLL_SECONDS = 1.0
_QUERY_PAUSE_SECONDS = 0.25
_RETRY_SECONDS = 5.0
_REFUSED_SECONDS = 600.0
"""The retry interval for a kind that is not installed or is forbidden."""

_log = structlog.get_logger("incident_commander.agents.changes")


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
        self._store = Store(cluster, namespace, writer, compute=asyncio.to_thread)
        self._revisions = RevisionRecorder(cluster, self._store)
        self._responder = Responder(cluster, clock.now, namespace, writer)
        self._dropped = 0
        self._unlisted: set[Kind | str] = {*WATCHED, *resources}

    def has_started(self) -> bool:
        """Return True once every kind has been listed or found unreadable. A change before that can be missed."""
        return not self._unlisted

    async def run(self, stop: asyncio.Event) -> None:
        """Record changes until ``stop`` is set, retrying after API errors."""
        while not stop.is_set():
            pause = _POLL_SECONDS
            if self._is_leader():
                try:
                    await self._record_changes(stop)
                except ClusterError as error:
                    pause = _REFUSED_SECONDS if isinstance(error, Forbidden) else _RETRY_SECONDS
                    _log.warning("Cannot update the change journal; retrying", error=str(error), again_in_seconds=pause)
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(stop.wait(), pause)

    async def _record_changes(self, stop: asyncio.Event) -> None:
        """Watch cluster objects and write their changes to the journal in batches while this process is leader."""
        await self._store.load(keep_emails=self._store_emails)
        self._journal.resume(self._store.known, self._store.until)
        self._revisions = RevisionRecorder(self._cluster, self._store, self._metrics)
        await self._store.alive(self._clock.now())
        self._update_metrics(0)
        kinds: list[Kind | str] = [*WATCHED, INCIDENT, CHANGE_QUERY, *self._resources]
        watches = {asyncio.create_task(self._watch_with_retry(kind)): kind for kind in kinds}
        workers = [asyncio.create_task(work) for work in (self._record_revisions(), self._respond_to_queries())]
        try:
            pending_since: datetime | None = None
            next_write_at = self._clock.now() - WRITE_BURST * SUSTAINED_WRITE_INTERVAL
            while self._is_leader() and not stop.is_set():
                await asyncio.wait(watches, timeout=_POLL_SECONDS, return_when=asyncio.FIRST_COMPLETED)
                for task in [task for task in watches if task.done()]:
                    # An unexpected error affects only this kind. Restart its watch later.
                    kind = watches.pop(task)
                    _log.error("Change watch crashed; restarting later", kind=str(kind), error=repr(task.exception()))
                    watches[asyncio.create_task(self._watch_with_retry(kind, _REFUSED_SECONDS))] = kind
                now = self._clock.now()
                pending_since = (pending_since or now) if self._journal.waiting else None
                if pending_since is not None and now >= max(pending_since + WRITE_DELAY, next_write_at):
                    await self._flush_changes(now)
                    pending_since, next_write_at = (
                        None,
                        max(next_write_at, now - WRITE_BURST * SUSTAINED_WRITE_INTERVAL) + SUSTAINED_WRITE_INTERVAL,
                    )
                elif pending_since is None and (
                    self._store.until is None or now - self._store.until >= HEARTBEAT_INTERVAL
                ):
                    await self._flush_changes(now)  # States that the rate limit held back.
                    await self._store.alive(now)
            if stop.is_set():
                await self._flush_changes(self._clock.now())
                await self._revisions.save()
        finally:
            for task in (*watches, *workers):
                task.cancel()
            await asyncio.gather(*watches, *workers, return_exceptions=True)

    async def _record_revisions(self) -> None:
        """Run the recorder separately, so that a slow list of pods does not delay the journal's writes."""
        while True:
            await asyncio.sleep(SYNC_INTERVAL.total_seconds())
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

    async def _flush_changes(self, now: datetime) -> None:
        """Append the pending changes to the stored journal, requeueing them if the write fails."""
        batch = self._journal.take(now)
        try:
            await self._store.append(batch, now)
        except ClusterError:
            self._journal.requeue(batch)
            raise
        self._update_metrics(len(batch))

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

    async def _watch_with_retry(self, resource: Kind | str, pause: float = 0.0) -> None:
        await asyncio.sleep(pause)
        warned = False
        while True:
            try:
                kind = resource if isinstance(resource, Kind) else await self._cluster.kind_of(resource)
                special = {INCIDENT: self._watch_escalations, CHANGE_QUERY: self._watch_queries}
                await (special[kind]() if kind in special else self._watch_kind(kind, resource))
            except (NotFound, Forbidden) as error:
                self._unlisted.discard(resource)
                if not warned and not (isinstance(error, NotFound) and isinstance(resource, Kind)):
                    _log.warning("Changes of this kind are not recorded", kind=str(resource), reason=str(error))
                warned = True
                await asyncio.sleep(_REFUSED_SECONDS)
            except ClusterError as error:
                if isinstance(resource, Kind):
                    self._revisions.interrupt(resource)
                _log.warning("Change watch failed; retrying", kind=str(resource), error=str(error))
                await asyncio.sleep(_RETRY_SECONDS)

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

    async def _watch_queries(self) -> None:
        async for event_type, queries in self._cluster.follow(CHANGE_QUERY, metadata_only=True):
            for query in queries if event_type is not WatchEventType.DELETED else ():
                self._responder.enqueue(query)

    async def _watch_kind(self, kind: Kind, resource: Kind | str) -> None:
        listed: set[Key] = set()
        async for event_type, objects in self._cluster.follow(kind, labels=f"!{LABEL}", metadata_only=kind == SECRET):
            now = self._clock.now()
            for obj in objects:
                if event_type is WatchEventType.DELETED:
                    self._revisions.record_deletion(obj)
                else:
                    self._revisions.record_object(kind, obj, now)
            match event_type:
                case WatchEventType.LISTED:
                    listed.update(key_of_object(kind, obj) for obj in objects)
                    for obj in objects:
                        self._journal.record_object(kind, obj, now, listed=True)
                case WatchEventType.ALL_LISTED:
                    self._journal.record_missing(kind, listed, now)
                    self._unlisted.discard(resource)
                    listed = set()
                case WatchEventType.CHANGED:
                    for obj in objects:
                        self._journal.record_object(kind, obj, now)
                case WatchEventType.DELETED:
                    for obj in objects:
                        self._journal.record_deletion(kind, obj, now)
