"""PatchHPA: raise a HorizontalPodAutoscaler's replica bounds."""

from collections.abc import Mapping

from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.steps import build_patch_step, cap_increase, check, parse_whole_number
from incident_commander._fixes.actions.values import parse_count, parse_increment
from incident_commander.api.plan import ActionName, Risk, Step
from incident_commander.errors import Refusal


class PatchHPA(Action):
    """Parameters ``maxReplicas``, or ``addMaxReplicas`` for an increase, and optionally ``minReplicas``.

    Never lowers a bound. A value above the policy's ``maxReplicas`` is capped to it, because a partial increase
    still helps.
    """

    name = ActionName.PATCH_HPA
    takes = Parameters(
        needed=("maxReplicas",),
        optional=("minReplicas",),
        relative={"maxReplicas": "addMaxReplicas"},
        parsers={"maxReplicas": parse_count, "minReplicas": parse_count, "addMaxReplicas": parse_increment},
    )
    kinds = frozenset({"HorizontalPodAutoscaler"})

    def check_literals(self, parameters: Mapping[str, str], literals: Mapping[str, str]) -> None:
        """Refuse a maximum below the minimum, which is 1 by default."""
        if "maxReplicas" in literals:
            _require_ordered(parse_count(literals.get("minReplicas", "1")), parse_count(literals["maxReplicas"]))

    def step(self, request: StepRequest) -> Step:
        """Build the patch step. Refuse lower bounds, or an increase if the HPA is already at the policy's limit."""
        target = check(request)
        old_max = fields.integer(target, "spec", "maxReplicas") or 0
        if "addMaxReplicas" in request.parameters:
            requested = old_max + parse_whole_number(request, "addMaxReplicas")
        else:
            requested = parse_whole_number(request, "maxReplicas")
        bound = request.bounds.max_replicas
        new_max = cap_increase(old_max, requested, bound)
        old_min = fields.integer(target, "spec", "minReplicas")
        old_min = 1 if old_min is None else old_min
        new_min = parse_whole_number(request, "minReplicas") if "minReplicas" in request.parameters else old_min
        if new_max < old_max or new_min < old_min:
            raise Refusal(
                "WouldScaleDown",
                f"{reference(target)} has {old_min} to {old_max} replicas; {new_min} to {new_max} would reduce "
                "capacity",
            )
        _require_ordered(new_min, new_max)
        if new_max > max(bound, old_max):
            raise Refusal(
                "AboveBound",
                f"maxReplicas {new_max} of {reference(target)} is more than the policy allows"
                f" ({bound}, spec.limits.maxReplicas)",
            )
        values: dict[str, object] = {pointer("spec", "maxReplicas"): new_max}
        if "minReplicas" in request.parameters:
            values[pointer("spec", "minReplicas")] = new_min
        return build_patch_step(
            request,
            values=values,
            risk=Risk.LOW,
            summary=f"let {reference(target)} scale {new_min} to {new_max} replicas (was {old_min} to {old_max})",
        )


def _require_ordered(minimum: int, maximum: int) -> None:
    if minimum > maximum:
        raise Refusal("BadParameter", f"PatchHPA: minReplicas {minimum} is more than maxReplicas {maximum}")
