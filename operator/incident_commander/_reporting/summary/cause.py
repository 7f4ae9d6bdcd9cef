"""The cause of an Incident with its best evidence. Pure."""

import re

from incident_commander._core.ports.recording import UNNAMED
from incident_commander._reporting.formatting.citations import find_error, quote_error
from incident_commander._reporting.formatting.explanation import describe_revert_result, name_cause
from incident_commander._reporting.history.current import describe_correction
from incident_commander._reporting.reports.verdicts import get_root_incident
from incident_commander._reporting.summary.problem import WORKLOAD_KINDS
from incident_commander._reporting.summary.subject import Subject
from incident_commander.api.causes import Cause
from incident_commander.api.certainty import (
    describe_certainty,
    list_cause_sentences,
)
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.evaluation import is_measured
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Certainty, CitationKind, Hypothesis
from incident_commander.api.stored_text import strip_shared_cause_advice

_BROAD_CAUSES = (Cause.APP_NOT_ANSWERING, Cause.MEMORY_LEAK)
"""Causes that are inferred from behaviour. A remedy means that a more exact reason was found."""


def select_subject(subject: Subject) -> str:
    """Return the cause's name for a title only if the summary presents it as likely, and otherwise the alert."""
    status, suspect = subject.incident.status, subject.suspect
    is_overruled = status.related or subject.has_shared_cause or describe_correction(subject.incident)
    if suspect is None or is_overruled:
        return status.alert
    is_refined = suspect.cause in _BROAD_CAUSES and "remedy" in suspect.facts
    return status.alert if is_refined or not subject.is_cause_likely else name_cause(suspect)


def describe_cause(subject: Subject) -> list[str]:
    """Return the sentences about the cause."""
    outage, wait, diagnosis = subject.overdue
    if subject.is_diagnosis_outdated:
        return [diagnosis or "not identified"]
    first, *rest = _describe_diagnosis(subject)
    if outage and not wait:  # Only a page about an applied fix names no wait.
        return [
            "either the fix itself, or a fault that it has not removed",
            f"the diagnosis before the fix was: {first}",
        ]
    return [first, *rest, "" if subject.incident.status.related else subject.coincidence]


def _describe_diagnosis(subject: Subject) -> list[str]:
    incident, suspect, reason = subject.incident, subject.suspect, subject.reason
    status, alerts = incident.status, incident.spec.alerts
    if correction := describe_correction(incident):
        return [correction]
    if status.related is not None and reason != Reason.SHARED_APPROVAL:
        return [status.related.message]
    if subject.has_shared_cause:
        planned = find_condition(status.conditions, ConditionType.PLANNED)
        shared = strip_shared_cause_advice(planned.message if planned else status.message)
        if suspect is not None:
            return [shared, *_explain(incident, suspect, "second suspect")]
        return [shared, _describe_error(subject.lead, [shared]) if subject.lead else ""]
    if alerts and incident.spec.target_ref is None and not any(map(is_measured, alerts)):
        return ["the alert's query failed or returned no data, so its data source may be down"]
    if suspect is not None:
        cause = _explain(incident, suspect, describe_certainty(suspect).capitalize())
        return [*cause, describe_revert_result(suspect), *_describe_refuted(incident), _describe_trigger(subject)]
    if root := get_root_incident(incident):
        return [f"probably the outage of Incident {root}"]
    verdict = "not identified yet" if status.phase in (Phase.PENDING, Phase.DIAGNOSING) else "not identified"
    brief = subject.lead.brief if subject.lead else None
    leads = list_cause_sentences(subject.lead) if subject.lead and (not brief or brief.cause or brief.sentences) else []
    sentences = [verdict, *_describe_refuted(incident), *leads]
    source = subject.lead or next((h for h in status.hypotheses if h.explanation), None)
    return [*sentences, _describe_error(source, sentences) if source else ""]


def _describe_refuted(incident: Incident) -> list[str]:
    """Name the best cause that was refuted, and the reason."""
    for hypothesis in incident.status.hypotheses:
        if hypothesis.explanation and hypothesis.explanation.certainty is Certainty.REFUTED:
            return [f"Refuted: {list_cause_sentences(hypothesis)[0]}", hypothesis.explanation.link]
    return []


def _describe_error(hypothesis: Hypothesis, sentences: list[str]) -> str:
    """Quote the failure's error, unless one of the sentences does."""
    if (error := find_error(hypothesis, " ".join(sentences))) is None:
        return ""
    if error.kind is not CitationKind.LOG:
        return f"Kubernetes reports {quote_error(error)}"
    pod, suspect = error.source.name, hypothesis.object
    is_foreign = suspect and suspect.kind in WORKLOAD_KINDS and pod != UNNAMED and not pod.startswith(suspect.name)
    return f"the log {f'of pod {pod} ' if is_foreign else ''}shows {quote_error(error)}"


def _describe_trigger(subject: Subject) -> str:
    """Name the suspected change behind another cause, because the plan or an option reverts it."""
    if (change := subject.other_change) is None:
        return ""
    return f"possible trigger: {list_cause_sentences(change)[0]}"


def _explain(incident: Incident, hypothesis: Hypothesis, label: str) -> list[str]:
    """Return the cause, with its object and its error unless the text or the Incident's target names them."""
    first, *rest = list_cause_sentences(hypothesis)
    rest.append(_describe_error(hypothesis, [first, *rest]))
    ref = hypothesis.object
    if ref is None or ref.short_ref == incident.status.target or _names_object(first, ref.name):
        return [f"{label}: {first}", *rest]
    is_named = any(clause.startswith((f"{ref} ", f"{ref.short_ref} ")) for clause in rest)
    relation = "that affects" if hypothesis.cause is Cause.HARMFUL_CHANGE else "the fault is in"
    return [f"{label}: {first}", "" if is_named else f"{relation} {ref}", *rest]


def _names_object(text: str, name: str) -> bool:
    """Return True if the text has the whole name. A container often shares it, but does not identify its workload."""
    return re.search(rf"(?<![\w.-])(?<!container ){re.escape(name)}(?![\w-])", text) is not None
