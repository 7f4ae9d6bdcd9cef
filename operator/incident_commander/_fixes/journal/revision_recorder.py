"""Record what happens to each revision while its pods still exist.

Workload events show template changes and readiness. Pods are listed only while the current revision may have no
ready pod, and requests are counted only for a revision that is replaced before its readiness has shown that it serves.
"""

from collections import deque
from collections.abc import Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from enum import Enum, auto

from incident_commander._core.ports import Metrics, Object
from incident_commander._core.ports.object_store import ObjectStore
from incident_commander._core.ports.revision_records import RECORDED_BARRIERS, Observed
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import last_edit
from incident_commander._facts.kube.listing import format_selector
from incident_commander._facts.kube.revisions_order import (
    TemplateId,
    find_user_template_edit,
    identify_content,
    identify_template,
)
from incident_commander._facts.kube.rollouts import (
    count_replicas,
    desired_pods,
    is_generation_observed,
    is_status_abridged,
)
from incident_commander._facts.metrics.requests.served import has_served_requests
from incident_commander._facts.workloads.declarations import BARRIERS, read_declaration
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander._fixes.journal.job_log import JobLog
from incident_commander._fixes.journal.journal import MAX_OBJECTS
from incident_commander._fixes.journal.revision_log import RevisionLog, parse_log
from incident_commander._fixes.journal.store import Store
from incident_commander.api import kinds
from incident_commander.api.autonomy import AutonomyDecision
from incident_commander.api.incident import Phase
from incident_commander.errors import ClusterError, MetricsUnavailable

REVISION_KINDS = {
    kinds.DEPLOYMENT: kinds.REPLICA_SET,
    kinds.STATEFUL_SET: kinds.CONTROLLER_REVISION,
    kinds.DAEMON_SET: kinds.CONTROLLER_REVISION,
}
SYNC_INTERVAL = timedelta(seconds=5)
MIN_SERVING_TIME = timedelta(minutes=2)
MAX_STORED_BYTES = 256 * 1024
"""Fits beside ``PART_BYTES`` in one ConfigMap. The workloads with the oldest releases are evicted first."""
_MAX_CHECK_INTERVAL = timedelta(minutes=10)
_MAX_COUNTED_PERIOD = timedelta(minutes=10)
_MAX_ENDED_RUNS = 200
_MAX_CHECKS_PER_SYNC, _MAX_CHECKED_REPLICAS = 5, 500


class _Readiness(Enum):
    """How many pods of the current template are ready, according to the workload's status."""

    UNKNOWN = auto()
    POSSIBLY_NONE = auto()
    SOME = auto()
    ALL = auto()


@dataclass(slots=True)
class _PendingCheck:
    kind: kinds.Kind
    workload: Object | None
    """Retained only if its pods must be listed."""
    readiness: _Readiness
    since: datetime
    due: datetime


@dataclass(frozen=True, slots=True)
class _EndedRun:
    """A period in which all of a workload's pods ran a template that has since been replaced."""

    workload: Object
    template: TemplateId
    start: datetime
    end: datetime


