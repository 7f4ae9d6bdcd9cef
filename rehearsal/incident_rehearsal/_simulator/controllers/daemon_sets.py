"""The DaemonSet controller: one pod per eligible node, updated one at a time."""

from collections.abc import Iterable

from incident_commander._core.ports import Object
from incident_commander.api.kinds import DAEMON_SET, NODE, POD
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.controllers.replicas import (
    PodMaker,
    list_active_pods,
    own_and_owner_keys,
    template_hash,
)
from incident_rehearsal._simulator.controllers.revisions import ensure_revision
from incident_rehearsal._simulator.objects import copy_json, dig, is_ready, labels_of, name_of, namespace_of, owned_by
from incident_rehearsal._simulator.store import Key, WatchEvent

_REVISION_LABEL = "controller-revision-hash"


class DaemonSetController:
    """Binds pods directly to nodes. It respects taints and ignores cordons, like the real controller."""

    def __init__(self, api: ApiServer) -> None:
        self._api = api
        self._pods = PodMaker(api, "daemonset-controller")

    def keys(self, event: WatchEvent) -> Iterable[Key]:
        """Return the keys of the affected DaemonSets. A node event affects all of them."""
        if event.kind == NODE:
            return [(namespace_of(ds) or "", name_of(ds)) for ds in self._api.store.scan(DAEMON_SET)]
        return own_and_owner_keys(event, DAEMON_SET, POD)

    def reconcile(self, namespace: str, name: str) -> float | None:
        """Create missing pods, replace one outdated pod and update the status."""
        daemon_set = self._api.store.get(DAEMON_SET, namespace, name)
        if daemon_set is None or daemon_set["metadata"].get("deletionTimestamp"):
            return None
        revision = template_hash(daemon_set["spec"]["template"])
        ensure_revision(self._api, daemon_set, {_REVISION_LABEL: revision})
        pods = {
            str(dig(pod, "spec", "nodeName")): pod
            for pod in list_active_pods(owned_by(self._api.store.scan(POD, namespace), daemon_set))
        }
        nodes = [name_of(node) for node in self._api.store.scan(NODE) if _is_eligible(daemon_set, node)]
        for node in nodes:
            if node not in pods:
                self._create_pod(daemon_set, node, revision)
        for node in sorted(set(pods) - set(nodes)):
            self._pods.delete(daemon_set, pods[node])
        if len(pods) == len(nodes):
            self._replace_outdated_pod(daemon_set, revision, [pods[node] for node in nodes if node in pods])
        self._update_status(namespace, name, revision, len(nodes))
        return None

    def _create_pod(self, owner: Object, node: str, revision: str) -> None:
        template = copy_json(owner["spec"]["template"])
        template["metadata"]["labels"] = labels_of(template) | {_REVISION_LABEL: revision}
        template["spec"]["nodeName"] = node
        self._pods.create(owner, template, {"generateName": f"{name_of(owner)}-"})

    def _replace_outdated_pod(self, owner: Object, revision: str, pods: list[Object]) -> None:
        """Delete at most one pod of an old revision: an unready one first, and a ready one only if all are ready."""
        if dig(owner, "spec", "updateStrategy", "type") != "RollingUpdate":
            return
        old = [pod for pod in pods if labels_of(pod).get(_REVISION_LABEL) != revision]
        unready = [pod for pod in pods if not is_ready(pod)]
        victims = [pod for pod in old if pod in unready] or (old if not unready else [])
        for pod in victims[:1]:
            self._pods.delete(owner, pod)

    def _update_status(self, namespace: str, name: str, revision: str, desired: int) -> None:
        owner = self._api.store.get(DAEMON_SET, namespace, name)
        if owner is None:
            return
        pods = list_active_pods(owned_by(self._api.store.scan(POD, namespace), owner))
        ready = sum(is_ready(pod) for pod in pods)
        status = {
            "observedGeneration": owner["metadata"]["generation"],
            "desiredNumberScheduled": desired,
            "currentNumberScheduled": len(pods),
            "updatedNumberScheduled": sum(labels_of(pod).get(_REVISION_LABEL) == revision for pod in pods),
            "numberReady": ready,
            "numberAvailable": ready,
            "numberMisscheduled": 0,
        }
        if desired > ready:
            status["numberUnavailable"] = desired - ready
        self._api.change_status(DAEMON_SET, owner, status)


def _is_eligible(owner: Object, node: Object) -> bool:
    """Return True if the DaemonSet's nodeSelector matches the node and it tolerates the node's taints, by key only."""
    selector = dig(owner, "spec", "template", "spec", "nodeSelector") or {}
    tolerations = dig(owner, "spec", "template", "spec", "tolerations") or []
    taints = [t for t in dig(node, "spec", "taints") or [] if t["effect"] != "PreferNoSchedule"]
    tolerated = all(any(t.get("key") in (None, taint["key"]) for t in tolerations) for taint in taints)
    return tolerated and all(labels_of(node).get(key) == value for key, value in selector.items())
