"""Tasks for providers with sources of their own: guidance from documents, and recall from an agent's memory."""

from functools import partial

from incident_commander._reporting.llm import orders, wording
from incident_commander._reporting.llm.facts import UNTRUSTED, build_evidence, sanitise_text
from incident_commander._reporting.llm.inquiry import (
    Inquiry,
    InquiryContext,
    ValidatedResponse,
    is_diagnosed_and_open,
    is_reviewable,
)
from incident_commander._reporting.llm.task import Shape, Task
from incident_commander.api.explanation import MAX_KNOWLEDGE_SENTENCES
from incident_commander.api.incident import Incident, Phase

_FORMAT = f"""
The message holds JSON between <evidence> and </evidence>: the incident's target, diagnosis and facts. {UNTRUSTED}
Answer with at most two English sentences of at most 40 words, without links, commands or code.
If you find nothing that applies, answer with no sentences.
"""


class KnowledgeResponse(Shape):
    """The response schema."""

    sentences: list[str]


def _is_applicable(incident: Incident, context: InquiryContext) -> bool:
    needs_user = is_reviewable(incident, context) and incident.status.phase is not Phase.RESOLVED
    return needs_user or is_diagnosed_and_open(incident)


def _validate_response(
    task: str, answer: KnowledgeResponse, _: str, __: Incident, context: InquiryContext
) -> ValidatedResponse:
    """Accept sourced sentences. Recall may not give instructions, because an agent's memory holds old log lines."""
    accepted, dropped = list[str](), list[str]()
    for text in filter(None, map(sanitise_text, answer.sentences)):
        if not context.sources:
            reason = "cites no source"
        elif len(accepted) == MAX_KNOWLEDGE_SENTENCES:
            reason = "exceeds the sentence limit"
        else:
            reason = wording.find_link_or_command(text) or (
                orders.find_objection(text) if task == RECALL.task.name else ""
            )
        if reason:
            dropped.append(f"{reason}: {text}")
        else:
            accepted.append(text)
    return ValidatedResponse({task: accepted or None}, len(accepted), dropped)


def _build_inquiry(name: str, knowledge: str, request: str) -> Inquiry[KnowledgeResponse]:
    task = Task(name, 1, request + _FORMAT, KnowledgeResponse, max_tokens=400, seconds=40, knowledge=knowledge)
    return Inquiry(task, _is_applicable, build_evidence, partial(_validate_response, name))


GUIDANCE = _build_inquiry(
    "guidance", "documents", "State what the team's documents advise for this Kubernetes incident."
)
RECALL = _build_inquiry(
    "recall",
    "memory",
    "State which earlier incidents in your memory resemble this one and how they ended. Give no advice.",
)