class RevisionRecorder:
    """One journal's observations of revisions and Jobs. Only ``sync`` and ``save`` perform I/O."""

    def __init__(self, cluster: ObjectStore, store: Store, metrics: Metrics | None = None) -> None:
        """Resume from a loaded store."""
        self._cluster, self._store, self._metrics = cluster, store, metrics
        self._sole_since: dict[str, datetime] = {}
        """By workload UID: since when only the current template has had pods, some of them ready."""
        self._ended: deque[_EndedRun] = deque(maxlen=_MAX_ENDED_RUNS)
        self._logs = {uid: log for uid, text in store.revisions.items() if (log := parse_log(text))}
        self._pending: dict[str, _PendingCheck] = {}
        self._changed: set[str] = set()
        self._existing: dict[kinds.Kind, set[str]] = {}
        """The UIDs of the workloads of each kind that has been listed."""
        self.jobs = JobLog(store.revisions)

    @property
    def is_idle(self) -> bool:
        """Whether ``sync`` has nothing to do until the next event."""
        return not (self._pending or self._ended or self._changed or self.jobs.is_changed)

    def record_object(self, kind: kinds.Kind, obj: Object, now: datetime) -> None:
        """Handle a listed or changed workload or Incident. Other kinds are ignored."""
        if kind == kinds.INCIDENT:
            self._record_migration(obj)
        elif kind in REVISION_KINDS:
            self._record_workload(kind, kind.body(**obj), now)

    def record_deletion(self, obj: Object) -> None:
        """Discard the records of a deleted workload."""
        self._discard(fields.text(obj, "metadata", "uid"))

    def record_listing(self, kind: kinds.Kind, uids: Collection[str]) -> None:
        """Discard the workloads that were deleted while unwatched. A record has no kind, so all must be listed."""
        if kind in REVISION_KINDS:
            self._existing[kind] = set(uids)
            if self._existing.keys() == REVISION_KINDS.keys():
                for uid in set(self._logs).difference(*self._existing.values()):
                    self._discard(uid)

    def _discard(self, uid: str) -> None:
        for uids in self._existing.values():
            uids.discard(uid)
        self._pending.pop(uid, None)
        self._sole_since.pop(uid, None)
        if self._logs.pop(uid, None):
            self._changed.add(uid)

    def interrupt(self, kind: kinds.Kind) -> None:
        """Stop timing readiness because the kind's watch failed. Its next list starts the timers again."""
        self._pending = {uid: check for uid, check in self._pending.items() if check.kind != kind}
        self._sole_since.clear()

    async def sync(self, now: datetime) -> None:
        """Run the due checks and store the changed records. After a ``ClusterError``, the next call retries."""
        due = sorted(((uid, c) for uid, c in self._pending.items() if c.due <= now), key=lambda pair: pair[1].due)
        for uid, check in due:
            if check.workload is None:
                served = Observed.SERVED if check.readiness is _Readiness.ALL else Observed.NOTHING
                self._update(uid, add=served, remove=Observed.FAILED)
                del self._pending[uid]
        for uid, check, workload in [(uid, c, c.workload) for uid, c in due if c.workload][:_MAX_CHECKS_PER_SYNC]:
            check.due = now + min((now - check.since) / 2, _MAX_CHECK_INTERVAL)
            with suppress(ClusterError):
                # An event may replace the check during the read.
                if await self._has_failed(check.kind, workload, now) and self._pending.get(uid) is check:
                    self._update(uid, add=Observed.FAILED)
                    del self._pending[uid]
        await self.save()
        if self._metrics and self._ended:
            for _ in range(min(len(self._ended), _MAX_CHECKS_PER_SYNC)):
                with suppress(ClusterError, MetricsUnavailable):  # Its health then remains unknown.
                    await self._count_requests(self._metrics, self._ended.popleft())
            await self.save()

    def _record_workload(self, kind: kinds.Kind, workload: Object, now: datetime) -> None:
        uid = fields.text(workload, "metadata", "uid")
        if uid not in self._logs and len(self._logs) >= MAX_OBJECTS:
            return
        if kind in self._existing:
            self._existing[kind].add(uid)
        template = identify_template(fields.mapping(workload, "spec", "template"))
        if (log := self._logs.get(uid)) is None:
            log = self._logs[uid] = RevisionLog(template, edit.at if (edit := last_edit(workload)) else now)
        previous = self._pending.pop(uid, None)
        if template != log.current:
            edited_at, previous, replaced = find_user_template_edit(workload), None, log.current
            log.switch(template, now, by_user=edited_at is not None and edited_at > log.since)
            self._changed.add(uid)
            since = self._sole_since.pop(uid, None)
            if self._metrics and since and replaced in log.templates and log.templates[replaced] in RECORDED_BARRIERS:
                self._ended.append(_EndedRun(workload, replaced, max(since, now - _MAX_COUNTED_PERIOD), now))
        if log.switch_content(identify_content(fields.mapping(workload, "spec", "template"))):
            previous = None
        self._record_barrier(uid, workload)
        self._schedule_check(kind, workload, previous, now)

    def _schedule_check(
        self, kind: kinds.Kind, workload: Object, previous: _PendingCheck | None, now: datetime
    ) -> None:
        """Continue the previous check, or schedule one if the workload's readiness could change its records."""
        uid = fields.text(workload, "metadata", "uid")
        readiness, known = _assess_readiness(workload), self._logs[uid].list_current()
        _, total, updated, _, _ = count_replicas(workload)
        if readiness is _Readiness.POSSIBLY_NONE:
            self._sole_since.pop(uid, None)
        elif readiness is not _Readiness.UNKNOWN and updated == total:
            self._sole_since.setdefault(uid, now)
        if previous is not None and previous.readiness is readiness:
            self._pending[uid] = previous
        elif readiness is _Readiness.POSSIBLY_NONE:
            is_unrecorded = any(Observed.FAILED not in record for record in known)
            if is_unrecorded and desired_pods(workload) <= _MAX_CHECKED_REPLICAS:
                self._pending[uid] = _PendingCheck(kind, workload, readiness, now, now + SYNC_INTERVAL)
        elif readiness is not _Readiness.UNKNOWN and any(
            Observed.FAILED in r or Observed.SERVED not in r for r in known
        ):
            self._pending[uid] = _PendingCheck(kind, None, readiness, now, now + MIN_SERVING_TIME)

    def _record_barrier(self, uid: str, workload: Object) -> None:
        """Retain ``ask`` or ``never`` for the current template, because the next deployment may replace the value."""
        log, barrier = self._logs[uid], BARRIERS.get(read_declaration(workload))
        if barrier and barrier not in log.templates[log.current]:
            self._update(uid, add=barrier)

    def _record_migration(self, incident: Object) -> None:
        """Retain the finding for which an Incident was escalated, because the migration's log does not last."""
        status, created = fields.mapping(incident, "status"), fields.created(incident)
        refusals = {fields.text(plan, "reason") for plan in fields.items(status, "rejectedPlans")}
        decision = fields.text(status, "plan", "autonomy", "decision")
        is_withheld = "DataMigrated" in refusals or decision not in ("", AutonomyDecision.APPLY)
        if status.get("phase") != Phase.ESCALATED or not is_withheld or created is None:
            return
        started = fields.moment(status, "startedAt") or created
        for hypothesis in fields.items(status, "hypotheses"):
            uid = fields.text(hypothesis, "object", "uid")
            if fields.text(hypothesis, "facts", "migrated") and uid in self._logs and self._logs[uid].since <= started:
                self._update(uid, add=Observed.MIGRATED)

    def _update(self, uid: str, *, add: Observed, remove: Observed = Observed.NOTHING) -> None:
        """Update the record of a workload's current template."""
        self._logs[uid].update(add=add, remove=remove)
        self._changed.add(uid)

    async def _count_requests(self, metrics: Metrics, run: _EndedRun) -> None:
        listed = await self._cluster.list(kinds.SERVICE, fields.namespace(run.workload))
        services, uid = [kinds.SERVICE.body(**obj) for obj in listed], fields.text(run.workload, "metadata", "uid")
        has_served = await has_served_requests(metrics, run.workload, services, run.start, run.end)
        # Events may have deleted the workload or evicted the template during the queries.
        if has_served and (log := self._logs.get(uid)) and run.template in log.templates:
            log.templates[run.template] |= Observed.SERVED
            self._changed.add(uid)

    async def _has_failed(self, kind: kinds.Kind, workload: Object, now: datetime) -> bool:
        namespace, selector = fields.namespace(workload), format_selector(workload)
        objects = {
            owned.resource: [owned.body(**obj) for obj in await self._cluster.list(owned, namespace, labels=selector)]
            for owned in (kinds.POD, REVISION_KINDS[kind])
        }
        return RevisionHistory(workload, objects).has_failed(fields.mapping(workload, "spec", "template"), now)

    async def save(self) -> None:
        """Store the changed records. Raises ``ClusterError``."""
        if not self._changed and not self.jobs.is_changed:
            return
        has_new_jobs, self.jobs.is_changed = self.jobs.is_changed, False
        changed, self._changed = self._changed, set()
        texts = {uid: text for uid, text in self._store.revisions.items() if uid in self._logs}
        texts |= {uid: self._logs[uid].serialise() for uid in changed & self._logs.keys()}
        try:
            await self._store.write_revisions(_select_newest(texts) | self.jobs.serialise())
        except ClusterError:
            self.jobs.is_changed |= has_new_jobs
            self._changed |= changed
            raise


def _select_newest(texts: Mapping[str, str]) -> dict[str, str]:
    selected, size = {}, 0
    for uid, text in sorted(texts.items(), key=lambda item: item[1], reverse=True):
        if (size := size + len(uid) + len(text)) > MAX_STORED_BYTES:
            break
        selected[uid] = text
    return selected


def _assess_readiness(workload: Object) -> _Readiness:
    desired, total, updated, ready, _ = count_replicas(workload)
    if not updated or is_status_abridged(workload) or not is_generation_observed(workload):
        return _Readiness.UNKNOWN
    if total - ready >= updated:
        return _Readiness.POSSIBLY_NONE
    return _Readiness.ALL if ready == updated == total >= desired else _Readiness.SOME
