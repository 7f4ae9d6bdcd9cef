"""A section of the page, and the formats of its values."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta

from generators.reference.markdown import cell


@dataclass(frozen=True, slots=True)
class Section:
    """One topic: a heading, an introduction and a table."""

    title: str
    introduction: str
    rows: Sequence[Sequence[object]]
    columns: Sequence[str] = ("Threshold", "Value")

    def render(self) -> str:
        """Return the section as Markdown."""
        header, *rows = (f"| {' | '.join(map(_format_value, row))} |" for row in (self.columns, *self.rows))
        lines = (f"## {self.title}", "", self.introduction, "", header, "|---" * len(self.columns) + "|", *rows)
        return "\n".join(lines) + "\n"


def _format_value(value: object) -> str:
    """Format a duration or a count. Anything else must already have its unit."""
    if isinstance(value, timedelta):
        return duration(value)
    return f"{value:,}" if isinstance(value, int) else cell(str(value))


def duration(value: timedelta | float) -> str:
    """Format a time or a number of seconds in the largest unit that divides it."""
    seconds = value.total_seconds() if isinstance(value, timedelta) else value
    for unit, length in (("day", 86400), ("hour", 3600), ("minute", 60)):
        if seconds % length == 0:
            return f"{seconds / length:g} {unit}{'' if seconds == length else 's'}"
    return f"{seconds:g} s"


def percent(ratio: float) -> str:
    """Format a ratio as a percentage."""
    return f"{100 * ratio:g} %"


def size(size_bytes: int) -> str:
    """Format a size of at least 1 KiB in the largest binary unit."""
    unit, length = next((unit, 1024**n) for unit, n in (("GiB", 3), ("MiB", 2), ("KiB", 1)) if size_bytes >= 1024**n)
    return f"{size_bytes / length:g} {unit}"
