"""Reduce a log to an excerpt in one pass and bounded memory, preserving line numbers.

A short log is retained whole. A long one retains its start, its end, the first record of each template with its stack
trace, and the last occurrence of each warning and error.
"""

from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass

from incident_commander._facts.logs.heads import Kind, is_binary, is_garbled
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.reading import Skipped
from incident_commander._facts.logs.records import Records
from incident_commander._facts.logs.stamps import split_stamp, strip_stamps
from incident_commander._facts.logs.summary import Limits, Occurrence
from incident_commander._facts.redaction.lines import MAX_LINE, clean_line
from incident_commander._facts.redaction.structured import MAX_RECORD_LENGTH

_HEAD_LINES = 100
"""Startup lines to retain; they show versions, settings and ports."""
_MAX_LINE_BYTES = 4 * MAX_LINE
"""Bytes of a line considered for sanitising."""
_MAX_TRACE_LINES = 40
"""Lines of one record that are kept."""
_TAIL_SLACK = 1.25
"""Factor by which the tail may exceed its limit during reading, since trimming after every line is slow."""
_LIMITS = Limits(line_bytes=32 * 1024, max_cache_bytes=16 * 1024 * 1024)


@dataclass(frozen=True, slots=True)
class ExcerptLimits:
    """Excerpt size limits: ``lines`` and ``bytes`` for the tail, plus half as much again for earlier lines."""

    lines: int
    bytes: int


@dataclass(frozen=True, slots=True)
class Excerpt:
    """The retained lines of a log. ``numbers`` are 1-based line numbers, or 0 after a skipped section."""

    lines: tuple[str, ...]
    numbers: tuple[int, ...]
    total: int
    """Lines that were read."""
    omitted: int
    """Lines that were read but not retained."""
    skipped_bytes: int
    binary: int
    """Lines dropped because they are not UTF-8 text."""
    truncated: int
    """Retained lines that were truncated."""
    times: tuple[float, ...] = ()
    """The Unix time of each line, if the log has kubelet timestamps."""


def build_excerpt(lines: Iterable[bytes | Skipped], limits: ExcerptLimits) -> Excerpt:
    """Build an excerpt in a single pass. Malformed content never raises."""
    builder = _ExcerptBuilder(limits)
    for line in lines:
        if isinstance(line, Skipped):
            builder.skip(line)
        else:
            builder.add(line)
    return builder.excerpt()


def _truncate_line(line: bytes) -> bytes:
    """Shorten a long line, preserving the message fields of a JSON record."""
    stamp, text = split_stamp(line.decode("utf-8", "replace"))
    record = len(line) <= MAX_RECORD_LENGTH and text.lstrip()[:1] == "{"
    return (stamp + clean_line(text)).encode() if record else line[:_MAX_LINE_BYTES] + "…".encode()


class _Budget:
    """A remaining allowance of lines and bytes."""

    def __init__(self, lines: int, size: int) -> None:
        self._lines, self._bytes = lines, size

    def spend(self, size: int) -> bool:
        """Deduct one line of ``size`` bytes. Return False if it does not fit."""
        if self._lines < 1 or self._bytes < size:
            return False
        self._lines, self._bytes = self._lines - 1, self._bytes - size
        return True


