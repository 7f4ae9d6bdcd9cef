"""Incidents by lane, as they were last read: so that what was told before costs no request."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander.api.kinds import INCIDENT
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.intake.correlation_key import Lane
from incident_commander.intake.known import Known, known_incident
from incident_commander.ports import Clock, Cluster
from incident_commander.ports.cache import TTLCache
from incident_commander.ports.cluster import pages

_FRESH = timedelta(seconds=15)
"""How long an Incident may be gone before alerts told again are stored again, at most."""
_RETENTION = timedelta(minutes=5)
"""A stale reading outlives any write based on it, because ``stored`` merges the result into it."""
_ENDED = 4
"""Ended Incidents kept per lane, besides those that people have; older ones are found again by their names."""


@dataclass(frozen=True, slots=True)
class Reading:
    """What the API server said about one lane."""

    at: datetime
    knowns: tuple[Known, ...]


class IncidentCache:
    """At most ``size`` lanes. A stale entry is never harmful: every write tests what it is based on."""

    def __init__(self, cluster: Cluster, clock: Clock, size: int = 1024) -> None:
        self._cluster = cluster
        self._clock = clock
        self._readings: TTLCache[tuple[str, str], Reading] = TTLCache(clock.now, size)

    def get(self, lane: Lane) -> Reading | None:
        """What is known, if it is fresh."""
        reading = self._readings.get((lane.namespace, lane.hash))
        if reading is None or self._clock.now() - reading.at > _fresh(lane):
            return None
        return reading

    async def load(self, lane: Lane) -> Reading:
        """Ask the API server."""
        at = self._clock.now()
        listed = pages(self._cluster, INCIDENT, f"{lane.selector},{NOT_ARCHIVED}", lane.namespace)
        knowns = tuple([known_incident(obj) async for page in listed for obj in page])
        self._put(lane, Reading(at, _kept(knowns)))
        return Reading(at, knowns)

    def stored(self, lane: Lane, known: Known) -> None:
        """An Incident of the lane as the API server has just answered it."""
        reading = self._readings.get((lane.namespace, lane.hash))
        others = [other for other in reading.knowns if other.key != known.key] if reading is not None else []
        at = self._clock.now() if reading is None or known.open else reading.at
        self._put(lane, Reading(at, _kept([*others, known])))

    def forget(self, lane: Lane) -> None:
        """What is known proved wrong."""
        self._readings.discard((lane.namespace, lane.hash))

    def _put(self, lane: Lane, reading: Reading) -> None:
        self._readings.put((lane.namespace, lane.hash), reading, self._clock.now() + _RETENTION)


def _fresh(lane: Lane) -> timedelta:
    """Two thirds of the time and more, so that lanes which a flood began at once are not all read again at once."""
    return _FRESH * (1 - sum(lane.hash.encode()) % 32 / 96)


def _kept(knowns: Sequence[Known]) -> tuple[Known, ...]:
    lasting = tuple(known for known in knowns if known.open or known.handed_over)
    ended = sorted((known for known in knowns if known not in lasting), key=lambda known: known.created)[-_ENDED:]
    return (*lasting, *ended)
