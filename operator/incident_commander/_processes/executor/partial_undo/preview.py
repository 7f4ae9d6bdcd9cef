"""Compute a partial undo from live objects and check it at the gate, for the command line and the executor alike."""

from datetime import datetime

from incident_commander._core.consensus.digest import plan_digest
from incident_commander._core.ports import ChangeHistory, Cluster, Object
from incident_commander._facts.collect.situation import read_situation
from incident_commander._fixes.actions.json_patch import already_applied
from incident_commander._fixes.actions.restore.partial_undo import PartialUndo, compute_partial_undo
from incident_commander._fixes.actions.rollback_rollout import get_template
from incident_commander._fixes.actions.rollouts import KINDS
from incident_commander._fixes.actions.send import fetch_object
from incident_commander._fixes.actions.write import written_address
from incident_commander._fixes.guards.undo_barrier import explain_forbidden_undo
from incident_commander._processes.executor.undo_check import explain_unsafe_undo
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Attempt, Incident, StepOutcome, StepRecord
from incident_commander.api.plan import Plan, Risk, Step, Undo
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal


async def preview_partial_undo(
    cluster: Cluster, incident: Incident, attempt: Attempt, now: datetime, history: ChangeHistory | None = None
) -> PartialUndo:
    """Return the partial undo of the attempt's patch. Raises ``Refusal`` or ``ClusterError``."""
    if (step := attempt.sole_patch) is None:
        raise Refusal("NotUndoable", "the fix is not a single patch")
    plan = _find_plan(incident, attempt, step)
    if (live := await fetch_object(cluster, written_address(step))) is None:
        raise Refusal(Reason.TARGET_DELETED, f"{step.target} does not exist any more")
    undo = compute_partial_undo(attempt, step, live, await _read_fixed(cluster, attempt, step, live))
    # The gate judges the undo of a plan, so it gets a plan that wrote only the fields that return.
    rest = undo.step.model_copy(update={"outcome": StepOutcome.APPLIED})
    writes = {
        "operations": rest.operations,
        "pre_image": rest.pre_image,
        "undo": Undo(possible=True, operations=rest.undo_operations),
    }
    plan = plan.model_copy(update={"steps": [s.model_copy(update=writes) for s in plan.steps if s.name == rest.name]})
    incident = incident.model_copy(update={"status": incident.status.model_copy(update={"plan": plan})})
    attempt = attempt.model_copy(update={"steps": [rest], "plan_digest": plan_digest(plan)})
    if barrier := await explain_forbidden_undo(cluster, attempt, history):
        raise Refusal(Reason.ROLLBACK_FORBIDDEN, barrier)
    if obstacle := await explain_unsafe_undo(cluster, incident, attempt, now, history):
        raise Refusal(Reason.NOT_TAKEN_BACK, obstacle)
    return undo


def _find_plan(incident: Incident, attempt: Attempt, step: StepRecord) -> Plan:
    """Return the attempt's plan. A new diagnosis replaces it, but the gate needs only the write of a proposed fix."""
    if (plan := incident.status.plan) is not None and plan_digest(plan) == attempt.plan_digest:
        return plan
    if attempt.fix_proposal is None:
        raise Refusal("NotUndoable", "the Incident has moved on to another plan, so the gate cannot judge this one")
    patch = Step(
        name=step.name,
        action=step.action,
        target=step.target,
        verb=step.verb,
        undo=Undo(possible=True),
        risk=Risk.MEDIUM,
    )
    return Plan(
        issued_at=attempt.started_at,
        runbook=attempt.runbook,
        cause=Cause.UNKNOWN,
        fix_proposal=attempt.fix_proposal,
        object=step.target,
        steps=[patch],
        risk=patch.risk,
    )


async def _read_fixed(cluster: Cluster, attempt: Attempt, step: StepRecord, live: Object) -> Object:
    """Return the object with the pod template that the step left, which reveals edits beside the step's fields."""
    if step.target.kind not in KINDS or not any(op.path.startswith("/spec/template") for op in step.operations):
        return live
    situation = await read_situation(cluster, step.target, with_callers=False)
    for revision in reversed(situation.revision_history.revisions):
        fixed = live | {"spec": live["spec"] | {"template": get_template(revision)}}
        is_recent = revision.since is None or revision.since >= attempt.started_at.replace(microsecond=0)
        if is_recent and already_applied(step, fixed):
            return fixed
    raise Refusal("NothingRemembered", f"{step.target} no longer has the fix's revision, so later edits are unknown")
