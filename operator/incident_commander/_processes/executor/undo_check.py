"""Evaluate the undo table against live objects and the state recorded before the fix."""

from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta

from incident_commander._core.consensus.digest import plan_digest
from incident_commander._core.ports import ChangeHistory, Cluster
from incident_commander._core.tables.row import find_row
from incident_commander._core.tables.verdict.facts import (
    Destination,
    Disruption,
    Effect,
    Hold,
    Reversal,
    Support,
    UndoState,
)
from incident_commander._core.tables.verdict.undo import UNDO_TABLE, UndoDecision, UndoRule, assess_reversal
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube.migrators import is_migration_job
from incident_commander._facts.kube.revisions import is_in_newest_revision, list_revisions
from incident_commander._facts.metrics.service.pods import MEASURED_KINDS, NOT_STARTED, measure_state
from incident_commander._fixes.actions.patch.effects import stops_workload
from incident_commander._fixes.actions.send import fetch_object, is_in_effect
from incident_commander._fixes.actions.write import written_address
from incident_commander._fixes.guards.stored.policies import read_policy
from incident_commander._fixes.planning.change_steps import REQUEST_HARM
from incident_commander._fixes.planning.replacement.gate import StateChange, explain_unsafe_change
from incident_commander._fixes.planning.replacement.order import list_active_pods
from incident_commander._fixes.planning.replacement.undo import (
    describe_failed_state,
    explain_undo_downgrade,
    find_migration,
    predict_undo,
)
from incident_commander._fixes.verification.credit.load import only_adds_capacity
from incident_commander._fixes.verification.outage.assess import assess_effect
from incident_commander._fixes.verification.outage.signals import Signal, read_checks, read_pods
from incident_commander._reporting.history.attempts import is_partial_revert
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.effect import WorkloadState
from incident_commander.api.incident import Attempt, CheckResult, Incident, StepOutcome, Verification
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan, Verb
from incident_commander.errors import NotFound

_JUDGED = (CheckResult.PASS, CheckResult.FAIL)
_STARTUP_TIME = timedelta(seconds=90)


def find_workload(incident: Incident, plan: Plan) -> TargetRef | None:
    """Return the workload whose pods the plan changes or is meant to fix, or None.

    A fix that stops one backend of a Service is measured on a backend that takes its traffic.
    """
    dependants = (plan.blast_radius.dependants if plan.blast_radius else None) or ()
    takeovers = (
        TargetRef(api_version=step.target.api_version, kind=entry.kind, namespace=entry.namespace, name=entry.name)
        for step in filter(stops_workload, plan.steps)
        for entry in dependants
        if entry.dependency is Dependency.BACKEND
    )
    patched = (step.target for step in plan.steps if step.verb is Verb.PATCH or step.changes_pod_template)
    refs = (*takeovers, *patched, plan.object, incident.spec.target_ref)
    return next((ref for ref in refs if ref is not None and ref.kind in MEASURED_KINDS), None)


async def explain_unsafe_undo(
    cluster: Cluster, incident: Incident, attempt: Attempt, now: datetime, history: ChangeHistory | None, hold: str = ""
) -> str:
    """Return why only a user may undo the attempt now, or an empty string. Raises ``ClusterError``.

    ``hold`` describes a claim or an emergency stop that covers the undo.
    """
    plan, verification = incident.status.plan, incident.status.verification
    # The undo itself reports the steps that another client has reverted or overwritten.
    applied = {step.name for step in attempt.steps if await is_in_effect(cluster, step)}
    if not applied:
        return hold
    if plan is None or plan_digest(plan) != attempt.plan_digest:
        return "the Incident's status no longer has the certified plan"
    if verification is None or verification.attempt_id != attempt.id:
        verification = Verification()
    is_spent = await is_spent_restart(cluster, attempt)
    reversal = Reversal.NOTHING if is_spent else assess_reversal(plan, attempt, is_applied=True)
    workload = find_workload(incident, plan)
    plan = plan.model_copy(update={"steps": [step for step in plan.steps if step.name in applied]})
    change, pods = StateChange(), None
    if workload is not None:
        with suppress(NotFound):
            situation = await read_situation(cluster, workload, history, with_config=True, with_callers=False)
            pods = measure_state(situation.target, situation.related, now, attempt.started_at)
            change = predict_undo(plan, situation, pods, await read_policy(cluster, incident, situation.target), now)
            migration = verification.migration or find_migration(plan, situation, attempt.started_at)
            change = replace(change, downgrade=explain_undo_downgrade(plan, workload, situation, migration))
    if attempt.job and is_migration_job(await fetch_object(cluster, written_address(attempt.steps[0])) or {}):
        change = replace(change, downgrade=f"the fix may have migrated data (Job template {attempt.job.template})")
    failed_state = describe_failed_state(plan, attempt.before, incident.status.hypotheses)
    if failed_state := failed_state or _describe_untested_suspect(incident, plan, attempt):
        change = replace(change, failed_state=failed_state)
    signals = read_checks(verification.checks) | read_pods(attempt.before, pods, attempt.steps)
    if not verification.checks and _are_pods_starting(attempt, pods, now):
        signals &= ~Signal.PODS_WORSE
    # The undo of a completed rollout costs the same pods as the rollout, which the approver accepted.
    is_accepted = verification.result is CheckResult.FAIL and _has_valid_approval(incident, attempt, now)
    state = UndoState(
        _assess_effect(verification, signals),
        reversal,
        Hold.HELD if hold else Hold.NONE,
        _assess_destination(change),
        _assess_disruption(change, plan, signals, pods if is_accepted else None),
        _assess_support(plan, verification, signals, pods),
    )
    row = find_row(UNDO_TABLE, state)
    return "" if row.decision is UndoDecision.UNDO else _explain_refusal(row.rule, hold, change, verification)


