"""Turn a model's answer into evidence that code renders, and sentences that are labelled as interpretation. Pure.

Sentences are made inert, and dropped if they instruct the reader. Whether they are true is not checked.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field

import yaml

from incident_agents.investigation._assessment import Context, Row, assess_row, list_with_owners
from incident_agents.investigation._citations import find_cited_rows
from incident_agents.investigation._rendering import render_row
from incident_agents.investigation._screening import disarm as disarm
from incident_agents.investigation._screening import find_instruction
from incident_agents.investigation.prompt import Answer, Cause, Claim
from incident_commander.api.investigation import MAX_CLAIMS, CheckedClaim, ProposedCause, RowState, TextType, Transcript
from incident_commander.api.statement import Citation, CitationKind
from incident_commander.evidence.kube import fields
from incident_commander.rules.draft import draft_rule

SYMPTOMS_ID = "R0"
WITHHELD = "(withheld: resembles a command)"
"""Stands for a command in investigations that earlier releases stored."""
_INSTRUCTS = "gives an instruction"
_DRAFT_HEADER = "# The meaning is a language model's interpretation and was not checked.\n"


@dataclass(slots=True)
class Checked:
    """The parts of an answer that passed. ``dropped`` is for the user, and ``feedback`` for the model."""

    claims: list[CheckedClaim] = field(default_factory=list)
    originals: list[Claim] = field(default_factory=list)
    rows: list[Row] = field(default_factory=list)
    cause: ProposedCause | None = None
    dropped: list[str] = field(default_factory=list)
    feedback: list[str] = field(default_factory=list)
    context: Context = field(default_factory=lambda: Context(()))
    subjects: set[str] = field(default_factory=set)
    """The objects of the cause and of its symptom."""

    def drop(self, subject: str, reason: str, words: str = "") -> None:
        """Record why a claim or the cause was dropped. Only the model gets the offending ``words``."""
        self.feedback.append(f'{subject} {reason} ("{words}")' if words else f"{subject} {reason}")
        self.dropped.append(f"{subject} {reason}")


def check_answer(
    answer: Answer,
    results: Mapping[str, Sequence[Row]],
    explains: Mapping[str, Sequence[str]],
    context: Context | None = None,
) -> Checked:
    """Keep the claims that cite existing rows, and the cause if one of those shows it as abnormal or changed."""
    checked = Checked(context=context or Context(explains))
    for number, claim in enumerate(answer.claims[:MAX_CLAIMS], 1):
        rows = find_cited_rows(claim, results)
        if isinstance(rows, str):
            checked.drop(f"claim {number}", rows)
        elif words := find_instruction(claim.sentence):
            checked.drop(f"claim {number}", _INSTRUCTS, words)
        else:
            checked.originals.append(claim)
            checked.rows += rows
            checked.claims.append(_render_claim(claim, rows, checked.context))
    if len(answer.claims) > MAX_CLAIMS:
        checked.drop("further claims", f"exceed the limit of {MAX_CLAIMS}")
    if answer.cause and (words := find_instruction(answer.cause.sentence)):
        checked.drop("the cause", _INSTRUCTS, words)
    elif answer.cause and (reason := _accept_cause(checked, answer.cause, results.get(SYMPTOMS_ID, ()), explains)):
        checked.drop("the cause", reason)
    return checked


def replay(transcript: Transcript) -> Transcript:
    """Check a recorded answer again, without a model or a cluster. Raises pydantic's ``ValidationError``."""
    namespace = ""
    with suppress(yaml.YAMLError):
        namespace = fields.text(yaml.safe_load(transcript.draft_rule), "metadata", "namespace")
    return complete_transcript(transcript, namespace)


def complete_transcript(transcript: Transcript, namespace: str) -> Transcript:
    """Derive the claims, the cause, any disagreement and a draft rule for ``namespace`` from the recorded answer."""
    _, checked = _check_transcript(transcript)
    cause, rule = checked.cause, ""
    if cause and namespace and (examples := list_examples(checked)):
        rule = _DRAFT_HEADER + draft_rule(namespace, examples, cause.text)
    disagreement = _describe_disagreement(cause.object, transcript) if cause else None
    update = {"claims": checked.claims, "cause": cause, "dropped": checked.dropped, "disagreement": disagreement}
    return transcript.model_copy(
        update={"investigation": transcript.investigation.model_copy(update=update), "draft_rule": rule}
    )


