"""Retention of finished Incidents: expired ones are deleted and the rest are archived."""

from collections import deque
from collections.abc import AsyncIterator, Callable, Collection, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from heapq import nlargest

import structlog
from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.intake.restored import has_lost_status
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.plans import has_git_follow_up
from incident_commander._fixes.guards.stored.attempts import read_stored_attempts
from incident_commander._processes.coordinator.accounts import MAX_RECOVERY_WAIT
from incident_commander._processes.coordinator.archiving import (
    Change,
    apply_label_change,
    get_archivable_time,
    has_unstored_attempts,
    needed_change,
)
from incident_commander._processes.coordinator.restored import close_restored
from incident_commander._reporting.audit.pending import list_pending_sinks
from incident_commander._reporting.history.attention import needs_attention
from incident_commander.api import kinds
from incident_commander.api.incident import AlertStatus, Incident
from incident_commander.api.names import LABEL_KEEP, LABEL_RESTORED
from incident_commander.errors import Conflict, Forbidden, Invalid, NotFound

SWEEP_SECONDS = 3600.0
STORED_SECONDS = 60.0
"""Time for the executor to save the attempt history after an upgrade or a restore."""
MORE_SECONDS = 5.0
MAX_BATCH_SIZE = 200
"""Maximum number of Incidents deleted or labelled in one batch."""
PAGE_PAUSE_SECONDS = 0.25
YIELD_SECONDS, MAX_YIELDS = 2.0, 60
"""A sweep yields to urgent work for at most two minutes, because a list's continue token expires after five."""

_log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class Rule:
    """Retention limits by age and count. Zero means unlimited."""

    days: int = 30
    count: int = 2000


@dataclass(frozen=True, slots=True)
class Ended:
    """An Incident that is eligible for deletion.

    ``settled`` means that its alerts are resolved and it has no attempts. ``audit_pending`` means that an audit sink
    has not received all of its events.
    """

    namespace: str
    name: str
    uid: str
    version: str
    at: datetime
    settled: bool
    audit_pending: bool = False
    needs_attention: bool = False


@dataclass(frozen=True, slots=True)
class _Restored:
    """An Incident without its status. If it is archived, the coordinator does not list it at startup."""

    namespace: str
    name: str
    version: str


def to_deletion_candidate(
    incident: Object, stored: Collection[tuple[str, str]], now: datetime, sinks: Collection[str] = ()
) -> Ended | None:
    """Return a deletion candidate if the Incident is finished, recorded and not pinned, otherwise None."""
    at = get_archivable_time(incident, stored, now)
    if at is None or fields.text(incident, "metadata", "labels", LABEL_KEEP) == "true":
        return None
    if not fields.mapping(incident, "status", "impact") and now - at < 2 * MAX_RECOVERY_WAIT:
        return None  # Its history record, which reports depend on, has not been written yet.
    if has_git_follow_up(incident):
        return None
    alerts = fields.items(incident, "spec", "alerts")
    resolved = all(fields.text(alert, "status") == AlertStatus.RESOLVED for alert in alerts)
    settled = resolved and not fields.items(incident, "status", "execution", "attempts")
    uid, version = (fields.text(incident, "metadata", key) for key in ("uid", "resourceVersion"))
    if LABEL_RESTORED in fields.strings(incident, "metadata", "labels"):
        at = fields.created(incident) or at  # Retention restarts when an Incident is restored.
    waits = bool(list_pending_sinks(incident, sinks, now))
    key = fields.namespace(incident), fields.name(incident)
    return Ended(*key, uid, version, at, settled, waits, _needs_attention(incident))


def _needs_attention(incident: Object) -> bool:
    try:
        return needs_attention(Incident.model_validate(incident))
    except ValidationError:
        return False  # Users could not close it, so it must expire.


