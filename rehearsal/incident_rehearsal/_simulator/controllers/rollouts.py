"""Argo Rollouts with one canary step: a single new pod, promoted once it has been ready for two minutes."""

from collections.abc import Iterable
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander.api.kinds import POD, REPLICA_SET, ROLLOUT
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.controllers.replicas import (
    PodMaker,
    list_active_pods,
    own_and_owner_keys,
    template_hash,
)
from incident_rehearsal._simulator.objects import (
    copy_json,
    dig,
    is_ready,
    labels_of,
    name_of,
    owned_by,
    owner_reference,
)
from incident_rehearsal._simulator.patching import merge
from incident_rehearsal._simulator.store import Key, WatchEvent

_HASH_LABEL = "rollouts-pod-template-hash"
_PAUSE_SECONDS = 120


class RolloutController:
    """Honours ``status.abort`` until the template changes, and ``spec.restartAt``."""

    def __init__(self, api: ApiServer) -> None:
        self._api = api
        self._pods = PodMaker(api, "rollouts-controller")
        self._ready_since: dict[Key, datetime] = {}

    def keys(self, event: WatchEvent) -> Iterable[Key]:
        """Return the keys of the affected Rollouts."""
        return own_and_owner_keys(event, ROLLOUT, REPLICA_SET)

    def reconcile(self, namespace: str, name: str) -> float | None:
        """Scale the stable and the canary ReplicaSet, and update the status."""
        rollout = self._api.store.get(ROLLOUT, namespace, name)
        if rollout is None:
            return None
        desired, current = rollout["spec"].get("replicas", 1), template_hash(rollout["spec"]["template"])
        sets = {labels_of(s)[_HASH_LABEL]: s for s in owned_by(self._api.store.scan(REPLICA_SET, namespace), rollout)}
        if current not in sets:
            sets[current] = self._create_replica_set(rollout, current, len(sets) + 1)
        ready = {revision: dig(s, "status", "readyReplicas") or 0 for revision, s in sets.items()}
        is_aborted = dig(rollout, "status", "abort") and dig(rollout, "status", "currentPodHash") == current
        is_promoted = not is_aborted and self._has_passed_pause((namespace, name_of(sets[current])), ready[current])
        stable = current if is_promoted and ready[current] >= desired else dig(rollout, "status", "stableRS") or current
        sizes = {current: 0 if is_aborted else desired if is_promoted else 1, stable: desired}
        for revision, replica_set in sets.items():
            self._scale(replica_set, sizes.get(revision, 0))
        pods = [
            pod for s in sets.values() for pod in list_active_pods(owned_by(self._api.store.scan(POD, namespace), s))
        ]
        self._restart(rollout, pods, sum(sizes.values()))
        is_complete = stable == current and ready[stable] >= desired
        status = {
            "observedGeneration": str(rollout["metadata"]["generation"]),
            "currentPodHash": current,
            "stableRS": stable,
            "replicas": len(pods),
            "updatedReplicas": sizes[current],
            "readyReplicas": sum(ready.values()),
            "availableReplicas": sum(ready.values()),
            "phase": "Healthy" if is_complete else "Progressing",
        }
        if is_aborted:
            status |= {"abort": True, "phase": "Degraded", "message": "RolloutAborted: Rollout aborted update"}
        self._api.change_status(ROLLOUT, rollout, status)
        return None if is_complete or is_aborted else 15.0

    def _has_passed_pause(self, key: Key, ready: int) -> bool:
        now = self._api.clock.now()
        if not ready:
            self._ready_since.pop(key, None)
        return bool(ready) and (now - self._ready_since.setdefault(key, now)).total_seconds() >= _PAUSE_SECONDS

    def _create_replica_set(self, rollout: Object, revision: str, number: int) -> Object:
        template = merge(copy_json(rollout["spec"]["template"]), {"metadata": {"labels": {_HASH_LABEL: revision}}})
        metadata = {
            "name": f"{name_of(rollout)}-{revision}",
            "labels": labels_of(template),
            "annotations": {"rollout.argoproj.io/revision": str(number)},
            "ownerReferences": [owner_reference(rollout)],
        }
        spec = {"replicas": 0, "selector": {"matchLabels": labels_of(template)}, "template": template}
        return self._api.create(REPLICA_SET, rollout["metadata"]["namespace"], {"metadata": metadata, "spec": spec})

    def _scale(self, replica_set: Object, replicas: int) -> None:
        if replica_set["spec"]["replicas"] != replicas:
            namespace, patch = replica_set["metadata"]["namespace"], {"spec": {"replicas": replicas}}
            self._api.change(REPLICA_SET, namespace, name_of(replica_set), lambda old: merge(copy_json(old), patch))

    def _restart(self, rollout: Object, pods: list[Object], desired: int) -> None:
        old = [pod for pod in pods if pod["metadata"]["creationTimestamp"] < rollout["spec"].get("restartAt", "")]
        if old and sum(map(is_ready, pods)) >= desired:
            self._pods.delete(rollout, old[0])
