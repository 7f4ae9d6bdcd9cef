"""ExpandVolume: increase a PersistentVolumeClaim's size. Volumes cannot shrink."""

from decimal import ROUND_CEILING, Decimal

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.steps import build_patch_step, check, parse_whole_number, require_related
from incident_commander._fixes.actions.values import parse_percent
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Risk, Step, Undo
from incident_commander.api.quantity import format_memory, parse_quantity
from incident_commander.errors import Refusal

_GIB = 1024**3


class ExpandVolume(Action):
    """Parameter ``percent``: the size increase. The result is rounded up to a whole GiB.

    Medium risk although it cannot be undone: no pod is interrupted and no data is lost, but the cost is permanent. The
    policy must therefore set ``spec.limits.maxVolume``, which has no default.
    """

    name = ActionName.EXPAND_VOLUME
    takes = Parameters(needed=("percent",), parsers={"percent": parse_percent})
    kinds = frozenset({"PersistentVolumeClaim"})

    def step(self, request: StepRequest) -> Step:
        """Build the expansion step. Refuse a claim that is unbound, still resizing or not expandable."""
        claim = check(request)
        percent = parse_whole_number(request, "percent")
        _require_expandable(claim, request.situation)
        size = fields.quantity(claim, "spec", "resources", "requests", "storage")
        if size is None:
            raise Refusal("NotObserved", f"{reference(claim)} has no storage request")
        new_size = _compute_new_size(size, percent)
        _require_within_limit(request.bounds.max_volume, new_size, claim)
        old = fields.text(claim, "spec", "resources", "requests", "storage")
        step = build_patch_step(
            request,
            values={pointer("spec", "resources", "requests", "storage"): format_memory(new_size)},
            risk=Risk.MEDIUM,
            summary=f"grow {reference(claim)} from {old} to {format_memory(new_size)}; it can never shrink again",
        )
        return step.model_copy(
            update={"undo": Undo(possible=False, reason="a volume never shrinks: a smaller claim is refused")}
        )


def _compute_new_size(size: Decimal, percent: int) -> int:
    """Return the increased size in bytes, rounded up to a whole GiB."""
    return int((size * (100 + percent) / 100 / _GIB).to_integral_value(ROUND_CEILING)) * _GIB


def _require_expandable(claim: Object, situation: Situation) -> None:
    phase = fields.text(claim, "status", "phase")
    if phase != "Bound":
        raise Refusal("ClaimNotBound", f"{reference(claim)} is {phase or 'in no phase'}; only a bound claim can grow")
    requested = fields.quantity(claim, "spec", "resources", "requests", "storage")
    capacity = fields.quantity(claim, "status", "capacity", "storage")
    if requested is not None and capacity is not None and capacity < requested:
        raise Refusal(
            "StillGrowing",
            f"{reference(claim)} requests {fields.text(claim, 'spec', 'resources', 'requests', 'storage')} and has"
            f" {fields.text(claim, 'status', 'capacity', 'storage')}: an earlier expansion is not finished",
        )
    name = fields.text(claim, "spec", "storageClassName")
    storage_class = next((c for c in require_related(situation, kinds.STORAGE_CLASS) if fields.name(c) == name), None)
    if not name or storage_class is None:
        raise Refusal("NoStorageClass", f"{reference(claim)} has no StorageClass that could grow it ({name or 'none'})")
    if fields.flag(storage_class, "allowVolumeExpansion") is not True:
        raise Refusal(
            "NotExpandable", f"StorageClass {name} of {reference(claim)} allows no expansion (allowVolumeExpansion)"
        )


def _require_within_limit(max_volume: str, new_size: int, claim: Object) -> None:
    if not max_volume:
        raise Refusal(
            "NoBound",
            f"{reference(claim)} cannot be expanded without a size limit: set spec.limits.maxVolume, such as 100Gi",
        )
    try:
        bound = parse_quantity(max_volume)
    except ValueError as error:
        raise Refusal("BadBound", f"the policy's spec.limits.maxVolume is invalid: {error}") from error
    if new_size > bound:
        raise Refusal(
            "AboveBound",
            f"{format_memory(new_size)} for {reference(claim)} is more than the policy allows ({max_volume},"
            " spec.limits.maxVolume)",
        )
