"""Batching of notification bursts into digests."""

from collections import deque
from collections.abc import Collection
from datetime import datetime, timedelta

from incident_commander.api.duration import parse_duration
from incident_commander.api.notification_policy import Digest

Key = tuple[str, str]
"""An Incident by namespace and name."""
_IN_FLIGHT_DELAY = timedelta(seconds=1)


class DigestBatcher:
    """A rate counter for one destination, which batches notifications above the digest threshold."""

    def __init__(self) -> None:
        self._sent: deque[datetime] = deque(maxlen=1000)
        self._waiting: set[Key] = set()
        self._until: datetime | None = None
        self._in_flight: set[Key] = set()
        """Incidents whose digest is being sent."""

    def wait(self, incident: Key, digest: Digest | None, now: datetime) -> timedelta | None:
        """Return how long a notification waits for its digest, or None if it should be sent individually.

        Zero means that the digest is due: call ``take`` to get its Incidents.
        """
        if incident in self._in_flight:
            return _IN_FLIGHT_DELAY
        if digest is None:
            return None
        within = parse_duration(digest.within)
        if self._until is None:
            while self._sent and now - self._sent[0] >= within:
                self._sent.popleft()
            if len(self._sent) < digest.more_than:
                self._sent.append(now)
                return None
            self._until = now + within
        self._waiting.add(incident)
        return max(self._until - now, timedelta())

    def take(self) -> list[Key]:
        """Return the batched Incidents and start a new batch. They remain in flight until ``release``."""
        batch, self._until = sorted(self._waiting), None
        self._in_flight.update(batch)
        self._waiting.clear()
        return batch

    def release(self, incidents: Collection[Key]) -> None:
        """Release Incidents after the result of their digest has been stored."""
        self._in_flight.difference_update(incidents)
