"""What a log says, read once from end to end: lines that differ in digits alone are one remark, however often made.

Analysers search remarks instead of lines, so the work depends on how much there is to tell, not on how long a log is.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import cached_property

from incident_commander.evidence.evidence import Log
from incident_commander.evidence.logs.matcher import SEARCHED, Phrases
from incident_commander.evidence.logs.sieve import Sieve
from incident_commander.evidence.logs.times import names_zone, time_in

LATELY, NOW = 0.5, 0.9
"""How late a line must stand in its log (``recency``) for what it tells of to go on: mostly, or without any doubt.

In a log of half an hour or more these are its last 15 and its last 3 minutes.
"""

_WINDOW = timedelta(minutes=30)
"""What was said longer before the end of its log is over, when the log goes on without it."""

OVER = 0.05
"""Recency of what is over, but for what a program says with its last words."""

STALE = timedelta(days=1)
"""What a pod that is well said that long ago is over, though it said nothing since: longer than any clock's zone."""

PASSED = timedelta(minutes=5)
"""What a pod said that long ago is over, when it is known to have done its work without errors since."""

_DIGITS = b"0123456789"
_IDS = re.compile(rb"[0-9a-fA-F-]{16,}")
_STATUS = re.compile(rb"(?<![\w.])[1-5]\d\d(?![\w.])")
_OF_REQUESTS = (b"HTTP", b"http", b"status", b"code", b"GET ", b"POST ", b"PUT ", b"PATCH ", b"DELETE ")
"""In such lines a number of three digits may tell what went well from what did not."""
_TIMED = 40
"""Lines of one record, at most: a stack trace has the time of the line above it."""
_LATEST, _EARLIEST = 1500, 200
"""Of a log that says ever new things: how many of its remarks are searched, those made last and those made first."""
_HOUR = timedelta(hours=1)
_SHORTEST = timedelta(seconds=10)
"""In a shorter log times tell no more than the order of the lines."""


@dataclass(frozen=True, slots=True)
class Remark:
    """Lines of one log that are the same but for digits and long hexadecimal numbers."""

    places: Sequence[int]
    """Where they stand in the log, in order."""
    line: str
    """The last one."""
    low: str
    """The same in lower case."""

    @property
    def count(self) -> int:
        """How often it is said."""
        return len(self.places)

    @property
    def last(self) -> int:
        """Where the last one stands."""
        return self.places[-1]


