"""Describe an undo as a change of state, with the predictions and limits that apply to a fix."""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.migrators import list_migrators
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.patch.effects import only_resizes
from incident_commander._fixes.planning.change_steps import MEASURED_HARM
from incident_commander._fixes.planning.failed_reverts import is_refuted
from incident_commander._fixes.planning.replacement.availability import find_budget_shortfall, find_floor_shortfall
from incident_commander._fixes.planning.replacement.downgrades import Transition, find_downgrade
from incident_commander._fixes.planning.replacement.gate import StateChange
from incident_commander._fixes.planning.replacement.order import list_active_pods, predict_disruption
from incident_commander._fixes.planning.replacement.references import list_missing_references, predict_workload
from incident_commander.api.causes import Cause
from incident_commander.api.effect import WorkloadState
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.statement import Hypothesis

RESTORING_ACTIONS = frozenset({ActionName.ROLLBACK_ROLLOUT, ActionName.REVERT_CHANGE, ActionName.SET_ENV})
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


def describe_failed_state(plan: Plan, before: WorkloadState | None, hypotheses: Sequence[Hypothesis] = ()) -> str:
    """Describe the state before the plan if it is known to fail. Without a record of it, the cause decides."""
    if invalid := describe_invalid_value(plan):
        return invalid
    is_revert = any(step.action in RESTORING_ACTIONS or step.restores_revision for step in plan.steps)
    harmful = [h for h in hypotheses if h.facts.get(MEASURED_HARM) and str(h.object) == str(plan.object)]
    if is_revert and harmful:
        return f"a change that {'may be a second cause' if is_refuted(harmful[0]) else 'did measured harm'}"
    failure = before.failure if before is not None else plan.cause.value if breaks_pods(plan.cause) else ""
    return f"a revision whose pods were failing ({failure})" if failure and _changes_revision(plan) else ""


def describe_invalid_value(plan: Plan) -> str:
    """Describe the invalid value that the plan replaces, or return an empty string."""
    step = next((step for step in plan.steps if step.action in RESTORING_ACTIONS), None)
    is_invalid = plan.cause in _INVALID_VALUE_CAUSES or plan.reverts_invalid_edit
    return f"an invalid value in {step.target.short_ref} ({plan.cause})" if step is not None and is_invalid else ""


def find_migration(plan: Plan, situation: Situation, since: datetime) -> str:
    """Name a migration container that has run with code or settings from the plan, or return an empty string."""
    steps = [step for step in plan.steps if not only_resizes(step)]
    started = (p for p in list_active_pods(situation) if (fields.created(p) or since) >= since.replace(microsecond=0))
    migrators = (container for pod in started for container in list_migrators(pod))
    names = (
        f"container {c.name}"
        for c in migrators
        if any(_may_affect_init(step, c.spec) for step in steps) or not plan.is_proposed_fix
    )
    return next(names, "") if _changes_revision(plan.model_copy(update={"steps": steps})) else ""


def _may_affect_init(step: Step, container: Object) -> bool:
    """Return False if the init container only ran again as it had before the step."""
    if step.target.kind == "ConfigMap":
        return "volumeMounts" in container or step.target.name in str(container)
    unrelated = ("/spec/template/spec/containers", "/spec/template/metadata")
    return any(op.path.startswith("/spec/template") and not op.path.startswith(unrelated) for op in step.operations)


def explain_undo_downgrade(plan: Plan, workload: TargetRef, situation: Situation, migration: str) -> str:
    """Return why undoing the plan endangers the workload's data. ``migration`` is what its new pods may have run."""
    code = plan.model_copy(update={"steps": [step for step in plan.steps if not only_resizes(step)]})
    source, destination = (
        fields.mapping(state, "spec", "template")
        for state in (situation.target, predict_workload(_invert_steps(code), situation.target))
    )
    transition = Transition(workload, situation.revision_history, source, destination, has_run=True)
    downgrade = find_downgrade(transition, {"migrationUnknown": migration})
    return downgrade.reason if downgrade else ""


def breaks_pods(cause: Cause) -> bool:
    """Return True if the cause implies failing pods."""
    return cause in _POD_FAILURE_CAUSES or cause.record.startup_only


def predict_undo(
    plan: Plan, situation: Situation, state: WorkloadState, policy: RemediationPolicy | None, now: datetime
) -> StateChange:
    """Predict what undoing the plan's steps does to the serving pods of the workload in ``situation``."""
    steps = _invert_steps(plan)
    limit = _find_replica_limit(steps, state)
    # During a rollout, a Deployment shrinks its ReplicaSets in proportion to their sizes, whichever pods are ready.
    is_rollout_stuck = state.workload.kind == "Deployment" and state.failure and state.updated_serving < state.serving
    if is_rollout_stuck and limit < state.desired:
        return StateChange(disruption="during a failing rollout, it may remove serving pods", risks_outage=True)
    if (removed := state.serving - limit) > 0:
        return StateChange(disruption=f"it would remove {removed} of {state.serving} serving pods")
    rollout = next((s for s in steps if s.changes_pod_template and str(s.target) == str(state.workload)), None)
    if rollout is None:
        return StateChange()
    template, failed = fields.mapping(predict_workload(steps, situation.target), "spec", "template"), ""
    if _changes_revision(plan) and situation.revision_history.has_failed(template, now):
        failed = "a revision whose pods were failing"
    if not state.updated_serving:
        return StateChange(failed_state=failed)
    serving = list(filter(pods.is_ready, list_active_pods(situation)))
    disruption = predict_disruption(plan, rollout, situation, now)
    is_short = disruption is not None and (
        find_floor_shortfall(rollout, disruption, policy) or find_budget_shortfall(rollout, disruption, situation)
    )
    cost = ""
    if state.serving < state.desired:
        cost = f"it would replace serving pods while only {state.serving} of {state.desired} are available"
    elif is_short:
        cost = "it would stop more serving pods than minHealthyPercent or a PodDisruptionBudget allows"
    # Pods that serve with the fix suggest another reason for the failing ones, which would also hit replacements.
    risks_outage = bool(is_short and state.failure) and 2 * state.updated_serving >= state.desired
    return StateChange(list_missing_references(steps, situation, serving), failed, cost, risks_outage=risks_outage)


def has_rolled_back(plan: Plan, situation: Situation) -> bool:
    """Return True if the applied plan returned the workload to an earlier release, with whichever action."""
    undone = predict_workload(_invert_steps(plan), situation.target)
    return situation.revision_history.is_rollback_from(fields.mapping(undone, "spec", "template"))


def _invert_steps(plan: Plan) -> list[Step]:
    """Return the undo's steps. Nothing is assumed about the pods that it retains, so every rollout is a restart."""
    return [
        step.model_copy(update={"operations": step.undo.operations, "action": ActionName.RESTART_ROLLOUT})
        for step in reversed(plan.steps)
    ]


def _changes_revision(plan: Plan) -> bool:
    """Return True if the plan changes what pods run with. A restart does not."""
    steps = (step for step in plan.steps if step.action is not ActionName.RESTART_ROLLOUT)
    return any(step.changes_pod_template or step.target.kind == "ConfigMap" or step.subresource for step in steps)


def _find_replica_limit(steps: Sequence[Step], state: WorkloadState) -> int:
    """Return the lowest restored replica count or autoscaler maximum. Without one, no present pod exceeds it."""
    limits = (op.value for s in steps for op in s.operations if op.path in ("/spec/replicas", "/spec/maxReplicas"))
    counts = (int(limit) for limit in limits if limit and limit.isdecimal())
    return min(counts, default=max(state.serving, state.desired))
