"""Classification of steps by the fields that they write."""

import re
from collections.abc import Iterator

from incident_commander._fixes.actions.fields import decode, pointer
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan, Step

_EQUIVALENTS = {
    ActionName.SCALE_WORKLOAD: "/spec/replicas",
    ActionName.PATCH_HPA: "/spec/(min|max)Replicas",
    ActionName.SET_RESOURCES: r"/spec/template/spec/(initC|c)ontainers/\d+/resources/(limits|requests)/(cpu|memory)",
}
_LOW_RISK = {*_EQUIVALENTS, ActionName.RESTART_ROLLOUT, ActionName.DELETE_POD, ActionName.EVICT_POD}


def list_effects(step: Step) -> set[ActionName]:
    """Return the step's action or, for a patch, the sizing actions that it amounts to.

    PatchObject stands for all other fields.
    """
    if not step.is_patch:
        return {step.action}
    written = {operation.path for operation in step.operations}
    sides = [(op.path, op.value) for op in step.operations] + [(old.path, old.value) for old in step.pre_image]
    return {
        next((name for name, pattern in _EQUIVALENTS.items() if re.fullmatch(pattern, leaf)), ActionName.PATCH_OBJECT)
        for path, value in sides
        if path in written and value is not None
        for leaf in _iter_paths(path, decode(value))
    }


def only_resizes(step: Step) -> bool:
    """Return True if the step gives pods other resources, and the same code and settings."""
    return list_effects(step) - {ActionName.SCALE_WORKLOAD} == {ActionName.SET_RESOURCES}


def starts_workload(step: Step) -> bool:
    """Return True if the step scales a workload up from zero."""
    return any((field.path, field.value) == ("/spec/replicas", "0") for field in step.pre_image)


def stops_workload(step: Step) -> bool:
    """Return True if the step scales a workload to zero."""
    return any((operation.path, operation.value) == ("/spec/replicas", "0") for operation in step.operations)


def is_stopped_by(plan: Plan | None, workload: TargetRef | None) -> bool:
    """Return True if the plan scales the workload to zero, so that only other backends can show its effect."""
    return plan is not None and any(str(step.target) == str(workload) for step in filter(stops_workload, plan.steps))


def is_low_risk(step: Step) -> bool:
    """Return True if the step only restarts or replaces pods, or changes replicas, CPU, memory or HPA bounds.

    Stopping a workload is not low-risk. Nor is starting one, which runs code that may have been stopped on purpose.
    """
    if starts_workload(step) or stops_workload(step):
        return False
    if step.action is ActionName.GITOPS_PROPOSAL and not step.is_patch:
        return step.parameters.get("action") in _LOW_RISK
    return list_effects(step) <= _LOW_RISK


def _iter_paths(path: str, value: object) -> Iterator[str]:
    if isinstance(value, dict) and value:
        for key, child in value.items():
            yield from _iter_paths(path + pointer(key), child)
    else:
        yield path
