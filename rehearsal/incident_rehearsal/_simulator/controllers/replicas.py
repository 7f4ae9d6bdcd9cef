"""The ReplicaSet controller, and helpers shared by all workload controllers."""

import hashlib
from collections.abc import Iterable
from functools import partial
from typing import Any

from incident_commander import errors
from incident_commander._core.consensus.canonical import canonical_json
from incident_commander._core.ports import Object
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.api.kinds import POD, REPLICA_SET, Kind
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.controllers.events import EventRecorder
from incident_rehearsal._simulator.objects import (
    controller_of,
    copy_json,
    dig,
    find_condition,
    is_ready,
    kube_time,
    labels_of,
    name_of,
    namespace_of,
    owned_by,
    owner_reference,
    parse_kube_time,
)
from incident_rehearsal._simulator.store import Key, WatchEvent

REPLICA_FAILURE = "ReplicaFailure"
"""The condition of a ReplicaSet, and of its Deployment, whose pods cannot be created."""
_HASH_ALPHABET = "bcdfghjklmnpqrstvwxz2456789"


def own_and_owner_keys(event: WatchEvent, kind: Kind, child: Kind) -> Iterable[Key]:
    """Yield the key of a changed object of ``kind``, or of the owner of a changed ``child``."""
    if event.kind == kind:
        yield event.key
    elif event.kind == child:
        owner = controller_of(event.object)
        if owner is not None and owner["kind"] == kind.kind:
            yield namespace_of(event.object) or "", str(owner["name"])


def template_hash(template: Any) -> str:
    """Return a short hash of a pod template. Kubernetes uses FNV-1a, but only equality matters here."""
    raw = hashlib.sha256(canonical_json(template)).digest()
    return "".join(_HASH_ALPHABET[byte % len(_HASH_ALPHABET)] for byte in raw[:10])


def list_active_pods(pods: Iterable[Object]) -> list[Object]:
    """Return the pods that are neither finished nor terminating."""
    return [
        pod
        for pod in pods
        if dig(pod, "status", "phase") not in ("Succeeded", "Failed") and not pod["metadata"].get("deletionTimestamp")
    ]


def pod_from(owner: Object, template: dict[str, Any], meta: dict[str, Any]) -> Object:
    """Build a pod from a template. ``meta`` supplies its name or generateName; the template's are ignored."""
    declared = template.get("metadata") or {}
    inherited = {key: copy_json(declared[key]) for key in ("labels", "annotations", "finalizers") if key in declared}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {**inherited, **meta, "ownerReferences": [owner_reference(owner)]},
        "spec": copy_json(template["spec"]),
    }


def available_since(pod: Object) -> str | None:
    """Return the time at which a pod became ready, or None if it is not ready."""
    return str((find_condition(pod, "Ready") or {}).get("lastTransitionTime", "")) if is_ready(pod) else None


class PodMaker:
    """Creates and deletes a controller's pods and records the Events."""

    def __init__(self, api: ApiServer, component: str) -> None:
        self._api = api
        self._events = EventRecorder(api, component)

    def create(self, owner: Object, template: dict[str, Any], meta: dict[str, Any]) -> str:
        """Create a pod and return the error message, or an empty string on success."""
        namespace = namespace_of(owner)
        try:
            pod = self._api.create(POD, namespace, pod_from(owner, template, meta))
        except errors.ClusterError as error:
            self._events.warning(owner, "FailedCreate", f"Error creating: {error}")
            return str(error)
        self._events.normal(owner, "SuccessfulCreate", f"Created pod: {name_of(pod)}")
        return ""

    def delete(self, owner: Object, pod: Object) -> None:
        """Delete one pod."""
        self._api.delete(POD, namespace_of(pod), name_of(pod))
        self._events.normal(owner, "SuccessfulDelete", f"Deleted pod: {name_of(pod)}")


