"""Bytes as text. As in ``json.loads``, they are UTF-8 or the UTF-16 that PowerShell and Excel write."""

import json


def decode_text(content: bytes) -> str:
    """Decode a file that a user wrote. Raises ``UnicodeError``, whose message never quotes the content."""
    try:
        return content.decode(json.detect_encoding(content))
    except UnicodeDecodeError as error:
        line = error.object[: error.start].decode(error.encoding, "replace").count("\n") + 1
        raise UnicodeError(f"line {line} is not {error.encoding.upper()} text; save the file as UTF-8") from None


def decode_output(content: bytes) -> str:
    """Decode the output of a tool. Invalid bytes become U+FFFD, so that the rest can still be read."""
    return content.decode(json.detect_encoding(content), "replace")


def decode_log(content: bytes) -> str:
    """Decode a log, which begins with null bytes if it was truncated while the process had it open."""
    return decode_output(content.lstrip(b"\0"))
