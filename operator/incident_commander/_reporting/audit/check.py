"""Verification of an audit log: reports each missing, modified or reordered event. Pure.

Each event contains the digest of its predecessor, so modifying one breaks the chain. The last event has no successor;
its digest can only be checked against the Incident's status.
"""

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any

from incident_commander._core.ports import StoredEvent
from incident_commander._facts.kube import fields
from incident_commander._reporting.audit.event import RECORD, compute_digest
from incident_commander.api.incident import AuditSinkStatus

_SLOT_BYTES = 16
"""Digest prefix retained per event, short enough for a year of events to fit in memory."""
_EMPTY_SLOT = bytes(_SLOT_BYTES)
_MAX_GAP_EVENTS = 100_000
"""Maximum run of missing events. An event number beyond it is treated as invalid."""
_MAX_SNAPSHOT_DELAY = timedelta(hours=1)


@dataclass(frozen=True, slots=True)
class Finding:
    """A problem with one event, or with consecutive events starting at ``number``."""

    incident: str
    """The Incident's ``namespace/name``, or its UID if no event has the name."""
    uid: str
    number: int
    what: str
    tampered: bool = True
    """False if the log is intact but some events were never sent to the sink."""


@dataclass(slots=True)
class _Chain:
    """The hash chain of one Incident's events."""

    subject: str = ""
    digests: bytearray = field(default_factory=bytearray)
    """The digest of each event, indexed by number; zeros for a missing event."""
    expected_digests: bytearray = field(default_factory=bytearray)
    """The digest of each event according to its successor."""
    reported: set[int] = field(default_factory=set)
    """Numbers of events that were already reported."""
    serial: int = 0
    unrecorded: datetime | None = None
    """When the Incident ended, if its final snapshot has not been seen."""

    @property
    def last(self) -> int:
        """The highest event number in this Incident's hash chain."""
        return len(self.digests) // _SLOT_BYTES

    def grow(self, number: int) -> None:
        """Extend both digest arrays to hold event ``number``."""
        for slots in (self.digests, self.expected_digests):
            slots.extend(bytes(max(0, number * _SLOT_BYTES - len(slots))))

    def at(self, slots: bytearray, number: int) -> bytes:
        """Return the truncated digest stored for event ``number``, or an empty slot."""
        return bytes(slots[(number - 1) * _SLOT_BYTES : number * _SLOT_BYTES]) or _EMPTY_SLOT if number else _EMPTY_SLOT

    def put(self, slots: bytearray, number: int, value: bytes) -> None:
        """Store a truncated digest for event ``number``. Numbers start at 1; 0 is ignored."""
        if number:
            slots[(number - 1) * _SLOT_BYTES : number * _SLOT_BYTES] = value

    def broken(self, number: int) -> bool:
        """Return True if the event's digest differs from the one that its successor records."""
        actual, expected = self.at(self.digests, number), self.at(self.expected_digests, number)
        return _EMPTY_SLOT not in (actual, expected) and actual != expected and not self.reported & {number, number + 1}


