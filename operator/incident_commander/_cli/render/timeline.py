"""Render an Incident's timeline as a table."""

from collections.abc import Sequence
from datetime import datetime

from rich.console import RenderableType
from rich.table import Table
from rich.text import Text

from incident_commander._cli.render.text import styled
from incident_commander._facts.text.phrases import format_age, format_time_on_day
from incident_commander.api.incident import TimelineEntry


def render_timeline_view(
    entries: Sequence[TimelineEntry], started_at: datetime | None = None, *, limit: int = 1024
) -> RenderableType:
    """Render each entry's UTC time, offset from the start, actor and message.

    Entries on a different day from the start include the date. Messages are truncated to ``limit`` characters.
    """
    if not entries:
        return Text("Nothing is recorded yet.", style="dim")
    start = started_at or entries[0].at
    table = Table(box=None, padding=(0, 2, 0, 0), show_header=False)
    table.add_column(no_wrap=True, style="dim")
    table.add_column(no_wrap=True, justify="right")
    table.add_column(no_wrap=True, max_width=14, overflow="ellipsis")
    table.add_column(overflow="fold")
    for entry in entries:
        event = Text.assemble(
            styled(entry.reason, "bold"), "  " if entry.message else "", styled(entry.message, limit=limit)
        )
        offset = f"+{format_age(entry.at - start)}" if entry.at >= start else f"-{format_age(start - entry.at)}"
        table.add_row(format_time_on_day(entry.at, start), offset, styled(entry.actor), event)
    return table
