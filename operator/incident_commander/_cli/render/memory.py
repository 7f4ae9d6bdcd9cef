"""Render ``memory stats``."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from rich.console import Console, ConsoleOptions, RenderResult
from rich.table import Table

from incident_commander._cli.render.text import styled
from incident_commander._facts.text.phrases import format_count
from incident_commander._reporting.history.statistics import HEADS, Standing, format_standings


@dataclass(frozen=True, slots=True)
class MemoryView:
    """History size, and Runbook and agent accuracy. ``sources`` counts incidents by source."""

    sources: Counter[str]
    oldest: datetime | None
    runbooks: Sequence[Standing]
    agents: Sequence[Standing]

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Render the incident counts, then the accuracy tables."""
        if self.oldest is None:
            yield styled("No incident history yet. A record is stored when an Incident finishes.")
            return
        by_source = ", ".join(f"{count} from {name}" for name, count in self.sources.most_common())
        yield styled(f"{format_count(self.sources.total(), 'incident')} since {self.oldest:%Y-%m-%d}: {by_source}.")
        yield from _build_tables(("Runbook", self.runbooks), ("Agent", self.agents))


def _build_tables(*named: tuple[str, Sequence[Standing]]) -> Iterator[Table]:
    for name, standings in named:
        if standings:
            table = Table(name, *HEADS, box=None, pad_edge=False, padding=(0, 2, 0, 0))
            for row in format_standings(standings):
                table.add_row(*map(styled, row))
            yield table
