"""The manual fix for a hypothesis, from its facts and the advice templates of its cause. Pure."""

import json
import shlex
from collections.abc import Iterator
from dataclasses import dataclass

from incident_commander._fixes.planning.template import (
    ROLLBACK_ADVICE,
    build_values,
    can_recommend_rollback,
    expand,
    expand_for_display,
)
from incident_commander.api.causes import Cause
from incident_commander.api.causes.instruction import Instruction
from incident_commander.api.cited_fields import CitedField
from incident_commander.api.incident import Incident
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal

_ROLL_BACK_ONE = Instruction(
    "Roll back one revision", "kubectl rollout undo ${object.kind}/${object.name} -n ${object.namespace}"
)
_FIX_SELECTOR = "Make the Service selector match the pod labels: the selector is ${facts.selector}; ${facts.near}."


@dataclass(frozen=True, slots=True)
class SelectedAdvice:
    """An expanded template. The command's arguments are shell-quoted, and only a rollback has a ``permanent_fix``."""

    template: Instruction
    text: str
    command: str
    permanent_fix: str


def select_advice(hypothesis: Hypothesis) -> SelectedAdvice | None:
    """Return the most specific advice that the hypothesis has the facts for."""
    values = build_values(Incident(), hypothesis) | _describe_near_match(hypothesis)
    quoted = {name: shlex.quote(value) for name, value in values.items()}
    for template in map(Instruction.of, _iter_templates(hypothesis)):
        fix = _format_permanent_fix(hypothesis, values) if template in (ROLLBACK_ADVICE, _ROLL_BACK_ONE) else ""
        try:
            return SelectedAdvice(template, expand(template.text, values), expand(template.command, quoted), fix)
        except Refusal:
            continue
    return None


def advise_by_default(incident: Incident, hypothesis: Hypothesis) -> str:
    """Return the hypothesis's remedy, followed by the general advice for its cause."""
    advice = expand_for_display(hypothesis.cause.record.advice.message, build_values(incident, hypothesis))
    return ". ".join(filter(None, (hypothesis.facts.get("remedy", "").rstrip("."), advice)))


def prepend_remedy(template: str, remedy: str) -> str:
    """Open the template of an escalation with a reference to the remedy, if there is one."""
    return (remedy and ("${facts.remedy} " if remedy.endswith(".") else "${facts.remedy}. ")) + template


def is_default_advice(text: str, incident: Incident, hypothesis: Hypothesis) -> bool:
    """Return True if the text equals the built-in advice. A Runbook's name cannot show that: users override them."""
    template = prepend_remedy(hypothesis.cause.record.advice.message, hypothesis.facts.get("remedy", ""))
    planned = expand_for_display(template, build_values(incident, hypothesis))
    return text.rstrip(".") in (planned.rstrip("."), advise_by_default(incident, hypothesis).rstrip("."))


def _format_permanent_fix(hypothesis: Hypothesis, values: dict[str, str]) -> str:
    """Return the permanent fix to append to rollback advice, or an empty string if none is known."""
    for template in ("${facts.lasting}", *hypothesis.cause.record.next_steps):
        if Instruction.of(template).command:
            continue
        try:
            fix = expand(template, values)
        except Refusal:
            continue
        return fix if fix[:2].isupper() else fix[:1].lower() + fix[1:]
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
            except ValueError, AttributeError:
                continue
            labels = ",".join(f"{key}={value}" for key, value in pairs if key != "pod-template-hash")
            return {"facts.near": f"{citation.source.kind} {citation.source.name} has {labels}"}
    return {}
