"""Cache parsed log lines.

Most lines differ from an earlier one only in numbers, so the cache key omits digits and long hexadecimal IDs.
"""

import re
from collections.abc import Iterable

from incident_commander._facts.logs.counting import TemplateCounter
from incident_commander._facts.logs.failures import Failure, match_failure
from incident_commander._facts.logs.heads import HAPROXY_STATUS, Head, Kind, is_binary, parse_head
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.summary import Limits
from incident_commander._facts.logs.templates import Miner

_DROPPED = b"0123456789\r\n"
_HEX = bytes.maketrans(b"0123456789abcdefABCDEF-", b"0" * 23)
_RUN = b"0" * 16
_NON_ERROR_LEVELS = (Level.TRACE, Level.DEBUG, Level.INFO)
_STATUS = re.compile(rb'(?:HTTP/[\d.]+"? |status[\w]*"?[=: ] ?"?|code"?[=: ] ?|"level": ?)([1-6])\d\d?\b')
_ADDRESS = re.compile(rb"\d{1,3}(?:\.\d{1,3}){3}(?::\d+)?|[:=]\d{2,5}\b|port \d+")


class Line:
    """The parse result shared by lines that differ only in digits."""

    __slots__ = ("behind", "counter", "failure", "head", "varies")

    def __init__(
        self, head: Head, counter: TemplateCounter | None, failure: Failure | None, varies: re.Pattern[bytes] | None
    ):
        self.head = head
        self.counter = counter
        self.failure = failure
        self.varies = varies
        """Pattern for the significant digits: a status, level or address."""
        self.behind: tuple[bytes, ...] = ()
        """The prefix of each significant single digit; faster to search for than ``varies``."""

    def digits(self, line: bytes) -> bytes:
        """Extract the digits that distinguish otherwise identical log lines, such as an HTTP status or an address."""
        result, at = b"", 0
        for text in self.behind:
            at = line.find(text, at) + len(text)
            if at < len(text):  # HTTP/1.0 and HTTP/1.1 differ in a digit as well
                result = b""
                break
            result += line[at : at + 1]
        return result or b" ".join(self.varies.findall(line) if self.varies is not None else ())


_UNREADABLE = Line(Head(Kind.UNREADABLE), None, None, None)


class LineCache:
    """A caching line parser that also tracks template counters."""

    def __init__(self, limits: Limits) -> None:
        self._limits = limits
        self._miner = Miner(limits.templates)
        self._counters: dict[int, TemplateCounter] = {}
        self._cache: dict[bytes | tuple[bytes, bytes], Line] = {}
        self._cache_bytes = 0

    def list_counters(self) -> Iterable[TemplateCounter]:
        """Return the counters of all templates seen so far."""
        return self._counters.values()

    def recall(self, line: bytes) -> Line:
        """Parse a line and assign its template, using the cache if possible."""
        key = line.translate(None, _DROPPED)
        parsed = self._cache.get(key)
        if parsed is None:
            plain = without_ids(line).translate(None, _DROPPED)
            parsed = self._cache.get(plain)
            if parsed is None:
                if is_binary(line):
                    return _UNREADABLE
                parsed = self._parse(line)
                self._store(plain, parsed)
        if parsed.varies is not None:
            digits = parsed.digits(line)
            varied = self._cache.get((key, digits))
            if varied is None:
                varied = self._parse(line)
                varied.varies = None
                self._store((key, digits), varied)
            return varied
        return parsed

    def _parse(self, line: bytes) -> Line:
        """Parse an uncached log line into its level, message, template counter and reported failure."""
        line = line.rstrip(b"\r\n")
        head = parse_head(line)
        varies = next((pattern for pattern in (HAPROXY_STATUS, _STATUS) if pattern.search(line)), None)
        failure = None
        if head.message and head.level not in _NON_ERROR_LEVELS:
            for text in (head.message.decode("utf-8", "replace"), *head.trace):
                if (failure := match_failure(text)) is not None:
                    break
            if failure is not None and varies is None and failure.dependency and _ADDRESS.search(line):
                varies = _ADDRESS
        counted = self.count(head) if head.kind in (Kind.START, Kind.THROWN, Kind.CALL, Kind.TRACEBACK) else None
        parsed = Line(head, counted, failure, varies)
        if varies is _STATUS:
            parsed.behind = tuple(line[match.start() : match.start(1)] for match in _STATUS.finditer(line))
        return parsed

    def count(self, head: Head, level: Level | None = None) -> TemplateCounter | None:
        """Return the counter for a record's template, or None if the template limit is reached."""
        shape = self._miner.get_template(head.message, head.level if level is None else level)
        if shape is None:
            return None
        counted = self._counters.get(shape.number)
        if counted is None:
            counted = self._counters[shape.number] = TemplateCounter(shape)
        return counted

    def _store(self, key: bytes | tuple[bytes, bytes], parsed: Line) -> None:
        """Cache a parsed line, clearing the cache first if it is full."""
        size = len(key) if isinstance(key, bytes) else len(key[0]) + len(key[1])
        self._cache_bytes += size + 200
        if len(self._cache) >= self._limits.max_cache_entries or self._cache_bytes > self._limits.max_cache_bytes:
            self._cache.clear()
            self._cache_bytes = size + 200
        self._cache[key] = parsed


def without_ids(line: bytes) -> bytes:
    """Remove runs of 16 or more hexadecimal digits and hyphens from a line."""
    masked = line.translate(_HEX)
    at = masked.find(_RUN)
    if at < 0:
        return line
    parts, end = [], 0
    while at >= 0:
        parts.append(line[end:at])
        end = len(line) - len(masked[at:].lstrip(b"0"))
        at = masked.find(_RUN, end)
    parts.append(line[end:])
    return b"".join(parts)
