"""Git objects by ID: a blob cache, and the blobs and trees of a repository archive.

``.gitattributes`` can omit or rewrite files in an archive. Objects are therefore identified by their hash, never by
their path, so that an altered object is simply not found.
"""

import gzip
import hashlib
import io
import tarfile
import zlib
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress

from incident_commander._core.ports.forge import MAX_CHECKOUT_BYTES, compute_blob_id

DIRECTORY = "040000"
MAX_ENTRIES = 100_000
_MAX_UNPACKED_BYTES = 256 * 2**20
_MAX_SPARE_BYTES = 8 * 2**20
_MAX_SPARE_FILE_BYTES = 2**17
_MAX_PATH_LENGTH = 512
_ENTRY_OVERHEAD_BYTES = 200

Entries = dict[str, tuple[str, str]]
"""A directory: the mode and object ID of each name."""


class BlobCache:
    """Evicts the least recently used blobs above ``MAX_CHECKOUT_BYTES``."""

    def __init__(self) -> None:
        self._blobs: dict[str, bytes] = {}
        self._size = 0

    def get(self, blob: str) -> bytes | None:
        """Return a blob's content, or None."""
        if blob in self._blobs:
            self._blobs[blob] = self._blobs.pop(blob)
        return self._blobs.get(blob)

    def update(self, blobs: Mapping[str, bytes]) -> None:
        """Store blobs by their IDs."""
        for blob, content in blobs.items():
            if self.get(blob) is None:
                self._blobs[blob] = content
                self._size += len(content) + _ENTRY_OVERHEAD_BYTES
        while self._size > MAX_CHECKOUT_BYTES:
            self._size -= len(self._blobs.pop(next(iter(self._blobs)))) + _ENTRY_OVERHEAD_BYTES


def unpack_archive(archive: bytes, wanted: Collection[str]) -> tuple[dict[str, bytes], dict[str, Entries]]:
    """Return the wanted blobs, some other small ones, and the trees. Of a truncated archive, return the first part."""
    blobs: dict[str, bytes] = {}
    files: Entries = {}
    wanted_bytes = spare_bytes = 0
    with suppress(tarfile.TarError, OSError, EOFError, ValueError, zlib.error):
        for path, mode, content in _iter_files(archive):
            files[path] = mode, (blob := compute_blob_id(content))
            if blob in blobs:
                continue
            if blob in wanted and wanted_bytes <= MAX_CHECKOUT_BYTES:
                blobs[blob], wanted_bytes = content, wanted_bytes + len(content)
            elif len(content) <= _MAX_SPARE_FILE_BYTES and spare_bytes < _MAX_SPARE_BYTES:
                blobs[blob], spare_bytes = content, spare_bytes + len(content)
    return blobs, build_trees(files)


def build_trees(files: Entries) -> dict[str, Entries]:
    """Return the trees that git would store for files with these paths, by ID."""
    directories: dict[str, Entries] = {"": {}}
    for path, entry in files.items():
        parent = directory = path.rpartition("/")[0]
        while parent not in directories:
            directories[parent], parent = {}, parent.rpartition("/")[0]
        directories[directory][path.rpartition("/")[2]] = entry
        if len(directories) > MAX_ENTRIES:
            return {}
    trees = {}
    for path in sorted(directories, key=len, reverse=True):
        trees[tree := _compute_tree_id(directories[path])] = directories[path]
        if path:
            parent, _, name = path.rpartition("/")
            directories[parent][name] = DIRECTORY, tree
    return trees


def _compute_tree_id(entries: Entries) -> str:
    names = sorted(entries, key=lambda name: f"{name}/" if entries[name][0] == DIRECTORY else name)
    content = b"".join(
        f"{entries[name][0].lstrip('0')} {name}\0".encode(errors="replace") + bytes.fromhex(entries[name][1])
        for name in names
    )
    return hashlib.sha1(b"tree %d\0%b" % (len(content), content), usedforsecurity=False).hexdigest()


def _iter_files(archive: bytes) -> Iterator[tuple[str, str, bytes]]:
    """Yield each file's path below the archive's top directory, git mode and content."""
    with gzip.GzipFile(fileobj=io.BytesIO(archive)) as stream, tarfile.open(fileobj=stream, mode="r|") as tar:
        for _ in range(MAX_ENTRIES):
            member = tar.next()
            if member is None or member.offset_data + member.size > _MAX_UNPACKED_BYTES:
                return
            path = member.name.partition("/")[2]
            if len(path) > _MAX_PATH_LENGTH or member.size > MAX_CHECKOUT_BYTES:
                continue
            if member.issym():
                yield path, "120000", member.linkname.encode()
            elif member.isfile() and (file := tar.extractfile(member)):
                yield path, "100755" if member.mode & 0o100 else "100644", file.read()
