"""What was avoided: an estimate, held against how long people take without the operator. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta
from statistics import median, quantiles

from incident_commander.api.impact import ByHand
from incident_commander.api.incident import Outcome
from incident_commander.history.record import Record
from incident_commander.history.records import month_of
from incident_commander.history.words.text import spaced, span

ENOUGH = 5
"""Incidents that a median says something about."""
ALONE = frozenset({Outcome.REMEDIATED, Outcome.PREVENTED, Outcome.SELF_HEALED})
_LEFT = frozenset({Outcome.RECOMMENDED, Outcome.EXPIRED, Outcome.REJECTED})
"""The operator had a fix, as it has for those that it fixes, and people did without it."""


@dataclass(frozen=True, slots=True)
class Usual:
    """How long people take on their own: half of the times are below ``half``, and half between ``low`` and ``high``.

    ``low`` None: how far they are apart is not known.
    """

    half: timedelta
    basis: str
    low: timedelta | None = None
    high: timedelta | None = None

    def avoided(self, times: Sequence[timedelta]) -> Avoided:
        """By how much Incidents were over sooner that took so long."""

        def sooner(than: timedelta | None) -> timedelta | None:
            return sum((max(timedelta(0), than - time) for time in times), timedelta(0)) if than is not None else None

        return Avoided(sooner(self.half) or timedelta(0), sooner(self.low), sooner(self.high))


@dataclass(frozen=True, slots=True)
class Avoided:
    """An estimate, with its bounds where they are known."""

    time: timedelta
    low: timedelta | None
    high: timedelta | None

    @property
    def between(self) -> str:
        """The bounds in words."""
        return f"{span(self.low)} to {span(self.high)}" if self.low is not None and self.high is not None else ""


def usual(records: Sequence[Record], namespace: str, cause: str, told: ByHand | None) -> Usual | None:
    """Of the same cause in that namespace, else of the whole namespace, else what its team says; None: nobody knows."""
    left = [one for one in records if one.namespace == namespace and one.changed is None and one.outcome in _LEFT]
    for some, of in (([one for one in left if cause and one.cause == cause], f" of {spaced(cause)}"), (left, "")):
        times = times_of(some)
        if len(times) >= ENOUGH:
            low, _, high = quantiles([time.total_seconds() for time in times], n=4, method="inclusive")
            since = min(month_of(one.began) for one in some)
            basis = f"median of {len(times)} incidents{of} in {namespace} that people mended themselves since {since}"
            return Usual(half(times), basis, timedelta(seconds=low), timedelta(seconds=high))
    return Usual(timedelta(minutes=float(told.minutes)), told.basis) if told is not None else None


@dataclass(frozen=True, slots=True)
class Held:
    """Fixed Incidents with what they are held against, those first by which most was avoided."""

    found: Sequence[tuple[Usual, Sequence[timedelta], Avoided]]
    unknown: int
    """Others, of which nobody knows how long people take."""

    @property
    def total(self) -> timedelta:
        """What was avoided in all."""
        return sum((avoided.time for _, _, avoided in self.found), timedelta(0))


def held_against_people(own: Sequence[Record], records: Sequence[Record]) -> Held:
    """Each of ``own`` that was fixed against how long the same people take without the operator."""
    alike: dict[tuple[str, str, str], list[Record]] = defaultdict(list)
    for record in own:
        if record.outcome == Outcome.REMEDIATED and record.over is not None and not _lacks_impact(record):
            told = record.by_hand.model_dump_json() if record.by_hand is not None else ""
            alike[record.namespace, record.cause, told].append(record)
    against: dict[Usual | None, list[timedelta]] = defaultdict(list)
    for (namespace, cause, _), some in alike.items():
        against[usual(records, namespace, cause, some[0].by_hand)] += times_of(some)
    unknown = len(against.pop(None, []))
    found = ((before, times, before.avoided(times)) for before, times in against.items() if before is not None)
    return Held(sorted(found, key=lambda one: -one[2].time), unknown)


def _lacks_impact(record: Record) -> bool:
    """Return True if the record shows that user impact was zero or was not measured."""
    return bool(record.minutes_unmeasured) or (bool(record.minutes) and not float(record.minutes))


def times_of(some: Sequence[Record]) -> list[timedelta]:
    """From the first alert until the last one was resolved, of those of which that is known."""
    return [max(timedelta(0), record.over - record.began) for record in some if record.over is not None]


def half(times: Sequence[timedelta]) -> timedelta:
    """The time within which half of them were over."""
    return timedelta(seconds=median(time.total_seconds() for time in times))
