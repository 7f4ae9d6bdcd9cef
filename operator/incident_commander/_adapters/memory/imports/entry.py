"""Parsing of dates, bounded text and alert names for all import formats."""

import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from datetime import UTC, datetime
from typing import Any

from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api.pattern import MAX_PATTERN_NAMES

_SHORT, _LONG = 256, 1024
_REDACTOR = Redactor()
_ALERT = compile_lazily(r"\b(?:[A-Z][a-z0-9]+|[A-Z]{2,}(?=[A-Z][a-z])){2,}[A-Z]*\b")
"""A Prometheus-style alert name such as ``KubePodCrashLooping``."""
_TIME = compile_lazily(
    r"\b(\d{4})[-/.](\d\d)[-/.](\d\d)(?:[T ]+(\d\d:\d\d(?::\d\d)?)(?:\.\d+)? ?(Z|UTC|[+-]\d\d:?\d\d)?)?"
)
_DOTTED = compile_lazily(r"(?<![\d.])(\d{1,2})\. ?(\d{1,2})\. ?(\d{4})\b")
"""Day, month, year. Dotted dates always start with the day."""
_SLASHED = compile_lazily(r"(?<![\w/.-])(\d{1,2})([/-])(\d{1,2})\2(\d{4})(?![\d/])")
"""Either the day or the month comes first."""
_MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"]
_NAMED = compile_lazily(
    rf"\b(?:(?P<day>\d{{1,2}})(?:st|nd|rd|th)? )?(?P<month>{'|'.join(_MONTHS)})[a-z]*\.?,? "
    r"(?:(?P<after>\d{1,2})(?:st|nd|rd|th)?,? )?(?P<year>\d{4})\b",
    re.IGNORECASE,
)


class Unusable(Exception):
    """An entry that cannot be imported. The message gives the reason and the fix."""


def to_short_line(value: Any) -> str:
    """Return the value as one redacted line of up to 256 characters."""
    return _sanitise(value, _SHORT)


def to_long_line(value: Any) -> str:
    """Return the value as one redacted line of up to 1,024 characters."""
    return _sanitise(value, _LONG)


def _sanitise(value: Any, max_length: int) -> str:
    if not isinstance(value, str | int | float) or isinstance(value, bool):
        return ""
    # Truncate first to bound the cost of redaction, and again because placeholders can lengthen the text.
    return _REDACTOR.text(" ".join(str(value)[: 4 * max_length].split()))[:max_length]


def list_alerts(*texts: str) -> list[str]:
    """Return the alert names mentioned in the texts."""
    return list(dict.fromkeys(name for text in texts for name in _ALERT.findall(text)))[:MAX_PATTERN_NAMES]


def link(value: Any) -> list[str]:
    """Return the value in a list if it is an HTTP(S) URL, otherwise an empty list."""
    url = value if isinstance(value, str) else ""
    valid = re.fullmatch(r"https?://[^\s<>\"]+", url) is not None and len(url) <= _SHORT
    return [url] if valid else []


def find_time(texts: Iterable[Any]) -> datetime | None:
    """Return the first date in the texts. The time zone defaults to UTC."""
    return next((time for text in texts for time in find_times(str(text or ""))), None)


def find_times(text: str) -> list[datetime]:
    """Return the unambiguous dates of the text, in order of appearance."""
    return [time for _, time in sorted(_locate_times(text))]


def find_ambiguous_date(text: str) -> str:
    """Return the first date such as 01/02/2026, whose day and month could be swapped, or an empty string."""
    return next((match[0] for match in _SLASHED.finditer(text) if len(_readings(match)) > 1), "")


def _readings(match: re.Match[str]) -> set[datetime]:
    """Return the valid month-first and day-first interpretations of a date such as 01/02/2026."""
    readings = set()
    for month, day in ((match[1], match[3]), (match[3], match[1])):
        with suppress(ValueError):
            readings.add(datetime(int(match[4]), int(month), int(day), tzinfo=UTC))
    return readings


def _locate_times(text: str) -> Iterator[tuple[int, datetime]]:
    """Yield the character offset and UTC time of each unambiguous date in the text, grouped by format."""
    for match in _TIME.finditer(text):
        year, month, day, clock, zone = match.groups()
        offset = "+00:00" if zone in (None, "Z", "UTC") else zone
        with suppress(ValueError, OverflowError):
            time = datetime.fromisoformat(f"{year}-{month}-{day}T{clock or '00:00'}{offset}")
            yield match.start(), time.astimezone(UTC)
    for match in _DOTTED.finditer(text):
        with suppress(ValueError):
            yield match.start(), datetime(int(match[3]), int(match[2]), int(match[1]), tzinfo=UTC)
    for match in _SLASHED.finditer(text):
        if len(readings := _readings(match)) == 1:
            yield match.start(), readings.pop()
    for match in _NAMED.finditer(text):
        if number := match["day"] or match["after"]:
            month_number = _MONTHS.index(match["month"][:3].lower()) + 1
            with suppress(ValueError):
                yield match.start(), datetime(int(match["year"]), month_number, int(number), tzinfo=UTC)