async def is_spent_restart(cluster: Cluster, attempt: Attempt) -> bool:
    """Return True if the attempt only restarted pods, and all have been replaced. An undo would restart them again."""
    for step in (step for step in attempt.steps if step.verb is not Verb.NONE):
        if step.action is not ActionName.RESTART_ROLLOUT or step.target.kind not in MEASURED_KINDS:
            return False
        try:
            situation = await read_situation(cluster, step.target, with_callers=False)
        except NotFound:
            return False
        history = list_revisions(situation.target, situation.related)
        if not all(is_in_newest_revision(pod, situation.target, history) for pod in list_active_pods(situation)):
            return False
    return bool(attempt.steps)


def _describe_untested_suspect(incident: Incident, plan: Plan, attempt: Attempt) -> str:
    """Describe the state before an interrupted revert if its requests failed. No verdict has cleared that change."""
    suspects = (h for h in incident.status.hypotheses if h.cause is plan.cause and REQUEST_HARM in h.facts)
    return "a change with which requests were failing" if is_partial_revert(attempt) and any(suspects) else ""


def _are_pods_starting(attempt: Attempt, pods: WorkloadState | None, now: datetime) -> bool:
    """Return True if the new pods have shown no error, and have not had the time to become ready."""
    writes = (step.finished_at for step in attempt.steps if step.outcome is StepOutcome.APPLIED and step.finished_at)
    is_recent = now - max(writes, default=attempt.started_at) < _STARTUP_TIME
    return is_recent and pods is not None and pods.failure in (NOT_STARTED, "NotReady")


def _assess_effect(verification: Verification, signals: Signal) -> Effect:
    """Return the effect. A Pass shows that the fix ended a failure, and pods alone show nothing before any check."""
    effect = assess_effect(signals if verification.checks else signals & ~Signal.PODS_BETTER)
    has_ended_failure = verification.result is CheckResult.PASS and Signal.NOTHING_FAILED not in signals
    return Effect.BETTER if has_ended_failure and effect is not Effect.WORSE else effect


def _assess_support(plan: Plan, verification: Verification, signals: Signal, pods: WorkloadState | None) -> Support:
    is_needless = Signal.NOTHING_FAILED in signals or (pods is not None and _cannot_work(plan, pods))
    if verification.result is CheckResult.FAIL and only_adds_capacity(plan) and not is_needless:
        return Support.CAPACITY
    return Support.NONE if plan.is_proposed_fix and verification.result in _JUDGED else Support.POSSIBLE


def _cannot_work(plan: Plan, pods: WorkloadState) -> bool:
    """Return True if no resized pod runs. Added replicas are like the others, and will run when those do."""
    is_resize = any(step.changes_pod_template for step in plan.steps)
    return is_resize and not (pods.updated_serving or pods.seconds_until_crash)


def _assess_destination(change: StateChange) -> Destination:
    if change.missing or change.downgrade:
        return Destination.UNSAFE
    return Destination.FAILED if change.failed_state else Destination.SAFE


def _assess_disruption(change: StateChange, plan: Plan, signals: Signal, accepted: WorkloadState | None) -> Disruption:
    """Classify the undo's cost. ``accepted`` has the pods of a rollout whose approval also covers its undo."""
    if not change.disruption:
        return Disruption.NONE
    if change.risks_outage:
        # Ready pods that fail most requests do not carry the service, and their peers already failed without the fix.
        is_lost = Signal.PODS_FAIL_AS_BEFORE in signals and signals & (Signal.NEW_OUTAGE | Signal.NOT_SERVED)
        return Disruption.EXCESSIVE if is_lost else Disruption.OUTAGE
    is_overloaded = signals & (Signal.DEGRADED | Signal.UNSETTLED)
    may_stop_pods = not any(step.changes_pod_template for step in plan.steps) or (accepted and accepted.is_healthy)
    is_allowed = Signal.NOT_SERVED in signals or (may_stop_pods and not is_overloaded)
    return Disruption.ALLOWED if is_allowed else Disruption.EXCESSIVE


def _explain_refusal(rule: UndoRule, hold: str, change: StateChange, verification: Verification) -> str:
    missing = next((check.message for check in verification.checks if Signal.NO_DATA in read_checks([check])), "")
    is_verified = verification.result is CheckResult.PASS
    explanations = {
        UndoRule.HELD: hold,
        UndoRule.IRREVERSIBLE: "an undo would only restart the pods again",
        UndoRule.MANUAL: "its Runbook sets undo: Manual",
        UndoRule.HELPS: "it would restore the failure that the fix ended" if is_verified else "the fix has helped",
        UndoRule.UNMEASURED: f"its effect is unknown: {missing}",
        UndoRule.CAPACITY: explain_unsafe_change(change) or "it would remove capacity while the symptom lasts",
        UndoRule.DISRUPTIVE: change.disruption,
    }
    return explanations.get(rule) or explain_unsafe_change(change) or "the fix cannot be undone"


def _has_valid_approval(incident: Incident, attempt: Attempt, now: datetime) -> bool:
    """Return True if a user approved the attempt's plan, and that approval has not expired."""
    approval, request = incident.spec.approval, incident.status.approval
    if approval is None or request is None or request.expires_at is None:
        return False
    return (approval.decision, approval.plan_digest) == ("Approve", attempt.plan_digest) and now <= request.expires_at
