"""Render entries of the change journal."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from itertools import chain, repeat

from rich.console import Console, ConsoleOptions, RenderResult
from rich.padding import Padding
from rich.text import Text

from incident_commander._cli.render.text import styled
from incident_commander._core.ports.change_history import Unavailable
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.text.phrases import format_age, format_time_on_day
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR

_MAX_FIELDS = 12
"""Fields shown per change; -o json has all."""


@dataclass(frozen=True, slots=True)
class ChangesView:
    """A list of changes, with one line per changed field."""

    edits: Sequence[ObjectChange]
    now: datetime
    cautions: Sequence[str] = ()
    """The evidence against reverting each change."""

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Render the changes in the given order."""
        width = max((len(format_time_on_day(edit.version.at, self.now)) for edit in self.edits), default=0)
        for edit, caution in zip(self.edits, chain(self.cautions, repeat("")), strict=False):
            ago = format_age(self.now - edit.version.at)
            yield Text.assemble(
                styled(f"{format_time_on_day(edit.version.at, self.now):{width}}  {ago:>6} ago  ", "dim"),
                styled(edit.ref, "bold"),
                styled(f"  {_describe_edit(edit)}"),
                styled(f"  ID {edit.id}", "dim"),
                overflow="fold" if console.is_terminal else "ignore",
                no_wrap=not console.is_terminal,
            )
            for line in _render_fields(edit):
                yield Padding(line, (0, 0, 0, 4))
            if caution:
                yield Padding(styled(f"Caution: {caution}", "yellow"), (0, 0, 0, 4))


def summarize_edit(edit: ObjectChange, *, is_suspect: bool = True, caution: str = "") -> str:
    """Summarise a change and its first two fields on one line. A suspect gets its revert command, after ``caution``."""
    differences = [str(difference) for difference in edit.differences]
    more = f", and {len(differences) - 2} more" if len(differences) > 2 else ""
    fields = edit.explain_missing_diff() or ", ".join(differences[:2]) + more
    summary = f"{edit.ref} {_describe_edit(edit)}{f': {fields}' if fields else ''}"
    is_suggested = is_suspect and edit.revert_command and edit.version.by != FIELD_MANAGER_EXECUTOR
    if is_suggested and caution:
        summary = f"{summary}. {caution.rstrip('.')}"
    return f"{summary}. To revert it: {edit.revert_command}" if is_suggested else summary


def _describe_edit(edit: ObjectChange) -> str:
    """Describe the change and the client that made it."""
    return edit.summary if edit.version.confirmed else f"{edit.summary} (unconfirmed: recorded by only one agent)"


def _render_fields(edit: ObjectChange) -> Iterator[Text]:
    if reason := edit.explain_missing_diff():
        yield styled(reason, "dim")
    if edit.obstacle and edit.unavailable not in (None, Unavailable.UNCONFIRMED, Unavailable.SECRET):
        yield styled(f"cannot be reverted: {edit.obstacle}", "dim")
    differences = edit.differences if edit.change_type != "Restarted" else []
    for difference in differences[:_MAX_FIELDS]:
        yield styled(difference.format_excerpt())
    if len(differences) > _MAX_FIELDS:
        yield styled(f"and {len(differences) - _MAX_FIELDS} more fields; see -o json", "dim")
