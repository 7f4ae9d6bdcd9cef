"""Decide whether undoing a fix would restore something that is known not to work. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from incident_commander.api.causes import Cause
from incident_commander.api.incident import Check, CheckResult, Incident
from incident_commander.api.plan import ActionName
from incident_commander.verification.bystanders import BYSTANDERS_HEALTHY
from incident_commander.verification.observation import CHANGE_IN_PLACE, WORKLOAD_HEALTHY, Observation

_RESTORING_ACTIONS = frozenset({ActionName.ROLLBACK_ROLLOUT, ActionName.REVERT_CHANGE, ActionName.SET_ENV})
_INVALID_VALUE_CAUSES = frozenset(
    {
        Cause.IMAGE_NOT_FOUND,
        Cause.BAD_COMMAND,
        Cause.CONFIG_MISSING,
        Cause.SERVICE_ACCOUNT_MISSING,
        Cause.POD_SECURITY_REFUSED,
    }
)
"""Causes with which no container starts, whatever else is wrong."""
_POD_FAILURE_CAUSES = frozenset({Cause.CRASH_AFTER_ROLLOUT, Cause.PROBE_MISCONFIGURED, Cause.MEMORY_LIMIT_TOO_LOW})


def explain_harmful_undo(incident: Incident, checks: Sequence[Check]) -> str:
    """Return why the plan must not be undone automatically, given its verification checks, or an empty string.

    A fix that broke another workload, or that another client has reverted, is always undone.
    """
    plan, observation = incident.status.plan, Observation(tuple(checks))
    if plan is None or observation.failing & {CHANGE_IN_PLACE, BYSTANDERS_HEALTHY}:
        return ""
    restored = next((step for step in plan.steps if step.action in _RESTORING_ACTIONS), None)
    if restored is not None and (plan.cause in _INVALID_VALUE_CAUSES or plan.reverts_invalid_edit):
        return f"an undo would restore an invalid value in {restored.target.short_ref} ({plan.cause})"
    breaks_pods = plan.cause in _POD_FAILURE_CAUSES or plan.cause.record.startup_only
    changes_pods = restored is not None or any(step.action is ActionName.SET_RESOURCES for step in plan.steps)
    if changes_pods and breaks_pods and observation.result(WORKLOAD_HEALTHY) is CheckResult.PASS:
        return f"the pods are healthy, and an undo would bring back failing ones ({plan.cause})"
    return ""
