"""Compression of journal versions. Packs are untrusted input, so decompression is bounded."""

import json
import lzma
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

import pydantic_core

from incident_commander._core.ports import Version
from incident_commander._core.ports.change_history import ObjectName
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.versions import from_json, to_json

MAX_VERSIONS_PER_PACK = 1000
"""Maximum number of versions in a pack. Similar objects compress best together."""
_MAX_PACK_BYTES = 128 * 1024
"""A pack must fit into a ConfigMap beside the versions that were carried over."""
_MAX_UNPACKED_BYTES = 64 * 1024 * 1024
_MIN_DICTIONARY_BYTES, _MAX_DICTIONARY_BYTES = 4096, 4 * 1024 * 1024
"""The compressor allocates about eight times its dictionary, which need not be larger than the text."""
_TIME = re.compile(rb'"at":"([-+.:0-9TZ]+)"')
"""Keys are sorted, so the first match precedes the content."""
_EMAIL_FIELDS = "emailFields"


def match_all(_: ObjectName) -> bool:
    """Match every object."""
    return True


def pack(versions: Sequence[Version]) -> bytes:
    """Compress versions as lines of tab-separated JSON: the object's name, then the version."""
    return pack_lines(map(format_line, versions))


def format_line(version: Version) -> bytes:
    """Serialise a version as one line of a pack."""
    emails = {_EMAIL_FIELDS: dict(version.email_fields)} if version.email_fields else {}
    payload = json.dumps(to_json(version) | emails, sort_keys=True, separators=(",", ":"))
    return f"{json.dumps(_get_name(version))}\t{payload}".encode()


def pack_lines(lines: Iterable[bytes]) -> bytes:
    """Compress serialised versions."""
    text = b"\n".join(lines)
    dictionary_bytes = min(max(len(text), _MIN_DICTIONARY_BYTES), _MAX_DICTIONARY_BYTES)
    filters = [{"id": lzma.FILTER_LZMA2, "preset": 1, "dict_size": dictionary_bytes}]
    return lzma.compress(text, format=lzma.FORMAT_XZ, check=lzma.CHECK_CRC32, filters=filters)


def parse_version(payload: bytes) -> Version:
    """Parse the JSON of one version."""
    version = from_json(written := json.loads(payload))
    emails = {path: text for path, text in fields.strings(written, _EMAIL_FIELDS).items() if path.startswith("/")}
    return replace(version, email_fields=emails) if emails else version


def erase_emails(packed: bytes) -> bytes:
    """Return a pack without its stored e-mail addresses. Raises ``ValueError`` for an invalid pack."""
    if not any(f'"{_EMAIL_FIELDS}":'.encode() in entry.payload for entry in iter_entries(packed)):
        return packed
    return pack([replace(version, email_fields={}) for version in unpack(packed)])


class Entry(NamedTuple):
    """A stored version that has not been parsed."""

    name: ObjectName
    payload: bytes

    @property
    def time(self) -> str:
        """The version's timestamp in a form that sorts chronologically, or an empty string."""
        return match[1].decode() if (match := _TIME.search(self.payload)) else ""

    def load(self, parse: Callable[[bytes], Version] = parse_version) -> Version:
        """Parse the version. Raises ``ValueError``."""
        try:
            version = parse(self.payload)
        except (RecursionError, TypeError) as error:
            raise ValueError(f"invalid version: {error}") from error
        if _get_name(version) != self.name:
            raise ValueError("a version is stored under the name of another object")
        return version


def unpack(
    packed: bytes, wanted: Callable[[ObjectName], bool] = match_all, parse: Callable[[bytes], Version] = parse_version
) -> Iterator[Version]:
    """Yield the versions that match ``wanted``. Others are skipped unparsed, which is about 100 times faster.

    Raises ``ValueError`` for an invalid or oversized pack.
    """
    return (entry.load(parse) for entry in iter_entries(packed) if wanted(entry.name))


def iter_entries(packed: bytes) -> Iterator[Entry]:
    """Yield a pack's unparsed versions. Raises ``ValueError`` for an invalid or oversized pack."""
    yield from map(parse_entry, decompress(packed).splitlines())


def decompress(packed: bytes, length: int | None = None) -> bytes:
    """Return a pack's text. Raises ``ValueError`` for an invalid or oversized pack.

    With ``length``, return only that many bytes and skip the checksum. Use it for a pack that was read whole before.
    """
    try:
        reader = lzma.LZMADecompressor(lzma.FORMAT_XZ, memlimit=2 * _MAX_UNPACKED_BYTES)
        text = reader.decompress(packed, max_length=_MAX_UNPACKED_BYTES if length is None else length)
    except lzma.LZMAError as error:
        raise ValueError(f"invalid journal pack: {error}") from error
    if length is None and not reader.eof:
        raise ValueError(f"the journal pack is truncated or larger than {_MAX_UNPACKED_BYTES} bytes")
    return text


def parse_entry(line: bytes) -> Entry:
    """Split a line of a pack. Raises ``ValueError`` if it does not begin with an object's name."""
    header, _, payload = line.rstrip(b"\r\n").partition(b"\t")
    match pydantic_core.from_json(header):
        case [str(resource), str() | None as namespace, str(name)]:
            return Entry((resource, namespace, name), payload)
    raise ValueError("invalid version: it has no object name")


def iter_packed_batches(versions: Sequence[Version]) -> Iterable[tuple[Sequence[Version], bytes]]:
    """Split versions into batches, and yield each batch with its compressed form."""
    for start in range(0, len(versions), MAX_VERSIONS_PER_PACK):
        part = versions[start : start + MAX_VERSIONS_PER_PACK]
        if len(packed := pack(part)) <= _MAX_PACK_BYTES or len(part) == 1:
            yield part, packed
        else:
            yield from iter_packed_batches(part[: len(part) // 2])
            yield from iter_packed_batches(part[len(part) // 2 :])


def _get_name(version: Version) -> ObjectName:
    return version.kind.resource, version.namespace, version.name