class Chains:
    """A verifier that consumes a sink's events in order and reports problems."""

    def __init__(self) -> None:
        self._chains: dict[str, _Chain] = {}
        self._newest: datetime | None = None
        self.events = 0

    @property
    def incidents(self) -> int:
        """The number of Incidents seen."""
        return len(self._chains)

    def verify_event(self, stored: StoredEvent) -> Iterator[Finding]:
        """Verify the next audit event's identity, digest and position in the hash chain, and yield any problems."""
        self.events += 1
        event = read(stored.text)
        uid, number = get_identity(event)
        if stored.incident and (uid, number) != (stored.incident, stored.number):
            detail = f"identifies as event {number} of {uid}" if uid else "is not an audit event"
            yield self._mark_invalid(stored.incident, stored.number, f"{stored.place} holds another event: it {detail}")
            return
        if not uid:
            yield Finding(stored.place, "", 0, "not a valid audit event: the entry was changed or truncated")
            return
        chain = self._chains.setdefault(uid, _Chain())
        chain.subject = chain.subject or fields.text(event, "subject")
        if number > chain.last + _MAX_GAP_EVENTS:
            yield Finding(chain.subject or uid, uid, number, f"{stored.place} has an implausibly high event number")
            return
        if not _has_valid_digest(event):
            yield self._mark_invalid(uid, number, "the event was changed: its digest does not match its content")
            return
        yield from self._link(uid, chain, number, event)

    def end(self, cursors: Mapping[str, AuditSinkStatus] | None = None) -> Iterator[Finding]:
        """Finish verification and report missing events. ``cursors`` holds the cluster's delivery cursors by UID."""
        for uid, chain in self._chains.items():
            yield from _find_gaps(uid, chain)
            ended, newest = chain.unrecorded, self._newest
            if ended is not None and newest is not None and newest - ended > _MAX_SNAPSHOT_DELAY:
                message = "the final snapshot is missing although the Incident has ended"
                yield Finding(chain.subject, uid, chain.last + 1, message)
        for uid, cursor in (cursors or {}).items():
            chain = self._chains.get(uid, _Chain(uid))
            if chain.last < cursor.number:
                yield Finding(
                    chain.subject,
                    uid,
                    chain.last + 1,
                    _describe_gap(chain.last + 1, cursor.number, "the log is truncated"),
                )
                continue
            stored_digest = chain.at(chain.digests, cursor.number)
            if cursor.number not in chain.reported and stored_digest not in (
                _EMPTY_SLOT,
                _truncate_digest(cursor.digest),
            ):
                yield Finding(
                    chain.subject, uid, cursor.number, "the event differs from the one that the cluster delivered"
                )

    def _mark_invalid(self, uid: str, number: int, message: str) -> Finding:
        """Mark an event as invalid, exclude it from the chain, and return the finding."""
        chain = self._chains.setdefault(uid, _Chain())
        chain.grow(number)
        chain.reported.add(number)
        if chain.at(chain.digests, number) == _EMPTY_SLOT:
            chain.put(chain.digests, number, b"?" * _SLOT_BYTES)
        chain.serial, chain.unrecorded = 0, None
        return Finding(chain.subject or uid, uid, number, message)

    def _link(self, uid: str, chain: _Chain, number: int, event: Mapping[str, Any]) -> Iterator[Finding]:
        """Add an audit event to its Incident's hash chain, and yield any conflict, reordering or broken link."""
        digest, previous = (
            _truncate_digest(fields.text(event, "digest")),
            _truncate_digest(fields.text(event, "previousdigest")),
        )
        existing, last = chain.at(chain.digests, number), chain.last
        if existing != _EMPTY_SLOT:
            if existing != digest:  # Identical duplicates are normal with at-least-once delivery.
                chain.reported.add(number)
                yield Finding(chain.subject, uid, number, "two different events have this number")
            return
        chain.grow(number)
        chain.put(chain.digests, number, digest)
        chain.put(chain.expected_digests, number - 1, previous)
        if number < last:
            yield Finding(chain.subject, uid, number, f"the event was moved: it comes after event {last}")
        if number == 1 and previous != _EMPTY_SLOT:
            yield Finding(
                chain.subject, uid, number, "the event was changed: it is the first but refers to a predecessor"
            )
        for candidate in (number - 1, number):
            if chain.broken(candidate):
                chain.reported.add(candidate)
                yield Finding(
                    chain.subject,
                    uid,
                    candidate,
                    f"the event was changed or replaced: event {candidate + 1} records a different digest for it",
                )
        if number > last:
            chain.serial = chain.serial if number == last + 1 else 0
            yield from self._check_timeline(uid, chain, number, event)

    def _check_timeline(self, uid: str, chain: _Chain, number: int, event: Mapping[str, Any]) -> Iterator[Finding]:
        """Report gaps and regressions in the serial numbers of timeline entries."""
        at = fields.moment(event, "time")
        self._newest = max(filter(None, (self._newest, at)), default=None)
        if event.get("type") == RECORD:
            chain.unrecorded = None
            return
        entry = fields.mapping(event, "data", "entry")
        serial, previous = fields.integer(entry, "serial") or 0, chain.serial
        chain.serial = serial
        chain.unrecorded = at if "outcome" in entry else None
        if (previous and serial <= previous) or (number == 1 and serial < 1):
            message = f"timeline entry {serial} follows entry {previous}: the cluster was restored to an older state"
            yield Finding(chain.subject, uid, number, message, tampered=False)
        elif (previous or number == 1) and serial > previous + 1:
            message = (
                f"timeline entries {previous + 1} to {serial - 1} were never delivered: the sink was unavailable for "
                "too long"
            )
            yield Finding(chain.subject, uid, number, message, tampered=False)


def read(text: str) -> Mapping[str, Any]:
    """Parse an event; return an empty mapping for invalid input."""
    try:
        event = json.loads(text)
    except ValueError, RecursionError:
        return {}
    return event if isinstance(event, dict) else {}


def get_identity(event: Mapping[str, Any]) -> tuple[str, int]:
    """Return the event's Incident UID and number. The UID is empty if this is not an audit event."""
    uid, _, number = fields.text(event, "id").rpartition("/")
    declared = fields.integer(event, "number")
    return (uid, declared) if declared is not None and declared > 0 and number == str(declared) else ("", 0)


def _has_valid_digest(event: Mapping[str, Any]) -> bool:
    try:
        return compute_digest(event) == event.get("digest")
    except ValueError, RecursionError:
        return False


def _truncate_digest(digest: str) -> bytes:
    """Convert a ``sha256:`` digest to the fixed-size prefix held in memory during verification."""
    try:
        return (
            bytes.fromhex(digest.removeprefix("sha256:"))[:_SLOT_BYTES].ljust(_SLOT_BYTES, b"?")
            if digest
            else _EMPTY_SLOT
        )
    except ValueError:
        return b"?" * _SLOT_BYTES


def _find_gaps(uid: str, chain: _Chain) -> Iterator[Finding]:
    """Yield one finding for each run of missing events."""
    first = 0
    for number in range(1, chain.last + 1):
        if chain.at(chain.digests, number) == _EMPTY_SLOT:
            first = first or number
        elif first:
            yield Finding(chain.subject, uid, first, _describe_gap(first, number - 1, f"event {number} is present"))
            first = 0


def _describe_gap(first: int, last: int, reason: str) -> str:
    return f"the event is missing: {reason}" if first == last else f"events {first} to {last} are missing: {reason}"
