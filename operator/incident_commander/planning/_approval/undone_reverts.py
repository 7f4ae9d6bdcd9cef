"""Keep a revert that was undone from returning unasked as part of another plan. Pure."""

from __future__ import annotations

from incident_commander.api.incident import StepOutcome
from incident_commander.planning._approval.derivation import Derivation
from incident_commander.planning._approval.writes import find_source


def explain_undone_revert(derivation: Derivation) -> str | None:
    """Name an object that the plan reverts, and whose fields an undone attempt of this Incident also wrote."""
    undone = {
        (str(record.target), operation.path)
        for attempt in derivation.incident.status.execution.attempts
        for record in attempt.steps
        if record.outcome is StepOutcome.UNDONE
        for operation in record.operations
    }
    for step in filter(find_source, derivation.plan.steps):
        if any((str(step.target), operation.path) in undone for operation in step.operations):
            return f"an earlier fix changed the same fields of {step.target}, and was undone"
    return None
