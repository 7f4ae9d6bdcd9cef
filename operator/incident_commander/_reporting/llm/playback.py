"""Offline replay of the model responses recorded in an Incident."""

from decimal import Decimal

from pydantic import ValidationError

from incident_commander._core.ports import Reply
from incident_commander._reporting.llm.classification import parse_workload
from incident_commander._reporting.llm.comparison import COMPARISON
from incident_commander._reporting.llm.inquiries import INQUIRIES
from incident_commander._reporting.llm.inquiry import InquiryContext, ValidatedResponse
from incident_commander._reporting.llm.record import Exchange, compute_digest, record_exchange
from incident_commander.api.explanation import Answer, Explanation
from incident_commander.api.incident import Incident

_INQUIRIES = {inquiry.task.name: inquiry for inquiry in INQUIRIES}


def replay_explanation(incident: Incident) -> Explanation | None:
    """Rebuild the Explanation by applying the current checks to the recorded responses, if there are any.

    A changed ``evidence`` digest means that the current code would send different evidence.
    """
    status, stored = incident.status, incident.status.explanation
    replayed = incident.model_copy(update={"status": status.model_copy(update={"explanation": None})})
    for answer in stored.answers if stored is not None else ():
        explanation = _replay_answer(replayed, answer, stored)
        replayed = replayed.model_copy(update={"status": status.model_copy(update={"explanation": explanation})})
    explanation = replayed.status.explanation
    if explanation is None or stored is None:
        return None
    return explanation.model_copy(update={"unanswered": stored.unanswered, "cost": stored.cost})


def _replay_answer(incident: Incident, response: Answer, stored: Explanation | None) -> Explanation | None:
    """Validate one recorded model response again and return the resulting Explanation."""
    inquiry = _INQUIRIES.get(response.prompt.partition("/")[0])
    if inquiry is None:
        return incident.status.explanation
    language, *workloads = response.context or [""]
    context = InquiryContext(language, [parse_workload(choice) for choice in workloads], sources=response.sources)
    try:
        validated = inquiry.take(inquiry.task.read(response.said), response.model, incident, context)
    except ValidationError:
        validated = ValidatedResponse(dropped=["does not match the current schema"])
    evidence = compute_digest(inquiry.evidence(incident, context))
    if inquiry is COMPARISON and stored is not None:  # the stored patterns may have changed
        validated, evidence = (
            ValidatedResponse({"likenesses": stored.likenesses}, response.used, response.dropped),
            response.evidence,
        )
    if "guess" in validated.fields:  # only the record has the workload's health at that time
        validated = ValidatedResponse(
            {"guess": stored.guess if stored is not None else None}, response.used, response.dropped
        )
    reply = Reply(
        response.said,
        response.model,
        response.input_tokens,
        response.output_tokens,
        Decimal(response.cost),
        response.milliseconds / 1000,
        tuple(response.sources),
    )
    exchange = Exchange(inquiry, evidence, reply, Decimal(response.cost), response.at, name=response.name)
    return record_exchange(incident, exchange, validated, context)
