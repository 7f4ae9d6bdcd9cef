"""Bounded listing of the files in a folder, a tar or zip archive, or a stream."""

import bz2
import gzip
import lzma
import os
import re
import stat
import tarfile
import zipfile
import zlib
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from incident_commander._facts.bundles.dump.files import CHUNK_BYTES, Extent, Spool, read_chunks
from incident_commander._facts.bundles.folder import Folder
from incident_commander._facts.collect.gaps import Gaps
from incident_commander.errors import BundleError

_MIB = 1024 * 1024
_DECOMPRESSORS: dict[bytes, Callable[..., Any]] = {b"\x1f\x8b": gzip.open, b"BZh": bz2.open, b"\xfd7zXZ": lzma.open}
_ZIP_MAGIC, _ZIP_ENTRY_MAGIC = b"PK\x03\x04", b"PK\x01\x02"
_CORRUPTION = (OSError, EOFError, ValueError, RuntimeError, zlib.error, lzma.LZMAError, zipfile.BadZipFile)
_UNSAFE_PATH = re.compile(r"^/|^[A-Za-z]:|(?:^|/)\.\.(?:/|$)")
_MAX_PATH_LENGTH, _MAX_PATH_DEPTH = 1024, 32
_MAX_TAR_HEADER_BYTES = 64 * 1024
_NOT_REGULAR = "links and special files are not opened"
_NEXT_STEP = "pass a folder with only the affected namespaces"


@dataclass(frozen=True, slots=True)
class DumpLimits:
    """Limits on a dump. Exceeding the first three refuses the dump; the others leave gaps."""

    entries: int = 200_000
    unpacked_bytes: int = 4096 * _MIB
    expansion: int = 500
    """Ratio of unpacked to packed size. Repetitive logs reach about 300, and a run of zeros 1,000."""
    document_bytes: int = 64 * _MIB
    values: int = 20_000_000
    """JSON and YAML values in all documents, which bounds memory."""
    healthy_log_bytes: int = 4 * _MIB
    """Shared by the logs of pods that are ready and never restarted."""


def is_archive(head: bytes) -> bool:
    """Return True if content starts like a tar, zip or compressed file."""
    return head.startswith((_ZIP_MAGIC, *_DECOMPRESSORS)) or _is_tar(head)


def _is_tar(head: bytes) -> bool:
    return head[257:263] == b"ustar\0" or head[257:265] == b"ustar  \0"


class _BoundedHeader(tarfile.TarInfo):
    @classmethod
    def frombuf(cls, buf: bytes | bytearray, encoding: str, errors: str) -> _BoundedHeader:
        """Parse a tar header, rejecting an extended header that ``tarfile`` would read into memory at any size."""
        header = super().frombuf(buf, encoding, errors)
        if header.size < 0 or (not header.isreg() and header.size > _MAX_TAR_HEADER_BYTES):
            raise tarfile.ReadError("invalid header size")
        return header


