"""How an Incident was decided: each agent's reasoning, the decision tree and the source of each sentence."""

from __future__ import annotations

from typing import Literal

from incident_commander.api.outcomes import Tone
from incident_commander.api.statement import Citation, Decision
from incident_commander.views.base import View

Stage = Literal["alert", "hypothesis", "plan", "vote", "approval", "guard", "execution", "verification", "result"]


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


class DecisionNode(View):
    """A node of the decision tree. Parents precede their children."""

    id: str
    parent: str | None
    stage: Stage
    label: str
    detail: str
    tone: Tone
    chosen: bool
    """False for rejected hypotheses, rejected plans and earlier rounds."""


class SourcedSentence(View):
    """A sentence and its author."""

    origin: Literal["rules", "user", "model"]
    text: str
    author: str
    evidence: list[Citation]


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
