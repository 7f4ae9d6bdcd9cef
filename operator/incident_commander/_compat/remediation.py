"""Deprecated helpers for planning, executing and verifying a fix."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._core.ports import Clock, Cluster, Telemetry
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.action import Situation
from incident_commander._fixes.actions.rollback_rollout import select_revisions
from incident_commander._fixes.guards.gather import read_history
from incident_commander._fixes.planning.approval.harmful_changes import explain_sensitive_edit, explain_valid_edit
from incident_commander._fixes.planning.approval.intent import (
    explain_accepted_edit,
    explain_overridden_edit,
    explain_user_edit,
)
from incident_commander._fixes.planning.approval.replacement import add_blast_radius, list_shortfalls
from incident_commander._fixes.planning.approval.revisions import explain_crossed_upgrade, explain_reported_migration
from incident_commander._fixes.planning.approval.writes import Write, find_source, list_writes
from incident_commander._fixes.planning.blast_radius import explain_pending_config
from incident_commander._fixes.planning.data import explain_data_loss
from incident_commander._fixes.verification.observation import ALERT_RESOLVED, WORKLOAD_HEALTHY, Observation
from incident_commander._processes.coordinator.transition import Transition
from incident_commander._processes.coordinator.transition_metrics import count
from incident_commander._processes.coordinator.view import View
from incident_commander._processes.executor.check import Cleared, dry_run_step, evaluate_guards, read_step
from incident_commander.api.incident import CheckResult, Incident
from incident_commander.api.plan import ActionName, Plan, Risk, Step, Verb
from incident_commander.api.policy import RemediationPolicy, UserEdits
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal


@dataclass(frozen=True, slots=True)
class Draft:
    """The field values, risk and summary of a step."""

    values: Mapping[str, object]
    risk: Risk
    summary: str
    pins: Sequence[str] = ()
    subresource: str | None = None


def only_people(plan: Plan) -> bool:
    """Return True if the plan only escalates."""
    return all(step.action is ActionName.ESCALATE for step in plan.steps)


def available_until_rollout(situation: Situation) -> bool:
    """Return True if the Deployment was available until its latest rollout."""
    target = situation.target
    condition = fields.condition(target, "Available")
    changed = fields.moment(condition, "lastTransitionTime")
    current, previous = select_revisions(situation)
    rolled_out, before = current.since, fields.created(previous.source)
    if changed is None or rolled_out is None or before is None:
        return False
    if condition.get("status") == "True":
        return changed <= rolled_out
    born = fields.created(target)
    return condition.get("status") == "False" and changed >= rolled_out and born is not None and changed > born


def only_the_alert_is_left(observation: Observation) -> bool:
    """Return True if the workload is healthy and only the alert check fails."""
    results = {check.name: check.result for check in observation.checks}
    failing = {name for name, result in results.items() if result is CheckResult.FAIL}
    return failing == {ALERT_RESOLVED} and results.get(WORKLOAD_HEALTHY) is CheckResult.PASS


class Counting:
    """Records the metrics of Incident transitions."""

    def __init__(self, telemetry: Telemetry) -> None:
        self._telemetry = telemetry

    def count(self, incident: Incident, transition: Transition, view: View) -> None:
        """Record one stored transition."""
        count(self._telemetry, incident, transition, view)


async def clear(
    cluster: Cluster,
    clock: Clock,
    incident: Incident,
    plan: Plan,
    step: Step,
    operator_namespace: str,
    disabled_actions: Collection[ActionName] = (),
) -> Cleared:
    """Derive a step again, evaluate the guards and dry-run it. Claims on other Incidents are not checked."""
    reading = await read_step(cluster, incident, plan, step, operator_namespace)
    history = await read_history(cluster, operator_namespace)
    cleared = evaluate_guards(reading, incident, plan, history, clock.now(), operator_namespace, disabled_actions)
    await dry_run_step(cluster, cleared)
    return cleared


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
        explain_reported_migration(plan, hypothesis, situations),
        *map(explain_crossed_upgrade, writes),
        explain_data_loss(plan, policy),
        explain_pending_config(plan.blast_radius, runbook, hypothesis),
        *(difference for write in writes for difference in write.impact.differences),
    ]
    return plan, list(dict.fromkeys(filter(None, reasons)))


def explain_unknown_migration(plan: Plan, hypothesis: Hypothesis) -> str | None:
    """Return why the plan needs approval if it may roll back a release that may have migrated its data, or None."""
    may_go_back = any(step.patches_image or (step.changes_pod_template and find_source(step)) for step in plan.steps)
    doubt = hypothesis.facts.get("migrationUnknown")
    return f"the release may have migrated its data: {doubt}" if doubt and may_go_back else None


def _allows_override(policy: RemediationPolicy | None) -> bool:
    return policy is not None and policy.spec.user_edits is UserEdits.OVERRIDE
