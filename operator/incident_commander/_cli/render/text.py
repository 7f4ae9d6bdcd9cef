"""Display untrusted text safely on a terminal."""

from dataclasses import dataclass

from rich.console import Console, ConsoleOptions, RenderResult
from rich.text import Text

from incident_commander._facts.text.phrases import (
    to_printable,
    wrap_text,
)

_LABEL_WIDTH = len("Problem  ")


@dataclass(frozen=True, slots=True)
class Statement:
    """A labelled part of a summary. Commands in backticks are never wrapped, so that they can be pasted."""

    label: str
    text: str
    style: str = "bold"

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Yield pre-wrapped lines that Rich must not wrap again. A command that does not fit loses its indent."""
        width = options.max_width - _LABEL_WIDTH
        for index, line in enumerate(wrap_text(to_printable(self.text), width)):
            label = "" if index and len(line) > width else ("" if index else self.label).ljust(_LABEL_WIDTH)
            yield Text.assemble((label, self.style), line, no_wrap=True, overflow="ignore")


def styled(value: object, style: str = "", limit: int = 2000) -> Text:
    """Return sanitised, styled text that is never parsed as markup."""
    return Text(to_printable(value, limit), style=style)
