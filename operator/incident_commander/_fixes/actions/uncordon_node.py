"""UncordonNode: make a recovered node schedulable again."""

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.managed_fields import entries_by_author
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.health import PRESSURES
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.fields import ABSENT, pointer
from incident_commander._fixes.actions.steps import build_patch_step, check
from incident_commander._fixes.actions.values import build_choice_parser
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import ActionName, Risk, Step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal


class UncordonNode(Action):
    """Parameter ``cordonedBy``: ``us`` (the default: only nodes that the executor cordoned) or ``anyone``.

    The author is read from ``metadata.managedFields``, so a node drained for maintenance stays cordoned.
    """

    name = ActionName.UNCORDON_NODE
    takes = Parameters(optional=("cordonedBy",), parsers={"cordonedBy": build_choice_parser("us", "anyone")})
    kinds = frozenset({"Node"})

    def step(self, request: StepRequest) -> Step:
        """Build the uncordon step. Refuse a node that is not ready, under pressure or cordoned by another manager."""
        node = check(request)
        by = request.parameters.get("cordonedBy", "us")
        if not fields.flag(node, "spec", "unschedulable"):
            raise Refusal(Reason.NO_OP, f"{reference(node)} is not cordoned")
        pressures = [p for p in PRESSURES if fields.condition(node, p).get("status") == "True"]
        if fields.condition(node, "Ready").get("status") != "True" or pressures:
            problem = ", ".join(pressures) or "not ready"
            raise Refusal("NodeNotHealthy", f"{reference(node)} is {problem}: it stays cordoned")
        if by == "us" and not cordoned_by_us(node):
            raise Refusal(
                "CordonedBySomebodyElse",
                f"{reference(node)} was not cordoned by this operator; find out why, then run kubectl uncordon"
                f" {fields.name(node)}",
            )
        return build_patch_step(
            request,
            # Remove the field: the API server omits a false value, so the write could not be confirmed.
            values={pointer("spec", "unschedulable"): ABSENT},
            risk=Risk.LOW,
            summary=f"uncordon {reference(node)}: it is ready for new pods again",
        )


def cordoned_by_us(node: Object) -> bool:
    """Return True if the executor wrote ``spec.unschedulable``."""
    return any(
        fields.text(entry, "manager") == FIELD_MANAGER_EXECUTOR
        and "f:unschedulable" in fields.mapping(entry, "fieldsV1", "f:spec")
        for entry in entries_by_author(node)
    )
