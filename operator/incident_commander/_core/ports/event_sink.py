"""The port for audit event storage."""

from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Protocol


@dataclass(frozen=True, slots=True)
class AuditEvent:
    """One audit event of an Incident. ``text`` is a CloudEvent as one line of JSON."""

    incident: str
    """The Incident's UID."""
    number: int
    """The sequence number within the Incident, starting at 1."""
    digest: str
    text: str


@dataclass(frozen=True, slots=True)
class StoredEvent:
    """An event read from a sink. ``place`` is its human-readable location."""

    place: str
    text: str
    incident: str = ""
    """The Incident UID in the storage key. Empty if the sink stores no separate key."""
    number: int = 0


class EventSink(Protocol):
    """An append-only store of audit events, keyed by Incident UID and sequence number."""

    async def append(self, event: AuditEvent) -> str:
        """Store an event within seconds and return the digest stored under its key, or raise ``NotDelivered``.

        The digest differs if another event was already there. Callers append an Incident's events in order and resend
        the last one if its response was lost.
        """
        ...

    def read(self) -> AsyncIterator[StoredEvent]:
        """Yield all stored events, in order within each Incident. May raise ``NotDelivered``."""
        ...
