"""The task that drafts a short post-incident summary for the team to complete."""

from collections.abc import Iterator

from incident_commander._reporting.llm.facts import (
    PLAINLY,
    UNTRUSTED,
    ClaimFilter,
    Sentence,
    cite_timeline,
    find_target,
    format_evidence,
)
from incident_commander._reporting.llm.inquiry import Inquiry, InquiryContext, ValidatedResponse, is_reviewable
from incident_commander._reporting.llm.task import Shape, Task
from incident_commander.api.explanation import Part, Passage
from incident_commander.api.incident import Incident

MAX_SENTENCES = 8


class Drafted(Sentence):
    """A sentence and its section in the summary."""

    part: Part


class Draft(Shape):
    """The response schema."""

    sentences: list[Drafted]


SUMMARIZE = Task(
    name="summary",
    version=3,
    system=f"""\
You write the draft of a post-incident text for a team that runs a Kubernetes cluster. It blames nobody.

The message holds JSON between <evidence> and </evidence>: what the incident is about, what fixed rules say of its
cause, and numbered facts: first what happened in order, then what was found. {UNTRUSTED}
Answer with at most eight sentences of at most 40 words. Each has its part: Summary (at most two: what was wrong, from
when to when, how it ended), Cause, Response (what was done, by whom) or Prevention (what would keep it from coming
back, where a fact points to it). Each has the numbers of the facts that show it, two at most. Write nothing that no
fact shows.
{PLAINLY}Only Prevention may say what somebody could do.
""",
    response_type=Draft,
    max_tokens=1200,
    seconds=40,
)


def _build_evidence(incident: Incident, _: InquiryContext) -> str:
    """Return the Incident's timeline and evidence as JSON for the prompt."""
    return format_evidence(incident, cite_timeline(incident))


def _validate_response(response: Draft, _: str, incident: Incident, __: InquiryContext) -> ValidatedResponse:
    """Accept the sentences of the model's post-mortem draft that pass validation, ordered by section."""
    sieve = ClaimFilter(cite_timeline(incident), MAX_SENTENCES, citation_count=2, target=find_target(incident))
    passages = [passage for sentence in response.sentences for passage in _build_passages(sentence, sieve)]
    passages.sort(key=lambda passage: list(Part).index(passage.part))
    return ValidatedResponse({"summary": passages}, len(passages), sieve.dropped)


def _build_passages(sentence: Drafted, claim_filter: ClaimFilter) -> Iterator[Passage]:
    """Yield a drafted sentence if it passes validation. Only the prevention section may give advice."""
    for claim in claim_filter.accept(sentence, advises=sentence.part is Part.PREVENTION):
        yield Passage(text=claim.text, evidence=claim.evidence, part=sentence.part)


SUMMARY = Inquiry(SUMMARIZE, is_reviewable, _build_evidence, _validate_response)