class ReplicaSetController:
    """Keeps ``spec.replicas`` pods of each ReplicaSet."""

    def __init__(self, api: ApiServer) -> None:
        self._api = api
        self._pods = PodMaker(api, "replicaset-controller")

    def keys(self, event: WatchEvent) -> Iterable[Key]:
        """Yield the keys of the affected ReplicaSets, including any that could adopt an orphaned pod."""
        yield from own_and_owner_keys(event, REPLICA_SET, POD)
        if event.kind == POD and controller_of(event.object) is None:
            for replica_set in self._api.store.scan(REPLICA_SET, event.key[0]):
                if matches_selector(labels_of(event.object), dig(replica_set, "spec", "selector")):
                    yield event.key[0], name_of(replica_set)

    def reconcile(self, namespace: str, name: str) -> float | None:
        """Adopt or release pods by label, scale to the desired count and update the status."""
        replica_set = self._api.store.get(REPLICA_SET, namespace, name)
        if replica_set is None or replica_set["metadata"].get("deletionTimestamp"):
            return None
        self._claim_pods(replica_set)
        pods = list_active_pods(owned_by(self._api.store.scan(POD, namespace), replica_set))
        missing = int(replica_set["spec"]["replicas"]) - len(pods)
        create_error = ""
        if missing > 0:
            create_errors = [
                self._pods.create(replica_set, replica_set["spec"]["template"], {"generateName": f"{name}-"})
                for _ in range(missing)
            ]
            create_error = next(filter(None, create_errors), "")
        elif missing < 0:
            for pod in sorted(pods, key=_rank_for_deletion)[:-missing]:
                self._pods.delete(replica_set, pod)
        requeue_seconds = self._update_status(namespace, name, create_error)
        return min(10.0, requeue_seconds or 10.0) if create_error else requeue_seconds

    def _claim_pods(self, replica_set: Object) -> None:
        """Adopt matching orphans and release pods that no longer match (``PodControllerRefManager``)."""
        selector = dig(replica_set, "spec", "selector")
        for pod in list_active_pods(self._api.store.scan(POD, namespace_of(replica_set))):
            owner = controller_of(pod)
            is_owned = owner is not None and owner["uid"] == replica_set["metadata"]["uid"]
            matches = matches_selector(labels_of(pod), selector)
            if matches == is_owned or (owner is not None and not is_owned):
                continue
            meta = {key: value for key, value in pod["metadata"].items() if key != "ownerReferences"}
            if matches:
                meta["ownerReferences"] = [owner_reference(replica_set)]
            self._api.change(POD, namespace_of(pod), name_of(pod), partial(_with_metadata, meta))

    def _update_status(self, namespace: str, name: str, create_error: str) -> float | None:
        """Write the ReplicaSet's status and return the seconds until the next pod passes minReadySeconds, or None."""
        current = self._api.store.get(REPLICA_SET, namespace, name)
        if current is None:
            return None
        pods = list_active_pods(owned_by(self._api.store.scan(POD, namespace), current))
        ready = [pod for pod in pods if is_ready(pod)]
        min_ready_seconds = int(current["spec"].get("minReadySeconds", 0))
        ages = [(self._api.clock.now() - parse_kube_time(available_since(pod) or "")).total_seconds() for pod in ready]
        status: dict[str, Any] = {"replicas": len(pods), "fullyLabeledReplicas": len(pods)}
        status["observedGeneration"] = current["metadata"]["generation"]
        if ready:
            status["readyReplicas"] = len(ready)
        available = sum(age >= min_ready_seconds for age in ages)
        if available:
            status["availableReplicas"] = available
        if create_error:
            failure = {"type": REPLICA_FAILURE, "status": "True", "reason": "FailedCreate", "message": create_error}
            existing = find_condition(current, REPLICA_FAILURE)  # Keeps the first failure's message.
            status["conditions"] = [existing or failure | {"lastTransitionTime": kube_time(self._api.clock.now())}]
        self._api.change_status(REPLICA_SET, current, status)
        return min((min_ready_seconds - age for age in ages if age < min_ready_seconds), default=None)


def _with_metadata(meta: dict[str, Any], old: Object) -> Object:
    return {**old, "metadata": meta}


def _rank_for_deletion(pod: Object) -> tuple[bool, bool, bool, int, int, str]:
    """Return the sort key for scale-down: unscheduled, Pending, not ready, then newest (``controller.ActivePods``).

    Of the pods that are not ready, those with the most restarts go first.
    """
    restarts = max((status["restartCount"] for status in dig(pod, "status", "containerStatuses") or ()), default=0)
    created = -int(parse_kube_time(pod["metadata"]["creationTimestamp"]).timestamp())
    return (
        bool(dig(pod, "spec", "nodeName")),
        dig(pod, "status", "phase") == "Running",
        is_ready(pod),
        0 if is_ready(pod) else -restarts,
        created,
        name_of(pod),
    )


def set_condition(conditions: list[dict[str, Any]], new: dict[str, Any], now: str) -> list[dict[str, Any]]:
    """Return the conditions with ``new`` set. ``lastTransitionTime`` changes only if the status does."""
    old = next((c for c in conditions if c["type"] == new["type"]), None)
    if old is not None and all(old.get(key) == value for key, value in new.items()):
        return conditions
    same_status = old is not None and old["status"] == new["status"]
    updated = {
        **new,
        "lastUpdateTime": now,
        "lastTransitionTime": old["lastTransitionTime"] if same_status and old else now,
    }
    if old is None:
        return [*conditions, updated]
    return [updated if c is old else c for c in conditions]
