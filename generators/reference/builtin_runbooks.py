"""The reference for the built-in Runbooks in `runbooks/`."""

from collections.abc import Iterable

import yaml

from generators.reference import ROOT
from generators.reference.markdown import cell
from incident_commander._fixes.planning.stakes import STAKES
from incident_commander.api.plan import ActionName
from incident_commander.api.runbook import Runbook

_HEAD = """\
# Built-in Runbooks

<!-- Made by `make generate` from runbooks/; change that. -->

A [Runbook](../runbooks.md) maps a diagnosed [cause](causes.md) to [actions](actions.md). This page lists the Runbooks
that ship with the chart, so you can see what the operator would propose for a failure. You can
[change any of them](../runbooks.md#changing-a-built-in-runbook).

## Remediation Runbooks

These Runbooks change the cluster, if a [RemediationPolicy](../policies.md) (the *policy*) allows their actions. If
several match, the one with the highest priority is tried first. The last column lists the required
[preconditions](runbook-matching.md#preconditions) and *confidence*, which is the diagnosis's score from 0 to 100.
The [change journals](changes.md) are the operator's history of edits to objects.

| Runbook | causes | object kinds | actions | priority | description | requires |
|---|---|---|---|---|---|---|
"""
_THRESHOLDS_HEAD = """
## Confidence thresholds

The more harm a wrong fix can do, the more confidence it requires. The first matching row applies. A Runbook
(`spec.match.minConfidence`) or a policy (`spec.minConfidence`) can raise a threshold, but cannot lower it.

| type of change | cost of a wrong diagnosis | cost of waiting | confidence |
|---|---|---|---|
"""
_ESCALATION_HEAD = """
## Escalation Runbooks

These Runbooks change nothing. If no fix applies or helps, they escalate the Incident to on-call with the message below.
`${object.…}` is filled in from the object at fault, `${facts.…}` from the diagnosis's [facts](causes.md), and
`${incident.…}` from the Incident.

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
        ", ".join(spec.match.kinds) or "any kind",
        ", then ".join(_list_actions(book)),
        str(spec.priority),
        cell(spec.description),
        ", ".join(conditions),
    )
    return _format_row(columns)


def _format_escalation_row(book: Runbook) -> str:
    message = book.spec.steps[0].parameters.get("message", "")
    link = f"[{book.metadata.name}](../../runbooks/{book.metadata.name}.yaml)"
    return _format_row((link, ", ".join(book.spec.match.causes), cell(message)))


def _format_row(columns: Iterable[str]) -> str:
    return f"| {' | '.join(columns)} |\n"
