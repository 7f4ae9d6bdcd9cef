"""Check whether the kubelet has completed an in-place pod resize.

The kubelet reports ``PodResizeInProgress``, or ``PodResizePending`` with the reason Deferred (no capacity now) or
Infeasible. Source: kubernetes.io, "Resize CPU and Memory Resources assigned to Containers".
"""

from dataclasses import dataclass

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields

_INFEASIBLE = "Infeasible"


@dataclass(frozen=True, slots=True)
class PendingResize:
    """A requested resize that has not taken effect. ``refused`` is True if it is infeasible."""

    message: str
    refused: bool


def unfinished_resize(pod: Object) -> PendingResize | None:
    """Return the pod's pending or in-progress resize, or None."""
    for type_ in ("PodResizePending", "PodResizeInProgress"):
        condition = fields.condition(pod, type_)
        if fields.text(condition, "status") == "True":
            reason, detail = fields.text(condition, "reason"), fields.text(condition, "message")
            message = ": ".join(part for part in (f"{type_} {reason}".strip(), detail) if part)
            return PendingResize(message, reason == _INFEASIBLE)
    return None
