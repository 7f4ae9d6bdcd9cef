"""DrainNode: cordon a node and evict its pods, one step per pod."""

from collections.abc import Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Action, StepRequest
from incident_commander._fixes.actions.cordon_node import plan_cordon
from incident_commander._fixes.actions.pods import is_static_pod
from incident_commander._fixes.actions.steps import build_patch_step, check, require_related
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Risk, Step
from incident_commander.errors import Refusal

MAX_PODS = 24
"""The most pods per plan. Each is a separately guarded step, and the plan must fit in an annotation."""


class DrainNode(Action):
    """No parameters. Cordons the node, then adds an EvictPod step for each evictable pod, up to 24.

    Each eviction is checked against its namespace's opt-in and policy, ``minHealthyPercent`` and PodDisruptionBudgets,
    so the drain can resume after a crash. It does not start if any pod is not opted in or its policy lacks EvictPod. It
    waits up to five minutes for budgets and counts as one action in the policy's limits. The undo only uncordons the
    node.
    """

    name = ActionName.DRAIN_NODE
    kinds = frozenset({"Node"})

    def step(self, request: StepRequest) -> Step:
        """Build the cordon step, with the same checks as CordonNode. It does not depend on the node's pods."""
        node = check(request)
        values, remaining = plan_cordon(request.situation, request.bounds)
        return build_patch_step(
            request,
            values=values,
            risk=Risk.MEDIUM,
            summary=f"cordon {reference(node)} ({remaining}), then evict its pods as their disruption budgets allow",
        )


def pods_to_evict(situation: Situation) -> Sequence[Object]:
    """Return the pods to evict, sorted, excluding DaemonSet, static, finished and terminating pods.

    Raises ``Refusal`` (``UnmanagedPod``, ``NothingToEvict`` or ``TooManyPods``).
    """
    node = situation.target
    evictable = []
    for pod in require_related(situation, kinds.POD):
        owner = find_controller(pod)
        if is_static_pod(pod, owner) or pods.is_finished(pod) or pods.is_terminating(pod):
            continue
        if owner is None:
            raise Refusal(
                "UnmanagedPod",
                f"{reference(pod)} on {reference(node)} has no controller to recreate it",
            )
        if owner.kind != "DaemonSet":
            evictable.append(pod)
    if not evictable:
        raise Refusal("NothingToEvict", f"{reference(node)} has no pod that a drain would move: use CordonNode")
    if len(evictable) > MAX_PODS:
        raise Refusal(
            "TooManyPods",
            f"{reference(node)} has {len(evictable)} pods to evict; one plan moves at most {MAX_PODS}. Drain it "
            "manually",
        )
    return sorted(evictable, key=lambda pod: (fields.namespace(pod), fields.name(pod)))
