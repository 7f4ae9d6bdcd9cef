"""The guards reference: each guard's check and refusal reasons."""

from __future__ import annotations

import sys

from generators.reference.markdown import cell, prose
from generators.reference.refusals import refusals
from incident_commander.guards.chain import CHAIN
from incident_commander.guards.guard import Guard

_PACKAGE = "incident_commander.guards"
_HEAD = """\
# Guards

<!-- Made by `make generate` from operator/incident_commander/guards; change that. -->

Every guard must pass immediately before each write. The executor evaluates them in this order and records results in
`status.execution.guards`, omitting plain passes. Agents evaluate the same guards before they propose a
plan and before they vote. See [troubleshooting](../troubleshooting.md#guards) for each reason. A
reason marked *temporary* clears with time, and the plan is deferred until then.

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
        rows.append(f"| `{name}` | {cell(_describe_guard(guard))} | {', '.join(reasons)} |\n")
    return "".join([_HEAD, *rows])


def _describe_guard(guard: Guard) -> str:
    """Join the guard's module and function docstrings."""
    return f"{prose(sys.modules[guard.__module__].__doc__)} {prose(guard.__doc__)}"
