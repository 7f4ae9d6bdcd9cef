"""Sanitising of untrusted text, and formatting of times and counts.

Any client with write access to the cluster controls alert labels, log lines, image names and votes. Escape sequences in
them could clear the screen, forge a verdict or set the clipboard, and bidirectional overrides can reverse the meaning
of a diff.
"""

import re
import unicodedata
from collections.abc import Iterable
from datetime import UTC, datetime, timedelta

ASCII_FALLBACKS = {"→": ">", "…": "...", "·": "-", "✓": "+", "✗": "x"}
"""ASCII substitutes for characters that a terminal or font may lack."""
_UNSAFE_CATEGORIES = frozenset({"Cc", "Cf", "Cs", "Co", "Cn", "Zl", "Zp"})
"""Controls, format characters (bidirectional, zero width), surrogates, private and unassigned, line separators."""


def to_printable(value: object, limit: int = 2000) -> str:
    """Return one line of printable text, showing other characters as Python escapes.

    Text longer than ``limit`` is truncated and ends in ``…``.
    """
    text = str(value)
    cut = text[:limit]
    shown = "".join(_escape_char(char) for char in cut)
    return shown if len(text) <= limit else f"{shown}…"


def to_printable_lines(value: object, limit: int = 8000) -> list[str]:
    """Split text into lines and sanitise each with ``to_printable``."""
    return [to_printable(line, limit) for line in str(value)[:limit].split("\n")]


def wrap_text(text: str, width: int) -> list[str]:
    """Wrap text at ``width``. Paths and commands in backticks are never split, so that they can be pasted."""
    lines = [""]
    for word in _UNBREAKABLE.findall(text):
        line = f"{lines[-1]} {word}" if lines[-1] else word
        if lines[-1] and len(line) > width:
            lines.append(word)
        else:
            lines[-1] = line
    return lines


_UNBREAKABLE = re.compile(r"(?:`[^`]*`|[^ ])+")


def join_sentences(parts: Iterable[str]) -> str:
    """Join the non-empty parts as sentences. Names keep their case, and a final command gets no full stop."""
    sentences = [text for part in parts if (text := " ".join(part.split()).rstrip("."))]
    joined = ". ".join(s[0].upper() + s[1:] if re.match(r"[a-z']+ ", s) else s for s in sentences)
    return joined if not sentences or re.search(r": (kubectl|helm) [^.`]*$", sentences[-1]) else f"{joined}."


def shorten_clauses(text: str, limit: int) -> str:
    """Drop whole clauses from the end until the text fits. Only an overlong first clause ends in ``…``."""
    if len(text) <= limit:
        return text
    ends = [match.start() for match in re.finditer(r"[.;] ", text[:limit])]
    end = max((end for end in ends if text.count("`", 0, end) % 2 == 0), default=0)
    if end >= limit // 4:
        return f"{text[:end]}."
    words = text[: limit - 1].rsplit(" ", 1)[0].rstrip(",")
    return f"{words.rpartition('`')[0] if words.count('`') % 2 else words}…"  # Part of a command may do harm.


def format_time_of_day(value: datetime) -> str:
    """Format a UTC time of day, to the second."""
    return value.strftime("%H:%M:%SZ")


def format_time_on_day(value: datetime, day: datetime) -> str:
    """Format a UTC time of day, adding the date if it differs from that of ``day``."""
    return (
        format_time_of_day(value)
        if value.astimezone(UTC).date() == day.astimezone(UTC).date()
        else format_datetime(value)
    )


def format_datetime(value: datetime) -> str:
    """Format a UTC date and time, to the second."""
    return value.strftime("%Y-%m-%d %H:%M:%SZ")


def format_age(value: timedelta) -> str:
    """Format a duration like a kubectl age: ``0s``, ``45s``, ``4m12s``, ``3h05m``, ``2d4h``."""
    seconds = max(int(value.total_seconds()), 0)
    minutes, hours, days = seconds // 60, seconds // 3600, seconds // 86400
    if seconds < 60:
        return f"{seconds}s"
    if minutes < 60:
        return f"{minutes}m{seconds % 60:02d}s" if seconds % 60 else f"{minutes}m"
    if hours < 24:
        return f"{hours}h{minutes % 60:02d}m" if minutes % 60 else f"{hours}h"
    return f"{days}d{hours % 24}h" if hours % 24 else f"{days}d"


def format_duration(value: timedelta) -> str:
    """Format a duration for prose: ``45 s``, ``4 min 12 s``, ``3 h 5 min``, ``2 days 4 h``."""
    seconds = max(round(value.total_seconds()), 0)
    days, hours, minutes, rest = seconds // 86400, seconds // 3600 % 24, seconds // 60 % 60, seconds % 60
    parts = ((days, "day" if days == 1 else "days"), (hours, "h"), (minutes, "min"), (rest, "s"))
    first = next((index for index, (amount, _) in enumerate(parts) if amount), len(parts) - 1)
    return " ".join(
        f"{amount} {unit}" for amount, unit in parts[first : first + 2] if amount or first == len(parts) - 1
    )


def format_signed_duration(value: timedelta) -> str:
    """Format a duration that may be negative."""
    return f"{'-' if round(value.total_seconds()) < 0 else ''}{format_duration(abs(value))}"


def format_count(count: int, singular: str, plural: str = "") -> str:
    """Format a count with its noun: ``1 entry``, ``2 entries``."""
    return f"{count} {singular if count == 1 else plural or f'{singular}s'}"


def _escape_char(char: str) -> str:
    if unicodedata.category(char) not in _UNSAFE_CATEGORIES:
        return char
    code = ord(char)
    if char in "\n\t\r":
        return {"\n": "\\n", "\t": "\\t", "\r": "\\r"}[char]
    if code < 0x100:
        return f"\\x{code:02x}"
    return f"\\u{code:04x}" if code < 0x10000 else f"\\U{code:08x}"
