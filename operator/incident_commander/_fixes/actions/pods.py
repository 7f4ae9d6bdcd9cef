"""Checks shared by the actions that remove a pod."""

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import Owner, find_controller
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.action import StepRequest
from incident_commander._fixes.actions.steps import build_step, check
from incident_commander.api.plan import Risk, Step, Undo, Verb
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

_MIRROR = "kubernetes.io/config.mirror"


def require_replaceable(request: StepRequest) -> Owner:
    """Return the controller that will replace the target pod.

    Raises ``Refusal`` like ``check``, or with ``NothingToChange`` (already terminating), ``NotOwned`` or ``StaticPod``.
    """
    pod = request.situation.target
    if fields.text(pod, "kind") == "Pod" and fields.text(pod, "metadata", "deletionTimestamp"):
        raise Refusal(Reason.NO_OP, f"{reference(pod)} is already being deleted")
    check(request)
    owner = find_controller(pod)
    if owner is None:
        raise Refusal("NotOwned", f"{reference(pod)} has no controller to recreate it")
    if is_static_pod(pod, owner):
        raise Refusal("StaticPod", f"{reference(pod)} is a static pod of a kubelet; deleting it does nothing")
    return owner


def build_pod_removal(request: StepRequest, verb: Verb, owner: Owner, summary: str) -> Step:
    """Build a step that removes a pod for its controller to replace."""
    undo = Undo(possible=False, reason=f"{owner.kind} {owner.name} makes a new pod; the old one cannot come back")
    return build_step(request, verb, undo=undo, risk=Risk.MEDIUM, summary=summary)


def is_static_pod(pod: Object, owner: Owner | None) -> bool:
    """Return True if the pod is the API server's mirror of a static pod."""
    return (owner is not None and owner.kind == "Node") or _MIRROR in fields.mapping(pod, "metadata", "annotations")