class Source:
    """The regular files of a dump by path. The ``add_`` methods raise ``BundleError`` past a limit."""

    def __init__(self, name: str, limits: DumpLimits) -> None:
        self.name, self.limits = name, limits
        self.files: dict[str, Extent] = {}
        self.gaps = Gaps()
        self.is_damaged = False
        """True if files of unknown content were lost."""
        self._entries = 0
        self._remaining_bytes = limits.unpacked_bytes

    def add_folder(self, root: Path) -> None:
        """List a folder recursively, without following links."""
        folder, pending = Folder(root), [""]
        while pending:
            prefix = pending.pop()
            try:
                with os.scandir(root / prefix) as entries:
                    for entry in entries:
                        path = prefix + entry.name
                        if (name := self._admit(path)) is None:
                            continue
                        if entry.is_dir(follow_symlinks=False):
                            pending.append(f"{path}/")
                        elif entry.is_file(follow_symlinks=False):
                            self.files[name] = Extent(partial(folder.open, path), 0, entry.stat().st_size)
                        else:
                            self.gaps.add(_NOT_REGULAR, name)
            except OSError as error:
                if not prefix:
                    raise
                self._report_damage(prefix, error)

    def add_stream(self, chunks: Iterable[bytes]) -> None:
        """Read an archive or a single file from a pipe."""
        self.add_file(Spool().append(self._limit(chunks)))

    def add_file(self, content: Extent) -> None:
        """Read an archive or a single file, identified by its first bytes."""
        self._remaining_bytes = min(self.limits.unpacked_bytes, max(CHUNK_BYTES, content.size * self.limits.expansion))
        head = content.read(tarfile.BLOCKSIZE)
        for magic, decompress in _DECOMPRESSORS.items():
            if head.startswith(magic):
                with content.open() as packed, decompress(packed) as file:
                    content = Spool().append(self._limit(self._salvage(self.name, file)))
        head = content.read(tarfile.BLOCKSIZE)
        try:
            if head.startswith(_ZIP_MAGIC):
                self._add_zip(content)
            elif _is_tar(head):
                self._add_tar(content)
            else:
                self.files[Path(self.name).name] = content
        except (*_CORRUPTION, tarfile.TarError) as error:
            self._report_damage(self.name, error)

    def _add_tar(self, content: Extent) -> None:
        with content.open() as file, tarfile.open(fileobj=file, mode="r:", tarinfo=_BoundedHeader) as archive:
            for member in archive:
                member.pax_headers = {}  # the archive retains every member
                if (name := self._admit(member.name)) is None or member.isdir():
                    continue
                if not member.isreg() or member.issparse():
                    self.gaps.add(_NOT_REGULAR, name)
                elif 0 <= member.size <= content.size - member.offset_data:
                    self.files[name] = content.slice(member.offset_data, member.offset_data + member.size)
                else:
                    raise tarfile.ReadError(f"it ends inside {name}")
            file.seek(archive.offset)
            if file.read(tarfile.BLOCKSIZE) != bytes(tarfile.BLOCKSIZE):
                raise tarfile.ReadError("no end-of-archive marker")

    def _add_zip(self, content: Extent) -> None:
        with content.open() as file:  # ZipFile loads all entries before they can be counted
            self._check_entries(sum(chunk.count(_ZIP_ENTRY_MAGIC) for chunk in read_chunks(file)))
            if not zipfile.is_zipfile(file):
                raise BundleError(
                    f"{self.name}: the zip archive is truncated (no central directory); download it again"
                )
        spool = Spool()
        with content.open() as file, zipfile.ZipFile(file) as archive:
            for member in archive.infolist():
                if (name := self._admit(member.filename)) is None or member.filename.endswith("/"):
                    continue
                if stat.S_ISLNK(member.external_attr >> 16):
                    self.gaps.add(_NOT_REGULAR, name)
                    continue
                try:
                    # ZipFile does not bound the output of the other methods.
                    if member.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
                        raise ValueError("unsupported compression method")
                    with archive.open(member) as packed:
                        self.files[name] = spool.append(self._limit(read_chunks(packed)))
                except _CORRUPTION as error:
                    self._report_damage(name, error)

    def _admit(self, path: str) -> str | None:
        """Count an entry and return its normalised path, or None to skip it."""
        self._entries += 1
        self._check_entries(self._entries)
        path = path.encode("utf-8", "replace").decode().replace("\\", "/")
        if len(path) > _MAX_PATH_LENGTH or path.count("/") > _MAX_PATH_DEPTH or _UNSAFE_PATH.search(path):
            self.gaps.add("the path is too long, too deep or leads out of the dump", path)
            return None
        parts = [part for part in path.split("/") if part not in ("", ".")]
        is_metadata = any(part == ".git" or part.startswith("._") for part in parts)  # macOS adds ._NAME files
        return None if is_metadata else "/".join(parts)

    def _check_entries(self, count: int) -> None:
        if count > self.limits.entries:
            raise BundleError(f"{self.name}: more than {self.limits.entries:,} entries; {_NEXT_STEP}")

    def _limit(self, chunks: Iterable[bytes]) -> Iterator[bytes]:
        for chunk in chunks:
            self._remaining_bytes -= len(chunk)
            if self._remaining_bytes < 0:
                raise BundleError(
                    f"{self.name}: unpacks to more than {self.limits.unpacked_bytes // _MIB:,} MiB or "
                    f"{self.limits.expansion} times its size; {_NEXT_STEP}"
                )
            yield chunk

    def _salvage(self, name: str, file: gzip.GzipFile) -> Iterator[bytes]:
        """Yield decompressed content up to the first error, since downloads are often truncated."""
        try:
            while chunk := file.read1(CHUNK_BYTES):
                yield chunk
        except _CORRUPTION as error:
            self._report_damage(name, error)

    def _report_damage(self, name: str, error: Exception) -> None:
        self.is_damaged = True
        self.gaps.add(f"not read completely: {error}", name)
