"""Display untrusted text safely on a terminal."""

from __future__ import annotations

from rich.text import Text

from incident_commander.history.words.text import (
    format_age,
    format_datetime,
    format_time_of_day,
    format_time_on_day,
    to_printable,
    to_printable_lines,
    wrap_text,
)

__all__ = [
    "format_age",
    "format_datetime",
    "format_time_of_day",
    "format_time_on_day",
    "styled",
    "to_printable",
    "to_printable_lines",
    "wrap_text",
]


def styled(value: object, style: str = "", limit: int = 2000) -> Text:
    """Return sanitised, styled text that is never parsed as markup."""
    return Text(to_printable(value, limit), style=style)
