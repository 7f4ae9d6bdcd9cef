"""Index a log by grouping lines that differ only in numbers.

Analysers search the groups, so their cost depends on the number of distinct messages rather than the log's length.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from functools import cached_property

from incident_commander._facts.logs.matcher import SEARCHED, Phrases
from incident_commander._facts.logs.sieve import Sieve
from incident_commander._facts.logs.times import find_time, has_time_zone
from incident_commander._facts.snapshot.evidence import Log

RECENCY_RECENT, RECENCY_CURRENT = 0.5, 0.9
"""Minimum ``recency`` at which a logged problem is probably, or certainly, ongoing.

In a log that spans 30 minutes or more, these are the last 15 and the last 3 minutes.
"""

_WINDOW = timedelta(minutes=30)
"""A message last logged this long before the end of its log is treated as resolved."""

RECENCY_RESOLVED = 0.05
"""Recency below which a message is treated as resolved, unless it is among a process's final lines."""

STALE = timedelta(days=1)
"""Age at which a healthy pod's message is resolved even if nothing follows. Exceeds any time zone offset."""

RECOVERED_AGE = timedelta(minutes=5)
"""Age at which a message is resolved if the pod is known to have worked without errors since."""

_DIGITS = b"0123456789"
_IDS = re.compile(rb"[0-9a-fA-F-]{16,}")
_STATUS = re.compile(rb"(?<![\w.])[1-5]\d\d(?![\w.])")
_HTTP_MARKERS = (b"HTTP", b"http", b"status", b"code", b"GET ", b"POST ", b"PUT ", b"PATCH ", b"DELETE ")
"""Markers of lines in which a three-digit number may be an HTTP status."""
_MAX_RECORD_LINES = 40
"""Lines searched backwards for a timestamp, since a stack trace inherits that of its first line."""
_MAX_LATEST_GROUPS, _MAX_EARLIEST_GROUPS = 1500, 200
"""Limits on the latest and earliest line groups searched in a log with many distinct messages."""
_MIN_SPAN = timedelta(seconds=10)
"""In a log that spans less time, timestamps add nothing to the line order."""


@dataclass(frozen=True, slots=True)
class LineGroup:
    """Lines of one log that are the same but for digits and long hexadecimal numbers."""

    indexes: Sequence[int]
    """Indexes of the lines in the log, ascending."""
    line: str
    """The most recent line."""
    low: str
    """The most recent line, lowercased."""

    @property
    def count(self) -> int:
        """The number of occurrences."""
        return len(self.indexes)

    @property
    def last(self) -> int:
        """The index of the most recent line."""
        return self.indexes[-1]


