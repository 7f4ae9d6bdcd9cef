"""Recovery of table headings removed by ``tail`` or ``grep``."""

from __future__ import annotations

import re

_WIDE = r"(?: {2,}(?P<IP>\S+) {2,}(?P<NODE>\S+)(?: {2,}(?P<NOMINATED_NODE>\S+))?(?: {2,}(?P<READINESS_GATES>\S+))?)?"
_NAMESPACE = r"(?:(?P<NAMESPACE>[a-z0-9][a-z0-9-]*) {2,})?"
_ROWS = tuple(
    re.compile(_NAMESPACE + " {2,}".join(cells))
    for cells in (
        (
            r"(?P<LAST_SEEN>\d\w*|<unknown>)",
            "(?P<TYPE>Normal|Warning)",
            r"(?P<REASON>\w+)",
            r"(?P<OBJECT>[a-z]+/\S+)",
            r"(?P<MESSAGE>\S.*)",
        ),
        (
            "(?P<NAME>[a-z0-9][a-z0-9.-]*)",
            r"(?P<READY>\d+/\d+)",
            r"(?P<STATUS>[A-Z]\S*)",
            r"(?P<RESTARTS>\d+(?: \(\w+ ago\))?)",
            r"(?P<AGE>\d\w*)" + _WIDE,
        ),
    )
)
"""Event and pod rows, including the ``-A`` and ``-o wide`` formats."""
_GAP = 3


def infer_heading(line: str) -> str:
    """Return the heading for a table row, or an empty string if the line is not a known row."""
    row = next((match for pattern in _ROWS if (match := pattern.fullmatch(line.rstrip())) is not None), None)
    text = ""
    for name in row.groupdict() if row is not None else ():
        if row is not None and row[name] is not None:
            text += " " * max(_GAP if text else 0, row.start(name) - len(text)) + name.replace("_", " ")
    return text
