"""Select the most specific next step that a hypothesis has the facts for, with a command if possible."""

from dataclasses import dataclass, field

from incident_agents._diagnosis.complaints.lead import quote_message
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.remedy import Remedy
from incident_commander._fixes.planning.advice import select_advice
from incident_commander._fixes.planning.template import (
    list_references,
)
from incident_commander.api.certainty import (
    list_quotable_evidence,
)
from incident_commander.api.statement import CitationKind, Hypothesis


@dataclass(frozen=True, slots=True)
class NextStep:
    """Advice text and an optional command, whose arguments are shell-quoted."""

    text: str
    command: str = ""
    remedy: Remedy | None = field(default=None, compare=False)
    """The typed advice. None for a stored hypothesis, which has only text."""


def next_step(hypothesis: Hypothesis, finding: Finding | None = None) -> NextStep | None:
    """Return the first advice template that the facts can fill, else a quotation of the error, or None.

    Pass the ``finding`` behind the hypothesis, if available, to include the typed advice.
    """
    if (advice := select_advice(hypothesis)) is not None:
        text = advice.text + (advice.permanent_fix and f". Before the next release: {advice.permanent_fix}")
        remedy = _build_remedy(finding, advice.template, text) if finding is not None else None
        if remedy is not None and remedy.command and text.endswith(remedy.command):
            return NextStep(text.removesuffix(f": {remedy.command}"), remedy.command, remedy)
        return NextStep(text, advice.command, remedy)
    messages = (c.value for c in list_quotable_evidence(hypothesis) if c.kind in (CitationKind.EVENT, CitationKind.LOG))
    return next((NextStep(quote_message(message), remedy=Remedy("")) for message in messages), None)


def _build_remedy(finding: Finding, template: str, text: str) -> Remedy:
    """Return the advice together with the object that it changes. ``text`` is the expanded ``template``.

    If the template quotes the fact ``remedy`` or ``lasting`` (the permanent fix), that fact is the advice.
    Otherwise the object comes from the first of the cause's ``target_facts`` that the finding has.
    """
    for fact in ("remedy", "lasting"):
        if f"facts.{fact}" in list_references(template):
            return Remedy.of(finding.facts[fact])
    prefixes = finding.cause.record.target_facts if template in finding.cause.record.next_steps else ()
    targets = (prefix + finding.facts[fact] for fact, prefix in prefixes if finding.facts.get(fact))
    return Remedy(text, target=next(targets, ""))
