"""Turn a model's answer into evidence that code renders, and sentences that are labelled as interpretation. Pure.

Sentences are made inert, and dropped if they instruct the reader. Whether they are true is not checked.
"""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field

import yaml

from incident_agents._investigation.assessment import Context, Row, assess_row, list_with_owners
from incident_agents._investigation.citations import find_cited_rows
from incident_agents._investigation.prompt import Answer, Cause, Claim
from incident_agents._investigation.rendering import render_row
from incident_agents._investigation.screening import disarm, find_instruction
from incident_agents._investigation.shared_links import is_shared_ref
from incident_commander._facts.kube import fields
from incident_commander._facts.rules.draft import draft_rule
from incident_commander.api.investigation import MAX_CLAIMS, CheckedClaim, ProposedCause, RowState, TextType, Transcript
from incident_commander.api.statement import Citation, CitationKind

SYMPTOMS_ID = "R0"
_INSTRUCTS = "gives an instruction"
_WITHHELD_SENTENCE = "(The model's sentence is withheld because it gives an instruction.)"
_UNLINKED = "has no known connection to the symptom"
_DRAFT_HEADER = "# The meaning is a language model's interpretation and was not checked.\n"


@dataclass(slots=True)
class Checked:
    """The parts of an answer that passed. ``dropped`` is for the user, and ``feedback`` for the model."""

    claims: list[CheckedClaim] = field(default_factory=list)
    originals: list[Claim] = field(default_factory=list)
    rows: list[Row] = field(default_factory=list)
    cause: ProposedCause | None = None
    original_cause: Cause | None = None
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
    suspects: Collection[str] = (),
) -> Checked:
    """Keep the claims that cite existing rows, and the cause if one of those shows it as abnormal or changed.

    A cause that is one of the rules' ``suspects`` is always kept.
    """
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
    if answer.cause:
        _check_cause(checked, answer.cause, results.get(SYMPTOMS_ID, ()), explains, suspects)
    return checked


def resolve_ref(name: str, refs: Iterable[str]) -> str | None:
    """Return the first reference that a model's ``Kind/name`` or ``Kind/namespace/name`` stands for."""
    return next((ref for ref in refs if name.lower() in (ref.lower(), re.sub("/.*/", "/", ref.lower()))), None)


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
    _, checked = _check_transcript(transcript)
    cause = checked.original_cause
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
    return answer, check_answer(answer, transcript.results, transcript.explains, context, transcript.suspects or ())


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


def _check_cause(
    checked: Checked,
    cause: Cause,
    symptoms: Sequence[Row],
    explains: Mapping[str, Sequence[str]],
    suspects: Collection[str],
) -> None:
    """Add the cause to ``checked``, with a caution about what is unconfirmed, or record why it is dropped."""
    refs = [*explains, *suspects]
    ref = resolve_ref(cause.object, refs)
    is_suspected = ref is not None and any(owner in suspects for owner in list_with_owners(ref, refs))
    if words := find_instruction(cause.sentence):
        checked.drop("the cause's sentence" if is_suspected else "the cause", _INSTRUCTS, words)
        if not is_suspected:
            return
        cause = cause.model_copy(update={"sentence": _WITHHELD_SENTENCE})
    if ref is None:
        checked.drop("the cause", "is not an existing object of the namespace, or a shared one that its workloads use")
        return
    symptom = next((row for row in symptoms if row.get("symptom") == cause.symptom), {})
    affected = set(assess_row(symptom, checked.context).objects)
    doubts = _find_doubts(checked, ref, symptom, is_connected=cause.symptom in explains.get(ref, ()))
    if not is_suspected and (reason := next((doubt for doubt, is_fatal in doubts.items() if is_fatal), None)):
        checked.drop("the cause", reason)
        return
    checked.subjects, checked.original_cause = {*list_with_owners(ref, refs), *affected}, cause
    checked.cause = ProposedCause(
        object=ref,
        text=disarm(cause.sentence),
        text_type=TextType.MODEL_INTERPRETATION,
        symptom=disarm(str(symptom.get("description", ""))),
        caution=f"The cause {', and '.join(doubts)}."[:256] if doubts else None,
    )


def _find_doubts(checked: Checked, ref: str, symptom: Row, *, is_connected: bool) -> dict[str, bool]:
    """Return each check that a cause fails, and whether that is enough to drop it."""
    assessments = (assess_row(row, checked.context) for row in checked.rows)
    support = [a for a in assessments if a.state is not RowState.NEUTRAL and ref in a.objects]
    affected, doubts = set(assess_row(symptom, checked.context).objects), dict[str, bool]()
    if not symptom:
        doubts["explains no present symptom"] = True
    elif not is_connected and all(affected.isdisjoint(a.objects) for a in support):
        doubts[_UNLINKED] = is_shared_ref(ref, str(symptom.get("object", "")))
    if not support:
        # A problem that only a user has noticed may have no error and no recent change.
        is_excused = bool(symptom.get("reported") and checked.claims)
        doubts[f"has no cited row that shows {disarm(ref)[:150]} as abnormal or changed"] = not is_excused
    return doubts


def _describe_disagreement(ref: str, transcript: Transcript) -> str | None:
    """Compare the model's object with the engine's. A pod stands for its workload."""
    verdict, objects, refs = transcript.investigation.engine, transcript.engine_objects, transcript.explains
    if objects is None:  # The transcript has only the verdict's text.
        objects = re.findall(r" in (\S+),", verdict)
    if set(list_with_owners(ref, refs)) & {owner for other in objects for owner in list_with_owners(other, refs)}:
        return None
    return f"The model names {ref}, but the engine's verdict is {verdict}."[:1024]
