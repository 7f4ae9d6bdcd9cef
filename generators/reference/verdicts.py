"""The reference of the verdict and undo tables."""

from generators.reference.decision_tables import format_facts, format_rows
from incident_commander._core.tables.verdict.facts import OutageState, UndoState
from incident_commander._core.tables.verdict.table import VERDICT_TABLE
from incident_commander._core.tables.verdict.undo import UNDO_TABLE

_PAGE = """\
# Verdict and undo tables

<!-- Made by `make generate` from operator/incident_commander/_core/tables/verdict/; change that. -->

Two tables decide whether a fix passes, stays or is undone. They apply to Runbooks, reverts and proposed fixes alike.
At each poll, the operator reduces [its checks](verification.md) to the [facts](#facts) below, and **the first row that
matches decides**. For the short version, see the [rules and examples](verification.md#rules-that-decide-most-cases).
`kubectl incident revert` reports the same verdict, but never undoes its own write.

## Verdict

| When | Decision | Reason |
|---|---|---|
{verdicts}

After *fail*, the undo table decides whether the fix stays. After *diagnose again*, this table is read again with the
new Follow-up. A pass is `Remediated`, or `NoHarm` if nothing was failing. A fix that is kept is `Inconclusive`, or
`Escalated` if a failure is recorded, and a FixProposal is then `Unverified`. Its page gives the undo command.
An Incident that closes sends an ordinary notification instead.

## Undo

This table is read after a fix fails, and when its author withdraws it. The executor evaluates it again on live objects
just before it writes. A user's `kubectl incident undo` is not subject to it, except with `--partial`.

| When | Decision | Reason |
|---|---|---|
{undos}

An undo [usually pages too](undo.md#after-an-undo), unless the Incident has another plan to try.

## Facts

{facts}"""


def page() -> str:
    """Render the page."""
    facts = format_facts(OutageState, UndoState)
    return _PAGE.format(verdicts=format_rows(VERDICT_TABLE), undos=format_rows(UNDO_TABLE), facts=facts)
