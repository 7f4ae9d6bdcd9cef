"""The reference of the page table."""

from generators.reference.decision_tables import format_conditions, format_facts
from incident_commander._core.tables.page.facts import PageFacts
from incident_commander._core.tables.page.table import PAGE_TABLE
from incident_commander.api.attention import AttentionState

_DECISIONS = {
    AttentionState.NEEDED: "page",
    AttentionState.NOT_YET: "no new page",
    AttentionState.ACKNOWLEDGED: "acknowledge",
    AttentionState.ENDED: "resolve",
}
_PAGE = """\
# Page table

<!-- Made by `make generate` from operator/incident_commander/_core/tables/page/; change that. -->

One table decides whether an Incident needs a person. The operator reduces the Incident to the [facts](#facts) below,
and **the first row that matches decides**. [Routing](paging.md) then chooses the destinations, and may defer a message.
For the short version, see the [rules and examples](paging.md#when-an-incident-pages).

| When | Decision | Code | Reason |
|---|---|---|---|
{rows}

`status.attention` holds the row's code in `reason`, the deadline in `dueAt`, and the decision in `state`: `Needed`,
`NotYet`, `Acknowledged` or `Ended`. "No new page" leaves an open page as it is, as it does during verification.

A page for an outage has the event `Escalated` and the timeline reason `FixOverdue`. The Incident keeps its phase,
and the fix is applied when its wait ends. Claim the Incident if you want to stop that.

## When the deadline falls

The latest time that applies is the deadline.

| Situation | Deadline |
|---|---|
| No fix is in effect | Four minutes after the first alert, or three after an alert of the [detector](../detection.md) |
| The alert arrived late, the failure is new, or a fix failed | Two minutes after that |
| The Incident waited for a [slow start](detection.md#stalled-starts) | 75 seconds after that wait's last diagnosis |
| A user approved or merged the fix | Four minutes after that |
| The Incident waits for another | 20 seconds later than otherwise, so that the other pages first |
| A request is about a forecast | 15 minutes before the failure, but not before the Incident is five minutes old |
| The Incident is snoozed | The end of the snooze |

A harmful fix has its deadline ten seconds into its undo. Pods that fail after an applied fix have theirs after four
minutes of alerts. A Critical alert that begins after the fix has its own deadline four minutes later, whatever it
measures. It does not page while its series improves, as when a queue drains. A snooze delays all of these.

## Facts

{facts}"""


def page() -> str:
    """Render the page."""
    rows = (
        f"| {format_conditions(row)} | {_DECISIONS[row.decision]} | `{row.rule.reason}` | {row.rule.sentence} |"
        for row in PAGE_TABLE
    )
    return _PAGE.format(rows="\n".join(rows), facts=format_facts(PageFacts))
