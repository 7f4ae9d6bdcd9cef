"""EvictPod: remove a pod through the Eviction API, which respects PodDisruptionBudgets."""

from incident_commander._core.ports import Object
from incident_commander._facts.kube.ownership import Owner
from incident_commander._facts.kube.storage import DISPOSABLE_ADVICE, list_empty_dirs
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.action import Action, StepRequest
from incident_commander._fixes.actions.pods import build_pod_removal, require_replaceable
from incident_commander.api.plan import ActionName, Step, Verb
from incident_commander.errors import Refusal


class EvictPod(Action):
    """No parameters. Only for pods that a controller replaces and whose emptyDir data the policy allows deleting.

    Medium risk, because it cannot be undone. If a PodDisruptionBudget is exhausted, the API server responds with 429,
    which is treated as a refusal rather than a transient error.
    """

    name = ActionName.EVICT_POD
    kinds = frozenset({"Pod"})

    def step(self, request: StepRequest) -> Step:
        """Build the eviction step. Refuse unmanaged, static and DaemonSet pods, and pods with local data."""
        owner = require_replaceable(request)
        pod = request.situation.target
        require_evictable(pod, owner)
        summary = f"evict {reference(pod)}, if its disruption budgets allow it; {owner.kind} {owner.name} replaces it"
        return build_pod_removal(request, Verb.EVICT, owner, summary)


def require_evictable(pod: Object, owner: Owner) -> None:
    """Raise ``Refusal`` (``DaemonSetPod`` or ``LocalData``) if the pod must not be evicted."""
    if owner.kind == "DaemonSet":
        raise Refusal(
            "DaemonSetPod", f"{reference(pod)} belongs to DaemonSet {owner.name}, which recreates it on the same node"
        )
    if volumes := list_empty_dirs(pod):
        problem = f"{reference(pod)} keeps data in the emptyDir volume {volumes[0]}, which would be lost"
        raise Refusal("LocalData", f"{problem}; {DISPOSABLE_ADVICE}")
