"""Find the lines that belong to a multi-line message. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from datetime import datetime, timedelta

from incident_commander.evidence.logs import Level
from incident_commander.evidence.logs._errors import get_severity, is_error, is_success
from incident_commander.evidence.logs.records import Records
from incident_commander.evidence.logs.summary import Limits

_MAX_DETAIL_LINES = 10
_MAX_DETAIL_DELAY = timedelta(seconds=1)


def number_records(texts: Iterable[str]) -> list[int]:
    """Return, for each line of one container's log, the number of the line that opens its record."""
    records, numbers = Records(Limits()), list[int]()
    for number, text in enumerate(texts, 1):
        previous = records.opened
        opened = records.opened if records.add(text.encode(errors="replace")) else number
        if opened != previous:  # A Python traceback precedes the line that names its exception.
            numbers[opened - 1 :] = [opened] * (number - opened)
        numbers.append(opened)
    return numbers


def mark_fatal_details(lines: Iterable[tuple[datetime | None, str]]) -> Iterator[bool]:
    """Yield, for each line of one container's log, whether it is free text that directly follows a fatal line."""
    remaining = 0
    fatal_at: datetime | None = None
    for at, text in lines:
        is_late = bool(at and fatal_at and at - fatal_at > _MAX_DETAIL_DELAY)
        if remaining and not is_late and text.strip() and is_error(text) is None and not is_success(text):
            remaining -= 1
            yield True
        else:
            remaining, fatal_at = _MAX_DETAIL_LINES if get_severity(text) is Level.FATAL else 0, at
            yield False
