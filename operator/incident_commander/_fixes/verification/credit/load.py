"""Classify a plan by the capacity that it adds and the load that it can put on other workloads."""

import enum
import re
from collections.abc import Iterator
from contextlib import suppress
from decimal import Decimal

from incident_commander._facts.metrics.service.pods import MEASURED_KINDS
from incident_commander._fixes.actions.fields import decode
from incident_commander._fixes.actions.patch.effects import is_low_risk, list_effects, starts_workload, stops_workload
from incident_commander.api.causes import Cause
from incident_commander.api.plan import DELEGATED_ACTIONS, ActionName, Plan, Step, Verb
from incident_commander.api.quantity import parse_quantity

_SIZING = {ActionName.SCALE_WORKLOAD, ActionName.PATCH_HPA, ActionName.SET_RESOURCES}
_SIZE = re.compile(r"/((min|max)?(replicas|replicaCount|instances)|cpu|memory)$", re.IGNORECASE)
"""The fields that size built-in workloads, and their conventional names in custom resources."""
_REVERTS = (ActionName.ROLLBACK_ROLLOUT, ActionName.REVERT_CHANGE, *DELEGATED_ACTIONS)
_OWN_KINDS = (*MEASURED_KINDS, "Pod", "HorizontalPodAutoscaler", "ConfigMap")
_METADATA = ("/metadata", "/spec/template/metadata/annotations")


class Load(enum.IntEnum):
    """The load that a fix can put on its workload's dependencies, from least to most."""

    NONE = enum.auto()
    """It only replaces, removes or annotates pods."""
    RESTORED = enum.auto()
    """It returns to a state that they have already carried."""
    CHANGED = enum.auto()
    """It runs other code or settings."""
    ADDED = enum.auto()
    """It runs more or larger pods."""


def assess_load(plan: Plan) -> Load:
    """Return the greatest load among the plan's steps."""
    return max(map(_assess_step, _list_writes(plan)), default=Load.NONE)


def only_adds_capacity(plan: Plan) -> bool:
    """Return True if the plan raises replicas, an autoscaler's bounds, CPU or memory, and leaves no other change."""
    steps = _list_writes(plan)
    changes = [change for step in steps for change in _list_size_changes(step)]
    return all(map(acts_through_pods, steps)) and min(changes, default=0) > 0


def acts_through_pods(step: Step) -> bool:
    """Return True if the step only replaces pods or changes their number or size, or has an operator add capacity."""
    is_scale_up = step.sets_field and not starts_workload(step) and min(_list_size_changes(step), default=0) > 0
    return is_scale_up or is_low_risk(step)


def may_change_replicas(plan: Plan) -> bool:
    """Return True if the plan sets a replica count, or anything from which an autoscaler or operator derives one."""
    return any(
        step.sets_field
        or step.target.kind == "HorizontalPodAutoscaler"
        or any(_SIZE.search(op.path) or "/resources" in op.path for op in step.operations)
        for step in plan.steps
    )


def blocks_flood(plan: Plan) -> bool:
    """Return True if the plan blocks the client of a diagnosed surge, so that most traffic is meant to go."""
    return plan.cause is Cause.TRAFFIC_SURGE and any(step.action is ActionName.LIMIT_TRAFFIC for step in plan.steps)


def may_change_demand(plan: Plan) -> bool:
    """Return True if the plan itself may change how many requests reach its workload."""
    return any(
        (step.target.kind not in _OWN_KINDS and not acts_through_pods(step))
        or step.action is ActionName.LIMIT_TRAFFIC
        or starts_workload(step)
        or stops_workload(step)
        or any("/metadata/labels" in operation.path for operation in step.operations)
        for step in _list_writes(plan)
    )


def _list_writes(plan: Plan) -> list[Step]:
    return [step for step in plan.steps if step.verb is not Verb.NONE]


def _assess_step(step: Step) -> Load:
    if step.action in _REVERTS or step.restores_revision:
        return Load.RESTORED
    if any(change > 0 for change in _list_size_changes(step)):
        return Load.ADDED
    only_annotates = step.operations and all(operation.path.startswith(_METADATA) for operation in step.operations)
    return Load.NONE if is_low_risk(step) or stops_workload(step) or only_annotates else Load.CHANGED


def _list_size_changes(step: Step) -> list[Decimal]:
    """Return the difference in each replica count and resource that the step changes from one value to another."""
    if _SIZING.isdisjoint(list_effects(step)) and not step.sets_field:
        return []
    old = dict(size for field in step.pre_image for size in _iter_sizes(field.path, decode(field.value)))
    new = dict(size for operation in step.operations for size in _iter_sizes(operation.path, decode(operation.value)))
    return [size - old[path] for path, size in new.items() if old.get(path, size) != size]


def _iter_sizes(path: str, value: object) -> Iterator[tuple[str, Decimal]]:
    if isinstance(value, dict):
        for key, child in value.items():
            yield from _iter_sizes(f"{path}/{key}", child)
    elif _SIZE.search(path):
        with suppress(ValueError):  # The field is absent, or is a label of the same name.
            yield path, parse_quantity(str(value))
