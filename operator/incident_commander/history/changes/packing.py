"""Compression of journal versions. Packs are untrusted input, so decompression is bounded."""

from __future__ import annotations

import json
import lzma
from collections.abc import Callable, Iterable, Iterator, Sequence

from incident_commander.evidence.versions import from_json, to_json
from incident_commander.ports import Version
from incident_commander.ports.change_history import ObjectName

MAX_VERSIONS_PER_PACK = 1000
"""Maximum number of versions in a pack. Similar objects compress best together."""
_MAX_UNPACKED_BYTES = 64 * 1024 * 1024
_FILTERS = [{"id": lzma.FILTER_LZMA2, "preset": 1, "dict_size": 4 * 1024 * 1024}]


Named = ObjectName


def match_all(_: Named) -> bool:
    """Match every object."""
    return True


def pack(versions: Sequence[Version]) -> bytes:
    """Compress versions as lines of tab-separated JSON: the object's name, then the version."""
    lines = "\n".join(
        f"{json.dumps(_get_name(version))}\t{json.dumps(to_json(version), sort_keys=True, separators=(',', ':'))}"
        for version in versions
    )
    return lzma.compress(lines.encode(), format=lzma.FORMAT_XZ, check=lzma.CHECK_CRC32, filters=_FILTERS)


def parse_version(payload: bytes) -> Version:
    """Parse the JSON of one version."""
    return from_json(json.loads(payload))


def unpack(
    packed: bytes, wanted: Callable[[Named], bool] = match_all, parse: Callable[[bytes], Version] = parse_version
) -> Iterator[Version]:
    """Yield the versions that match ``wanted``. Others are skipped unparsed, which is about 100 times faster.

    Raises ``ValueError`` for an invalid or oversized pack.
    """
    try:
        reader = lzma.LZMADecompressor(lzma.FORMAT_XZ, memlimit=2 * _MAX_UNPACKED_BYTES)
        lines = reader.decompress(packed, max_length=_MAX_UNPACKED_BYTES)
    except lzma.LZMAError as error:
        raise ValueError(f"invalid journal pack: {error}") from error
    if not reader.eof:
        raise ValueError(f"the journal pack is truncated or larger than {_MAX_UNPACKED_BYTES} bytes")
    for line in lines.splitlines():
        try:
            name, _, payload = line.partition(b"\t")
            identity = tuple(json.loads(name))
            if wanted(identity):
                version = parse(payload)
                if _get_name(version) != identity:
                    raise ValueError("a version is stored under the name of another object")
                yield version
        except (RecursionError, TypeError) as error:
            raise ValueError(f"invalid version: {error}") from error


def iter_packed_batches(versions: Sequence[Version]) -> Iterable[tuple[Sequence[Version], bytes]]:
    """Split versions into batches, and yield each batch with its compressed form."""
    for start in range(0, len(versions), MAX_VERSIONS_PER_PACK):
        part = versions[start : start + MAX_VERSIONS_PER_PACK]
        yield part, pack(part)


def _get_name(version: Version) -> Named:
    return version.kind.resource, version.namespace, version.name
