"""Recomputation of a step from live objects, done independently by each voter and by the executor."""

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.actions.fields import has_recorded_value
from incident_commander._fixes.actions.patch.action import get_replay_parameters
from incident_commander._fixes.actions.restore.span import get_span
from incident_commander._fixes.actions.withholding import has_withheld_values, withhold_values
from incident_commander._fixes.planning.provenance import drained_node
from incident_commander.api.plan import Plan, Risk, Step, Verb
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

_RISKS = (Risk.LOW, Risk.MEDIUM, Risk.HIGH)


def confirm_step(plan: Plan, step: Step, situation: Situation, bounds: Bounds) -> Step:
    """Recompute a step from the catalogue and return it if it equals the planned step.

    Raises ``Refusal``: ``TargetReplaced`` (different UID), ``PlanStale`` (the objects changed), ``OutsideCatalogue``
    (unchanged objects yield a different write), or the action's own refusal (``NothingToChange``, ...).
    """
    uid = situation.target.get("metadata", {}).get("uid")
    if step.target.uid and uid != step.target.uid:
        raise Refusal(Reason.TARGET_REPLACED, f"{step.target} was recreated (UID {uid}, planned {step.target.uid})")
    action = CATALOGUE.get(step.action)
    if action is None:
        raise Refusal(Reason.OUTSIDE_CATALOGUE, f"action {step.action} is not in the catalogue")
    node = drained_node(plan, step)
    if node is not None and fields.text(situation.target, "spec", "nodeName") != node:
        raise Refusal(Reason.OUTSIDE_CATALOGUE, f"{step.target} does not run on node {node}, which is being drained")
    parameters = get_replay_parameters(step, situation.target)
    current = action.plan(situation, parameters, bounds=bounds, issued_at=plan.issued_at, step_name=step.name)
    step = withhold_values(step)  # Plans from earlier releases hold literal values.
    if normalize_step(current) == normalize_step(step):
        if _RISKS.index(current.risk) > _RISKS.index(step.risk):
            raise Refusal(
                Reason.PLAN_STALE, f"{step.target} changed since it was planned: the risk is {current.risk} now"
            )
        return current
    changed = _describe_change(current, step)
    if changed is not None:
        raise Refusal(Reason.PLAN_STALE, f"{step.target} changed since it was planned: {changed}")
    raise Refusal(Reason.OUTSIDE_CATALOGUE, f"{step.action} on {step.target} does not produce the planned write")


def normalize_step(step: Step) -> Step:
    """Reduce a step to the parts that must match: the target's UID, the write and the pre-image.

    The summary, generation and risk are dropped. An autoscaler changes the last two whenever it scales.
    """
    target = step.target.model_copy(update={"generation": None})
    return step.model_copy(update={"summary": "", "risk": Risk.LOW, "target": target})


def describe_changed_field(step: Step, current: Object) -> str:
    """Describe the first field in the step's pre-image that has changed, or return an empty string."""
    if step.verb not in (Verb.PATCH, Verb.DELEGATE):
        return ""  # only an edit records fields of its target; the executor derives every step again
    for field in step.pre_image:
        if not has_recorded_value(current, field):
            return f"{step.target} changed since it was planned: {field.path} has a different value"
    return ""


def _describe_change(current: Step, planned: Step) -> str | None:
    """Describe how the step's target has changed since planning, or return None."""
    if current.job and planned.job and current.job.digest != planned.job.digest:
        return f"its Job template {planned.job.template} was edited"
    before = {field.path: field.value for field in planned.pre_image}
    for field in current.pre_image:
        if field.path in before and before[field.path] != field.value:
            if has_withheld_values(planned) or has_withheld_values(current):
                return f"{field.path} has a different value"
            return f"{field.path}: {before[field.path]} → {field.value}"
    if current.target.generation != planned.target.generation:
        return f"generation {planned.target.generation} → {current.target.generation}"
    # Other fields and the change journals also shape a restore, and not every kind has a generation.
    return "its recorded versions now yield a different write" if get_span(planned) else None
