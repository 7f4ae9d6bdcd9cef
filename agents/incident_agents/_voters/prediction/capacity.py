"""An estimate of whether the cluster has capacity for a plan. Pure."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal

import jsonpatch
import jsonpointer

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, placement, pods
from incident_commander._facts.kube.resources import compute_request
from incident_commander._fixes.actions.fields import decode
from incident_commander.api.plan import Op, Step

_RESOURCE_NAMES = ("cpu", "memory")
Amounts = Mapping[str, Decimal]


@dataclass(frozen=True, slots=True)
class Demand:
    """The number and size of the pods that a step adds. ``per_pod`` is in cores and bytes.

    ``node`` is set for an in-place resize, which must fit on that node and needs no extra pod slot.
    """

    pods: int
    per_pod: Amounts
    node: str = ""


def get_demand(step: Step, target: Object, related_pods: Sequence[Object] = ()) -> Demand:
    """Return the extra capacity that a step needs.

    Scaling up needs capacity for every new pod. Larger pods need one surge pod during the rollout. A higher HPA maximum
    is useful if one more pod fits. Restarts and deletions need nothing.
    """
    before = fields.integer(target, "spec", "replicas")
    after = _find_written_value(step, "/spec/replicas")
    if isinstance(after, int) and before is not None and after > before:
        return Demand(after - before, get_requests(fields.mapping(target, "spec", "template")))
    highest = _find_written_value(step, "/spec/maxReplicas")
    current_highest = fields.integer(target, "spec", "maxReplicas")
    if isinstance(highest, int) and current_highest is not None and highest > current_highest:
        return Demand(1, get_requests(related_pods[0]) if related_pods else {})
    return _compute_resize_demand(step, target) or Demand(0, {})


def get_requests(template: Object) -> Amounts:
    """Return a pod's effective CPU and memory requests."""
    return {name: compute_request(template, name) for name in _RESOURCE_NAMES}


def get_template(target: Object) -> Object:
    """Return a workload's pod template, or the object itself if it is a pod."""
    return fields.mapping(target, "spec", "template") or target


def compute_free_capacity(
    nodes: Sequence[Object], all_pods: Sequence[Object], template: Object
) -> dict[str, dict[str, Decimal]]:
    """Return the free capacity of each node that is ready, schedulable and tolerated by the template."""
    free_by_node: dict[str, dict[str, Decimal]] = {}
    for node in nodes:
        ready = fields.condition(node, "Ready").get("status") == "True"
        if (
            ready
            and not fields.flag(node, "spec", "unschedulable")
            and not placement.find_untolerated_taints(template, node)
        ):
            free_by_node[fields.name(node)] = {
                name: fields.quantity(node, "status", "allocatable", name) or Decimal(0)
                for name in (*_RESOURCE_NAMES, "pods")
            }
    subtract_requests(free_by_node, all_pods)
    return free_by_node


def subtract_requests(free_by_node: Mapping[str, dict[str, Decimal]], scheduled: Sequence[Object]) -> None:
    """Reduce the free capacity of nodes by what these pods request."""
    for pod in scheduled:
        capacity = free_by_node.get(fields.text(pod, "spec", "nodeName"))
        if capacity is None or pods.is_finished(pod):
            continue
        for name, amount in get_requests(pod).items():
            capacity[name] -= amount
        capacity["pods"] -= 1


def can_schedule(wanted: Demand, left: Mapping[str, Mapping[str, Decimal]]) -> bool:
    """Return True if all pods fit, trying the node with the most free memory first.

    The estimate is optimistic: it ignores selectors and affinity.
    """
    capacities = [dict(capacity) for name, capacity in left.items() if wanted.node in ("", name)]
    slot = Decimal(0 if wanted.node else 1)
    for _ in range(wanted.pods):
        capacities.sort(key=lambda capacity: capacity.get("memory", Decimal(0)), reverse=True)
        size = {**wanted.per_pod, "pods": slot}
        capacity = next(
            (r for r in capacities if all(r.get(name, Decimal(0)) >= amount for name, amount in size.items())), None
        )
        if capacity is None:
            return False
        for name, amount in size.items():
            capacity[name] -= amount
    return True


def _compute_resize_demand(step: Step, target: Object) -> Demand | None:
    """Return the demand of higher requests: one new pod, or only the increase for an in-place resize."""
    changed = any("/resources" in op.path and op.op is not Op.REMOVE for op in step.operations)
    applied = _apply_step(step, target) if changed else None
    if applied is None:
        return None
    before, after = get_requests(get_template(target)), get_requests(applied)
    if not any(after[name] > before[name] for name in _RESOURCE_NAMES):
        return None
    if step.subresource == "resize":
        grown = {name: max(Decimal(0), after[name] - before[name]) for name in _RESOURCE_NAMES}
        return Demand(1, grown, node=fields.text(target, "spec", "nodeName"))
    return Demand(1, after)


def _apply_step(step: Step, target: Object) -> Object | None:
    """Return the template or pod after the step, or None if the patch does not apply."""
    operations = [
        {"op": op.op.value, "path": op.path} | ({} if op.value is None else {"value": decode(op.value)})
        for op in step.operations
    ]
    try:
        changed = jsonpatch.apply_patch(target, operations)
    except jsonpatch.JsonPatchException, jsonpointer.JsonPointerException:
        return None
    return fields.mapping(changed, "spec", "template") or changed


def _find_written_value(step: Step, path: str) -> object:
    """Return the value that the step's JSON Patch sets at ``path``, or None."""
    operation = next((op for op in step.operations if op.path == path and op.op is not Op.REMOVE), None)
    return decode(operation.value) if operation is not None else None
