"""Sanitise log text for display by removing escape sequences and control characters and truncating lines."""

import re

from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.redaction.structured import MAX_RECORD_LENGTH, shorten_json_record

MAX_LINE = 2000
"""Characters kept of one line."""
_MAX_END_LENGTH = 200
_FAILURE = re.compile(r"err|fail|fatal|panic|exception|crit|^[ef]\d{4} ")
"""Only such lines keep their end: redacting every long line of a verbose log would be slow."""
_REDACTOR = Redactor()

_ESCAPES = re.compile(
    r"\x1b\[[0-?]*[ -/]*[@-~]"  # CSI: colours, cursor
    r"|\x1b\][^\x07\x1b]{0,4096}(?:\x07|\x1b\\)?"  # OSC: titles, links
    r"|\x1b[PX^_][^\x1b]{0,4096}(?:\x1b\\)?"  # DCS, SOS, PM, APC
    r"|\x1b[ -/]*[0-~]"
)
_SPACE = re.compile(r"[\t\n\r\x0b\x0c\x85]+")
_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f\u200b-\u200f\u2028-\u202e\u2066-\u2069\ufeff\ud800-\udfff]")


def clean_line(line: str) -> str:
    """Strip terminal escapes, control and bidirectional characters, and truncate to ``MAX_LINE``.

    A longer JSON record loses its non-message fields first and remains valid JSON. An error keeps its last words,
    where the innermost cause is, unless it exceeds four times the limit.
    """
    if MAX_LINE < len(line) <= MAX_RECORD_LENGTH and (short := shorten_json_record(line, MAX_LINE)) is not None:
        line = short
    text = line[: 4 * MAX_LINE]
    if not text.isprintable():  # the patterns only match unprintable text
        text = _CONTROL.sub("", _SPACE.sub(" ", _ESCAPES.sub("", text)))
    text = text.strip()
    if len(text) <= MAX_LINE:
        return text
    is_complete = len(line) <= 4 * MAX_LINE and not text.endswith("…")
    end = _extract_end(text) if is_complete and _FAILURE.search(text.lower()) else ""
    return f"{text[: MAX_LINE - 1 - len(end)]}…{end}"


def _extract_end(text: str) -> str:
    """Return a line's last words. They are redacted first, because the cut may remove the name of a secret."""
    _, space, end = _REDACTOR.text(text)[-_MAX_END_LENGTH:].partition(" ")
    return space + end


def clean_lines(text: str, limit: int) -> tuple[str, ...]:
    """Return the last ``limit`` non-empty lines, sanitised."""
    return tuple(line for _, line in numbered_lines(text, limit))


def numbered_lines(text: str, limit: int) -> list[tuple[int, str]]:
    """Return the last ``limit`` non-empty lines, sanitised, with their 1-based line numbers."""
    lines = text.split("\n")
    first = max(0, len(lines) - 4 * limit)
    cleaned = ((number, clean_line(line)) for number, line in enumerate(lines[first:], first + 1))
    return [(number, line) for number, line in cleaned if line][-limit:]
