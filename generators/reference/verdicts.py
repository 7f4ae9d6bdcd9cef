"""The reference of the verdict and undo tables."""

from __future__ import annotations

import ast
import inspect
import re
from collections.abc import Iterator, Sequence
from enum import Flag
from itertools import pairwise
from typing import Any, get_type_hints

from generators.reference.markdown import cell, prose
from incident_commander.api._decision_table import Row
from incident_commander.verification._outage.facts import OutageState, UndoState
from incident_commander.verification._outage.undo import UNDO_TABLE
from incident_commander.verification._outage.verdict import VERDICT_TABLE

_PAGE = """\
# Verdict and undo tables

<!-- Made by `make generate` from operator/incident_commander/verification/_outage/; change that. -->

Two tables decide whether a fix passes, stays or is undone. They apply to Runbooks, reverts and proposed fixes alike.
At each poll, the operator reduces [its checks](verification.md) to the [facts](#facts) below, and **the first row that
matches decides**. `kubectl incident revert` reports the same verdict, but never undoes its own write.

## Verdict

| When | Decision | Reason |
|---|---|---|
{verdicts}

A pass is `Remediated`, or `NoHarm` if nothing was failing. A fix that is kept is `Inconclusive`, or `Escalated` if a
failure is recorded, and a FixProposal is then `Unverified`. Its page gives the undo command.

## Undo

This table is read after a fix fails, and when its author withdraws it. The executor evaluates it again on live objects
just before it writes. A user's `kubectl incident undo` is not subject to it, except with `--partial`.

| When | Decision | Reason |
|---|---|---|
{undos}

## Facts

{facts}"""


def page() -> str:
    """Render the page."""
    facts = dict.fromkeys([*get_type_hints(OutageState).values(), *get_type_hints(UndoState).values()])
    return _PAGE.format(
        verdicts=_format_rows(VERDICT_TABLE), undos=_format_rows(UNDO_TABLE), facts="\n".join(map(_format_fact, facts))
    )


def _format_rows(table: Sequence[Row[Any, Any]]) -> str:
    conditions = ("; ".join(map(_format_condition, row.conditions)) or "Otherwise" for row in table)
    return "\n".join(
        f"| {when} | {row.decision.value} | {row.rule.value} |" for when, row in zip(conditions, table, strict=True)
    )


def _format_condition(allowed: Flag) -> str:
    is_negated = len(~allowed) < len(allowed) - 1 or (len(~allowed) == 1 < len(allowed))
    values = " or ".join(_format_value(value.name or "") for value in (~allowed if is_negated else allowed))
    return f"{_format_name(type(allowed))} is {'not ' if is_negated else ''}{values}"


def _format_fact(fact: type[Flag]) -> str:
    values = "".join(f"- {_format_value(name)}{text and f': {text}'}\n" for name, text in _iter_values(fact))
    return f"### {_format_name(fact)}\n\n{prose(fact.__doc__)}\n\n{values}"


def _iter_values(fact: type[Flag]) -> Iterator[tuple[str, str]]:
    """Yield each value's name and the docstring that follows it."""
    (definition,) = ast.parse(inspect.getsource(fact)).body
    for statement, following in pairwise([*getattr(definition, "body", ()), None]):
        if isinstance(statement, ast.Assign):
            text = ast.literal_eval(following.value) if isinstance(following, ast.Expr) else ""
            yield ast.unparse(statement.targets[0]), cell(text)


def _format_name(fact: type[Flag]) -> str:
    return re.sub(r"(?<=.)([A-Z])", r"-\1", fact.__name__).capitalize()


def _format_value(name: str) -> str:
    return f"`{name.lower().replace('_', ' ')}`"
