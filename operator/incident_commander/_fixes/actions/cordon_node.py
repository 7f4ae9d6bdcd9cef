"""CordonNode: mark a node unschedulable without moving its pods."""

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Action, Bounds, StepRequest
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.steps import build_patch_step, check, require_related
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Risk, Step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal


class CordonNode(Action):
    """No parameters. Refused if schedulable nodes would drop below the policy's ``minHealthyPercent``."""

    name = ActionName.CORDON_NODE
    kinds = frozenset({"Node"})

    def step(self, request: StepRequest) -> Step:
        """Build the cordon step. The minimum is a percentage of all nodes in the cluster."""
        node = check(request)
        values, remaining = plan_cordon(request.situation, request.bounds)
        return build_patch_step(request, values=values, risk=Risk.LOW, summary=f"cordon {reference(node)}: {remaining}")


def plan_cordon(situation: Situation, bounds: Bounds) -> tuple[dict[str, object], str]:
    """Return the field values of a cordon and a description of the remaining nodes.

    Raises ``Refusal`` (``NothingToChange`` or ``TooFewNodes``).
    """
    node = situation.target
    if fields.flag(node, "spec", "unschedulable"):
        raise Refusal(Reason.NO_OP, f"{reference(node)} is already cordoned")
    nodes = require_related(situation, kinds.NODE)
    remaining = [n for n in nodes if fields.name(n) != fields.name(node) and is_schedulable(n)]
    floor = max(1, -(-len(nodes) * bounds.min_healthy_percent // 100))
    if len(remaining) < floor:
        raise Refusal(
            "TooFewNodes",
            f"without {reference(node)}, {len(remaining)} of {len(nodes)} nodes would be schedulable; at least "
            f"{floor} are required ({bounds.min_healthy_percent} %, spec.limits.minHealthyPercent)",
        )
    return {pointer("spec", "unschedulable"): True}, f"{len(remaining)} of {len(nodes)} nodes remain schedulable"


def is_schedulable(node: Object) -> bool:
    """Return True if the node is ready and not cordoned."""
    return fields.condition(node, "Ready").get("status") == "True" and not fields.flag(node, "spec", "unschedulable")
