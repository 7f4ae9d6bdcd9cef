"""Read-only views of a dump's files. Archive members are never written under their own names."""

import io
import os
import tempfile
import weakref
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import AbstractContextManager, ExitStack, nullcontext
from dataclasses import dataclass, replace
from typing import IO, Any, BinaryIO

from incident_commander._facts.bundles.folder import BundleFileError
from incident_commander._facts.bundles.pasted.held import MemoryFolder

CHUNK_BYTES = 1024 * 1024


@dataclass(frozen=True, slots=True)
class Extent:
    """A byte range of a file that is opened on demand."""

    open_file: Callable[[], AbstractContextManager[IO[bytes]]]
    start: int
    size: int

    def open(self) -> BinaryIO:
        """Open the range as a seekable stream. Raises ``BundleFileError``."""
        return io.BufferedReader(_ExtentReader(self))

    def read(self, max_bytes: int = -1) -> bytes:
        """Return the first ``max_bytes``, or the whole range."""
        with self.open() as file:
            return file.read(max_bytes)

    def slice(self, start: int, end: int) -> Extent:
        """Return a part of the range."""
        return replace(self, start=self.start + start, size=end - start)


class _ExtentReader(io.RawIOBase):
    def __init__(self, extent: Extent) -> None:
        self._stack, self._extent, self._position = ExitStack(), extent, 0
        self._file = self._stack.enter_context(extent.open_file())

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        self._position = max(0, (0, self._position, self._extent.size)[whence] + offset)
        return self._position

    def readinto(self, buffer: Any) -> int:
        self._file.seek(self._extent.start + self._position)
        content = self._file.read(max(0, min(len(buffer), self._extent.size - self._position)))
        buffer[: len(content)] = content
        self._position += len(content)
        return len(content)

    def close(self) -> None:
        self._stack.close()
        super().close()


class Spool:
    """One anonymous temporary file, which is closed when its last extent is garbage collected."""

    def __init__(self) -> None:
        self._file = tempfile.TemporaryFile()  # noqa: SIM115
        weakref.finalize(self, self._file.close)

    def append(self, chunks: Iterable[bytes]) -> Extent:
        """Store content and return its location."""
        start = self._file.seek(0, os.SEEK_END)
        size = sum(map(self._file.write, chunks))
        return Extent(lambda: nullcontext(self._file), start, size)


def read_chunks(file: IO[bytes]) -> Iterator[bytes]:
    """Yield the rest of a file in pieces of bounded size."""
    while chunk := file.read(CHUNK_BYTES):
        yield chunk


class ExtentFolder(MemoryFolder):
    """A ``Folder`` that presents a dump's files under bundle paths."""

    def __init__(self, extents: Mapping[str, Extent], gaps: list[str]) -> None:
        super().__init__(dict.fromkeys(extents, b""), gaps)
        self._extents = extents

    def open(self, path: str) -> BinaryIO:
        """Open a file for reading. Raises ``BundleFileError``."""
        if path not in self._extents:
            raise BundleFileError(f"{path}: not in the bundle")
        return self._extents[path].open()

    def _take(self, path: str, most: int, *, from_end: bool) -> tuple[bytes, int]:
        with self.open(path) as file:
            size = self._extents[path].size
            file.seek(max(0, size - most) if from_end else 0)
            content = file.read(max(0, min(most, size)))
        self._bytes += len(content)
        return content, size
