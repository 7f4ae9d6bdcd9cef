"""The name and the explanation of a hypothesis, for display. Pure."""

from incident_commander._core.tables.cause.facts import FixResult
from incident_commander._core.tables.cause.table import explain_result
from incident_commander._reporting.formatting.citations import find_error, quote_error
from incident_commander.api.causes import Cause
from incident_commander.api.certainty import RESTARTED_DATASTORE
from incident_commander.api.incident import Incident
from incident_commander.api.statement import Hypothesis

_REVERT_REASONS = {explain_result(result).reason for result in FixResult if result is not FixResult.UNTESTED}


def name_cause(hypothesis: Hypothesis) -> str:
    """Return the cause's name for a title. The category DependencySlow also covers rate limits."""
    is_limited = hypothesis.cause is Cause.DEPENDENCY_SLOW and hypothesis.facts.get("reason") == "RateLimited"
    return "Dependency rate limit" if is_limited else hypothesis.cause.value


def describe_revert_result(hypothesis: Hypothesis) -> str:
    """Return what a revert has shown about the cause, or an empty string. Other links only restate the certainty."""
    explanation = hypothesis.explanation
    return explanation.link if explanation and explanation.reason in _REVERT_REASONS else ""


def describe_restart_doubt(incident: Incident) -> str:
    """Return why a recovery after the plan does not prove its cause, or an empty string."""
    plan = incident.status.plan
    restarted = {step.target.short_ref for step in plan.steps if step.changes_pod_template} if plan else set()
    names = (hypothesis.facts.get(RESTARTED_DATASTORE) for hypothesis in incident.status.hypotheses)
    return next((f"the restart of {name} alone could explain the recovery" for name in names if name in restarted), "")


def list_explanation_rows(hypothesis: Hypothesis, shown: str) -> list[tuple[str, str]]:
    """Return labelled rows for a revert's result, and for the scope and error unless the text ``shown`` has them."""
    explanation, rows = hypothesis.explanation, []
    if explanation and explanation.scope not in shown:
        rows.append(("Scope", explanation.scope))
    if error := find_error(hypothesis, shown):
        rows.append((error.kind.value, quote_error(error)))
    if result := describe_revert_result(hypothesis):
        rows.append(("Result", result))
    return rows
