"""Detection and decoding of the encodings that editors and shells write."""

import codecs
import errno
import io
import re
from pathlib import Path

_MAX_FILE_BYTES = 32 * 1024 * 1024
_BYTE_ORDER_MARKS = (
    (codecs.BOM_UTF8, "utf-8-sig"),
    (codecs.BOM_UTF32_LE, "utf-32"),
    (codecs.BOM_UTF32_BE, "utf-32"),
    (codecs.BOM_UTF16_LE, "utf-16"),
    (codecs.BOM_UTF16_BE, "utf-16"),
)
"""PowerShell's ``>`` writes UTF-16 with a byte order mark."""
MARK_BYTES = max(len(mark) for mark, _ in _BYTE_ORDER_MARKS)
_UNMARKED = ((re.compile(rb"[^\0]\0[^\0]\0"), "utf-16-le"), (re.compile(rb"\0[^\0]\0[^\0]"), "utf-16-be"))
"""Patterns for UTF-16 without a byte order mark, assuming that the text starts with ASCII."""


def decode_text(content: bytes) -> str:
    """Decode bytes in their detected encoding, replacing invalid sequences with U+FFFD."""
    return content.decode(detect_encoding(content[:MARK_BYTES]), "replace")


def read_text_file(path: Path) -> str:
    """Read a settings or credential file in its detected encoding. Raises ``OSError`` or ``UnicodeDecodeError``."""
    with path.open("rb") as file:
        content = file.read(_MAX_FILE_BYTES + 1)  # A device or a pipe reports no size and may never end.
    if len(content) > _MAX_FILE_BYTES:
        raise OSError(errno.EFBIG, f"the file has more than {_MAX_FILE_BYTES} bytes", str(path))
    return io.TextIOWrapper(io.BytesIO(content), detect_encoding(content[:MARK_BYTES])).read()


def is_utf8(start: bytes) -> bool:
    """Return True if a file with these first bytes is decoded as UTF-8."""
    return detect_encoding(start).startswith("utf-8")


def detect_encoding(start: bytes) -> str:
    """Detect a file's encoding from its first bytes."""
    marked = next((name for mark, name in _BYTE_ORDER_MARKS if start.startswith(mark)), None)
    return marked or next((name for pattern, name in _UNMARKED if pattern.match(start)), "utf-8")
