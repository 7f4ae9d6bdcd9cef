"""Recording of model responses in the Incident's status, for audit and replay."""

import hashlib
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any

from incident_commander._core.ports import Reply
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._reporting.llm.inquiry import Inquiry, InquiryContext, ValidatedResponse
from incident_commander.api.explanation import MAX_UNANSWERED, Answer, Explanation, Unanswered
from incident_commander.api.incident import Incident

_MAX_RESPONSE_LENGTH = 8192
_REDACTOR = Redactor()


@dataclass(frozen=True, slots=True)
class Exchange:
    """A question and its answer."""

    inquiry: Inquiry[Any]
    evidence: str
    """The digest of the evidence sent."""
    reply: Reply
    dollars: Decimal
    """The cost of the response."""
    at: datetime
    failed_attempts: Sequence[Unanswered] = ()
    """Earlier failed attempts."""
    name: str = ""
    """The model's name in the settings."""


def is_inquiry_pending(incident: Incident, inquiry: Inquiry[Any]) -> bool:
    """Return True if no model has responded to this LLM task for the current diagnosis."""
    explanation = _get_current_explanation(incident)
    if explanation is None:
        return True
    prompts = [answer.prompt for answer in explanation.answers] or (
        [explanation.prompt] if _has_response(explanation) else []
    )
    return inquiry.task.name not in {prompt.partition("/")[0] for prompt in prompts}


def record_exchange(
    incident: Incident, exchange: Exchange, response: ValidatedResponse, context: InquiryContext
) -> Explanation:
    """Return the Incident's Explanation with a model's response, its validated content and its cost added."""
    reply, earlier = exchange.reply, _get_current_explanation(incident)
    answer = Answer(
        prompt=exchange.inquiry.task.prompt,
        model=reply.model[:256],
        name=exchange.name,
        input_tokens=reply.input_tokens,
        output_tokens=reply.output_tokens,
        cost=format_dollars(exchange.dollars),
        milliseconds=round(reply.seconds * 1000),
        at=exchange.at,
        evidence=exchange.evidence,
        context=context.to_strings(),
        said="\n".join(_REDACTOR.lines(reply.text[:_MAX_RESPONSE_LENGTH].split("\n")))[:_MAX_RESPONSE_LENGTH],
        sources=[source[:256] for source in _REDACTOR.lines(map(clean_line, reply.sources[:5]))],
        used=response.used,
        dropped=[text[:1024] for text in response.dropped[:8]],
    )
    totals = {
        "cost": _sum_cost(incident, exchange.failed_attempts, exchange.dollars),
        "unanswered": _merge_failures(earlier, exchange.failed_attempts),
    }
    if earlier is not None and _has_response(earlier):
        return earlier.model_copy(update={**response.fields, **totals, "answers": [*earlier.answers, answer]})
    first = answer.model_dump(include={"prompt", "model", "input_tokens", "output_tokens", "milliseconds", "at"})
    return Explanation(**first, **totals, answers=[answer], **response.fields)


def record_failures(incident: Incident, calls: Sequence[Unanswered]) -> Explanation:
    """Return the Incident's Explanation with these failed attempts added."""
    earlier = _get_current_explanation(incident)
    totals = {"cost": _sum_cost(incident, calls), "unanswered": _merge_failures(earlier, calls)}
    if earlier is not None:
        return earlier.model_copy(update=totals)
    zero_usage = dict.fromkeys(("input_tokens", "output_tokens", "milliseconds"), 0)
    return Explanation(model=calls[0].model, prompt=calls[0].prompt, at=calls[0].at, **zero_usage, **totals)


def _has_response(explanation: Explanation) -> bool:
    """Return True if the Explanation has a response. Older releases stored one without either list."""
    return bool(explanation.answers or not explanation.unanswered)


def _merge_failures(earlier: Explanation | None, calls: Sequence[Unanswered]) -> list[Unanswered]:
    """Merge repeated failures, ordering the newest last."""
    failures = {
        (failure.prompt, failure.model, failure.result): failure
        for failure in (earlier.unanswered if earlier is not None else ())
    }
    for call in calls:
        key = call.prompt, call.model, call.result
        if (before := failures.pop(key, None)) is not None:
            cost = format_dollars(Decimal(before.cost) + Decimal(call.cost))
            call = call.model_copy(update={"times": before.times + call.times, "cost": cost})
        failures[key] = call
    return [*failures.values()][-MAX_UNANSWERED:]


def _sum_cost(incident: Incident, calls: Sequence[Unanswered], dollars: Decimal = Decimal(0)) -> str:
    """Return the Incident's total model cost, including these calls."""
    before = incident.status.explanation
    known = Decimal(before.cost) if before is not None else Decimal(0)
    return format_dollars(known + dollars + sum((Decimal(call.cost) for call in calls), Decimal(0)))


def compute_digest(evidence: str) -> str:
    """Return the SHA-256 digest that identifies the evidence."""
    return f"sha256:{hashlib.sha256(evidence.encode()).hexdigest()}"


def _get_current_explanation(incident: Incident) -> Explanation | None:
    """Return the Explanation, unless it predates the diagnosis or describes an earlier ending."""
    status, explanation = incident.status, incident.status.explanation
    if explanation is None or explanation.at < (status.started_at or status.finished_at or explanation.at):
        return None
    reviews = (answer for answer in explanation.answers if answer.prompt.startswith(("summary/", "translate/")))
    return None if any(answer.at < (status.finished_at or answer.at) for answer in reviews) else explanation


def format_dollars(dollars: Decimal) -> str:
    """Format a dollar amount for the status."""
    return f"{dollars:.6f}"
