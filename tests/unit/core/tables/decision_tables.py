"""Vary and enumerate the inputs of a decision table."""

from dataclasses import fields, replace
from functools import cache
from typing import get_type_hints


def vary(state, facts):
    names = {type(getattr(state, field.name)): field.name for field in fields(state)}
    return replace(state, **{names[type(fact)]: fact for fact in facts})


@cache
def list_inputs(state_type, table):
    """Return each decision with products of fact values that lead to it, by subtracting each row from the rest."""
    remaining, selected = [{fact: ~fact(0) for fact in get_type_hints(state_type).values()}], []
    for row in table:
        unmatched = []
        for inputs in remaining:
            matched = dict(inputs)
            for allowed in row.conditions:
                fact = type(allowed)
                unmatched.append(matched | {fact: matched[fact] & ~allowed})
                matched[fact] &= allowed
            selected += [(row.decision, matched)] if all(matched.values()) else []
        remaining = [inputs for inputs in unmatched if all(inputs.values())]
    assert not remaining, "the last row must match everything"
    return selected


def find_decisions(state_type, table, *conditions):
    """Return the decisions for all inputs that meet the conditions."""
    return {
        decision
        for decision, inputs in list_inputs(state_type, table)
        if all(inputs[type(allowed)] & allowed for allowed in conditions)
    }
