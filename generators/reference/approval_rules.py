"""The approval rules reference."""

from __future__ import annotations

from incident_commander.planning._approval.table import RULES, WriteRule

_HEAD = """\
# Approval rules

<!-- Made by `make generate` from operator/incident_commander/planning/_approval/table.py; change that. -->

Even in mode Auto, a plan waits for approval if one of these rules applies. The approval request and
`status.plan.approvalReason` give the reasons. [Rollbacks and reverts](../rollbacks.md) explains the common cases.

Every voting agent evaluates all rules. The executor repeats those that need only the objects, immediately before each
write. A setting waives a rule only if every matching [RemediationPolicy](remediationpolicies.md) has it in its `spec`.

| Rule | Applies when | Waived by | Repeated by the `approval` guard |
|---|---|---|---|
"""
_TAIL = """
Three more reasons come from earlier decisions and from the vote, and no setting waives them:

- A user [rejected](../deciding.md) an earlier plan for the same target. The executor repeats this check.
- The plan rests on logs that only the diagnosis agent can read.
- An agent that reads logs did not approve the plan, and too few others can read logs to [overrule](consensus.md) it.
"""


def page() -> str:
    """Render the page."""
    rows = []
    for rule in RULES:
        waivers = " or ".join(f"`{waiver.setting}`" for waiver in rule.waivers)
        is_repeated = isinstance(rule, WriteRule)
        rows.append(f"| {rule.code} | {rule.description} | {waivers} | {'yes' if is_repeated else 'no'} |\n")
    return "".join([_HEAD, *rows, _TAIL])
