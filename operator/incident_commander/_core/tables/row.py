"""A decision table over typed facts, in which the first matching row wins."""

from collections.abc import Sequence
from dataclasses import fields
from enum import Flag
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from _typeshed import DataclassInstance


class Row[Rule, Decision]:
    """A row matches if each fact that it names has one of the named values."""

    def __init__(self, rule: Rule, decision: Decision, *conditions: Flag) -> None:
        self.rule, self.decision, self.conditions = rule, decision, conditions


def find_row[Rule, Decision](table: Sequence[Row[Rule, Decision]], state: DataclassInstance) -> Row[Rule, Decision]:
    """Return the first row that matches. The last row of a table has no conditions.

    Each field of ``state`` is a fact with its own ``Flag`` type and exactly one value.
    """
    values = (getattr(state, field.name) for field in fields(state))
    facts = {type(value): value for value in values}
    return next(row for row in table if all(facts[type(allowed)] in allowed for allowed in row.conditions))
