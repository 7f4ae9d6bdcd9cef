"""What a person does next about a cause: as exact as its facts allow, with the command where they have all of it."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator
from dataclasses import dataclass, field

from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.remedy import Remedy
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal
from incident_commander.planning.template import GO_BACK, expand, goes_back, references, values_of

_UNNUMBERED = "Go back by one revision: kubectl rollout undo ${object.kind}/${object.name} -n ${object.namespace}"
_RELABEL = "Make them equal: the selector is ${facts.selector}; ${facts.near}."
_COMMAND = ": kubectl "
_TARGET_FACTS = {
    Cause.CONFIG_MISSING: {"configMap": "ConfigMap/", "secret": "Secret/"},
    Cause.CONFIGURATION_CHANGED: {"changedConfigMap": "ConfigMap/"},
    Cause.DATABASE_CREDENTIALS_INVALID: {"dependency": ""},
    Cause.NETWORK_POLICY_BLOCKS: {"networkPolicy": "NetworkPolicy/"},
    Cause.REMOVED_BY_CONTROLLER: {"remover": ""},
    Cause.SERVICE_PROTOCOL_MISMATCH: {"service": "Service/"},
    Cause.TRAFFIC_SURGE: {"client": ""},
}
"""The facts that name the target of a cause's default next steps, each with the prefix that makes it ``Kind/name``."""


@dataclass(frozen=True, slots=True)
class NextStep:
    """``command`` is empty where there is none. What it names is quoted for a shell."""

    words: str
    command: str = ""
    remedy: Remedy | None = field(default=None, compare=False)
    """The typed advice. None for a stored hypothesis, which has only text."""


def next_step(hypothesis: Hypothesis, finding: Finding | None = None) -> NextStep | None:
    """The first of what is known to help whose facts are all there; None where nothing is."""
    values = values_of(Incident(), hypothesis) | _near_miss(hypothesis)
    for text in _texts(hypothesis):
        words, colon, command = text.partition(_COMMAND)
        try:
            said = expand(words, values)
            if text in (GO_BACK, _UNNUMBERED):
                said += _afterwards(hypothesis, values)
            quoted = {name: shlex.quote(value) for name, value in values.items()}
            remedy = _build_remedy(finding, text, said) if finding is not None else None
            return NextStep(said, f"kubectl {expand(command, quoted)}" if colon else "", remedy)
        except Refusal:
            continue
    return None


def _build_remedy(finding: Finding, template: str, text: str) -> Remedy:
    """Return the typed advice for the selected template, whose expansion is ``text``."""
    for fact in ("remedy", "lasting"):
        if f"facts.{fact}" in references(template):
            return Remedy.of(finding.facts[fact])
    prefixes = _TARGET_FACTS.get(finding.cause, {}) if template in finding.cause.record.next_steps else {}
    targets = (prefix + finding.facts[fact] for fact, prefix in prefixes.items() if finding.facts.get(fact))
    return Remedy(text, target=next(targets, ""))


def _afterwards(hypothesis: Hypothesis, values: dict[str, str]) -> str:
    """What makes the newest revision work, where that is known: going back gains only time."""
    for text in ("${facts.lasting}", *hypothesis.cause.record.next_steps):
        if _COMMAND in text:
            continue
        try:
            said = expand(text, values)
        except Refusal:
            continue
        return f". Before the next release: {said if said[:2].isupper() else said[:1].lower() + said[1:]}"
    return ""


def _texts(hypothesis: Hypothesis) -> Iterator[str]:
    record = hypothesis.cause.record
    yield "${facts.remedy}"
    if goes_back(hypothesis):
        yield _UNNUMBERED if hypothesis.facts["servedRevision"] == "0" else GO_BACK
    yield "${facts.lasting}"
    if hypothesis.cause is Cause.SERVICE_SELECTS_NOTHING:
        yield _RELABEL
    yield from record.next_steps
    advice = record.advice.message.partition(". ")[2]
    yield advice
    yield advice.replace(" -c ${facts.container}", "")  # kubectl takes the first, which is mostly the only one


def _near_miss(hypothesis: Hypothesis) -> dict[str, str]:
    """Who has labels that are nearly what a Service selects, and which, where the evidence has them."""
    for cited in hypothesis.evidence:
        if cited.path.endswith("metadata.labels"):
            kind, name = cited.ref.split("/")[0], cited.ref.split("/")[-1]
            try:
                told = sorted(json.loads(cited.value).items())
            except (ValueError, AttributeError):
                continue
            labels = ",".join(f"{key}={value}" for key, value in told if key != "pod-template-hash")
            return {"facts.near": f"{kind} {name} has {labels}"}
    return {}
