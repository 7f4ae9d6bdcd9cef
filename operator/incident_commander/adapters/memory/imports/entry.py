"""What all formats share: times, texts within their bounds, and names of alerts."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from datetime import UTC, datetime
from typing import Any

from incident_commander.api.pattern import MOST_NAMES
from incident_commander.evidence.redaction.redactor import Redactor

_SHORT, _LONG = 256, 1024
_REDACTOR = Redactor()
_ALERT = re.compile(r"\b(?:[A-Z][a-z0-9]+|[A-Z]{2,}(?=[A-Z][a-z])){2,}[A-Z]*\b")
"""As Prometheus' rules name them: ``KubePodCrashLooping``."""
_TIME = re.compile(r"\b(\d{4})[-/.](\d\d)[-/.](\d\d)(?:[T ]+(\d\d:\d\d(?::\d\d)?)(?:\.\d+)? ?(Z|UTC|[+-]\d\d:?\d\d)?)?")
_DOTTED = re.compile(r"(?<![\d.])(\d{1,2})\. ?(\d{1,2})\. ?(\d{4})\b")
"""Day, month, year: with dots nobody writes the month first."""
_SLASHED = re.compile(r"(?<![\w/.-])(\d{1,2})([/-])(\d{1,2})\2(\d{4})(?![\d/])")
"""Either the day or the month comes first."""
_MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"]
_NAMED = re.compile(
    rf"\b(?:(?P<day>\d{{1,2}})(?:st|nd|rd|th)? )?(?P<month>{'|'.join(_MONTHS)})[a-z]*\.?,? "
    r"(?:(?P<after>\d{1,2})(?:st|nd|rd|th)?,? )?(?P<year>\d{4})\b",
    re.IGNORECASE,
)


class Unusable(Exception):
    """An entry that cannot be remembered. The message says why, and what to do."""


def short(value: Any) -> str:
    """Text on one line, without secrets, as long as a name or a sentence may be."""
    return _text(value, _SHORT)


def long(value: Any) -> str:
    """The same, as long as a paragraph may be."""
    return _text(value, _LONG)


def _text(value: Any, most: int) -> str:
    if not isinstance(value, str | int | float) or isinstance(value, bool):
        return ""
    # Cut first, so that a megabyte is not searched for secrets; then again, for what hides one may be longer.
    return _REDACTOR.text(" ".join(str(value)[: 4 * most].split()))[:most]


def alerts_in(*texts: str) -> list[str]:
    """Names of alerts that stand in a title."""
    return list(dict.fromkeys(name for text in texts for name in _ALERT.findall(text)))[:MOST_NAMES]


def link(value: Any) -> list[str]:
    """An address that a person may open; anything else is none."""
    found = value if isinstance(value, str) else ""
    good = re.fullmatch(r"https?://[^\s<>\"]+", found) is not None and len(found) <= _SHORT
    return [found] if good else []


def time_in(texts: Iterable[Any]) -> datetime | None:
    """The first date in the first text that has one; of no zone, it is UTC."""
    return next((found for text in texts for found in find_times(str(text or ""))), None)


def find_times(text: str) -> list[datetime]:
    """Return the unambiguous dates of the text, in order of appearance."""
    return [time for _, time in sorted(_locate_times(text))]


def find_ambiguous_date(text: str) -> str:
    """Return the first date such as 01/02/2026, whose day and month could be swapped, or an empty string."""
    return next((match[0] for match in _SLASHED.finditer(text) if len(_readings(match)) > 1), "")


def _readings(match: re.Match[str]) -> set[datetime]:
    readings = set()
    for month, day in ((match[1], match[3]), (match[3], match[1])):
        with suppress(ValueError):
            readings.add(datetime(int(match[4]), int(month), int(day), tzinfo=UTC))
    return readings


def _locate_times(text: str) -> Iterator[tuple[int, datetime]]:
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