class IndexedLog:
    """A searchable index of one log. Messages before ``since`` are treated as resolved.

    ``passed`` is a more recent cutoff that applies only to timestamps with an explicit time zone.
    """

    def __init__(self, log: Log, since: datetime | None = None, passed: datetime | None = None) -> None:
        self.log = log
        self._since = since
        self._passed = passed
        self._times: dict[int, datetime | None] = {}
        self.excluded: Sequence[LineGroup] = ()
        """The line groups that searches skip."""
        self.ignored: frozenset[int] = frozenset()
        """The indexes of the excluded lines."""

    def exclude(self, groups: Sequence[LineGroup]) -> IndexedLog:
        """Return an index of the same log in which searches skip these groups."""
        view = IndexedLog(self.log, self._since, self._passed)
        view.excluded, view.ignored = groups, frozenset(index for group in groups for index in group.indexes)
        view.remarks = tuple(group for group in self.remarks if group.last not in view.ignored)
        view.substring_index = self.substring_index  # only a prefilter, so it may cover more lines
        return view

    @cached_property
    def remarks(self) -> tuple[LineGroup, ...]:
        """The log's lines grouped by message, ignoring IDs and most digits, ordered by last occurrence."""
        by_shape: dict[tuple[bytes, ...], list[int]] = {}
        known: dict[bytes, bytes] = {}
        for index, line in enumerate(self.log.lines):
            raw = line.encode("utf-8", "replace")
            key = raw.translate(None, _DIGITS)
            shape = known.get(key)
            if shape is None:
                shape = known[key] = _IDS.sub(b"", raw).translate(None, _DIGITS)
            statuses = _STATUS.findall(raw) if any(word in raw for word in _HTTP_MARKERS) else ()
            by_shape.setdefault((shape, *statuses), []).append(index)
        lines = self.log.lines
        chosen = list(by_shape.values())
        if len(chosen) > _MAX_LATEST_GROUPS + _MAX_EARLIEST_GROUPS:
            first, rest = chosen[:_MAX_EARLIEST_GROUPS], chosen[_MAX_EARLIEST_GROUPS:]
            chosen = first + sorted(rest, key=lambda indexes: indexes[-1])[-_MAX_LATEST_GROUPS:]
        ordered = sorted(chosen, key=lambda indexes: indexes[-1])
        return tuple(LineGroup(p, lines[p[-1]], lines[p[-1]][:SEARCHED].lower()) for p in ordered)

    @property
    def searched(self) -> int:
        """The number of lines covered by searches: all, unless the log has too many distinct messages."""
        return len(self.ignored) + sum(remark.count for remark in self.remarks)

    @cached_property
    def substring_index(self) -> Sieve:
        """A substring index over the lowercased line groups."""
        return Sieve("\n".join(remark.low for remark in self.remarks))

    def iter_containing(self, pieces: Sequence[str]) -> Iterator[LineGroup]:
        """Iterate over the line groups that contain any of the lowercase substrings."""
        pieces = tuple(pieces)
        present = [pieces[index] for index in self.substring_index.find_present(pieces)]  # most are nowhere in a log
        return (
            (group for group in self.remarks if any(piece in group.low for piece in present)) if present else iter(())
        )

    def find_matching_groups(self, phrases: Phrases) -> list[LineGroup]:
        """Return the line groups that match any of the patterns."""
        candidates = self.prefilter(phrases)
        return [group for group in self.iter_containing(candidates.texts) if candidates.match(group.line)]

    def prefilter(self, phrases: Phrases) -> Phrases:
        """Return the patterns whose required literals occur in the log."""
        texts = phrases.texts
        return phrases.with_texts({texts[index] for index in self.substring_index.find_present(texts)})

    def recency(self, index: int) -> float:
        """Score how recent the line at index ``index`` is, from 0 (resolved) to 1 (latest).

        The score is the line's position in the last 30 minutes, or in the whole span of a shorter log. Without
        timestamps, line order is used. All lines of a previous container that ran for only seconds score 1.
        """
        end_time, span = self._end_time, self._span
        at = self.get_timestamp(index) if end_time is not None else None
        if at is not None and self._is_before_cutoff(at, index):
            return 0.0
        if at is None or end_time is None or span < _MIN_SPAN:
            short_lived = self.log.previous and at is not None
            return 1.0 if short_lived or index >= self._last_record else (index + 1) / len(self.log.lines)
        return min(1.0, max(0.0, 1 - (end_time - at) / min(span, _WINDOW)))

    def get_time_after(self, index: int) -> timedelta:
        """Return the time from the line at index ``index`` to the end of the log; zero without timestamps."""
        at = self.get_timestamp(index)
        return self._end_time - at if self._end_time is not None and at is not None else timedelta(0)

    def heading(self, index: int) -> str:
        """Return the first line of the record that a continuation line belongs to; empty if it starts a record."""
        first = next((n for n in self._preceding_indexes(index) if self._written_at(n) is not None), index)
        return self.log.lines[first] if first != index else ""

    def _is_before_cutoff(self, at: datetime, index: int) -> bool:
        """Return True if the line at ``index``, logged at ``at``, is too old to be relevant."""
        if self._since is not None and at < self._since:
            return True
        if self._passed is None or at >= self._passed:
            return False
        if self.log.times:
            return True
        lines = (self.log.lines[n] for n in self._preceding_indexes(index))
        return next((has_time_zone(_encode_prefix(line)) for line in lines if _time_of(line) is not None), False)

    def get_timestamp(self, index: int) -> datetime | None:
        """Return the timestamp of the record that contains the line at index ``index``, preferring the kubelet's."""
        if self.log.times:
            return datetime.fromtimestamp(self.log.times[index], UTC)
        return next((at for n in self._preceding_indexes(index) if (at := self._written_at(n)) is not None), None)

    def _written_at(self, index: int) -> datetime | None:
        """Return the timestamp in a line, cached across analysers."""
        if index not in self._times:
            self._times[index] = _time_of(self.log.lines[index])
        return self._times[index]

    @staticmethod
    def _preceding_indexes(index: int) -> range:
        return range(index, max(-1, index - _MAX_RECORD_LINES), -1)

    @cached_property
    def started_at(self) -> datetime | None:
        """The first timestamp in the log, skipping any startup banner."""
        if self.log.times:
            return self.get_timestamp(0)
        return next((at for line in self.log.lines[:_MAX_RECORD_LINES] if (at := _time_of(line)) is not None), None)

    @cached_property
    def _end_time(self) -> datetime | None:
        return self.get_timestamp(len(self.log.lines) - 1)

    @cached_property
    def _last_record(self) -> int:
        """The index of the last timestamped line. Later lines, such as a stack trace, belong to its record."""
        last = len(self.log.lines) - 1
        return next((n for n in self._preceding_indexes(last) if self._written_at(n) is not None), last)

    @cached_property
    def _span(self) -> timedelta:
        """The time from the first line that is not excluded to the end of the log; zero if unknown."""
        first = next((n for n in range(len(self.log.lines)) if n not in self.ignored), 0)
        start = (self.get_timestamp(first) if first else None) or self.started_at
        return self._end_time - start if start is not None and self._end_time is not None else timedelta(0)


def _time_of(line: str) -> datetime | None:
    return find_time(_encode_prefix(line))


def _encode_prefix(line: str) -> bytes:
    return line[:SEARCHED].encode("utf-8", "replace")
