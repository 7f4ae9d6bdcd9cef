"""The task that reranks keyword matches from past Incidents by embedding similarity."""

from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._reporting.llm.facts import as_json, sanitise_text
from incident_commander._reporting.llm.inquiry import Inquiry, InquiryContext, ValidatedResponse, is_reviewable
from incident_commander._reporting.llm.task import Shape, Task
from incident_commander.api.explanation import MAX_COMPARED, Likeness
from incident_commander.api.incident import Incident

_MAX_TEXT_LENGTH = 1000
"""Characters of a text: small models take 512 tokens, and some servers refuse more."""
_REDACTOR = Redactor()


class Likenesses(Shape):
    """The similarity (-1 to 1) of the first text to each other text, or None for omitted texts."""

    likenesses: list[float | None]


COMPARE = Task(name="compare", version=2, system="", response_type=Likenesses, max_tokens=0, seconds=15, embeds=True)


def _build_evidence(_: Incident, context: InquiryContext) -> str:
    """Return the redacted texts as JSON, or an empty string with fewer than two candidates."""
    texts = [_REDACTOR.text(pattern.text)[:_MAX_TEXT_LENGTH] for pattern in context.patterns]
    return as_json(texts) if len(texts) > 2 else ""


def _validate_response(response: Likenesses, _: str, __: Incident, context: InquiryContext) -> ValidatedResponse:
    """Convert the model's similarity scores to percentages, requiring one score per past Incident."""
    scores, past = response.likenesses, context.patterns[1:]
    if len(scores) != len(past):
        return ValidatedResponse(dropped=[f"{len(scores)} likenesses for {len(past)} texts"])
    pairs = [*zip(past, scores, strict=True)]
    likenesses = [
        Likeness(uid=pattern.uid, percent=max(0, min(100, round(100 * score))))
        for pattern, score in pairs
        if score is not None
    ]
    dropped = [
        f"blocked by the guardrail: {sanitise_text(pattern.name or pattern.uid)}"
        for pattern, score in pairs
        if score is None
    ]
    return ValidatedResponse({"likenesses": likenesses[:MAX_COMPARED]}, len(likenesses), dropped)


COMPARISON = Inquiry(COMPARE, is_reviewable, _build_evidence, _validate_response)
