"""The reference of the hold table."""

from generators.reference.decision_tables import format_facts, format_rows
from incident_commander._core.tables.hold.facts import RelationState
from incident_commander._core.tables.hold.table import HOLD_TABLE

_PAGE = """\
# Hold table

<!-- Made by `make generate` from operator/incident_commander/_core/tables/hold/; change that. -->

One table decides what [related Incidents](cascades.md) do to each other. Before an Incident votes, asks for approval,
pages or closes, the coordinator reduces each of its links to the [facts](#facts) below, and **the first row that
matches decides**. With several links, the earliest row that does not proceed wins. See the
[examples](cascades.md#examples).

| When | Decision | Reason |
|---|---|---|
{rows}

| Decision | What the Incident shows |
|---|---|
| Name the fix | It closes as `SelfHealed` with the reason `FixedByOtherIncident`. |
| Share the fix | It stays in Planning with the reason `AwaitingSharedFix`. |
| Wait for the write | It stays in Voting, at most until the round's deadline. |
| Share the approval | It escalates as `ApprovalRequestedElsewhere`, with the command that approves the first request. |
| Wait for the root | It returns to Pending with the reason `EffectOfAnother`, and sets `status.cascade`. |
| Join the group | It stays in Planning with the reason `GroupedBySharedCause`, and closes on recovery. |
| Page for the group | It escalates with the reason `SharedCause`, and attempts no fix. |
| Offer the fix | Its plan needs approval, and gives the number of other failing workloads as a reason. |
| Wait for peers | It stays in Planning with the reason `CorrelatingFailures`. |
| Mention | Its page names the other Incident. |

An Incident that waits for a root, a group or a shared fix does not page while the other one
[covers it](page-table.md#cover).

## Facts

{facts}"""


def page() -> str:
    """Render the page."""
    facts = format_facts(RelationState)
    return _PAGE.format(rows=format_rows(HOLD_TABLE), facts=facts)
