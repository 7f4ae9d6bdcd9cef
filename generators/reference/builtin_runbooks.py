"""The reference for the built-in Runbooks in `runbooks/`."""

from __future__ import annotations

from collections.abc import Iterable

import yaml

from generators.reference import ROOT
from generators.reference.markdown import cell
from incident_commander.api.plan import ActionName
from incident_commander.api.runbook import Runbook
from incident_commander.planning.stakes import STAKES

_HEAD = """\
# Built-in Runbooks

<!-- Made by `make generate` from runbooks/; change that. -->

If several Runbooks match a cause, the one with the highest priority is tried first.
[How to change one](../runbooks.md#changing-a-built-in-runbook).

## Remediation Runbooks

| Runbook | causes | on | actions | priority | when |
|---|---|---|---|---|---|
"""
_THRESHOLDS_HEAD = """
## Confidence thresholds

Every fix requires at least the confidence below. A Runbook (`minConfidence` of its `match`) and a
[policy](../policies.md) (`minConfidence`) may require more. The first matching row applies.

| action | cost of a wrong diagnosis | cost of waiting | confidence |
|---|---|---|---|
"""
_ESCALATION_HEAD = """
## Escalation Runbooks

| Runbook | causes | message |
|---|---|---|
"""


def page() -> str:
    """Render the page."""
    books = [Runbook.model_validate(yaml.safe_load(file.read_text())) for file in sorted(ROOT.glob("runbooks/*.yaml"))]
    acting = [book for book in books if _list_actions(book) != [ActionName.ESCALATE]]
    acting.sort(key=lambda book: (-book.spec.priority, book.metadata.name))
    thresholds = [
        _format_row((s.description, s.if_wrong, s.while_waiting, f"{s.min_confidence} or more")) for s in STAKES
    ]
    return "".join(
        [
            _HEAD,
            *map(_format_remediation_row, acting),
            _THRESHOLDS_HEAD,
            *thresholds,
            _ESCALATION_HEAD,
            *(_format_escalation_row(book) for book in books if book not in acting),
        ]
    )


def _list_actions(book: Runbook) -> list[ActionName]:
    return [step.action for step in book.spec.steps]


def _format_remediation_row(book: Runbook) -> str:
    spec = book.spec
    conditions = [*spec.preconditions, f"confidence {spec.match.min_confidence} or more"]
    if spec.match.alerts:
        conditions.append(f"alert {' or '.join(spec.match.alerts)}")
    columns = (
        f"[{book.metadata.name}](../../runbooks/{book.metadata.name}.yaml)",
        ", ".join(spec.match.causes),
        ", ".join(spec.match.kinds) or "anything",
        ", then ".join(_list_actions(book)),
        str(spec.priority),
        f"{cell(spec.description)} Needs {', '.join(conditions)}.",
    )
    return _format_row(columns)


def _format_escalation_row(book: Runbook) -> str:
    message = book.spec.steps[0].parameters.get("message", "")
    link = f"[{book.metadata.name}](../../runbooks/{book.metadata.name}.yaml)"
    return _format_row((link, ", ".join(book.spec.match.causes), cell(message)))


def _format_row(columns: Iterable[str]) -> str:
    return f"| {' | '.join(columns)} |\n"
