"""Select the most specific next step that a hypothesis has the facts for, with a command if possible."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator
from dataclasses import dataclass, field

from incident_agents.diagnosis.complaints.lead import quote_message
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.remedy import Remedy
from incident_commander.api._cited_fields import CitedField
from incident_commander.api.causes import Cause
from incident_commander.api.causes.instruction import Instruction
from incident_commander.api.incident import Incident
from incident_commander.api.statement import CitationKind, Hypothesis
from incident_commander.errors import Refusal
from incident_commander.planning.template import (
    ROLLBACK_ADVICE,
    build_values,
    can_recommend_rollback,
    expand,
    list_references,
)

_ROLL_BACK_ONE = Instruction(
    "Roll back one revision", "kubectl rollout undo ${object.kind}/${object.name} -n ${object.namespace}"
)
_FIX_SELECTOR = "Make the Service selector match the pod labels: the selector is ${facts.selector}; ${facts.near}."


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
    values = build_values(Incident(), hypothesis) | _describe_near_match(hypothesis)
    for template in map(Instruction.of, _iter_templates(hypothesis)):
        try:
            advice = expand(template.text, values)
            if template in (ROLLBACK_ADVICE, _ROLL_BACK_ONE):
                advice += _format_permanent_fix(hypothesis, values)
            quoted = {name: shlex.quote(value) for name, value in values.items()}
            remedy = _build_remedy(finding, template, advice) if finding is not None else None
            if remedy is not None and remedy.command and advice.endswith(remedy.command):
                return NextStep(advice.removesuffix(f": {remedy.command}"), remedy.command, remedy)
            return NextStep(advice, expand(template.command, quoted), remedy)
        except Refusal:
            continue
    messages = (c.value for c in hypothesis.evidence if c.kind in (CitationKind.EVENT, CitationKind.LOG))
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


def _format_permanent_fix(hypothesis: Hypothesis, values: dict[str, str]) -> str:
    """Return the permanent fix to append to rollback advice, or an empty string if none is known."""
    for template in ("${facts.lasting}", *hypothesis.cause.record.next_steps):
        if Instruction.of(template).command:
            continue
        try:
            fix = expand(template, values)
        except Refusal:
            continue
        return f". Before the next release: {fix if fix[:2].isupper() else fix[:1].lower() + fix[1:]}"
    return ""


def _iter_templates(hypothesis: Hypothesis) -> Iterator[str]:
    """Yield advice templates in order of preference: specific remedy, rollback, permanent fix, the cause's defaults."""
    record = hypothesis.cause.record
    yield "${facts.remedy}"
    if can_recommend_rollback(hypothesis):
        yield _ROLL_BACK_ONE if hypothesis.facts["servedRevision"] == "0" else ROLLBACK_ADVICE
    yield "${facts.lasting}"
    if hypothesis.cause is Cause.SERVICE_SELECTS_NOTHING:
        yield _FIX_SELECTOR
    yield from record.next_steps
    message = Instruction.of(record.advice.message)
    yield Instruction(message.action, message.command)
    yield Instruction(message.action, message.command.replace(" -c ${facts.container}", ""))  # default container


def _describe_near_match(hypothesis: Hypothesis) -> dict[str, str]:
    """Return the ``facts.near`` value: the cited object whose labels almost match the Service selector."""
    for citation in hypothesis.evidence:
        if citation.has_field(CitedField.LABELS):
            try:
                pairs = sorted(json.loads(citation.value).items())
            except (ValueError, AttributeError):
                continue
            labels = ",".join(f"{key}={value}" for key, value in pairs if key != "pod-template-hash")
            return {"facts.near": f"{citation.source.kind} {citation.source.name} has {labels}"}
    return {}