def abridge(transcript: Transcript) -> Transcript:
    """Keep only the accepted part of the answer, and the rows that are needed to check it again."""
    answer, checked = _check_transcript(transcript)
    cause = answer.cause if checked.cause else None
    update = {
        "answer": Answer(claims=checked.originals, cause=cause).model_dump(),
        "explains": {ref: symptoms for ref, symptoms in transcript.explains.items() if ref in checked.subjects},
        "results": {
            result: [row for row in rows if row in checked.rows or (cause and row.get("symptom") == cause.symptom)]
            for result, rows in transcript.results.items()
        },
    }
    return transcript.model_copy(update=update)


def list_examples(checked: Checked) -> list[Citation]:
    """Return the abnormal log lines and Events of the cause or its symptom, from which a rule can be drafted."""
    examples = []
    for row in checked.rows:
        assessment = assess_row(row, checked.context)
        if assessment.state is not RowState.ABNORMAL or (
            checked.subjects and checked.subjects.isdisjoint(assessment.objects)
        ):
            continue
        if row.keys() >= {"source", "text"}:
            examples.append(Citation(kind=CitationKind.LOG, ref=row["source"], value=row["text"]))
        elif row.keys() >= {"object", "reason", "message"}:
            examples.append(
                Citation(kind=CitationKind.EVENT, ref=row["object"], path=row["reason"], value=row["message"])
            )
    return examples


def _check_transcript(transcript: Transcript) -> tuple[Answer, Checked]:
    """Check a recorded answer. Rows without a recorded assessment are assessed without an onset."""
    answer = Answer.model_validate(transcript.answer or {"claims": []})
    affected = (str(row.get("object", "")) for row in transcript.results.get(SYMPTOMS_ID, ()))
    context = Context([*transcript.explains, *affected], transcript.investigation.at)
    return answer, check_answer(answer, transcript.results, transcript.explains, context)


def _render_claim(claim: Claim, rows: Sequence[Row], context: Context) -> CheckedClaim:
    evidence = [render_row(row, assess_row(row, context), claim.result) for row in rows]
    return CheckedClaim(
        text=disarm(claim.sentence),
        text_type=TextType.MODEL_INTERPRETATION,
        result=evidence[0].id.partition(".")[0],
        source=evidence[0].source,
        quote=evidence[0].text if claim.rows else disarm(claim.quote),
        evidence=evidence,
    )


def _accept_cause(
    checked: Checked, cause: Cause, symptoms: Sequence[Row], explains: Mapping[str, Sequence[str]]
) -> str:
    """Add the cause to ``checked``, or return why it is dropped."""
    wanted = cause.object.lower()
    ref = next((ref for ref in explains if wanted in (ref.lower(), re.sub("/.*/", "/", ref.lower()))), None)
    symptom = next((row for row in symptoms if row.get("symptom") == cause.symptom), None)
    if ref is None:
        return "is not an existing object in scope"
    if symptom is None:
        return "explains no present symptom"
    assessments = (assess_row(row, checked.context) for row in checked.rows)
    support = [a for a in assessments if a.state is not RowState.NEUTRAL and ref in a.objects]
    affected = set(assess_row(symptom, checked.context).objects)
    if cause.symptom not in explains[ref] and all(affected.isdisjoint(a.objects) for a in support):
        return "has no known connection to the symptom"
    if not support:
        return f"has no cited row that shows {disarm(ref)[:150]} as abnormal or changed"
    checked.subjects = {*list_with_owners(ref, explains), *affected}
    checked.cause = ProposedCause(
        object=ref,
        text=disarm(cause.sentence),
        text_type=TextType.MODEL_INTERPRETATION,
        symptom=disarm(str(symptom.get("description", ""))),
    )
    return ""


def _describe_disagreement(ref: str, transcript: Transcript) -> str | None:
    """Compare the model's object with the engine's. A pod stands for its workload."""
    verdict, objects, refs = transcript.investigation.engine, transcript.engine_objects, transcript.explains
    if objects is None:  # The transcript has only the verdict's text.
        objects = re.findall(r" in (\S+),", verdict)
    if set(list_with_owners(ref, refs)) & {owner for other in objects for owner in list_with_owners(other, refs)}:
        return None
    return f"The model names {ref}, but the engine's verdict is {verdict}."[:1024]
