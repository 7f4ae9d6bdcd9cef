"""Deprecated entry points to groups of approval rules, which ``planning._approval.table`` now evaluates."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime

from incident_commander.actions.action import Situation
from incident_commander.api.plan import ActionName, Plan, Step, Verb
from incident_commander.api.policy import RemediationPolicy, UserEdits
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal
from incident_commander.planning._approval.harmful_changes import explain_sensitive_edit, explain_valid_edit
from incident_commander.planning._approval.intent import (
    explain_accepted_edit,
    explain_overridden_edit,
    explain_user_edit,
)
from incident_commander.planning._approval.replacement import add_blast_radius, list_shortfalls
from incident_commander.planning._approval.revisions import explain_crossed_upgrade
from incident_commander.planning._approval.writes import Write, list_writes
from incident_commander.planning.blast_radius import explain_pending_config
from incident_commander.planning.data import explain_data_loss, explain_unknown_migration


def find_intent_conflict(
    plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation], policy: RemediationPolicy | None
) -> str | None:
    """Describe the first user edit that the plan overrides, or return None."""
    if _allows_override(policy):
        return None
    conflicts = (find_planned_step_conflict(plan, w.step, w.situation, policy) for w in list_writes(plan, situations))
    return next(filter(None, conflicts), None) or explain_accepted_edit(plan, hypothesis, situations)


def find_planned_step_conflict(
    plan: Plan, step: Step, situation: Situation, policy: RemediationPolicy | None
) -> str | None:
    """Describe the user edit that a plan's step overrides, from the objects alone."""
    if _allows_override(policy) or step.verb is Verb.NONE:
        return None
    write = Write(plan, step, situation, plan.issued_at)
    try:
        valid = None if policy is not None and policy.spec.revert_harmful_edits else explain_valid_edit(write)
        return explain_sensitive_edit(write) or valid or explain_user_edit(write)
    except Refusal as refusal:
        return str(refusal)


def find_step_conflict(step: Step, situation: Situation, policy: RemediationPolicy | None, now: datetime) -> str | None:
    """Describe the user edit that a step overrides if no harm was measured."""
    return None if _allows_override(policy) or step.verb is Verb.NONE else explain_overridden_edit(step, situation, now)


def is_edit_revert(plan: Plan) -> bool:
    """Return True if the plan reverts an edit outside the pod template."""
    return any(step.action is ActionName.REVERT_CHANGE for step in plan.steps)


def check_replacement(
    plan: Plan,
    runbook: Runbook,
    hypothesis: Hypothesis,
    situations: Mapping[str, Situation],
    policy: RemediationPolicy | None,
) -> tuple[Plan, list[str]]:
    """Return the plan with its blast radius, and the reasons why the replaced pods make it need approval."""
    plan = add_blast_radius(plan, situations, policy)
    writes = list_writes(plan, situations)
    reasons = [
        *(shortfall.message for shortfall in list_shortfalls(plan, situations, policy)),
        explain_unknown_migration(plan, hypothesis),
        *map(explain_crossed_upgrade, writes),
        explain_data_loss(plan, policy),
        explain_pending_config(plan.blast_radius, runbook, hypothesis),
        *(difference for write in writes for difference in write.impact.differences),
    ]
    return plan, list(dict.fromkeys(filter(None, reasons)))


def _allows_override(policy: RemediationPolicy | None) -> bool:
    return policy is not None and policy.spec.user_edits is UserEdits.OVERRIDE
