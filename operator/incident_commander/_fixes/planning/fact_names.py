"""Validation of the facts that Runbooks reference, to catch typos and facts of other causes."""

from collections.abc import Iterator, Mapping
from difflib import get_close_matches

from incident_commander._facts.collect.gaps import format_names
from incident_commander._fixes.planning.template import list_references
from incident_commander.api.causes import Cause
from incident_commander.api.runbook import Runbook

FactNames = Mapping[Cause, frozenset[str]]
"""The fact names that a hypothesis of each cause can have."""


def unknown_facts(runbook: Runbook, known: FactNames) -> list[str]:
    """Return an error for each referenced fact that none of the Runbook's causes provides.

    Such a step can never be planned. Each error gives the field path, the fact and the closest valid names.
    """
    causes = runbook.spec.match.causes
    available = frozenset[str]().union(*(known.get(cause, frozenset()) for cause in causes))
    errors = []
    for path, name in _list_fact_references(runbook):
        if name not in available:
            message = (
                f"Runbook {runbook.metadata.name}: {path}: ${{facts.{name}}} is not available for "
                f"{format_names(causes, 3) if causes else 'a Runbook without spec.match.causes'}"
            )
            errors.append(f"{message}; {_suggest_fact(name, available, known)}")
    return errors


def _list_fact_references(runbook: Runbook) -> Iterator[tuple[str, str]]:
    """Yield the field path and fact name of each ``${facts.NAME}`` in the Runbook's step parameters."""
    for index, step in enumerate(runbook.spec.steps):
        for key, text in step.parameters.items():
            for reference in list_references(text):
                root, _, name = reference.partition(".")
                if root == "facts":
                    yield f"spec.steps[{index}].parameters.{key}", name


def _suggest_fact(name: str, available: frozenset[str], known: FactNames) -> str:
    """Return a hint for an unknown fact: similar names, else the causes that provide it, else all valid names."""
    close_matches = get_close_matches(name, sorted(available), n=3)
    if close_matches:
        return f"nearest: {', '.join(close_matches)}"
    others = [cause for cause, names in known.items() if name in names]
    if others:
        return f"it is a fact of {format_names(others, 3)}"
    return f"known: {', '.join(sorted(available))}" if available else "use ${alert.labels.NAME}"
