"""The log of one container run, with the time of each line. Noise is computed only for the part that is read."""

import bisect
import heapq
import math
import zlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from datetime import datetime
from itertools import islice
from operator import itemgetter

from incident_rehearsal._simulator.noise import BUSY_LINES_PER_SECOND, Message, Noise, format_second

_Line = tuple[float, str]
"""A Unix time and a text."""
_get_time = itemgetter(0)
_MAX_WRITTEN_LINES = 20_000
_MAX_BUSY_SECONDS = 600.0
"""The kubelet rotates a log at 10 MiB and serves only the newest file."""


@dataclass(frozen=True, slots=True)
class LogQuery:
    """The options of a request to the kubelet. ``since`` replaces ``tail_lines``."""

    tail_lines: int
    limit_bytes: int
    timestamps: bool = False
    since: datetime | None = None


@dataclass(slots=True)
class _Repetition:
    """A record that is written once in each period, at a pseudo-random time within it."""

    message: Message
    period_seconds: float
    start: float
    end: float = math.inf

    def iter_lines(self, salt: str, since: float, until: float, direction: int) -> Iterator[_Line]:
        until = min(until, self.end)
        first, last = (math.floor((at - self.start) / self.period_seconds) for at in (since, until))
        key = zlib.crc32(f"{salt}/{self.message.text}".encode())
        for index in range(max(0, first), last + 1)[::direction]:
            draw = zlib.crc32(str(index * key + key).encode()) / 2**32
            at = self.start + (index + draw) * self.period_seconds
            if since <= at <= until:
                for text in self.message.render(at, 10_000 + int(draw * 50_000))[::direction]:
                    yield at, text


class RunLog:
    """The lines that a process has written, merged with its noise. ``salt`` makes the noise differ between pods."""

    def __init__(self, noise: Noise, salt: str, started_at: datetime) -> None:
        self._noise, self._salt = noise, salt
        self._start, self._end = started_at.timestamp(), math.inf
        self._written: list[_Line] = []
        self._errors = [_Repetition(message, seconds, self._start) for message, seconds in noise.errors]
        self._busy_periods: list[_Repetition] = []
        if noise.startup_error:
            self.write(started_at, noise.startup_error.render(self._start, 0))

    def write(self, now: datetime, lines: Iterable[str], lasts_seconds: float = 0.0) -> None:
        """Add lines. A busy application repeats them every second while their condition lasts."""
        repeats = max(1, int(lasts_seconds)) if self._noise.busy_message else 1
        for line in lines:
            for second in range(repeats):
                bisect.insort(self._written, (now.timestamp() + second, line), key=_get_time)
        del self._written[:-_MAX_WRITTEN_LINES]

    def set_ready(self, now: datetime, *, is_ready: bool) -> None:
        """Start or stop the busy log. An unready container receives no work."""
        is_busy = bool(self._busy_periods) and self._busy_periods[-1].end == math.inf
        if is_busy and not is_ready:
            self._busy_periods[-1].end = now.timestamp()
        elif is_ready and not is_busy and self._noise.busy_message:
            self._busy_periods.append(_Repetition(self._noise.busy_message, 1 / BUSY_LINES_PER_SECOND, now.timestamp()))

    def close(self, now: datetime) -> None:
        """Record that the process has exited."""
        self._end = now.timestamp()

    def read(self, now: datetime, query: LogQuery) -> str:
        """Return the lines from the tail's start or from ``query.since`` on. The byte limit drops the newest ones."""
        until = min(now.timestamp(), self._end)
        oldest = self._find_oldest_time(until)
        if query.since is None:
            lines: Iterable[_Line] = reversed(list(islice(self._iter_lines(oldest, until, -1), query.tail_lines)))
        else:
            lines = self._iter_lines(max(oldest, math.floor(query.since.timestamp())), until, 1)
        return b"".join(_encode_lines(lines, query))[: query.limit_bytes].decode("utf-8", "replace")

    def _find_oldest_time(self, until: float) -> float:
        """Return the time before which a busy log has been rotated away."""
        remaining_seconds = _MAX_BUSY_SECONDS
        for period in reversed(self._busy_periods):
            remaining_seconds -= min(until, period.end) - period.start
            if remaining_seconds < 0:
                return period.start - remaining_seconds
        return self._start

    def _iter_lines(self, since: float, until: float, direction: int) -> Iterator[_Line]:
        first = bisect.bisect_left(self._written, since, key=_get_time)
        written = self._written[first : bisect.bisect_right(self._written, until, key=_get_time)]
        noise = (entry.iter_lines(self._salt, since, until, direction) for entry in self._errors + self._busy_periods)
        return iter(heapq.merge(written[::direction], *noise, key=_get_time, reverse=direction < 0))


def _encode_lines(lines: Iterable[_Line], query: LogQuery) -> list[bytes]:
    """Encode lines until they reach the byte limit."""
    encoded, size = [], 0
    for at, text in lines:
        stamp = f"{format_second(int(at))}.{int(at % 1 * 1e9):09d}Z " if query.timestamps else ""
        encoded.append("".join(f"{stamp}{line}\n" for line in text.split("\n")).encode())
        size += len(encoded[-1])
        if size >= query.limit_bytes:
            break
    return encoded
