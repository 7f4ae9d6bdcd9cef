"""Lossless compression of a cookie's JSON, so that an ID token with 200 group IDs fits. Pure.

zlib gains little on base64 or hexadecimal text. JWT payloads are therefore decoded first, and GUIDs follow the zlib
stream in binary. JSON escapes control characters, so two of them can mark the positions.
"""

import base64
import re
import zlib
from uuid import UUID

_PAYLOAD_MARK, _GUID_MARK = b"\x01", b"\x02"
_JWT_PAYLOAD = re.compile(rb"(?<=\.)eyJ[\w-](?:[\w-]{4})*(?:[\w-]{2,3})?(?=\.)")
_GUID = re.compile(rb"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")


def pack(json_text: bytes) -> bytes:
    """Compress JSON text."""
    text = _JWT_PAYLOAD.sub(_decode_payload, json_text)
    guids = b"".join(UUID(guid.decode()).bytes for guid in _GUID.findall(text))
    return zlib.compress(_GUID.sub(_GUID_MARK, text)) + guids


def unpack(packed: bytes) -> bytes:
    """Restore the JSON text from the result of ``pack`` or from plain zlib data."""
    stream = zlib.decompressobj()
    text, tail = stream.decompress(packed), stream.unused_data
    guids = (str(UUID(bytes=tail[start : start + 16])).encode() for start in range(0, len(tail), 16))
    parts = re.sub(_GUID_MARK, lambda _: next(guids), text).split(_PAYLOAD_MARK)
    return b"".join(_encode_payload(part) if index % 2 else part for index, part in enumerate(parts))


def _decode_payload(match: re.Match[bytes]) -> bytes:
    payload = base64.urlsafe_b64decode(match[0] + b"=" * (-len(match[0]) % 4))
    if _PAYLOAD_MARK in payload or _GUID_MARK in payload or _encode_payload(payload) != match[0]:
        return match[0]
    return _PAYLOAD_MARK + payload + _PAYLOAD_MARK


def _encode_payload(payload: bytes) -> bytes:
    return base64.urlsafe_b64encode(payload).rstrip(b"=")
