"""The policy's limits on replicas and resources, applied to a patched object."""

import re
from dataclasses import replace
from decimal import Decimal

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.action import Bounds, StepRequest
from incident_commander._fixes.actions.patch.merge import iter_leaves, refuse_patch
from incident_commander._fixes.actions.restore.zero_replicas import require_may_start
from incident_commander._fixes.actions.scale_workload import ScaleWorkload
from incident_commander._fixes.actions.values import MIN_MEMORY_LIMIT
from incident_commander.api.quantity import parse_quantity
from incident_commander.errors import Refusal

_COUNTS = ("spec.replicas", "spec.minReplicas", "spec.maxReplicas")
_AMOUNT = re.compile(r"spec\..*\]\.resources\.(limits|requests)\.(cpu|memory)")


def require_bounds(request: StepRequest, before: Object, after: Object) -> None:
    """Raise ``Refusal`` if a changed replica count, request or limit is outside the policy's limits."""
    old, new = (dict(iter_leaves(obj, "")) for obj in (before, after))
    for label in sorted(label for label in {*old, *new} if old.get(label) != new.get(label)):
        where, value = f"{label} of {reference(request.situation.target)}", new.get(label)
        if label in _COUNTS:
            if type(value) is not int or value < 0:
                raise refuse_patch(f"{where} must be a whole number")
            if value > max(old.get(label, 0), request.bounds.max_replicas):
                raise _refuse_excess(where, value, request.bounds.max_replicas, "maxReplicas")
            if label == "spec.replicas" and not old[label]:
                require_may_start(request.situation)
            elif label == "spec.replicas":
                scale = ScaleWorkload()
                scale.step(replace(request, action=scale, parameters={"replicas": str(value)}))
            elif label == "spec.maxReplicas":
                _require_healthy_floor(request, where, value, old[label])
        elif match := _AMOUNT.fullmatch(label):
            _require_amount(request.bounds, match, value, old.get(label), where)


def list_reductions(before: Object, after: Object) -> list[str]:
    """Return the replica counts, requests and limits that a change lowers. A new limit lowers an unlimited amount."""
    old, new = (dict(iter_leaves(obj, "")) for obj in (before, after))
    return [
        label
        for label in sorted({*old, *new})
        if label in _COUNTS or _AMOUNT.fullmatch(label)
        if (".limits." in label and label not in old)
        or _parse_amount(new.get(label), label) < _parse_amount(old.get(label), label)
    ]


def _require_amount(bounds: Bounds, match: re.Match[str], value: object, previous: object, where: str) -> None:
    amount = _parse_amount(value, where)
    if str(value).startswith("+"):
        raise refuse_patch(f"{where} would be set to {str(value)[1:]}, not increased; write the new total")
    limit, setting = (bounds.max_cpu, "maxCPU") if match[2] == "cpu" else (bounds.max_memory, "maxMemory")
    if match[1] == "limits" and not amount:
        raise _refuse_excess(where, "unlimited", limit, setting)
    if match.groups() == ("limits", "memory") and amount < parse_quantity(MIN_MEMORY_LIMIT):
        raise refuse_patch(f"{where} must be at least {MIN_MEMORY_LIMIT}; check the unit of {value}")
    if amount > max(_parse_amount(limit, f"the policy's {setting}"), _parse_amount(previous, where)):
        raise _refuse_excess(where, value, limit, setting)


def _require_healthy_floor(request: StepRequest, where: str, maximum: int, previous: int) -> None:
    running = fields.integer(request.situation.target, "status", "currentReplicas") or 0
    if maximum < previous and maximum * 100 < running * (percent := request.bounds.min_healthy_percent):
        raise Refusal("BelowHealthyFloor", f"{where} would be {maximum}, under {percent} % of its {running} replicas")


def _parse_amount(value: object, where: str) -> Decimal:
    try:
        return Decimal(0) if value is None else parse_quantity(str(value))
    except ValueError:
        raise refuse_patch(f"{where} must be a quantity, such as 500m or 256Mi") from None


def _refuse_excess(where: str, value: object, limit: object, setting: str) -> Refusal:
    return Refusal("AboveBound", f"{where} would be {value}, and the policy allows {limit} (spec.limits.{setting})")
