"""Decide whether a plan overrides a user's edit, and so needs approval even in mode Auto. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime

from incident_commander.actions.action import Situation
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.api.policy import RemediationPolicy, UserEdits


def find_intent_conflict(
    plan: Plan, situations: Mapping[str, Situation], policy: RemediationPolicy | None
) -> str | None:
    """Describe the first user edit that the plan overrides, or return None."""
    steps = (step for step in plan.steps if step.action is not ActionName.ESCALATE)
    conflicts = (find_step_conflict(step, situations[str(step.target)], policy, plan.issued_at) for step in steps)
    return next(filter(None, conflicts), None)


def find_step_conflict(step: Step, situation: Situation, policy: RemediationPolicy | None, now: datetime) -> str | None:
    """Describe the user edit that a step overrides, from the objects alone. The executor repeats this check."""
    if policy is not None and policy.spec.user_edits is UserEdits.OVERRIDE:
        return None
    if step.action is ActionName.REVERT_CHANGE and step.target.kind in ("Deployment", "StatefulSet"):
        return f"the plan reverts an edit of {step.target} that may be deliberate"
    return None
