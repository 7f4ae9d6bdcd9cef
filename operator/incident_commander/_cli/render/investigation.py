"""Terminal output of an investigation."""

from rich.table import Table
from rich.text import Text

from incident_commander._facts.redaction.lines import clean_line
from incident_commander._reporting.formatting.investigation import describe_investigation
from incident_commander.api.investigation import Investigation

_STYLES = {"": "dim", "Interpretation": "italic", "Disagreement": "yellow"}


def render_investigation(investigation: Investigation) -> Table:
    """Render the evidence and the model's interpretation beside the engine's verdict."""
    table = Table.grid(padding=(0, 2))
    table.add_column(style="bold", no_wrap=True)
    table.add_column(overflow="fold")
    for label, text in [("Question", investigation.question), *describe_investigation(investigation)]:
        table.add_row(label, Text(clean_line(text), style=_STYLES.get(label, "")))
    return table
