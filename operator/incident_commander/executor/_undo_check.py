"""Check an automatic undo at the gate, against live objects and the state recorded before the fix."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from datetime import datetime

from incident_commander.actions.json_patch import is_untouched
from incident_commander.actions.send import fetch_object
from incident_commander.actions.write import is_done, written_address
from incident_commander.api._effect import FixEffect
from incident_commander.api.incident import Attempt, CheckResult, Incident, StepOutcome, StepRecord, Verification
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Plan, Verb
from incident_commander.consensus.digest import plan_digest
from incident_commander.errors import NotFound
from incident_commander.evidence._service.pods import MEASURED_KINDS, measure_state
from incident_commander.evidence.migrators import is_migration_job
from incident_commander.evidence.situation import read_situation
from incident_commander.guards.gather import read_policy
from incident_commander.planning.replacement._gate import StateChange, explain_unsafe_change
from incident_commander.planning.replacement._undo import (
    describe_failed_state,
    explain_undo_downgrade,
    find_migration,
    predict_undo,
)
from incident_commander.ports import ChangeHistory, Cluster
from incident_commander.verification._effect import assess_effect, describe_missing_data
from incident_commander.verification._service.harm import SERVICE_NOT_WORSE, ServiceReason
from incident_commander.verification._service.served import USERS_SERVED, ServedReason
from incident_commander.verification.observation import Observation, was_reverted


def find_workload(incident: Incident, plan: Plan) -> TargetRef | None:
    """Return the workload whose pods the plan changes or is meant to fix, or None."""
    refs = (*(step.target for step in plan.steps if step.verb is Verb.PATCH), plan.object, incident.spec.target_ref)
    return next((ref for ref in refs if ref is not None and ref.kind in MEASURED_KINDS), None)


async def explain_unsafe_undo(
    cluster: Cluster, incident: Incident, attempt: Attempt, now: datetime, history: ChangeHistory | None
) -> str:
    """Return why the gate refuses to undo the attempt now, or an empty string. Raises ``ClusterError``."""
    plan, verification = incident.status.plan, incident.status.verification
    # The undo itself reports the steps that another client has reverted or overwritten.
    applied = {step.name for step in attempt.steps if await _is_in_effect(cluster, step)}
    if not applied:
        return ""
    if plan is None or plan_digest(plan) != attempt.plan_digest:
        return "the Incident's status no longer has the certified plan"
    if plan.has_manual_undo:
        return "its Runbook sets undo: Manual"
    current = verification if verification is not None and verification.attempt_id == attempt.id else Verification()
    workload, change, state, downgrade = find_workload(incident, plan), StateChange(), None, ""
    plan = plan.model_copy(update={"steps": [step for step in plan.steps if step.name in applied]})
    if workload is not None:
        with suppress(NotFound):
            situation = await read_situation(cluster, workload, history, with_config=True, with_callers=False)
            state = measure_state(situation.target, situation.related, now, attempt.started_at)
            change = predict_undo(plan, situation, state, await read_policy(cluster, incident, situation.target), now)
            migration = current.migration or find_migration(plan, situation, attempt.started_at)
            downgrade = explain_undo_downgrade(plan, workload, situation, migration)
    checks = current.checks
    effect = assess_effect(attempt, state, checks)
    if attempt.job and is_migration_job(await fetch_object(cluster, written_address(attempt.steps[0])) or {}):
        downgrade = f"the fix may have migrated data (Job template {attempt.job.template})"
    change = replace(
        change,
        failed_state=describe_failed_state(plan, attempt.before, incident.status.hypotheses) or change.failed_state,
        repairs_harm=effect is FixEffect.WORSE,
        removes_benefit=effect is FixEffect.BETTER and bool(checks) and not was_reverted(verification, attempt),
        downgrade=downgrade,
        missing_data=describe_missing_data(checks),
    )
    # Restoring the probe of a workload that never failed is not worth stopping its pods.
    is_healthy = not incident.spec.alerts and all(pods and pods.is_healthy for pods in (attempt.before, state))
    only_probes = all("/readinessProbe" in op.path for step in plan.steps for op in step.operations)
    is_needless_outage = is_healthy and only_probes and change.disruption
    if plan.is_proposed_fix and verification is not None and checks and not is_needless_outage:
        # The undo of a completed rollout costs the same pods as the rollout, which the approver accepted.
        is_accepted = bool(state and state.is_healthy) and _has_valid_approval(incident, attempt, now)
        change = _adapt_to_proposed_fix(change, plan, verification, is_accepted)
    return explain_unsafe_change(change)


def _has_valid_approval(incident: Incident, attempt: Attempt, now: datetime) -> bool:
    """Return True if a user approved the attempt's plan, and that approval has not expired."""
    approval, request = incident.spec.approval, incident.status.approval
    if approval is None or request is None or request.expires_at is None:
        return False
    return (approval.decision, approval.plan_digest) == ("Approve", attempt.plan_digest) and now <= request.expires_at


def _adapt_to_proposed_fix(
    change: StateChange, plan: Plan, verification: Verification, is_rollout_accepted: bool
) -> StateChange:
    """Let a useless fix return to the failing state that it found, and protect a fix that ended an outage."""
    observation = Observation(tuple(verification.checks))
    served = observation.reason(USERS_SERVED)
    if verification.result is CheckResult.PASS and served != ServedReason.NOTHING_FAILED:
        return replace(change, failed_state="the failure that the fix ended")
    if change.removes_benefit or verification.result not in (CheckResult.PASS, CheckResult.FAIL):
        return change
    is_overloaded = observation.reason(SERVICE_NOT_WORSE) in (ServiceReason.DEGRADED, ServiceReason.UNSETTLED)
    may_roll_out = is_rollout_accepted and verification.result is CheckResult.FAIL
    needs_pods = served != ServedReason.NOT_SERVED and (
        is_overloaded or (any(s.changes_pod_template for s in plan.steps) and not may_roll_out)
    )
    is_effect_known = verification.after or USERS_SERVED in observation.failing or observation.awaits_job
    return replace(
        change,
        failed_state="",
        disruption=change.disruption if needs_pods else "",
        missing_data="" if is_effect_known else change.missing_data,
    )


async def _is_in_effect(cluster: Cluster, step: StepRecord) -> bool:
    """Return True if undoing the step would change something."""
    if step.outcome not in (StepOutcome.APPLIED, StepOutcome.FAILED) or not step.undo_possible:
        return False
    if step.job:
        return True
    current = await fetch_object(cluster, written_address(step))
    return is_done(step, current) or (step.verb is Verb.PATCH and current is not None and is_untouched(step, current))
