"""An Incident that ended without a known cause, and what the rules have of it."""

from typing import Any

from incident_commander._reporting.llm.inquiry import Inquiry, InquiryContext, ValidatedResponse
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.meta import Condition
from incident_commander.api.statement import Citation, CitationKind, Hypothesis
from tests.unit.cli.stage import incident
from tests.unit.core.consensus.council import NOW

LOG = Citation(kind=CitationKind.LOG, ref="Pod/shop/web-1/web", path="line 7", value="upstream closed the connection")


def ended(reason: str = "CauseUnknown", phase: Phase = Phase.ESCALATED, **status: Any) -> Incident:
    """The log line is its first fact."""
    unknown = Hypothesis(cause=Cause.UNKNOWN, confidence=45, summary="no cause is known", evidence=[LOG])
    said = Condition(type="Diagnosed", status="Unknown", reason=reason, last_transition_time=NOW)
    fields = {"outcome": Outcome.ESCALATED, "finished_at": NOW, "hypotheses": [unknown], "conditions": [said]}
    return incident(phase, **{**fields, "plan": None, **status})


def taken(
    inquiry: Inquiry[Any],
    answer: str,
    of: Incident,
    around: InquiryContext = InquiryContext(),  # noqa: B008 - frozen
) -> ValidatedResponse:
    """What of an answer counts."""
    return inquiry.take(inquiry.task.response_type.model_validate_json(answer), "nova", of, around)
