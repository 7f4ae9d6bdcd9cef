"""IsolatePod: remove a pod from its Services and keep it for inspection."""

from collections.abc import Mapping, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.owners import find_owner
from incident_commander._facts.kube.ownership import Owner, selects
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Action, StepRequest
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.pods import require_replaceable
from incident_commander._fixes.actions.steps import build_patch_step, require_related
from incident_commander.api import kinds
from incident_commander.api.names import LABEL_ISOLATED
from incident_commander.api.plan import ActionName, Risk, Step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

ISOLATED = "isolated-by-incident-commander"


class IsolatePod(Action):
    """No parameters. Changes the labels by which Services and the ReplicaSet select the pod.

    The ReplicaSet releases the pod and replaces it, so no capacity is lost. The isolated pod is not garbage collected:
    find it with ``kubectl get pods -l incidentcommander.io/isolated=true`` and delete it after inspection. The undo
    restores the labels; the ReplicaSet then adopts the pod and deletes a surplus one, possibly the same.

    Only for ReplicaSet pods. A StatefulSet's replacement would need the same name, and a DaemonSet's the same host
    ports.
    """

    name = ActionName.ISOLATE_POD
    kinds = frozenset({"Pod"})

    def step(self, request: StepRequest) -> Step:
        """Build the relabelling step. Refuse a pod that no Service selects."""
        owner = require_replaceable(request)
        pod = request.situation.target
        if owner.kind != "ReplicaSet":
            raise Refusal(
                "NotReplicaSetPod",
                f"{reference(pod)} is controlled by {owner.kind} {owner.name}; only a ReplicaSet can replace an "
                "isolated pod",
            )
        labels = fields.strings(pod, "metadata", "labels")
        if labels.get(LABEL_ISOLATED) == "true":
            raise Refusal(Reason.NO_OP, f"{reference(pod)} is already isolated")
        services = [
            s for s in require_related(request.situation, kinds.SERVICE) if selects(_get_service_selector(s), labels)
        ]
        if not services:
            raise Refusal("NoService", f"no Service selects {reference(pod)}: it receives no Service traffic")
        keys = _choose_label_keys(
            [_get_service_selector(s) for s in services], _get_owner_selector(request.situation, owner)
        )
        values: dict[str, object] = {pointer("metadata", "labels", key): ISOLATED for key in keys}
        values[pointer("metadata", "labels", LABEL_ISOLATED)] = "true"
        names = ", ".join(sorted(fields.name(s) for s in services))
        return build_patch_step(
            request,
            values=values,
            risk=Risk.MEDIUM,
            summary=f"isolate {reference(pod)} from Service {names} (label {', '.join(keys)}): ReplicaSet {owner.name}"
            f" replaces it; the pod remains until you delete it (kubectl get pods -l {LABEL_ISOLATED}=true)",
        )


def _get_service_selector(service: Object) -> Mapping[str, str]:
    return fields.strings(service, "spec", "selector")


def _get_owner_selector(situation: Situation, owner: Owner) -> Mapping[str, str]:
    """Return the ReplicaSet's selector without ``pod-template-hash``, which only identifies the revision."""
    replica_set = find_owner(situation.target, situation.related)
    if replica_set is None:
        raise Refusal("NotObserved", f"ReplicaSet {owner.name} of {reference(situation.target)} could not be read")
    selector = fields.strings(replica_set, "spec", "selector", "matchLabels")
    return {key: value for key, value in selector.items() if key != "pod-template-hash"}


def _choose_label_keys(selectors: Sequence[Mapping[str, str]], controlling: Mapping[str, str]) -> list[str]:
    """Choose labels that cover every Service selector and the ReplicaSet's, preferring shared ones."""
    chosen: set[str] = set()
    for selector in [*selectors, controlling]:
        if selector and not chosen & set(selector):
            chosen.add(min(selector, key=lambda key: (key not in controlling, key)))
    return sorted(chosen)
