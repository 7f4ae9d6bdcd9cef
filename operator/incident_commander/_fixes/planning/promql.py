"""Offline PromQL syntax checks: unbalanced brackets, unterminated strings and trailing operators.

This is not a full parser. If Prometheus rejects a query that passes here, its check is Inconclusive.
"""

from collections.abc import Sequence

from incident_commander._facts.promql.tokens import tokenize
from incident_commander.api.plan import PromQLCheck
from incident_commander.api.runbook import Runbook

_CLOSES = {")": "(", "]": "[", "}": "{"}
_QUOTES = frozenset("\"'`")
_OPERATORS = frozenset({*"+-*/%^=<>~!,", "and", "or", "unless", "by", "offset"})


def find_syntax_error(query: str) -> str:
    """Return the query's syntax error with its 1-based column, or an empty string."""
    open_: list[tuple[str, int]] = []
    tokens = []
    for token in tokenize(query):
        character, column = token.text, token.start + 1
        if character in _QUOTES:
            return f"unterminated string at column {column}"
        if character in _CLOSES.values():
            open_.append((character, column))
        elif character in _CLOSES and (not open_ or open_.pop()[0] != _CLOSES[character]):
            return f"{character!r} at column {column} has no matching opening bracket"
        tokens.append(token)
    if open_:
        return f"{open_[-1][0]!r} at column {open_[-1][1]} is never closed"
    if not tokens:
        return "there is no expression"
    last = tokens[-1].text if tokens[-1].kind == "name" and len(tokens) > 1 else tokens[-1].text[-1]
    return f"the query ends with the operator {last!r}" if last in _OPERATORS else ""


def unparsable_checks(checks: Sequence[PromQLCheck], path: str) -> list[str]:
    """Return an error for each check with an invalid query. ``path`` is the list's field path."""
    results = ((index, check, find_syntax_error(check.query)) for index, check in enumerate(checks))
    return [f"{path}[{index}].query of {check.name!r}: {problem}" for index, check, problem in results if problem]


def find_invalid_queries(runbook: Runbook) -> list[str]:
    """Return the syntax errors in a Runbook's verification queries."""
    where = f"Runbook {runbook.metadata.name}: spec.verification.promql"
    return unparsable_checks(runbook.spec.verification.promql, where)