class _ExcerptBuilder:
    def __init__(self, limits: ExcerptLimits) -> None:
        self._limits = limits
        self._max_lines, self._max_bytes = _TAIL_SLACK * limits.lines, _TAIL_SLACK * limits.bytes
        self._records: Records | None = None
        self._read = self._skipped = self._binary = self._blank = 0
        self._numbered_to: int | None = None
        self._tail: deque[tuple[int, bytes]] = deque()
        self._tail_bytes = 0
        self._before: dict[int, bytes] = {}
        self._marked: set[int] = set()
        self._marked_to = 0
        part = limits.bytes // 10
        self._start = _Budget(_HEAD_LINES, part)
        self._error_budget = _Budget(limits.lines // 4, 2 * part)
        self._info_budget = _Budget(limits.lines // 20, part)
        self._last_line_budget = _Budget(limits.lines // 10, part)

    def skip(self, skipped: Skipped) -> None:
        """Account for unread lines of the log, after which line numbers are unknown."""
        if skipped.within_line:
            return
        self._skipped += skipped.bytes
        if self._numbered_to is None:
            self._numbered_to = self._read
        if self._records is not None:
            self._records.skip(skipped)

    def add(self, line: bytes) -> None:
        """Append the next log line to the tail buffer. Blank and binary lines are only counted."""
        self._read = number = self._read + 1
        records = self._records
        if records is not None and records.add(line):
            if records.is_first:
                self._mark_line(records, number, len(line))
            kind = records.kind
        else:
            kind = Kind.UNREADABLE if is_binary(line) else Kind.START if line and not line.isspace() else Kind.BLANK
        if kind is Kind.UNREADABLE:
            self._binary += 1
        elif kind is Kind.BLANK:
            self._blank += 1
        else:
            truncated = line if len(line) <= _MAX_LINE_BYTES else _truncate_line(line)
            self._tail.append((number, truncated))
            self._tail_bytes += len(truncated)
            if self._tail_bytes > self._max_bytes or len(self._tail) > self._max_lines:
                self._trim_tail()

    def _trim_tail(self) -> None:
        """Evict the oldest lines from the tail. Record parsing is deferred until the first eviction."""
        if len(self._tail) <= self._limits.lines and self._tail_bytes <= self._limits.bytes:
            return
        if self._records is None:
            self._records = Records(_LIMITS)
            at = 0
            for number, line in self._tail:
                for _ in range(number - at - 1):
                    self._records.add(b"")
                at = number
                self._records.add(line)
                if self._records.is_first:
                    self._mark_line(self._records, number, len(line))
        while self._tail and (len(self._tail) > self._limits.lines or self._tail_bytes > self._limits.bytes):
            number, line = self._tail.popleft()
            self._tail_bytes -= len(line)
            if number in self._marked or (number <= _HEAD_LINES and self._start.spend(len(line))):
                self._before[number] = line
                self._marked.discard(number)

    def _mark_line(self, records: Records, number: int, size: int) -> None:
        """Keep the latest line in the excerpt if the budget allows, as the first example of its log template."""
        opened, level = records.opened, records.level
        if level < Level.WARN:
            if opened == number and self._info_budget.spend(size):
                self._marked.add(number)
            return
        for line_number in range(max(opened, self._marked_to + 1), min(number, opened + _MAX_TRACE_LINES) + 1):
            if self._error_budget.spend(min(size, _MAX_LINE_BYTES)):
                self._marked.add(line_number)
        self._marked_to = number

    def excerpt(self) -> Excerpt:
        """Return the excerpt of the lines added so far."""
        self._trim_tail()
        by_number = {number: line.decode("utf-8", "replace") for number, line in self._before.items()}
        tail_start = self._tail[0][0] if self._tail else 0
        for last in self._key_occurrences(self._records) if self._records is not None else ():
            if (
                0 < last.position < tail_start
                and last.position not in by_number
                and self._last_line_budget.spend(len(last.text))
            ):
                by_number[last.position] = last.text
        by_number |= {number: line.decode("utf-8", "replace") for number, line in self._tail}
        numbers = sorted(by_number)
        texts, times = strip_stamps([by_number[number] for number in numbers])
        time_by_number = dict(zip(numbers, times, strict=False))
        legible = [(number, line) for number, line in zip(numbers, texts, strict=True) if not is_garbled(line)]
        cleaned = [(number, text, len(line) > MAX_LINE) for number, line in legible if (text := clean_line(line))]
        numbered = self._numbered_to if self._numbered_to is not None else self._read
        return Excerpt(
            lines=tuple(text for _, text, _ in cleaned),
            numbers=tuple(number if number <= numbered else 0 for number, _, _ in cleaned),
            total=self._read,
            omitted=self._read - len(by_number) - self._blank - self._binary,
            skipped_bytes=self._skipped,
            binary=self._binary + len(by_number) - len(legible),
            truncated=sum(cut for _, _, cut in cleaned),
            times=tuple(time_by_number[number] for number, _, _ in cleaned) if times else (),
        )

    @staticmethod
    def _key_occurrences(records: Records) -> Iterable[Occurrence]:
        """Yield the first and last line of each failure, and the last line of each warning and error template."""
        summary = records.summary()
        for failure in summary.failures:
            yield from (failure.first, failure.last)
        yield from (template.last for template in summary.templates if template.level >= Level.WARN)
