"""The StatefulSet controller: ordered creation, revisions, and updates from the highest ordinal down."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from incident_commander.api.kinds import CONTROLLER_REVISION, POD, STATEFUL_SET
from incident_commander.ports import Object
from incident_rehearsal.apiserver import ApiServer
from incident_rehearsal.controllers.replicas import PodMaker, own_and_owner_keys, template_hash
from incident_rehearsal.objects import (
    copy_json,
    dig,
    is_ready,
    labels_of,
    name_of,
    owned_by,
    owner_reference,
)
from incident_rehearsal.store import Key, WatchEvent

_REVISION_LABEL = "controller-revision-hash"


class StatefulSetController:
    """Maintains pods ``name-0`` to ``name-(n-1)``. With OrderedReady, an unready pod blocks those after it."""

    def __init__(self, api: ApiServer) -> None:
        self._api = api
        self._pods = PodMaker(api, "statefulset-controller")

    def keys(self, event: WatchEvent) -> Iterable[Key]:
        """Return the key of a changed StatefulSet, or of the StatefulSet that owns a changed pod."""
        return own_and_owner_keys(event, STATEFUL_SET, POD)

    def reconcile(self, namespace: str, name: str) -> float | None:
        """Create, delete or update the next pod, then update the status."""
        stateful_set = self._api.store.get(STATEFUL_SET, namespace, name)
        if stateful_set is None or stateful_set["metadata"].get("deletionTimestamp"):
            return None
        revision = self._ensure_revision(stateful_set)
        pods = {name_of(pod): pod for pod in owned_by(self._api.store.scan(POD, namespace), stateful_set)}
        self._sync_pods(stateful_set, revision, pods)
        self._update_status(namespace, name, revision)
        return None

    def _ensure_revision(self, owner: Object) -> str:
        """Return the name of the current template's ControllerRevision, creating it if needed."""
        namespace = owner["metadata"]["namespace"]
        revisions = owned_by(self._api.store.scan(CONTROLLER_REVISION, namespace), owner)
        data = {"spec": {"template": {**copy_json(owner["spec"]["template"]), "$patch": "replace"}}}
        next_number = 1 + max((int(entry["revision"]) for entry in revisions), default=0)
        current = next((entry for entry in revisions if entry["data"] == data), None)
        if current is not None:
            if int(current["revision"]) < next_number - 1:
                newest = {**current, "metadata": dict(current["metadata"]), "revision": next_number}
                self._api.store.put(CONTROLLER_REVISION, newest)
            return name_of(current)
        body = {
            "metadata": {
                "name": f"{name_of(owner)}-{template_hash(owner['spec']['template'])}",
                "labels": labels_of(owner["spec"]["template"]),
                "ownerReferences": [owner_reference(owner)],
            },
            "data": data,
            "revision": next_number,
        }
        return name_of(self._api.create(CONTROLLER_REVISION, namespace, body))

    def _sync_pods(self, owner: Object, revision: str, pods: dict[str, Object]) -> None:
        """Create missing pods, then delete one surplus pod or replace one outdated pod.

        With OrderedReady, an unready pod blocks all later steps. As in Kubernetes, a rollback is therefore stuck until
        the broken pod is deleted.
        """
        replicas = int(owner["spec"]["replicas"])
        ordered = owner["spec"].get("podManagementPolicy") == "OrderedReady"
        desired_names = [f"{name_of(owner)}-{number}" for number in range(replicas)]
        for name in desired_names:
            if name not in pods:
                self._create_pod(owner, name, revision)
                if ordered:
                    return
            elif ordered and not is_ready(pods[name]):
                return
        surplus = sorted(set(pods) - set(desired_names), key=_parse_ordinal, reverse=True)
        if surplus:
            self._delete_pod(owner, pods[surplus[0]])
            return
        self._replace_outdated_pod(owner, revision, [pods[name] for name in desired_names if name in pods])

    def _replace_outdated_pod(self, owner: Object, revision: str, pods: list[Object]) -> None:
        """Delete the highest outdated ordinal at or above the partition, once all higher ordinals are ready."""
        if dig(owner, "spec", "updateStrategy", "type") != "RollingUpdate":
            return
        partition = int(dig(owner, "spec", "updateStrategy", "rollingUpdate", "partition") or 0)
        for pod in reversed(pods):
            if _parse_ordinal(name_of(pod)) < partition:
                return
            if labels_of(pod).get(_REVISION_LABEL) != revision:
                self._delete_pod(owner, pod)
                return
            if not is_ready(pod):
                return

    def _create_pod(self, owner: Object, name: str, revision: str) -> None:
        template: dict[str, Any] = copy_json(owner["spec"]["template"])
        pod_labels = {"statefulset.kubernetes.io/pod-name": name, _REVISION_LABEL: revision}
        template["metadata"]["labels"] = labels_of(template) | pod_labels
        template["spec"]["hostname"] = name
        self._pods.create(owner, template, {"name": name})

    def _delete_pod(self, owner: Object, pod: Object) -> None:
        if not pod["metadata"].get("deletionTimestamp"):
            self._pods.delete(owner, pod)

    def _update_status(self, namespace: str, name: str, revision: str) -> None:
        owner = self._api.store.get(STATEFUL_SET, namespace, name)
        if owner is None:
            return
        pods = owned_by(self._api.store.scan(POD, namespace), owner)
        updated = [pod for pod in pods if labels_of(pod).get(_REVISION_LABEL) == revision]
        ready = sum(is_ready(pod) for pod in pods)
        current_revision = str(dig(owner, "status", "currentRevision") or revision)
        complete = len(updated) == len(pods) == int(owner["spec"]["replicas"]) == ready
        status = {
            "observedGeneration": owner["metadata"]["generation"],
            "replicas": len(pods),
            "readyReplicas": ready,
            "availableReplicas": ready,
            "updatedReplicas": len(updated),
            "currentReplicas": sum(labels_of(pod).get(_REVISION_LABEL) == current_revision for pod in pods),
            "currentRevision": revision if complete else current_revision,
            "updateRevision": revision,
            "collisionCount": 0,
        }
        self._api.change_status(STATEFUL_SET, owner, status)


def _parse_ordinal(name: str) -> int:
    return int(name.rsplit("-", 1)[1])
