"""Find the lines that belong to a multi-line message. Pure."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from datetime import datetime, timedelta

from incident_agents._investigation.scope import Line
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.errors import get_severity, is_error, is_success, reports_failure
from incident_commander._facts.logs.records import Records
from incident_commander._facts.logs.summary import Limits

_MAX_DETAIL_LINES = 10
_MAX_DETAIL_DELAY = timedelta(seconds=1)
_MAX_STATEMENT_LENGTH = 8000
_SQL_START = re.compile(
    r"\b(?:SELECT|INSERT INTO|UPDATE \S+(?: SET|$)|DELETE FROM|WITH \w+ AS|(?:CREATE|ALTER) (?:TABLE|INDEX))(?!\w)"
    r"|\b(?i:statement|query|sql): *$"
)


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


def join_statements(lines: Iterable[Line]) -> list[Line]:
    """Return one container's log with each multi-line SQL statement on the line that opens it."""
    joined, is_open = list[Line](), False
    for line in lines:
        if is_open and _continues_statement(joined[-1], line):
            joined[-1] = replace(joined[-1], text=f"{joined[-1].text.rstrip()} {line.text.strip()}")
        else:
            joined.append(line)
            is_open = bool(_SQL_START.search(line.text))
        is_open = is_open and not line.text.rstrip().endswith(";")
    return joined


def _continues_statement(statement: Line, line: Line) -> bool:
    """Return True for text that was written with the statement, and is no record or error of its own."""
    is_late = bool(line.at and statement.at and line.at - statement.at > _MAX_DETAIL_DELAY)
    if is_late or len(statement.text) > _MAX_STATEMENT_LENGTH:
        return False
    text = line.text
    return text[0].isspace() or (is_error(text) is None and not is_success(text) and not reports_failure(text))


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
