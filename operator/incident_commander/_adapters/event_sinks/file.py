"""JSON Lines audit sink. Each event is synced to disk before it is acknowledged."""

import asyncio
import fcntl
import json
import os
import re
from collections.abc import AsyncIterator
from pathlib import Path
from typing import BinaryIO, TextIO

from incident_commander._adapters.options import require_option
from incident_commander._core.ports import AuditEvent, Driver, Options, StoredEvent
from incident_commander.errors import ConfigurationError, NotDelivered

_HEAD = re.compile(rb'"id":"([^"]+)/(\d{1,9})".*?"digest":"sha256:([0-9a-f]{64})"')
"""The ID and digest of an event. ``_reporting.audit`` writes both before any free text that could match."""
_DIGEST_BYTES = 32
_READ_BATCH_BYTES = 1 << 20


class File:
    """``ports.EventSink`` that scans the file once and keeps each event's 32-byte digest in memory."""

    def __init__(self, options: Options) -> None:
        self._path = Path(options["path"])
        self._digests: dict[str, bytearray] = {}
        """Concatenated event digests by Incident UID."""
        self._position = (0, 0)
        """The file's inode and the offset read so far."""

    async def append(self, event: AuditEvent) -> str:
        """Store an audit event unless its key exists, and return the stored digest. Raises ``NotDelivered``."""
        try:
            return await asyncio.to_thread(self._append, event)
        except OSError as error:
            raise NotDelivered(f"{self._path}: {error.strerror or error}") from error

    async def read(self) -> AsyncIterator[StoredEvent]:
        """Yield each line of the audit file as a stored event. Raises ``NotDelivered``."""
        number = 0
        try:
            with await asyncio.to_thread(self._open) as file:
                while lines := await asyncio.to_thread(file.readlines, _READ_BATCH_BYTES):
                    for line in lines:
                        number += 1
                        yield StoredEvent(f"line {number}", line.rstrip("\n"))
        except OSError as error:
            raise NotDelivered(f"{self._path}: {error.strerror or error}") from error

    def _open(self) -> TextIO:
        """Open the file as text. Copies may have a byte order mark or be UTF-16 (PowerShell)."""
        with self._path.open("rb") as file:
            start = file.read(4).lstrip(b"\0")  # A crash can leave null bytes.
        return self._path.open(encoding=json.detect_encoding(start), errors="replace", newline="\n")

    def _append(self, event: AuditEvent) -> str:
        """Append and sync an event under a file lock unless its key exists, and return the stored digest."""
        new = not self._path.exists()
        with self._path.open("a+b", buffering=0) as file:
            fcntl.flock(file, fcntl.LOCK_EX)  # another coordinator may still be shutting down
            size = self._catch_up(file)
            digests = self._digests.setdefault(event.incident, bytearray())
            existing = digests[(event.number - 1) * _DIGEST_BYTES : event.number * _DIGEST_BYTES]
            if any(existing):
                return f"sha256:{existing.hex()}"
            try:
                line = event.text.encode() + b"\n"
                if file.write(line) != len(line):
                    raise OSError(0, "not enough disk space for the event")
                os.fsync(file.fileno())
            except OSError:
                file.truncate(size)
                raise
            if new:
                _sync_directory(self._path)
            self._position = (self._position[0], size + len(line))
            self._store_digest(event.incident, event.number, bytes.fromhex(event.digest.removeprefix("sha256:")))
            return event.digest

    def _catch_up(self, file: BinaryIO) -> int:
        """Index new lines and return the file size. A partial last line was never acknowledged and is removed."""
        stat = os.fstat(file.fileno())
        inode, offset = self._position
        if inode != stat.st_ino or offset > stat.st_size:  # the file was rotated or replaced
            self._digests.clear()
            offset = 0
        if offset < stat.st_size:
            with self._path.open("rb") as reader:
                reader.seek(offset)
                for line in reader:
                    if not line.endswith(b"\n"):
                        file.truncate(offset)
                        break
                    offset += len(line)
                    if head := _HEAD.search(line):
                        self._store_digest(
                            head[1].decode(errors="replace"), int(head[2]), bytes.fromhex(head[3].decode())
                        )
        self._position = (stat.st_ino, offset)
        return offset

    def _store_digest(self, incident: str, number: int, digest: bytes) -> None:
        """Cache an event's digest by Incident and event number. Zero bytes mark events not yet seen."""
        digests = self._digests.setdefault(incident, bytearray())
        digests.extend(bytes(max(0, number * _DIGEST_BYTES - len(digests))))
        digests[(number - 1) * _DIGEST_BYTES : number * _DIGEST_BYTES] = digest


def _sync_directory(path: Path) -> None:
    """Sync the parent directory so that a new file survives a power loss."""
    folder = os.open(path.parent, os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)


def _check(options: Options) -> None:
    """Raise ``ConfigurationError`` unless the audit file's path is absolute and its directory exists."""
    path = Path(require_option(options, "path"))
    if not path.is_absolute() or not path.parent.is_dir():
        raise ConfigurationError(f"path is {str(path)!r}; it must be absolute, and its folder must exist")


DRIVER: Driver[File] = Driver("file", {"path": "the file, on a volume that outlives the pod"}, File, _check, ("path",))
