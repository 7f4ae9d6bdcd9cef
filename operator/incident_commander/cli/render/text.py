"""Display untrusted text safely on a terminal."""

from __future__ import annotations

from rich.text import Text

from incident_commander.history.words.text import clock, duration, moment, safe, safe_lines, when, wrap_text

__all__ = ["clock", "duration", "moment", "safe", "safe_lines", "styled", "when", "wrap_text"]


def styled(value: object, style: str = "", limit: int = 2000) -> Text:
    """Return sanitised, styled text that is never parsed as markup."""
    return Text(safe(value, limit), style=style)
