"""The reference of the resumption table."""

from generators.reference.decision_tables import format_facts, format_rows
from incident_commander._core.tables.resume.facts import ResumptionFacts
from incident_commander._core.tables.resume.table import RESUMPTION_TABLE

_PAGE = """\
# Resuming after a timeout

<!-- Made by `make generate` from operator/incident_commander/_core/tables/resume/; change that. -->

A lost node, a drain, an upgrade or an API server outage can keep one of the operator's own components from responding.
The Incident is then escalated and pages as usual, and it resumes if the component returns within an hour. To prevent
that, [claim the Incident](../deciding.md#claim-an-incident).

## Interruptions

`status.interruption` records the step that timed out and the Leases of the components that must return.

| Step | Timeout | Waits for |
|---|---|---|
| `Diagnosis` | No diagnosis arrived. | The diagnosis agent |
| `Planning` | No proposal arrived. | Either [proposer](consensus.md#proposer-rotation) |
| `Voting` | The last round expired, and the missing votes could have approved the plan. | Enough voters for a quorum |
| `Approval` | A user approved the plan, but the request expired before that was processed. | The coordinator |
| `Execution` | The executor did not start the plan, or found its certificate or approval expired. | The executor |
| `Verification` | All checks passed, but the diagnosis that confirms the fix did not arrive. | The diagnosis agent |

A resumed Incident gets a new diagnosis, plan and vote, and a new approval if it needs one. All guards apply. The
interrupted rounds and a plan that never started use up neither the limit of rounds nor `limits.maxAttempts`.
A resumed verification only repeats its checks.

The page stays open meanwhile. Another timeout sends no further notification, unless a fix or an approval request was
announced in between.

These Incidents do not resume:

- The executor stored its intent but no result, so the write may have happened.
- The Incident is about a forecast or was running a FixProposal. Propose that fix again.
- An earlier release escalated the Incident.

## Decision

The coordinator reduces an interrupted Incident to the [facts](#facts) below, and **the first row that matches
decides**. It adds the timeline entry `Resumed`, or `NotResumed` with the row's reason.

| When | Decision | Reason |
|---|---|---|
{rows}

## Facts

{facts}"""


def page() -> str:
    """Render the page."""
    return _PAGE.format(rows=format_rows(RESUMPTION_TABLE), facts=format_facts(ResumptionFacts))
