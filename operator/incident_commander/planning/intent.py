"""Decide whether a plan overrides a user's edit, and so needs approval even in mode Auto. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime

from incident_commander.actions.action import Situation
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Plan, Step, Verb
from incident_commander.api.policy import RemediationPolicy, UserEdits
from incident_commander.api.statement import Diagnosis, Hypothesis
from incident_commander.evidence.helm_upgrade import format_rollback_command
from incident_commander.planning._harmful_changes import find_revert_conflict, reverts_harmful_change
from incident_commander.planning.counteraction import find_counteracted_edit
from incident_commander.planning.invalid_edits import find_helm_release, is_rejected, may_be_invalid

_ADDS_CAPACITY = frozenset({ActionName.SET_RESOURCES, ActionName.SCALE_WORKLOAD, ActionName.PATCH_HPA})


def find_intent_conflict(
    plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation], policy: RemediationPolicy | None
) -> str | None:
    """Describe the first user edit that the plan overrides, or return None."""
    if _allows_override(policy):
        return None
    workload = situations.get(str(plan.object))
    services = workload.related.get(kinds.SERVICE.resource, ()) if workload is not None else ()
    for step in _list_writes(plan):
        situation = situations[str(step.target)]
        if conflict := find_planned_step_conflict(plan, step, situation, policy):
            return conflict
        has_reader = step.action is ActionName.REVERT_CHANGE and step.target.kind in ("ConfigMap", "CronJob")
        if (
            has_reader
            and not reverts_harmful_change(plan, step)
            and not is_rejected(step, situation, hypothesis, services)
        ):
            return _describe_revert(step, situation)
    return None


def reverts_invalid_edit(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> bool:
    """Return True if the plan reverts an edit that its reader rejects, or that left a Service without backends."""
    workload = situations.get(str(plan.object))
    services = workload.related.get(kinds.SERVICE.resource, ()) if workload is not None else ()
    reverts = ((step, situations[str(step.target)]) for step in plan.steps if step.action is ActionName.REVERT_CHANGE)
    return any(
        may_be_invalid(step, situation)
        and (step.target.kind == "Service" or is_rejected(step, situation, hypothesis, services))
        for step, situation in reverts
    )


def find_planned_step_conflict(
    plan: Plan, step: Step, situation: Situation, policy: RemediationPolicy | None
) -> str | None:
    """Describe the user edit that a plan's step overrides, from the objects alone. The executor repeats this check."""
    if reverts_harmful_change(plan, step) and not _allows_override(policy):
        return find_revert_conflict(step, situation, policy)
    return find_step_conflict(step, situation, policy, plan.issued_at)


def find_step_conflict(step: Step, situation: Situation, policy: RemediationPolicy | None, now: datetime) -> str | None:
    """Describe the user edit that a step overrides if no harm was measured."""
    if _allows_override(policy) or step.verb is Verb.NONE:
        return None
    if step.action is ActionName.REVERT_CHANGE:
        return None if may_be_invalid(step, situation) else _describe_revert(step, situation)
    edit = find_counteracted_edit(step, situation, now)
    return f"the plan counteracts {edit} of {step.target}, which may be deliberate" if edit else None


def is_substitute(plan: Plan, other: Plan) -> bool:
    """Return True if ``other`` only adds capacity or performs a part of ``plan``."""
    planned = {(step.action, str(step.target)) for step in plan.steps}
    writes = _list_writes(other)
    return bool(writes) and all(s.action in _ADDS_CAPACITY or (s.action, str(s.target)) in planned for s in writes)


def add_reported_config_error(hypothesis: Hypothesis, reported: Diagnosis | None) -> Hypothesis:
    """Copy the ``configError`` fact from the signed statement of the diagnosis agent, for a voter without logs."""
    for other in reported.hypotheses if reported is not None else ():
        errors = {name: other.facts[name] for name in ("configError", "staleConfigError") if other.facts.get(name)}
        if errors and str(other.object) == str(hypothesis.object):
            return hypothesis.model_copy(update={"facts": errors | hypothesis.facts})
    return hypothesis


def _allows_override(policy: RemediationPolicy | None) -> bool:
    return policy is not None and policy.spec.user_edits is UserEdits.OVERRIDE


def _list_writes(plan: Plan) -> list[Step]:
    return [step for step in plan.steps if step.verb is not Verb.NONE]


def _describe_revert(step: Step, situation: Situation) -> str:
    message = f"the plan reverts an edit of {step.target}, which may be deliberate"
    if release := find_helm_release(step, situation):
        message += f" (to undo the whole upgrade: {format_rollback_command(release, step.target.namespace or '')})"
    return message
