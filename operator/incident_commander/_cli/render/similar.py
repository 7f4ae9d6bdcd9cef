"""Render similar past Incidents."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from rich.console import Console, ConsoleOptions, RenderResult
from rich.padding import Padding
from rich.text import Text

from incident_commander._cli.render.incident import build_table
from incident_commander._cli.render.text import styled
from incident_commander._core.ports import Similar
from incident_commander._reporting.formatting.plans import Row
from incident_commander._reporting.formatting.seen_before import (
    describe_trial,
    format_pattern_name,
    format_pattern_start,
    summarise_successes,
)

_MAX_MATCHES = 10
"""Matches shown in the table; -o json has all."""


@dataclass(frozen=True, slots=True)
class SimilarView:
    """A summary of successful fixes, followed by each match and its attempted fixes."""

    matches: Sequence[Similar]

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Render the matches in the given order."""
        if record := summarise_successes(self.matches):
            yield styled(f"{record}.")
        for match in self.matches[:_MAX_MATCHES]:
            past = match.pattern
            yield Text.assemble(
                styled(f"{format_pattern_start(past)}  ", "dim"),
                styled(format_pattern_name(past), "bold"),
                styled(f"  {past.outcome}{f', from {past.source}' if past.source else ''}"),
                overflow="fold",
            )
            yield Padding(build_table([*_build_rows(match)]), (0, 0, 0, 2))
        if len(self.matches) > _MAX_MATCHES:
            yield styled(f"and {len(self.matches) - _MAX_MATCHES} more; see -o json", "dim")


def _build_rows(match: Similar) -> Iterator[Row]:
    past = match.pattern
    cause = past.cause_label
    summary = past.says if not past.title else ""
    if past.title:
        yield "Title", past.title
    if past.target:
        yield "Target", past.target
    if cause:
        yield "Cause", f"{summary} ({cause})" if summary else cause
    elif summary:
        yield "Summary", summary
    for index, trial in enumerate(past.tried):
        yield "" if index else "Tried", describe_trial(trial)
    if past.correction:
        yield "Correction", past.correction
    if past.reason:
        yield "User note", past.reason
    yield "In common", ", ".join(match.common) or f"similarity score {match.share:.2f} from the search service"
    for index, link in enumerate(past.links):
        yield "" if index else "Read more", link
