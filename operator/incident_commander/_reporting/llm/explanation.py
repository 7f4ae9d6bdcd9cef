"""The task that explains an open Incident, or one of unknown cause, in up to two sentences with citations."""

from incident_commander._reporting.llm.facts import (
    PLAINLY,
    UNTRUSTED,
    ClaimFilter,
    Sentence,
    build_evidence,
    cite_evidence,
    find_target,
)
from incident_commander._reporting.llm.inquiry import (
    Inquiry,
    InquiryContext,
    ValidatedResponse,
    cause_unknown,
    is_diagnosed_and_open,
)
from incident_commander._reporting.llm.task import Shape, Task
from incident_commander.api.incident import Incident

MAX_CLAIMS = 2


class Sentences(Shape):
    """The response schema."""

    claims: list[Sentence]


EXPLAIN = Task(
    name="explain",
    version=4,
    system=f"""\
You help the people on call for a Kubernetes cluster. Fixed rules diagnosed an incident; its cause may be unknown.
Say what the evidence shows, and what most likely connects it.

The message holds JSON between <evidence> and </evidence>: what the incident is about, what the rules say, and numbered
facts from objects, events, metrics, logs and alerts. {UNTRUSTED}
Answer with at most two claims. Each is one plain sentence of at most 40 words, with the numbers of the facts that show
it, four at most. Claim nothing that no fact shows. If the facts explain nothing, answer with no claims.
{PLAINLY}""",
    response_type=Sentences,
    max_tokens=600,
    seconds=30,
)


def _is_applicable(incident: Incident, context: InquiryContext) -> bool:
    return is_diagnosed_and_open(incident) or cause_unknown(incident, context)


def _validate_response(response: Sentences, _: str, incident: Incident, __: InquiryContext) -> ValidatedResponse:
    """Accept only the sentences of the model's explanation that pass the checks against their cited evidence."""
    sieve = ClaimFilter(cite_evidence(incident), MAX_CLAIMS, target=find_target(incident))
    claims = [claim for sentence in response.claims for claim in sieve.accept(sentence)]
    return ValidatedResponse({"claims": claims, "dropped": len(sieve.dropped)}, len(claims), sieve.dropped)


EXPLANATION = Inquiry(EXPLAIN, _is_applicable, build_evidence, _validate_response)
