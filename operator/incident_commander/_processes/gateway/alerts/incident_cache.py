"""A cache of Incidents per lane (correlation key), so that repeated alerts cost no API request."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._core.ports import Clock, Cluster
from incident_commander._core.ports.cache import TTLCache
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._facts.intake.known import StoredIncident, summarise_incident
from incident_commander.api.kinds import INCIDENT
from incident_commander.api.names import NOT_ARCHIVED

_MAX_AGE = timedelta(seconds=15)
"""The longest time that a deleted Incident can keep repeated alerts from being stored again."""
_RETENTION = timedelta(minutes=5)
"""A stale reading outlives any write based on it, because ``stored`` merges the result into it."""
_MAX_TERMINAL_INCIDENTS = 4
"""Terminal Incidents cached per lane, in addition to escalated ones. Older ones are fetched by name."""


@dataclass(frozen=True, slots=True)
class Reading:
    """One lane's Incidents and the time they were listed."""

    at: datetime
    incidents: tuple[StoredIncident, ...]


class IncidentCache:
    """A cache of up to ``size`` lanes. Stale entries are safe because every write has preconditions."""

    def __init__(self, cluster: Cluster, clock: Clock, size: int = 1024) -> None:
        self._cluster = cluster
        self._clock = clock
        self._readings: TTLCache[tuple[str, str], Reading] = TTLCache(clock.now, size)

    def get(self, lane: Lane) -> Reading | None:
        """Return the lane's cached Incidents, or None if they are missing or stale."""
        reading = self._readings.get((lane.namespace, lane.hash))
        if reading is None or self._clock.now() - reading.at > _compute_ttl(lane):
            return None
        return reading

    async def load(self, lane: Lane) -> Reading:
        """List the lane's Incidents and cache them."""
        at = self._clock.now()
        listed = iter_pages(self._cluster, INCIDENT, f"{lane.selector},{NOT_ARCHIVED}", lane.namespace)
        incidents = tuple([summarise_incident(obj) async for page in listed for obj in page])
        self._put(lane, Reading(at, _prune_terminal(incidents)))
        return Reading(at, incidents)

    def stored(self, lane: Lane, known: StoredIncident) -> None:
        """Merge an Incident returned by a write into the lane's entry."""
        reading = self._readings.get((lane.namespace, lane.hash))
        others = [other for other in reading.incidents if other.key != known.key] if reading is not None else []
        at = self._clock.now() if reading is None or known.open else reading.at
        self._put(lane, Reading(at, _prune_terminal([*others, known])))

    def invalidate(self, lane: Lane) -> None:
        """Invalidate the lane's entry."""
        self._readings.discard((lane.namespace, lane.hash))

    def _put(self, lane: Lane, reading: Reading) -> None:
        self._readings.put((lane.namespace, lane.hash), reading, self._clock.now() + _RETENTION)


def _compute_ttl(lane: Lane) -> timedelta:
    """Return the lane's TTL, jittered down by up to a third so that lanes do not all expire together."""
    return _MAX_AGE * (1 - sum(lane.hash.encode()) % 32 / 96)


def _prune_terminal(incidents: Sequence[StoredIncident]) -> tuple[StoredIncident, ...]:
    active = tuple(incident for incident in incidents if incident.open or incident.escalated)
    terminal = sorted(
        (incident for incident in incidents if incident not in active), key=lambda incident: incident.created
    )[-_MAX_TERMINAL_INCIDENTS:]
    return (*active, *terminal)
