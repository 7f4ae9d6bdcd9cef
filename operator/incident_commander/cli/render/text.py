"""Display untrusted text safely on a terminal."""

from __future__ import annotations

from rich.text import Text

from incident_commander.history.words.text import clock, duration, folded, moment, safe, safe_lines, when

__all__ = ["clock", "duration", "folded", "moment", "safe", "safe_lines", "styled", "when"]


def styled(value: object, style: str = "", limit: int = 2000) -> Text:
    """Return sanitised, styled text that is never parsed as markup."""
    return Text(safe(value, limit), style=style)
