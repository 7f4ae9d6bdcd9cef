"""The StatefulSet controller: ordered creation, revisions, and updates from the highest ordinal down."""

from collections.abc import Iterable
from typing import Any

from incident_commander._core.ports import Object
from incident_commander.api.kinds import CONTROLLER_REVISION, POD, STATEFUL_SET
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.controllers.replicas import PodMaker, own_and_owner_keys
from incident_rehearsal._simulator.controllers.revisions import ensure_revision
from incident_rehearsal._simulator.objects import (
    copy_json,
    dig,
    is_ready,
    labels_of,
    name_of,
    owned_by,
)
from incident_rehearsal._simulator.store import Key, WatchEvent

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
        revision = ensure_revision(self._api, stateful_set)
        pods = {name_of(pod): pod for pod in owned_by(self._api.store.scan(POD, namespace), stateful_set)}
        self._sync_pods(stateful_set, revision, pods)
        self._update_status(namespace, name, revision)
        return None

    def _sync_pods(self, owner: Object, revision: str, pods: dict[str, Object]) -> None:
        """Create missing pods, delete surplus pods and replace one outdated pod.

        With OrderedReady, an unready pod blocks all later steps. As in Kubernetes, a rollback is therefore stuck until
        the broken pod is deleted.
        """
        ordered = owner["spec"].get("podManagementPolicy") == "OrderedReady"
        partition = int(dig(owner, "spec", "updateStrategy", "rollingUpdate", "partition") or 0)
        current_revision = dig(owner, "status", "currentRevision") or revision
        names = [f"{name_of(owner)}-{number}" for number in range(int(owner["spec"]["replicas"]))]
        for ordinal, name in enumerate(names):
            if name not in pods:
                self._create_pod(owner, name, current_revision if ordinal < partition else revision)
            if ordered and not _is_healthy(pods.get(name)):
                return
        surplus = [pods[name] for name in sorted(set(pods) - set(names), key=_parse_ordinal, reverse=True)]
        if ordered and surplus:
            if _is_healthy(surplus[0]) or all(map(_is_healthy, surplus[1:])):
                self._delete_pod(owner, surplus[0])
            return
        for pod in surplus:
            self._delete_pod(owner, pod)
        if dig(owner, "spec", "updateStrategy", "type") == "RollingUpdate":
            self._replace_outdated_pod(owner, revision, [pods.get(name) for name in names[partition:]])

    def _replace_outdated_pod(self, owner: Object, revision: str, pods: list[Object | None]) -> None:
        """Delete the highest outdated ordinal once all higher ones are ready. None is a pod that was just created."""
        for pod in reversed(pods):
            if pod and labels_of(pod).get(_REVISION_LABEL) != revision:
                self._delete_pod(owner, pod)
                return
            if not _is_healthy(pod):
                return

    def _create_pod(self, owner: Object, name: str, revision: str) -> None:
        stored = self._api.store.get(CONTROLLER_REVISION, owner["metadata"]["namespace"], revision)
        template: dict[str, Any] = copy_json((stored["data"] if stored else owner)["spec"]["template"])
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


def _is_healthy(pod: Object | None) -> bool:
    return pod is not None and is_ready(pod) and not pod["metadata"].get("deletionTimestamp")


def _parse_ordinal(name: str) -> int:
    return int(name.rsplit("-", 1)[1])
