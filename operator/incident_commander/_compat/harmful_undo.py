"""The deprecated check of an undo, which used only the plan's cause."""

from __future__ import annotations

from collections.abc import Sequence

from incident_commander._fixes.planning.replacement.undo import RESTORING_ACTIONS, breaks_pods, describe_invalid_value
from incident_commander._fixes.verification.bystanders import BYSTANDERS_HEALTHY
from incident_commander._fixes.verification.observation import CHANGE_IN_PLACE, WORKLOAD_HEALTHY, Observation
from incident_commander.api.incident import Check, CheckResult, Incident
from incident_commander.api.plan import ActionName


def explain_harmful_undo(incident: Incident, checks: Sequence[Check]) -> str:
    """Return why the plan must not be undone automatically, given its verification checks, or an empty string.

    A fix that broke another workload, or that another client has reverted, is always undone.
    """
    plan, observation = incident.status.plan, Observation(tuple(checks))
    if plan is None or observation.failing & {CHANGE_IN_PLACE, BYSTANDERS_HEALTHY}:
        return ""
    if invalid := describe_invalid_value(plan):
        return f"an undo would restore {invalid}"
    changes_pods = any(step.action in (*RESTORING_ACTIONS, ActionName.SET_RESOURCES) for step in plan.steps)
    if changes_pods and breaks_pods(plan.cause) and observation.result(WORKLOAD_HEALTHY) is CheckResult.PASS:
        return f"the pods are healthy, and an undo would bring back failing ones ({plan.cause})"
    return ""
