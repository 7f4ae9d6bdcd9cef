"""Find and decode base64, so that an encoded file is judged by its content."""

import re
from base64 import b64decode
from collections import deque
from collections.abc import Callable

from incident_commander._lazy_regex import compile_lazily

_DIGIT = "[A-Za-z0-9+/_-]"
_FULL_LINE = rf"{_DIGIT}{{40,}}+"
_START = rf"(?<!{_DIGIT})"
_LINE_BREAK = r"(?:\r?\n|\\n)[ \t]*+"
_LAST_LINE = rf"{_DIGIT}++={{0,2}}(?=\r?$|\\n|[\"'])"

ENCODED_RUN = compile_lazily(rf"{_START}{_FULL_LINE}={{0,2}}")
WRAPPED_RUN = compile_lazily(rf"{_START}(?:{_FULL_LINE}{_LINE_BREAK})+{_LAST_LINE}", re.MULTILINE)
"""Base64 that continues over several lines, as the ``base64`` and ``openssl`` commands write it."""

_FIRST_LINE = compile_lazily(rf"{_START}{_FULL_LINE}(?=\r?$)")
_NEXT_LINE = compile_lazily(rf"\s*+(?P<digits>{_DIGIT}++={{0,2}})[\"']?\s*")
_IGNORED = compile_lazily(r"\\n|[\s=]")
_TEXT = compile_lazily(rb"[\t\r\n -~]{24,}")
_WINDOW_LINES = 4


def decode_text(run: str) -> str:
    """Return the readable parts of a base64 run, which may have a prefix or be cut off."""
    digits = _IGNORED.sub("", run)
    aligned = (digits[offset:] for offset in range(4))
    decoded = (_decode_unpadded(part[: -1 if len(part) % 4 == 1 else None]) for part in aligned)
    return max((b"\n".join(_TEXT.findall(data)) for data in decoded), key=len).decode()


class WrappedRunScanner:
    """A line scanner for wrapped base64. It cannot read ahead, so it reports the lines from the secret onwards."""

    def __init__(self, has_secret: Callable[[str], bool]) -> None:
        self._has_secret = has_secret
        self._window: deque[str] = deque(maxlen=_WINDOW_LINES)
        self._is_secret = False

    def find_secret(self, line: str) -> tuple[int, int] | None:
        """Return the span of this line's base64 if it continues a run that has a secret."""
        match = _NEXT_LINE.fullmatch(line) if self._window else None
        if match is None:
            self._window.clear()
            self._is_secret = False
            if first := _FIRST_LINE.search(line):
                self._window.append(first[0])
            return None
        self._window.append(match["digits"])
        self._is_secret = self._is_secret or self._has_secret("".join(self._window))
        span = match.span("digits") if self._is_secret else None
        if not _FIRST_LINE.search(line):
            self._window.clear()
        return span


def _decode_unpadded(text: str) -> bytes:
    """Decode base64 in the standard or the URL-safe alphabet."""
    return b64decode(text.replace("-", "+").replace("_", "/"), padded=False)
