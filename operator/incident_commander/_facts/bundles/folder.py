"""Size-limited reading of untrusted files, confined to one directory.

Symbolic links and special files are never opened, and reported file sizes are not trusted.
"""

import os
import stat
from collections.abc import Container, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import BinaryIO

from incident_commander.errors import IncidentCommanderError

_LOG_PATH_FORMAT = "logs/NAMESPACE/POD/CONTAINER.log"
_FLAGS = os.O_RDONLY | getattr(os, "O_NOFOLLOW", 0) | getattr(os, "O_NONBLOCK", 0) | getattr(os, "O_CLOEXEC", 0)


class BundleFileError(IncidentCommanderError):
    """A file of a bundle that cannot be used; the message names it and says why."""


@dataclass(frozen=True, slots=True)
class Bounds:
    """Limits on how much of a bundle is read."""

    file_bytes: int = 32 * 1024 * 1024
    """Largest file that is read whole. Logs are read in pieces, within bounds of their own."""
    total_bytes: int = 256 * 1024 * 1024
    entries: int = 20_000
    """Files and folders, all together."""


class Folder:
    """The files under one folder, by paths such as ``objects/pods.json``."""

    def __init__(self, root: Path, bounds: Bounds | None = None) -> None:
        self._root = root
        self._real = root.resolve()
        self._bounds = bounds or Bounds()
        self._bytes = 0
        self._entries = 0
        self.refused: list[str] = []
        """Skipped paths with reasons."""

    def files(self, under: str, depth: int = 1, *, beside: Container[str] = ()) -> Iterator[str]:
        """Yield the sorted paths of regular files ``depth`` levels below a directory, if it exists.

        Entries at other depths are added to ``refused``, except for the directories in ``beside``.
        """
        for entry in self._scan(under):
            path = f"{under}/{entry.name}" if under else entry.name
            if (shown := path.encode("utf-8", "replace").decode()) != path:
                self.refused.append(f"{shown}: its name is not valid UTF-8, so it was not opened")
                continue
            try:
                mode = entry.stat(follow_symlinks=False).st_mode
            except OSError as error:
                self.refused.append(f"{path}: {error.strerror}")
                continue
            if stat.S_ISDIR(mode):
                if depth > 1:
                    yield from self.files(path, depth - 1)
                elif path not in beside:
                    self.refused.append(f"{path}/: not part of the bundle layout, so it was not read")
            elif not stat.S_ISREG(mode):
                self.refused.append(f"{path}: not a regular file, so it was not opened")
            elif depth > 1:
                self.refused.append(f"{path}: not read, it belongs {depth - 1} folders deeper ({_LOG_PATH_FORMAT})")
            else:
                yield path

    def _scan(self, under: str) -> list[os.DirEntry[str]]:
        """List a directory's entries by name, up to the entry limit. Problems are added to ``refused``."""
        directory = self._root / under
        try:
            if under and not stat.S_ISDIR(directory.lstat().st_mode):
                self.refused.append(f"{under}: not a folder")
                return []
            with os.scandir(directory) as listing:
                entries: list[os.DirEntry[str]] = []
                for entry in listing:
                    self._entries += 1
                    if self._entries > self._bounds.entries:
                        self.refused.append(f"{under}: more than {self._bounds.entries} files; the rest was not read")
                        break
                    entries.append(entry)
        except FileNotFoundError:
            return []
        except OSError as error:
            self.refused.append(f"{under}: {error.strerror}")
            return []
        return sorted(entries, key=lambda entry: entry.name)

    def exists(self, path: str) -> bool:
        """Return True if the path is a regular file."""
        try:
            return stat.S_ISREG((self._root / path).lstat().st_mode)
        except OSError, ValueError:
            return False

    def modified(self, path: str) -> float | None:
        """Return a file's mtime in Unix seconds."""
        try:
            return (self._root / path).lstat().st_mtime
        except OSError, ValueError:
            return None

    def read(self, path: str) -> bytes:
        """Read a whole file. Raises ``BundleFileError`` if it is missing, not a regular file or too large."""
        limit = min(self._bounds.file_bytes, self._bounds.total_bytes - self._bytes)
        content, size = self._take(path, limit + 1, from_end=False)
        if len(content) > limit:
            raise BundleFileError(f"{path}: file too large ({size} bytes, at most {limit})")
        return content

    def tail(self, path: str, most: int) -> tuple[bytes, int]:
        """Return the last ``most`` bytes and the total file size. Raises ``BundleFileError``."""
        left = self._bounds.total_bytes - self._bytes
        if left <= 0:
            raise BundleFileError(f"{path}: not read, the bundle has more than {self._bounds.total_bytes} bytes")
        return self._take(path, min(most, left), from_end=True)

    def _take(self, path: str, max_bytes: int, *, from_end: bool) -> tuple[bytes, int]:
        """Return up to ``max_bytes`` bytes from the start or end of a file, and its total size."""
        with self.open(path) as file:
            try:
                size = os.fstat(file.fileno()).st_size
                if from_end and size > max_bytes:
                    file.seek(-max_bytes, os.SEEK_END)
                content = file.read(max(0, max_bytes))
            except OSError as error:
                raise BundleFileError(f"{path}: cannot be read: {error.strerror}") from error
        self._bytes += len(content)
        return content, size

    def open(self, path: str) -> BinaryIO:
        """Open a regular file inside the directory. The caller must limit its reads. Raises ``BundleFileError``."""
        if os.path.isabs(path) or ".." in path.split("/"):
            raise BundleFileError(f"{path}: leads out of the bundle")
        try:
            if not (self._root / path).resolve().is_relative_to(self._real):
                raise BundleFileError(f"{path}: leads out of the bundle")
            file = os.fdopen(os.open(self._root / path, _FLAGS), "rb")
        except FileNotFoundError as error:
            raise BundleFileError(f"{path}: not in the bundle") from error
        except (OSError, ValueError, RuntimeError) as error:
            raise BundleFileError(f"{path}: cannot be opened: {getattr(error, 'strerror', None) or error}") from error
        if not stat.S_ISREG(os.fstat(file.fileno()).st_mode):
            file.close()
            raise BundleFileError(f"{path}: not a regular file, so it was not opened")
        return file
