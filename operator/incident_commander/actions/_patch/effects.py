"""Classification of steps by the fields that they write."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from incident_commander.actions.fields import decode, pointer
from incident_commander.api.plan import ActionName, Step
from incident_commander.errors import Refusal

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


def is_low_risk(step: Step) -> bool:
    """Return True if the step only restarts or replaces pods, or changes replicas, CPU, memory or HPA bounds.

    Starting a stopped workload is not low-risk, because it runs code that may have been stopped on purpose.
    """
    if any((field.path, field.value) == ("/spec/replicas", "0") for field in step.pre_image):
        return False
    if step.action is ActionName.GITOPS_PROPOSAL and not step.is_patch:
        return step.parameters.get("action") in _LOW_RISK
    return list_effects(step) <= _LOW_RISK


def require_single_patch(steps: Sequence[Step]) -> None:
    """Refuse a second step on a patched object, because each step is planned and checked against the live object."""
    for step in steps:
        if step.is_patch and sum(str(other.target) == str(step.target) for other in steps) > 1:
            raise Refusal(
                "InvalidPatch",
                f"several steps change {step.target.short_ref}; combine them into one patch. A change to the pod"
                " template replaces the pods without a restart step",
            )


def _iter_paths(path: str, value: object) -> Iterator[str]:
    if isinstance(value, dict) and value:
        for key, child in value.items():
            yield from _iter_paths(path + pointer(key), child)
    else:
        yield path
