"""A priority queue that limits concurrent diagnoses.

Six agents gather evidence for each Incident. In an alert storm, unlimited concurrency would starve the API server and
the gateway and delay every Incident. With a limit, the most severe ones finish first.
"""

from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Severity

STORM = timedelta(seconds=60)
"""How long a storm is considered active after its Incident was last seen. Alert intake has priority meanwhile."""
STORM_PAUSE = timedelta(seconds=2)
"""Minimum interval between diagnosis starts during a storm."""
MAX_SLOT_TIME = timedelta(seconds=15)
"""Maximum time an Incident holds a slot. After that it is usually idle, waiting for evidence or a deadline."""
SETTLE = timedelta(seconds=1)
"""Delay before starting while other diagnoses are running, so that a storm can be detected."""
POLL_SECONDS = 2.0
MIN_REPORTED_WAIT = timedelta(seconds=2)
"""Minimum wait before the Queued status is written."""
QUEUED_MESSAGE = "the diagnosis is queued behind other Incidents, critical ones first"
_BUSY_PHASES = frozenset({Phase.DIAGNOSING, Phase.PLANNING, Phase.VOTING})
_ENTRY_TTL = timedelta(seconds=10)
"""An entry that has not polled for this long is evicted: its Incident was deleted or is blocked elsewhere."""
_SEVERITY_RANK = {Severity.CRITICAL: 0, Severity.WARNING: 1, Severity.INFO: 2}

_Priority = tuple[int, str, str]


@dataclass(frozen=True, slots=True)
class _QueueEntry:
    priority: _Priority
    key: tuple[str, str]
    since: datetime
    polled_at: datetime
    """The time of the latest request for a slot."""


class DiagnosisQueue:
    """The running and queued diagnoses.

    The state is in memory only: a restart reconciles every open Incident, and briefly exceeding the limit is harmless.
    """

    def __init__(self, max_concurrent: int) -> None:
        self._max_concurrent = max_concurrent
        self._storm_seen_at: datetime | None = None
        """When an open storm Incident was last seen."""
        self._last_start: datetime | None = None
        """When the latest diagnosis started."""
        self._busy: dict[str, datetime] = {}
        self._waiting: dict[str, _QueueEntry] = {}

    def observe(self, incident: Incident, now: datetime) -> tuple[str, str] | None:
        """Record the Incident's phase. If that frees a slot, return the namespace and name of the next in line."""
        if incident.spec.storm and not incident.status.phase.terminal:
            self._storm_seen_at = now
        uid, begun = incident.metadata.uid, incident.status.started_at
        if incident.status.phase is Phase.PENDING or incident.status.pending_interruption:
            return None
        self._waiting.pop(uid, None)
        freed = False
        if incident.status.phase in _BUSY_PHASES and begun is not None:
            self._busy.setdefault(uid, begun)
        else:
            freed = self._busy.pop(uid, None) is not None
        self._evict_expired(now)
        first = min(self._waiting.values(), key=lambda other: other.priority, default=None)
        return first.key if freed and first is not None else None

    def take(self, incident: Incident, now: datetime) -> float:
        """Acquire a slot for a Pending or resuming Incident. Return 0 on success, or the seconds until the next try."""
        uid = incident.metadata.uid
        self._evict_expired(now)
        if uid in self._busy:
            return 0.0
        since = self._waiting[uid].since if uid in self._waiting else now
        entry = self._waiting[uid] = _QueueEntry(_get_priority(incident), _get_key(incident), since, now)
        if self._busy and now - since < SETTLE:
            return (SETTLE - (now - since)).total_seconds()
        ahead = sum(other.priority < entry.priority for other in self._waiting.values())
        if ahead >= self._count_free_slots(now):
            return POLL_SECONDS
        del self._waiting[uid]
        self._busy[uid] = self._last_start = now
        return 0.0

    def release(self, incident: Incident) -> None:
        """Release the concurrency slot of an Incident whose diagnosis did not start."""
        self._busy.pop(incident.metadata.uid, None)

    def _count_free_slots(self, now: datetime) -> int:
        """Return the number of diagnoses that may start now.

        For the duration ``STORM`` after an alert storm was last seen, only one may start per ``STORM_PAUSE``.
        """
        free = self._max_concurrent - len(self._busy)
        if self._storm_seen_at is None or now - self._storm_seen_at >= STORM:
            return free
        return min(free, 1) if self._last_start is None or now - self._last_start >= STORM_PAUSE else 0

    def _evict_expired(self, now: datetime) -> None:
        self._busy = {uid: since for uid, since in self._busy.items() if now - since < MAX_SLOT_TIME}
        self._waiting = {uid: entry for uid, entry in self._waiting.items() if now - entry.polled_at < _ENTRY_TTL}


def wait_for_turn(view: View) -> Transition:
    """Keep the Incident Pending and mark it Queued once, unless it already waits for an Incident, a tool or pods."""
    incident, draft = view.incident, Draft(view.incident, view.now)
    created = incident.metadata.creation_timestamp
    queued = any(condition.reason == Reason.QUEUED for condition in incident.status.conditions)
    reported = queued or incident.status.cascade is not None or incident.status.deadline is not None
    if not reported and created is not None and view.now - created >= MIN_REPORTED_WAIT:
        draft.set(message=QUEUED_MESSAGE)
        draft.condition(ConditionType.RESOLVED, False, Reason.QUEUED, QUEUED_MESSAGE)
    return draft.build(view.waits_seconds)


def _get_key(incident: Incident) -> tuple[str, str]:
    return incident.metadata.namespace or "", incident.metadata.name


def _get_priority(incident: Incident) -> _Priority:
    """Return the queue's sort key: most severe first, then oldest."""
    created = incident.metadata.creation_timestamp
    return (
        _SEVERITY_RANK[incident.severity],
        created.isoformat() if created is not None else "",
        incident.metadata.uid,
    )
