"""The task that suggests causes when the rules find none. Suggestions alone never lead to a plan."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated

from pydantic import WithJsonSchema

from incident_commander._reporting.llm.facts import (
    PLAINLY,
    UNTRUSTED,
    ClaimFilter,
    Sentence,
    build_evidence,
    cite_evidence,
    find_target,
    sanitise_text,
)
from incident_commander._reporting.llm.inquiry import Inquiry, InquiryContext, ValidatedResponse, cause_unknown
from incident_commander._reporting.llm.task import Shape, Task
from incident_commander.api.causes import Cause
from incident_commander.api.explanation import MAX_SUGGESTION_CONFIDENCE, Suggestion
from incident_commander.api.incident import Incident
from incident_commander.api.statement import Hypothesis

MAX_SUGGESTIONS = 3


class Supposed(Sentence):
    """A suggested cause with its confidence and rationale."""

    cause: Annotated[str, WithJsonSchema({"enum": [*Cause], "type": "string"})]
    """A string, because some providers ignore enums. An invalid value then drops only this hypothesis."""
    confidence: int


class Supposition(Shape):
    """The response schema."""

    hypotheses: list[Supposed]


SUPPOSE = Task(
    name="hypotheses",
    version=3,
    system=f"""\
You help the people on call for a Kubernetes cluster. Fixed rules looked at an incident and could not name its cause.
Name the causes that are worth a look, the likeliest first.

The message holds JSON between <evidence> and </evidence>: what the incident is about, what the rules say, and numbered
facts from objects, events, metrics, logs and alerts. {UNTRUSTED}
Answer with at most three hypotheses, each with another cause from the list. Its sentence says in at most 40 words what
points to it; its facts are the numbers of those that point to it, four at most; its confidence is a percentage. Do not
answer with Unknown. If no cause of the list fits the facts, answer with none.
{PLAINLY}""",
    response_type=Supposition,
    max_tokens=700,
    seconds=30,
)


def get_suggestion_confidence(suggestion: Suggestion, rules: Sequence[Hypothesis]) -> int:
    """Return a suggestion's confidence, raised only by rule-based hypotheses with the same cause."""
    return max(
        suggestion.confidence,
        *(hypothesis.confidence for hypothesis in rules if hypothesis.cause is suggestion.cause),
        0,
    )


def _validate_response(response: Supposition, model: str, incident: Incident, _: InquiryContext) -> ValidatedResponse:
    """Accept the model's hypotheses that have an allowed cause and valid citations, one per cause."""
    sieve = ClaimFilter(cite_evidence(incident), MAX_SUGGESTIONS, target=find_target(incident))
    accepted: dict[Cause, Suggestion] = {}
    for hypothesis in response.hypotheses:
        if why := _find_rejection_reason(hypothesis.cause, accepted):
            sieve.drop(why, hypothesis.sentence)
            continue
        for suggestion in _build_suggestions(hypothesis, sieve, model):
            accepted[suggestion.cause] = suggestion
    return ValidatedResponse({"hypotheses": list(accepted.values())}, len(accepted), sieve.dropped)


def _find_rejection_reason(cause: str, accepted: Mapping[Cause, Suggestion]) -> str:
    """Return why a suggested cause is rejected, or an empty string."""
    if cause not in [*Cause]:
        return f"names {sanitise_text(cause)[:100]}, which is not a known cause"
    if cause == Cause.UNKNOWN:
        return "names no cause"
    return "names a cause twice" if cause in accepted else ""


def _build_suggestions(hypothesis: Supposed, claim_filter: ClaimFilter, model: str) -> Iterator[Suggestion]:
    """Yield a model's hypothesis as a Suggestion with capped confidence, if its sentence passes validation."""
    confidence = min(max(hypothesis.confidence, 0), MAX_SUGGESTION_CONFIDENCE)
    for claim in claim_filter.accept(hypothesis):
        yield Suggestion(
            text=claim.text, evidence=claim.evidence, cause=Cause(hypothesis.cause), confidence=confidence, model=model
        )


HYPOTHESES = Inquiry(SUPPOSE, cause_unknown, build_evidence, _validate_response)
