"""Recompute a step from the current objects: whoever signs or carries out a plan does it for itself."""

from __future__ import annotations

from incident_commander.actions.action import Bounds, Situation
from incident_commander.actions.catalogue import CATALOGUE
from incident_commander.actions.fields import stands
from incident_commander.actions.withholding import has_withheld_values, withhold_values
from incident_commander.api.plan import Plan, Risk, Step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal
from incident_commander.evidence import fields
from incident_commander.planning.provenance import drained_node
from incident_commander.ports import Object

_RISKS = (Risk.LOW, Risk.MEDIUM, Risk.HIGH)


def confirm_step(plan: Plan, step: Step, situation: Situation, bounds: Bounds) -> Step:
    """The step as the catalogue yields it now; it must equal the one in the plan.

    Raises ``Refusal``: ``TargetReplaced`` (another UID), ``PlanStale`` (the objects changed since it was
    planned), ``OutsideCatalogue`` (they did not change, and yet the catalogue yields another write), or what
    the action itself refuses (``NothingToChange``, ...).
    """
    uid = situation.target.get("metadata", {}).get("uid")
    if step.target.uid and uid != step.target.uid:
        raise Refusal(
            Reason.TARGET_REPLACED, f"{step.target} is another object now (UID {uid}, planned {step.target.uid})"
        )
    action = CATALOGUE.get(step.action)
    if action is None:
        raise Refusal(Reason.OUTSIDE_CATALOGUE, f"action {step.action} is not in the catalogue")
    node = drained_node(plan, step)
    if node is not None and fields.text(situation.target, "spec", "nodeName") != node:
        raise Refusal(Reason.OUTSIDE_CATALOGUE, f"{step.target} does not run on node {node}, which is drained")
    current = action.plan(situation, step.parameters, bounds=bounds, issued_at=plan.issued_at, step_name=step.name)
    step = withhold_values(step)  # Plans from earlier releases hold literal values.
    if essence(current) == essence(step):
        if _RISKS.index(current.risk) > _RISKS.index(step.risk):
            raise Refusal(
                Reason.PLAN_STALE, f"{step.target} changed since it was planned: the risk is {current.risk} now"
            )
        return current
    changed = _change(current, step)
    if changed is not None:
        raise Refusal(Reason.PLAN_STALE, f"{step.target} changed since it was planned: {changed}")
    raise Refusal(
        Reason.OUTSIDE_CATALOGUE, f"{step.action} on {step.target} does not yield the write that the plan holds"
    )


def essence(step: Step) -> Step:
    """What binds of a step: the object by its UID, what is written, and what stood there.

    Not its wording, nor what changes while others do their work beside it: an autoscaler raises the generation with
    every replica, and fewer replicas are a larger risk.
    """
    target = step.target.model_copy(update={"generation": None})
    return step.model_copy(update={"summary": "", "risk": Risk.LOW, "target": target})


def changed_since(step: Step, current: Object) -> str:
    """Which of the fields that a step changes or depends on holds another value now; empty for none."""
    for field in step.pre_image:
        if not stands(current, field):
            return f"{step.target} changed since it was planned: {field.path} has another value"
    return ""


def _change(current: Step, planned: Step) -> str | None:
    before = {field.path: field.value for field in planned.pre_image}
    for field in current.pre_image:
        if field.path in before and before[field.path] != field.value:
            if has_withheld_values(planned) or has_withheld_values(current):
                return f"{field.path} has another value"
            return f"{field.path}: {before[field.path]} → {field.value}"
    if current.target.generation != planned.target.generation:
        return f"generation {planned.target.generation} → {current.target.generation}"
    return None
