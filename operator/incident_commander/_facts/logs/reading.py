"""Split a byte stream of any size into length-limited lines, marking the skipped parts."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import BinaryIO

MAX_LINE = 64 * 1024
"""Bytes of one line; the rest of a longer one is left out."""
_CHUNK_BYTES = 128 * 1024
_MIN_TAIL_BYTES = 1024 * 1024
"""Bytes at the end of a file that are read even after the deadline."""

CUT = "the rest of a line that is too long"
BETWEEN = "between the parts that were sampled"


@dataclass(frozen=True, slots=True)
class Skipped:
    """A marker for unread bytes in a line stream. Unless ``within_line``, later line numbers are unknown."""

    bytes: int
    reason: str
    within_line: bool = False


def iter_lines(chunks: Iterable[bytes | Skipped], *, max_line: int = MAX_LINE) -> Iterator[bytes | Skipped]:
    """Yield lines without terminators. A line over ``max_line`` is truncated and followed by a ``Skipped``.

    Partial lines on either side of a ``Skipped`` chunk are dropped.
    """
    lines = _LineSplitter(max_line)
    for chunk in chunks:
        yield from lines.gap(chunk.bytes) if isinstance(chunk, Skipped) else lines.take(chunk)
    yield from lines.end()


class _LineSplitter:
    def __init__(self, max_line: int) -> None:
        self._max_line = max_line
        self._rest = b""
        self._dropping = 0
        """Bytes dropped from the current line, whose start was already yielded."""
        self._lost = 0
        """Bytes that were left out since the last whole line."""

    def gap(self, size: int) -> Iterator[Skipped]:
        """Account for ``size`` unread bytes and discard the partial line before them."""
        if self._dropping:
            yield Skipped(self._dropping, CUT, within_line=True)
        self._lost += len(self._rest) + size
        self._rest, self._dropping = b"", 0

    def take(self, chunk: bytes) -> Iterator[bytes | Skipped]:
        """Yield the complete lines in a chunk, truncating long ones, and buffer the remainder."""
        if self._lost:
            cut_off, end, chunk = chunk.partition(b"\n")
            self._lost += len(cut_off)
            if not end:
                return
            yield Skipped(self._lost, BETWEEN)
            self._lost = 0
        parts = (self._rest + chunk).split(b"\n")
        rest = parts.pop()
        for part in parts:
            if self._dropping:
                yield Skipped(self._dropping + len(part), CUT, within_line=True)
                self._dropping = 0
            elif len(part) > self._max_line:
                yield part[: self._max_line]
                yield Skipped(len(part) - self._max_line, CUT, within_line=True)
            else:
                yield part
        if self._dropping:
            self._dropping, rest = self._dropping + len(rest), b""
        elif len(rest) > self._max_line:
            yield rest[: self._max_line]
            self._dropping, rest = len(rest) - self._max_line, b""
        self._rest = rest

    def end(self) -> Iterator[bytes | Skipped]:
        """Yield the buffered last line or pending ``Skipped`` marker at the end of the input."""
        if self._lost:
            yield Skipped(self._lost, BETWEEN)
        elif self._dropping:
            yield Skipped(self._dropping, CUT, within_line=True)
        elif self._rest:
            yield self._rest


def sample_lines(
    file: BinaryIO, size: int, *, max_bytes: int, parts: int = 16, has_time_left: Callable[[], bool] = lambda: True
) -> Iterator[bytes | Skipped]:
    """Iterate over the lines of a seekable file, sampling it if ``size`` exceeds ``max_bytes``.

    The start and end each get a quarter of ``max_bytes``, and ``parts`` evenly spaced pieces share the rest. Pieces
    start at line boundaries and are separated by ``Skipped``. Once ``has_time_left`` returns False, only the end is
    read.
    """
    return iter_lines(_read_chunks(file, size, _plan_ranges(size, max_bytes, parts), has_time_left))


def _plan_ranges(size: int, max_bytes: int, parts: int) -> list[tuple[int, int]]:
    """Return the (start, end) byte ranges to read. The last range reaches the end of the file."""
    if size <= max_bytes:
        return [(0, size)]
    edge = max_bytes // 4
    piece = (max_bytes - 2 * edge) // parts
    stride = (size - 2 * edge) / parts
    between = [edge + round(stride * n) for n in range(parts)]
    return [(0, edge), *((start, start + piece) for start in between), (size - edge, size)]


def _read_chunks(
    file: BinaryIO, size: int, pieces: list[tuple[int, int]], has_time_left: Callable[[], bool]
) -> Iterator[bytes | Skipped]:
    """Yield the file's byte ranges in chunks, with ``Skipped`` between them. Jump to the tail if time runs out."""
    read_to = 0
    for start, end in pieces:
        at = max(start, read_to)
        while at < end:
            if at < size - _MIN_TAIL_BYTES and not has_time_left():
                if end < size:
                    break
                at = size - _MIN_TAIL_BYTES
            if at > read_to:
                yield Skipped(at - read_to, BETWEEN)
            file.seek(at)
            chunk = file.read(min(_CHUNK_BYTES, end - at))
            if not chunk:
                return
            at = read_to = at + len(chunk)
            yield chunk