class Listened:
    """One log. ``since``: what was said before is over, whatever came after.

    ``passed`` is the same, nearer than clocks of different zones are: it counts for times that name their zone.
    """

    def __init__(self, log: Log, since: datetime | None = None, passed: datetime | None = None) -> None:
        self.log = log
        self._since = since
        self._passed = passed
        self._times: dict[int, datetime | None] = {}

    @cached_property
    def remarks(self) -> tuple[Remark, ...]:
        """In the order in which each was made for the last time."""
        by_shape: dict[tuple[bytes, ...], list[int]] = {}
        known: dict[bytes, bytes] = {}
        for place, line in enumerate(self.log.lines):
            raw = line.encode("utf-8", "replace")
            key = raw.translate(None, _DIGITS)
            shape = known.get(key)
            if shape is None:
                shape = known[key] = _IDS.sub(b"", raw).translate(None, _DIGITS)
            statuses = _STATUS.findall(raw) if any(word in raw for word in _OF_REQUESTS) else ()
            by_shape.setdefault((shape, *statuses), []).append(place)
        lines = self.log.lines
        chosen = list(by_shape.values())
        if len(chosen) > _LATEST + _EARLIEST:
            first, rest = chosen[:_EARLIEST], chosen[_EARLIEST:]
            chosen = first + sorted(rest, key=lambda places: places[-1])[-_LATEST:]
        ordered = sorted(chosen, key=lambda places: places[-1])
        return tuple(Remark(p, lines[p[-1]], lines[p[-1]][:SEARCHED].lower()) for p in ordered)

    @property
    def searched(self) -> int:
        """Lines of the log that are searched: all, but of one that says ever new things."""
        return sum(remark.count for remark in self.remarks)

    @cached_property
    def everything(self) -> Sieve:
        """All remarks in lower case."""
        return Sieve("\n".join(remark.low for remark in self.remarks))

    def holding(self, pieces: Sequence[str]) -> Iterator[Remark]:
        """The remarks with one of the pieces (lower case) in them."""
        pieces = tuple(pieces)
        said = [pieces[place] for place in self.everything.holds(pieces)]  # most are nowhere in a log
        return (remark for remark in self.remarks if any(piece in remark.low for piece in said)) if said else iter(())

    def heard(self, phrases: Phrases) -> list[Remark]:
        """The remarks that match."""
        told = self.possible(phrases)
        return [remark for remark in self.holding(told.texts) if told.match(remark.line)]

    def possible(self, phrases: Phrases) -> Phrases:
        """Those of the phrases whose words stand in the log."""
        texts = phrases.texts
        return phrases.with_texts({texts[place] for place in self.everything.holds(texts)})

    def recency(self, place: int) -> float:
        """How late a line is, from 0 (over) to 1 (the last thing that is said).

        By the times in the log: its share of the last half-hour, or of the whole of a shorter log. Where there are
        none, its share of the lines. What a container said in its few seconds, it said at last.
        """
        ends, span = self._ends, self._span
        at = self.told_at(place) if ends is not None else None
        if at is not None and self._over(at, place):
            return 0.0
        if at is None or ends is None or span < _SHORTEST:
            at_once = self.log.previous and at is not None
            return 1.0 if at_once or place >= self._last_record else (place + 1) / len(self.log.lines)
        return min(1.0, max(0.0, 1 - (ends - at) / min(span, _WINDOW)))

    def goes_on(self, place: int) -> timedelta:
        """For how long the log goes on after a line; not at all, where it has no times."""
        at = self.told_at(place)
        return self._ends - at if self._ends is not None and at is not None else timedelta(0)

    def pace(self, places: Sequence[int]) -> tuple[float, float]:
        """How often something is said each hour: before the last half-hour of the log, and in it.

        Zero before, where the log does not go back long enough to tell.
        """
        before = self._span - _WINDOW
        if self._ends is None or before < _WINDOW / 2:
            return 0.0, len(places) * _HOUR / max(min(self._span, _WINDOW), _SHORTEST)
        lately = sum(1 for place in places if (at := self.told_at(place)) is not None and self._ends - at < _WINDOW)
        return (len(places) - lately) * _HOUR / before, lately * _HOUR / _WINDOW

    def heading(self, place: int) -> str:
        """The first line of the record that a line goes on with, as an exception does; empty when it begins one."""
        first = next((n for n in self._above(place) if self._written_at(n) is not None), place)
        return self.log.lines[first] if first != place else ""

    def _over(self, at: datetime, place: int) -> bool:
        if self._since is not None and at < self._since:
            return True
        if self._passed is None or at >= self._passed:
            return False
        lines = (self.log.lines[n] for n in self._above(place))
        return next((names_zone(_start(line)) for line in lines if _time_of(line) is not None), False)

    def told_at(self, place: int) -> datetime | None:
        """The time of the record that a line belongs to."""
        return next((at for n in self._above(place) if (at := self._written_at(n)) is not None), None)

    def _written_at(self, place: int) -> datetime | None:
        """The time that stands in a line; analysers ask for the same ones."""
        if place not in self._times:
            self._times[place] = _time_of(self.log.lines[place])
        return self._times[place]

    @staticmethod
    def _above(place: int) -> range:
        return range(place, max(-1, place - _TIMED), -1)

    @cached_property
    def begins(self) -> datetime | None:
        """The first time that it tells; a banner may stand before that."""
        return next((at for line in self.log.lines[:_TIMED] if (at := _time_of(line)) is not None), None)

    @cached_property
    def _ends(self) -> datetime | None:
        return self.told_at(len(self.log.lines) - 1)

    @cached_property
    def _last_record(self) -> int:
        """Where the last line with a time stands: what follows it, as a stack trace does, was said at once."""
        last = len(self.log.lines) - 1
        return next((n for n in self._above(last) if self._written_at(n) is not None), last)

    @cached_property
    def _span(self) -> timedelta:
        return self._ends - self.begins if self.begins is not None and self._ends is not None else timedelta(0)


def _time_of(line: str) -> datetime | None:
    return time_in(_start(line))


def _start(line: str) -> bytes:
    return line[:SEARCHED].encode("utf-8", "replace")
