"""The reference of the cause table."""

from generators.reference.decision_tables import format_facts, format_rows
from incident_commander._core.tables.cause.facts import CauseFacts
from incident_commander._core.tables.cause.table import CAUSE_TABLE

_PAGE = """\
# Cause table

<!-- Made by `make generate` from operator/incident_commander/_core/tables/cause/; change that. -->

The engine first establishes [the failure](diagnosis.md#symptoms). It then reduces each analyser's finding, and each
change that the [attribution table](attribution.md) suspects, to the [facts](#facts) below. **The first row that
matches decides.** The result is stored in `status.hypotheses[].explanation`.

| Decision | Result |
|---|---|
| Confirmed | It is reported as the cause. That does not make its fix automatic. |
| Suspected | It is reported as a possible cause, with a read-only command that shows its evidence. |
| Remark | It is listed below the cause, and gets no plan. |
| Refuted | It is reported as disproved, and its revert is not offered again for this failure. |

If no finding is confirmed or suspected, the cause is not identified.

| When | Decision | Reason |
|---|---|---|
{rows}

## Facts

{facts}"""


def page() -> str:
    """Render the page."""
    return _PAGE.format(rows=format_rows(CAUSE_TABLE), facts=format_facts(CauseFacts))
