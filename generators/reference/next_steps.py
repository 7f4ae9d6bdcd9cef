"""The reference of the table of next steps."""

from generators.reference.decision_tables import format_conditions, format_facts
from incident_commander._core.tables.next_step.facts import Facts
from incident_commander._core.tables.next_step.table import NEXT_STEP_TABLE

_PAGE = """\
# Next steps

<!-- Made by `make generate` from operator/incident_commander/_core/tables/next_step/; change that. -->

One table chooses the step that [every output](../notifications.md#escalations) shows under `Next`. It reads the
[facts](#facts) below, and **the first row that matches decides**.

| When | Next step | Reason |
|---|---|---|
{rows}

## Facts

{facts}"""


def page() -> str:
    """Render the page."""
    rows = (
        f"| {format_conditions(row)} | {row.rule.name.lower().replace('_', ' ')} | {row.rule.value} |"
        for row in NEXT_STEP_TABLE
    )
    return _PAGE.format(rows="\n".join(rows), facts=format_facts(Facts))
