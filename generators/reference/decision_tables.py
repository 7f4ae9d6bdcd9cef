"""Render a decision table and its facts as Markdown."""

import ast
import inspect
import re
from collections.abc import Iterator, Sequence
from enum import Flag
from itertools import pairwise
from typing import Any, get_type_hints

from generators.reference.markdown import cell, prose
from incident_commander._core.tables.row import Row


def format_rows(table: Sequence[Row[Any, Any]]) -> str:
    """Return a Markdown row with the conditions, the decision and the reason of each table row."""
    return "\n".join(f"| {format_conditions(row)} | {row.decision.value} | {row.rule.value} |" for row in table)


def format_conditions(row: Row[Any, Any]) -> str:
    """Describe when a row matches."""
    return "; ".join(map(_format_condition, row.conditions)) or "Otherwise"


def format_facts(*states: type) -> str:
    """Return a section for each fact that the dataclasses contain."""
    facts = dict.fromkeys(fact for state in states for fact in get_type_hints(state).values())
    return "\n".join(map(_format_fact, facts))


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
