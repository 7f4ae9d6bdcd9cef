"""The reference of the attribution table."""

from generators.reference.decision_tables import format_facts, format_rows
from incident_commander._core.tables.attribution.facts import ChangeFacts
from incident_commander._core.tables.attribution.table import ATTRIBUTION_TABLE

_PAGE = """\
# Attribution table

<!-- Made by `make generate` from operator/incident_commander/_core/tables/attribution/; change that. -->

One table decides which [change](changes.md) is suspected of a failure. Diagnosis, release analysis and verification
each reduce a change to the [facts](#facts) below, and **the first row that matches decides**.

| Decision | Result |
|---|---|
| ignore | The change is not suspected. |
| list | It is shown below 50 % with its revert command, but gets no plan. |
| name | It is reported as the cause, although there is nothing to revert. |
| offer | Its revert is a plan that needs approval, or a command if the executor cannot make the write. |
| apply | Its revert may run automatically, if the policy and the [approval rules](approval-rules.md) allow that. |

| When | Decision | Reason |
|---|---|---|
{rows}

Of several suspects, the one that the failure points to comes first, then one at the onset, then one on the path, and
then one that is more than an addition. Equally suspect edits of one object are reverted together, and so are a
ConfigMap edit and the release that first loaded it. One setting that was applied to three or more workloads is one
change. A change that cannot affect existing requests, such as a new Role, a route for another host or a raised quota,
is never compared. Changes are compared for 24 hours, because some do no harm until the next pod is created.

## Facts

{facts}"""


def page() -> str:
    """Render the page."""
    facts = format_facts(ChangeFacts)
    return _PAGE.format(rows=format_rows(ATTRIBUTION_TABLE), facts=facts)
