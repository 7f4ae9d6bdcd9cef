"""Model tasks for Incidents: when they apply, their evidence and their response validation."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from incident_commander._reporting.llm.task import Shape, Task
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.pattern import Pattern
from incident_commander.api.reasons import Reason


@dataclass(frozen=True, slots=True)
class InquiryContext:
    """Context for a task beyond the Incident itself."""

    language: str = ""
    """The team's language tag. Empty means English."""
    workloads: Sequence[TargetRef] = ()
    """Candidate targets for an Incident without one."""
    patterns: Sequence[Pattern] = ()
    """This Incident's Pattern, followed by similar past ones."""
    sources: Sequence[str] = ()
    """The sources that the provider cited with its response."""

    def to_strings(self) -> list[str]:
        """Return the language and candidate workloads as strings, stored with a model's response for replay."""
        context = [self.language, *map(str, self.workloads)]
        return context if any(context) else []


@dataclass(frozen=True, slots=True)
class ValidatedResponse:
    """The accepted and rejected parts of a response."""

    fields: Mapping[str, Any] = field(default_factory=dict)
    """Updates to ``Explanation`` fields."""
    used: int = 0
    dropped: Sequence[str] = ()
    """Rejected parts, each prefixed with the reason."""


@dataclass(frozen=True, slots=True)
class Inquiry[Answer: Shape]:
    """A task and the functions that apply it to an Incident."""

    task: Task[Answer]
    applies: Callable[[Incident, InquiryContext], bool]
    """Returns True if the task applies."""
    evidence: Callable[[Incident, InquiryContext], str]
    """Returns the evidence as JSON, or an empty string to skip the request."""
    take: Callable[[Answer, str, Incident, InquiryContext], ValidatedResponse]
    """Validates the response. The ``str`` argument is the model name."""


def is_reviewable(incident: Incident, _: InquiryContext) -> bool:
    """Return True if users will review the Incident: it was resolved, escalated or has a recommendation."""
    status = incident.status
    return status.phase in (Phase.RESOLVED, Phase.ESCALATED) or status.outcome is Outcome.RECOMMENDED


def is_diagnosed_and_open(incident: Incident) -> bool:
    """Return True if the Incident has a diagnosis and has not finished."""
    return bool(incident.status.hypotheses) and not incident.status.phase.terminal


def cause_unknown(incident: Incident, _: InquiryContext) -> bool:
    """Return True if rule-based diagnosis found no cause."""
    diagnosed = find_condition(incident.status.conditions, ConditionType.DIAGNOSED)
    return diagnosed is not None and diagnosed.reason == Reason.CAUSE_UNKNOWN