def select_for_deletion(finished: Sequence[Ended], now: datetime, rule: Rule) -> list[Ended]:
    """Return the Incidents to delete: expired ones, oldest first, then those over the count limit.

    Over the limit, settled Incidents go first, since the others may be firing or need an undo. Incidents with
    undelivered audit events go last, and do not expire until ``list_pending_sinks`` times out.

    Incidents that need attention do not expire, up to the count limit or else its default. They take precedence for
    only half of that limit, so that a backlog cannot displace new fixes that may need an undo.
    """
    cutoff, limit = now - timedelta(days=rule.days), rule.count or Rule().count
    unclosed = nlargest(limit, (item for item in finished if item.needs_attention), key=lambda item: item.at)
    preferred = set(unclosed[: (limit + 1) // 2])
    exempt = {*unclosed, *(item for item in finished if item.audit_pending or not rule.days or item.at >= cutoff)}
    expired = [item for item in finished if item not in exempt]
    retained = sorted(
        (item for item in finished if item in exempt),
        key=lambda item: (item.audit_pending, item in preferred, item.needs_attention or not item.settled, item.at),
    )
    return sorted(expired, key=lambda incident: incident.at) + (
        retained[: max(0, len(retained) - rule.count)] if rule.count else []
    )


class Retention:
    """Pages through all Incidents every hour, holding only a summary of each in memory.

    ``busy`` returns the executor's pending work for a finished Incident, if any. ``urgent`` returns True while a
    remediation needs the API server and this process.
    """

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        rule: Rule,
        operator_namespace: str,
        busy: Callable[[Object], object] = lambda incident: None,
        sinks: Collection[str] = (),
        *,
        urgent: Callable[[], bool] = lambda: False,
    ) -> None:
        self._cluster = cluster
        self._clock = clock
        self._rule = rule
        self._namespace = operator_namespace
        self._busy = busy
        self._sinks = sinks
        """The names of the audit sinks."""
        self._urgent = urgent
        self._yields = 0
        self._current_scan: AsyncIterator[bool] | None = None
        self._due: deque[Ended | Change | _Restored] = deque()
        self._waited = False
        self._next_sweep_seconds = SWEEP_SECONDS

    async def sweep(self) -> float:
        """Delete or archive one batch of Incidents, and return the seconds until the next call.

        An Incident that changed after it was read is left for the next sweep. Raises ``ClusterError``.
        """
        if self._yields < MAX_YIELDS and self._urgent():
            self._yields += 1
            return YIELD_SECONDS
        if not self._due:
            scan, self._current_scan = self._current_scan or self._scan(), None
            if await anext(scan, False):
                self._current_scan = scan
                return PAGE_PAUSE_SECONDS
        for _ in range(min(MAX_BATCH_SIZE, len(self._due))):
            item = self._due.popleft()
            try:
                await self._apply(item)
            except NotFound, Conflict, Invalid:
                continue  # Changed concurrently, or stored before the schema became stricter.
            except Forbidden as error:
                if isinstance(item, Ended):
                    raise
                _log.warning(
                    "Incidents cannot be archived, which slows startup; check RBAC permissions", error=str(error)
                )
                self._due.clear()
                break
        if self._due:
            return MORE_SECONDS
        self._yields = 0
        return self._next_sweep_seconds

    async def _scan(self) -> AsyncIterator[bool]:
        """Queue the deletions and label changes, yielding between pages so that a long scan does not look stalled."""
        now = self._clock.now()
        history = await read_stored_attempts(self._cluster, self._namespace) or []
        stored = {(past.incident_uid, past.attempt.id) for past in history}
        finished: list[Ended] = []
        changes: list[Change] = []
        restored: list[_Restored] = []
        waiting = begun = False
        async for page in iter_pages(self._cluster, kinds.INCIDENT):
            if begun:
                yield True
            begun = True
            finished += [
                item
                for incident in page
                if (item := to_deletion_candidate(incident, stored, now, self._sinks)) is not None
            ]
            needed = (
                needed_change(incident, stored, self._get_pending_work, now, self._namespace) for incident in page
            )
            changes += [item for item in needed if item is not None]
            restored += [
                _Restored(fields.namespace(obj), fields.name(obj), fields.text(obj, "metadata", "resourceVersion"))
                for obj in filter(has_lost_status, page)
            ]
            waiting = waiting or any(has_unstored_attempts(incident, stored, now, self._namespace) for incident in page)
        # Retry early only once: attempts that are still unstored then do not fit in the ConfigMap.
        self._next_sweep_seconds = STORED_SECONDS if waiting and not self._waited else SWEEP_SECONDS
        self._waited = waiting
        to_delete = select_for_deletion(finished, now, self._rule)
        if to_delete:
            _log.info("Deleting finished Incidents", count=len(to_delete), kept=len(finished) - len(to_delete))
        if unclosed := sum(item.needs_attention for item in to_delete):
            _log.warning(
                "Deleting Incidents that still need attention; close others or raise incidents.keep.count",
                count=unclosed,
            )
        deleted_keys = {(item.namespace, item.name) for item in to_delete}
        # Unarchive first, because archived Incidents are not listed at startup.
        self._due.extend(item for item in changes if not item.archived)
        self._due.extend([*restored, *to_delete])
        self._due.extend(item for item in changes if item.archived and (item.namespace, item.name) not in deleted_keys)

    def _get_pending_work(self, incident: Object) -> object:
        """Return the pending executor work or audit deliveries of a finished Incident, or None."""
        return self._busy(incident) or list_pending_sinks(incident, self._sinks, self._clock.now()) or None

    async def _apply(self, item: Ended | Change | _Restored) -> None:
        if isinstance(item, Change):
            await apply_label_change(self._cluster, item)
        elif isinstance(item, _Restored):
            await close_restored(self._cluster, item.namespace, item.name, item.version, self._clock.now())
        else:
            key = (kinds.INCIDENT, item.namespace, item.name)
            await self._cluster.delete(*key, uid=item.uid, resource_version=item.version)
