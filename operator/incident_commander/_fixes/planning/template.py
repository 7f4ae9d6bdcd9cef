"""Parameters of runbook steps: ``${facts.container}``, ``${target.name}``, ``${alert.labels.pod}`` and others."""

import re
from collections.abc import Mapping
from difflib import get_close_matches

from incident_commander.api.causes.instruction import Instruction
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import MatchedSymptom
from incident_commander.api.statement import Hypothesis
from incident_commander.api.stored_text import defuse_commands
from incident_commander.errors import Refusal

_REFERENCE = re.compile(r"\$\{([^}]*)\}")
_ROOTS = ("facts", "object", "target", "incident")
_OBJECT_FIELDS = ("apiVersion", "kind", "namespace", "name")
_INCIDENT_FIELDS = ("namespace", "name", "severity")
ALERT_LABELS = "alert.labels."
LABEL_REFERENCE = re.compile(r"\$\{alert\.labels\.([a-zA-Z_][a-zA-Z0-9_]*)\}")
NOT_KNOWN = "(not known)"
MAX_LENGTH = 256
"""Maximum length of a parameter, as in the CRD schema."""


class SymptomMatch(Hypothesis):
    """A hypothesis for one Runbook, with the symptom that this process measured. It is never published."""

    runbook: str
    symptom: MatchedSymptom


def get_symptom(hypothesis: Hypothesis) -> MatchedSymptom | None:
    """Return the measured symptom that accompanies a hypothesis, if any."""
    return hypothesis.symptom if isinstance(hypothesis, SymptomMatch) else None


def list_references(text: str) -> list[str]:
    """Return the references in a template, such as ``facts.container``.

    Raises ``ValueError`` for a reference that can never be resolved.
    """
    names = _REFERENCE.findall(text)
    for reference in names:
        if LABEL_REFERENCE.fullmatch(f"${{{reference}}}"):
            continue
        root, dot, name = reference.partition(".")
        if root not in _ROOTS or not dot or not name:
            raise ValueError(
                f"${{{reference}}} is not a reference; write ${{facts.NAME}}, ${{object.name}}, "
                "${alert.labels.NAME}, ..."
            )
        known = {"object": _OBJECT_FIELDS, "target": _OBJECT_FIELDS, "incident": _INCIDENT_FIELDS}.get(root)
        if known is not None and name not in known:
            raise ValueError(f"${{{reference}}}: {root} has {', '.join(known)}")
    return names


ROLLBACK_ADVICE = Instruction(
    "Roll back to revision ${facts.servedRevision}, which was healthy",
    "kubectl rollout undo ${object.kind}/${object.name} -n ${object.namespace} --to-revision=${facts.servedRevision}",
)


def can_recommend_rollback(hypothesis: Hypothesis) -> bool:
    """Return True if a manual rollback is safe to recommend."""
    facts = hypothesis.facts
    return facts.get("recentRollout") == "true" and "servedRevision" in facts and "migrated" not in facts


def build_values(incident: Incident, hypothesis: Hypothesis) -> dict[str, str]:
    """Return all values that templates can reference."""
    facts = {f"facts.{name}": value for name, value in hypothesis.facts.items() if value}
    return facts | build_base_values(incident, hypothesis.object or incident.spec.target_ref, get_symptom(hypothesis))


def build_base_values(
    incident: Incident, subject: TargetRef | None, symptom: MatchedSymptom | None = None
) -> dict[str, str]:
    """Return the template values that need no diagnosis. ``subject`` supplies ``${object.*}``."""
    values = _get_ref_values("target", incident.spec.target_ref) | _get_ref_values("object", subject)
    if symptom is not None:
        values |= {ALERT_LABELS + name: value for name, value in symptom.labels.items()}
    values["incident.name"] = incident.metadata.name
    values["incident.namespace"] = incident.metadata.namespace or ""
    values["incident.severity"] = incident.spec.severity.value
    return {name: value for name, value in values.items() if value}


def expand(text: str, values: Mapping[str, str]) -> str:
    """Substitute every reference in a template. Raises ``Refusal`` (``MissingFact``, ``ParameterTooLong``)."""
    for reference in list_references(text):
        if reference not in values:
            facts = ", ".join(sorted(name for name in values if name.startswith("facts."))) or "no facts"
            close_matches = get_close_matches(reference, sorted(values), n=1)
            hint = f"did you mean ${{{close_matches[0]}}}? known: {facts}" if close_matches else f"known: {facts}"
            raise Refusal("MissingFact", f"{text!r} needs ${{{reference}}}, which is not known; {hint}")
    expanded = _REFERENCE.sub(lambda match: values[match[1]], text)
    if len(expanded) > MAX_LENGTH:
        raise Refusal("ParameterTooLong", f"{text!r} becomes {len(expanded)} characters, more than {MAX_LENGTH}")
    return expanded


def expand_for_display(text: str, values: Mapping[str, str]) -> str:
    """Expand a template for display, dropping sentences with missing values unless all have them.

    Long text is truncated at a sentence boundary where possible, because a partial command is dangerous.
    """
    values = {name: defuse_commands(text) if name.startswith(ALERT_LABELS) else text for name, text in values.items()}
    complete = [sentence for sentence in re.split(r"(?<=\.) ", text) if values.keys() >= set(list_references(sentence))]
    expanded = _REFERENCE.sub(lambda match: values.get(match[1], NOT_KNOWN), " ".join(complete) or text)
    printable = "".join(c if c.isprintable() else " " for c in expanded)
    if len(printable) <= MAX_LENGTH:
        return printable
    sentences = printable[:MAX_LENGTH].rpartition(". ")[0]
    return f"{sentences}." if len(sentences) >= MAX_LENGTH // 3 else printable[: MAX_LENGTH - 1] + "…"


def _get_ref_values(root: str, ref: TargetRef | None) -> dict[str, str]:
    if ref is None:
        return {}
    return {
        f"{root}.apiVersion": ref.api_version,
        f"{root}.kind": ref.kind,
        f"{root}.namespace": ref.namespace or "",
        f"{root}.name": ref.name,
    }
