"""Attribution of each sentence about an Incident to a rule, a user or a language model."""

from collections.abc import Iterator, Sequence
from itertools import takewhile
from typing import Literal

from incident_commander._facts.text.phrases import format_datetime
from incident_commander._reporting.formatting.plans import describe_origin, plan_rows
from incident_commander._reporting.llm.classification import CLASSIFY
from incident_commander._reporting.llm.explanation import EXPLAIN
from incident_commander._reporting.llm.hypotheses import SUPPOSE, get_suggestion_confidence
from incident_commander._reporting.llm.summary import SUMMARIZE
from incident_commander._reporting.llm.translation import TRANSLATE
from incident_commander._reporting.views.base import View
from incident_commander.api.causes import Cause
from incident_commander.api.certainty import (
    describe_certainty,
)
from incident_commander.api.explanation import Explanation
from incident_commander.api.incident import Incident
from incident_commander.api.statement import Citation

Origin = Literal["rules", "user", "model"]
_Sentences = Iterator[tuple[str, str, Sequence[Citation]]]
"""Triples of text, author and evidence."""


class SourcedSentence(View):
    """A sentence and its author."""

    origin: Origin
    text: str
    author: str
    evidence: list[Citation]


def list_sources(incident: Incident, explanation: Explanation | None, headline: str) -> list[SourcedSentence]:
    """Return the sentences by origin, without redaction. ``headline`` is the status message as it is displayed."""
    by_origin: dict[Origin, _Sentences] = {
        "rules": _iter_rule_sentences(incident, headline),
        "user": _iter_user_sentences(incident),
    }
    if explanation is not None:
        by_origin["model"] = _iter_model_sentences(incident, explanation)
    return [
        SourcedSentence(origin=origin, text=text, author=author, evidence=list(evidence))
        for origin, sentences in by_origin.items()
        for text, author, evidence in sentences
    ]


def _iter_rule_sentences(incident: Incident, headline: str) -> _Sentences:
    """Yield the text, author and evidence of each sentence that the operator wrote without a language model."""
    status = incident.status
    if headline:
        actors = (entry.actor for entry in reversed(status.timeline) if entry.message == status.message)
        yield headline, next(actors, "coordinator"), ()
    for hypothesis in status.hypotheses:
        source = f"analyser {hypothesis.analyser}" if hypothesis.analyser else "diagnosis"
        note = ", no analyser found it" if hypothesis.cause is Cause.UNKNOWN else ""
        author = f"{source}{note}: {hypothesis.cause}, {describe_certainty(hypothesis)}"
        yield hypothesis.summary, author, hypothesis.evidence
    if status.forecast is not None and status.forecast.message:
        yield status.forecast.message, "prediction", ()
    if status.plan is not None:
        fix = "; ".join(text for _, text in takewhile(lambda row: row[0] in ("Fix", ""), plan_rows(status.plan)))
        yield fix or status.plan.steps[0].summary, describe_origin(status.plan, "runbook "), ()


def _iter_user_sentences(incident: Incident) -> _Sentences:
    """Yield the text and author of each user input: a manual report, claim, approval or undo request."""
    spec = incident.spec
    if spec.description and not spec.alerts:
        yield spec.description.split("\n", 1)[0], "the reporter", ()
    if spec.claim is not None:
        yield f"Claimed at {format_datetime(spec.claim.at)}", spec.claim.by, ()
    if (approval := spec.approval) is not None:
        yield f"{approval.decision} this plan{_format_reason(approval.reason)}", approval.approver, ()
    if spec.undo is not None:
        yield f"Undo requested{_format_reason(spec.undo.reason)}", spec.undo.requester, ()


def _format_reason(reason: str) -> str:
    return f": {reason}" if reason else "; no reason was given"


def _iter_model_sentences(incident: Incident, explanation: Explanation) -> _Sentences:
    """Yield each sentence that a language model wrote, with the model, its prompt and the cited evidence."""
    for claim in explanation.claims:
        yield claim.text, _describe_model(explanation, EXPLAIN.name), claim.evidence
    for hypothesis in explanation.hypotheses:
        confidence = get_suggestion_confidence(hypothesis, incident.status.hypotheses)
        note = "supported by the rules" if confidence > hypothesis.confidence else "too uncertain to plan a fix"
        author = f"{_describe_model(explanation, SUPPOSE.name)}: {hypothesis.cause}, {note}"
        yield hypothesis.text, author, hypothesis.evidence
    if (guess := explanation.guess) is not None:
        support = f"; the rules found: {guess.finding}" if guess.finding else ""
        yield f"The target may be {guess.target}{support}.", _describe_model(explanation, CLASSIFY.name), ()
    for task, sentences in (("guidance", explanation.guidance), ("recall", explanation.recall)):
        yield from ((sentence, _describe_model(explanation, task), ()) for sentence in sentences or ())
    for passage in explanation.summary:
        yield f"{passage.part}: {passage.text}", _describe_model(explanation, SUMMARIZE.name), passage.evidence
    for sentence in explanation.translation.sentences if explanation.translation is not None else ():
        yield sentence, _describe_model(explanation, TRANSLATE.name), ()


def _describe_model(explanation: Explanation, task: str) -> str:
    """Return the model and prompt that handled a task."""
    for answer in explanation.answers:
        if answer.prompt.partition("/")[0] == task:
            return f"{answer.name or answer.model} ({answer.prompt})"
    return f"{explanation.model} ({explanation.prompt})"
