"""The guards reference: each guard's check and refusal reasons."""

from generators.reference.markdown import cell, prose
from generators.reference.refusals import refusals
from incident_commander._fixes.guards.chain import CHAIN

_PACKAGE = "incident_commander._fixes.guards"
_HEAD = """\
# Guards

<!-- Made by `make generate` from operator/incident_commander/_fixes/guards; change that. -->

A guard is a safety check that can block a fix. Use this page to find out why a plan was refused or is waiting;
[troubleshooting](reasons.md#guards) explains the refusal reasons.

The executor, the component that applies changes, evaluates the guards in this order immediately before each write.
All must pass. Results appear in the Incident's `status.execution.guards`, except passes without a message. The agents
evaluate the same guards before they propose a plan and before they vote on it.

- A *plan* is a proposed fix. Each of its *steps* writes one object, the *target*. An *attempt* is one run of a plan.
- The *policy* is the [RemediationPolicy](remediationpolicies.md) that applies. The `spec` fields below are the
  policy's, except `spec.claim` and `spec.approval`, which are the Incident's.
- A *dependant* is a workload that uses an object that the plan changes. It is part of the plan's
  [blast radius](blast-radius.md).
- A *temporary* reason defers the plan until the condition clears.

| guard | check | refusal reasons |
|---|---|---|
"""


def page() -> str:
    """Render the page."""
    rows = []
    for name, guard in CHAIN:
        reasons = [
            f"`{refusal.reason}`{' (*temporary*)' if refusal.passes else ''}" for refusal in refusals([guard], _PACKAGE)
        ]
        rows.append(f"| `{name}` | {cell(prose(guard.__doc__))} | {', '.join(reasons)} |\n")
    return "".join([_HEAD, *rows])
