"""How an Incident was decided: each agent's reasoning, the decision tree and the source of each sentence."""

from collections.abc import Iterator

from incident_commander._reporting.formatting.forecast import build_forecast_rows
from incident_commander._reporting.formatting.members import list_members
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.llm.models import Result
from incident_commander._reporting.views.base import View
from incident_commander._reporting.views.decision_tree import DecisionNode, build_decision_tree
from incident_commander._reporting.views.sources import SourcedSentence, list_sources
from incident_commander.api.explanation import Explanation
from incident_commander.api.incident import Incident, Member
from incident_commander.api.role import Role
from incident_commander.api.statement import Citation, Decision
from incident_commander.api.stored_text import strip_rejected_plans


class AgentReasoning(View):
    """One agent's statement and vote."""

    agent: str
    role: str
    statement: str
    confidence: int | None
    """Percent. Only the diagnosis agent reports a confidence."""
    evidence: list[Citation]
    decision: Decision | None
    vote_reason: str
    vote_message: str
    quarantined: bool


class ModelCall(View):
    """A language model request."""

    prompt: str
    model: str
    result: str
    cost_usd: str
    input_tokens: int | None = None
    output_tokens: int | None = None
    milliseconds: int | None = None
    notes: list[str]
    """Errors, and output that was discarded."""


class ReasoningView(View):
    """The reasoning behind an Incident's result."""

    agents: list[AgentReasoning]
    tree: list[DecisionNode]
    sources: list[SourcedSentence]
    model_calls: list[ModelCall]
    model_cost_usd: str | None
    """Null if no language model was called."""


def build_reasoning(incident: Incident) -> ReasoningView:
    """Build the redacted view of the reasoning behind an Incident's result."""
    explanation = incident.status.explanation
    view = ReasoningView(
        agents=[_build_agent_reasoning(incident, member) for member in list_members(incident)],
        tree=build_decision_tree(incident),
        sources=list_sources(incident, explanation, strip_rejected_plans(incident.status.message)),
        model_calls=list(_iter_model_calls(explanation)) if explanation else [],
        model_cost_usd=explanation.cost if explanation else None,
    )
    return redact_for_audience(view, incident)


def _build_agent_reasoning(incident: Incident, member: Member) -> AgentReasoning:
    vote = next((vote for vote in incident.status.consensus.votes if vote.agent == member.agent), None)
    statement, evidence = _get_statement(incident, member.role)
    return AgentReasoning(
        agent=member.agent,
        role=member.role,
        statement=statement,
        confidence=incident.status.confidence if member.role == Role.DIAGNOSIS else None,
        evidence=evidence,
        decision=vote.decision if vote else None,
        vote_reason=vote.reason if vote else "",
        vote_message=vote.message if vote else "",
        quarantined=member.quarantined,
    )


def _get_statement(incident: Incident, role: str) -> tuple[str, list[Citation]]:
    """Return the role's accepted statement and its evidence."""
    status = incident.status
    match role:
        case Role.DETECTION if status.assessment:
            return status.assessment.message, status.assessment.evidence
        case Role.DIAGNOSIS if status.hypotheses:
            return status.hypotheses[0].summary, status.hypotheses[0].evidence
        case Role.PREDICTION if status.forecast:
            rows = (f"{label}: {text}" for label, text in build_forecast_rows(incident))
            return ". ".join((status.forecast.message, *rows)), status.forecast.evidence
        case status.proposing_role if status.plan:
            return status.plan.summary, []
        case Role.COMMUNICATION:
            return status.story, []
    return "", []


def _iter_model_calls(explanation: Explanation) -> Iterator[ModelCall]:
    for answer in explanation.answers:
        usage = answer.model_dump(include={"prompt", "model", "input_tokens", "output_tokens", "milliseconds"})
        yield ModelCall(**usage, result=Result.ANSWERED, cost_usd=answer.cost, notes=answer.dropped)
    for failure in explanation.unanswered:
        yield ModelCall(
            prompt=failure.prompt,
            model=failure.model,
            result=failure.result,
            cost_usd=failure.cost,
            notes=[failure.why],
        )
