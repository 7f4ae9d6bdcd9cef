"""In-memory bundle files."""

from collections.abc import Container, Iterator, Mapping
from io import BytesIO
from pathlib import Path
from typing import BinaryIO

from incident_commander._facts.bundles.folder import BundleFileError, Folder


class MemoryFolder(Folder):
    """A ``Folder`` backed by a mapping of paths to content. ``refused`` lists unparsed input."""

    def __init__(self, files: Mapping[str, bytes], refused: list[str]) -> None:
        super().__init__(Path())
        self._contents = files
        self.refused = refused

    def files(self, under: str, depth: int = 1, *, beside: Container[str] = ()) -> Iterator[str]:
        """Yield the sorted paths of the in-memory files ``depth`` levels below a directory."""
        start = f"{under}/" if under else ""
        yield from (
            p for p in sorted(self._contents) if p.startswith(start) and p[len(start) :].count("/") == depth - 1
        )

    def exists(self, path: str) -> bool:
        """Return True if an in-memory file has this path."""
        return path in self._contents

    def modified(self, path: str) -> float | None:
        """Return None, because in-memory files have no mtime."""

    def open(self, path: str) -> BinaryIO:
        """Open an in-memory file for reading. Raises ``BundleFileError`` if it is missing."""
        if path not in self._contents:
            raise BundleFileError(f"{path}: not in the pasted text")
        return BytesIO(self._contents[path])

    def _take(self, path: str, max_bytes: int, *, from_end: bool) -> tuple[bytes, int]:
        """Return up to ``max_bytes`` bytes from the start or end of a file, and its total size."""
        with self.open(path) as file:
            content = file.read()
        return (content[-max_bytes:] if from_end else content[:max_bytes]) if max_bytes > 0 else b"", len(content)
