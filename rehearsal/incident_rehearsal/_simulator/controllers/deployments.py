"""Deployments: revisions, rolling updates, progress (``pkg/controller/deployment``)."""

import math
from collections.abc import Iterable
from typing import Any

from incident_commander._core.ports import Object
from incident_commander.api.kinds import DEPLOYMENT, POD, REPLICA_SET
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.controllers.events import EventRecorder
from incident_rehearsal._simulator.controllers.replicas import (
    REPLICA_FAILURE,
    own_and_owner_keys,
    set_condition,
    template_hash,
)
from incident_rehearsal._simulator.controllers.scaling import (
    DESIRED_REPLICAS,
    MAX_REPLICAS,
    distribute_replicas,
    get_creation_order,
    is_scaling_event,
)
from incident_rehearsal._simulator.objects import (
    annotations_of,
    controller_of,
    copy_json,
    dig,
    find_condition,
    kube_time,
    labels_of,
    name_of,
    owned_by,
    owner_reference,
    parse_kube_time,
)
from incident_rehearsal._simulator.patching import merge
from incident_rehearsal._simulator.store import Key, WatchEvent, WatchType

REVISION = "deployment.kubernetes.io/revision"
_HISTORY_ANNOTATION = "deployment.kubernetes.io/revision-history"
_NOT_INHERITED = ("deployment.kubernetes.io/", "kubectl.kubernetes.io/last-applied-configuration")
_HASH_LABEL = "pod-template-hash"


class DeploymentController:
    """Maintains one ReplicaSet per pod template and moves replicas to the newest."""

    def __init__(self, api: ApiServer) -> None:
        self._api = api
        self._events = EventRecorder(api, "deployment-controller")

    def keys(self, event: WatchEvent) -> Iterable[Key]:
        """Return the key of the affected Deployment.

        Pod deletions count because the Recreate strategy waits for them.
        """
        if event.kind == POD and event.type is WatchType.DELETED:
            owner = controller_of(event.object)
            replica_set = owner and self._api.store.get(REPLICA_SET, event.key[0], str(owner["name"]))
            deployment_ref = controller_of(replica_set) if replica_set else None
            return [(event.key[0], str(deployment_ref["name"]))] if deployment_ref else []
        return own_and_owner_keys(event, DEPLOYMENT, REPLICA_SET)

    def reconcile(self, namespace: str, name: str) -> float | None:
        """Advance the rollout by one step and update the status."""
        deployment = self._api.store.get(DEPLOYMENT, namespace, name)
        if deployment is None or deployment["metadata"].get("deletionTimestamp"):
            return None
        replica_sets = self._list_replica_sets(deployment)
        new = next((rs for rs in replica_sets if _has_same_template(rs, deployment)), None)
        active = [rs for rs in replica_sets if rs["spec"]["replicas"]]
        if is_scaling_event(deployment, active):
            for replica_set, replicas in distribute_replicas(deployment, active, rolling_bounds(deployment)[0]):
                self._scale(deployment, replica_set, replicas)
        elif not deployment["spec"].get("paused"):
            new = self._ensure_current_replica_set(deployment, new, replica_sets)
            deployment = self._api.store.get(DEPLOYMENT, namespace, name) or deployment
            old = [rs for rs in self._list_replica_sets(deployment) if rs["metadata"]["uid"] != new["metadata"]["uid"]]
            if deployment["spec"]["strategy"]["type"] == "Recreate":
                self._recreate(deployment, new, old)
            else:
                self._advance_rolling_update(deployment, new, old)
            self._prune_history(deployment, old)
        return self._update_status(namespace, name, new)

    def _list_replica_sets(self, deployment: Object) -> list[Object]:
        return owned_by(self._api.store.scan(REPLICA_SET, deployment["metadata"]["namespace"]), deployment)

    def _ensure_current_replica_set(self, deployment: Object, new: Object | None, sets: list[Object]) -> Object:
        """Return the current template's ReplicaSet, creating it or raising its revision as needed."""
        namespace = deployment["metadata"]["namespace"]
        others = [rs for rs in sets if new is None or rs["metadata"]["uid"] != new["metadata"]["uid"]]
        revision = str(max((_get_revision(rs) for rs in others), default=0) + 1)
        if new is None:
            new = self._create_replica_set(deployment, revision)
        elif _get_revision(new) < int(revision):
            annotations = annotations_of(new)
            history = ",".join(p for p in (annotations.get(_HISTORY_ANNOTATION), annotations.get(REVISION)) if p)
            new = self._annotate(REPLICA_SET, new, {REVISION: revision, _HISTORY_ANNOTATION: history})
        inherited = {k: v for k, v in annotations_of(deployment).items() if not k.startswith(_NOT_INHERITED)}
        if inherited.items() - annotations_of(new).items():
            new = self._annotate(REPLICA_SET, new, inherited)
        revision = annotations_of(new)[REVISION]
        if annotations_of(deployment).get(REVISION) != revision:
            self._annotate(DEPLOYMENT, deployment, {REVISION: revision})
        return self._api.store.get(REPLICA_SET, namespace, name_of(new)) or new

    def _create_replica_set(self, deployment: Object, revision: str) -> Object:
        spec, namespace = deployment["spec"], deployment["metadata"]["namespace"]
        template = copy_json(spec["template"])
        hashed = template_hash(template)
        # Like status.collisionCount, this avoids a deleted Deployment's ReplicaSet that has not been collected yet.
        while self._api.store.get(REPLICA_SET, namespace, f"{name_of(deployment)}-{hashed}"):
            hashed = template_hash([template, hashed])
        template["metadata"]["labels"] = {**(template["metadata"].get("labels") or {}), _HASH_LABEL: hashed}
        selector = copy_json(spec["selector"])
        selector["matchLabels"] = {**(selector.get("matchLabels") or {}), _HASH_LABEL: hashed}
        body = {
            "metadata": {
                "name": f"{name_of(deployment)}-{hashed}",
                "labels": template["metadata"]["labels"],
                "annotations": {REVISION: revision, DESIRED_REPLICAS: str(spec["replicas"])},
                "ownerReferences": [owner_reference(deployment)],
            },
            "spec": {"replicas": 0, "selector": selector, "template": template},
        }
        if spec.get("minReadySeconds"):
            body["spec"]["minReadySeconds"] = spec["minReadySeconds"]
        created = self._api.create(REPLICA_SET, namespace, body)
        status, text = deployment.get("status") or {}, f'Created new replica set "{name_of(created)}"'
        started = _build_condition("Progressing", True, "NewReplicaSetCreated", text)
        conditions = set_condition(status.get("conditions") or [], started, kube_time(self._api.clock.now()))
        self._api.change_status(DEPLOYMENT, deployment, {**status, "conditions": conditions})
        return created

    def _annotate(self, kind: Any, obj: Object, values: dict[str, str]) -> Object:
        def annotated(old: Object) -> Object:
            return {**old, "metadata": {**old["metadata"], "annotations": {**annotations_of(old), **values}}}

        return self._api.change(kind, obj["metadata"]["namespace"], name_of(obj), annotated)

    def _scale(self, deployment: Object, replica_set: Object, replicas: int) -> None:
        before, desired = int(replica_set["spec"]["replicas"]), int(deployment["spec"]["replicas"])
        namespace, name = replica_set["metadata"]["namespace"], name_of(replica_set)
        sizes = {DESIRED_REPLICAS: str(desired), MAX_REPLICAS: str(desired + rolling_bounds(deployment)[0])}
        patch = {"metadata": {"annotations": sizes}, "spec": {"replicas": replicas}}
        if before != replicas or not sizes.items() <= annotations_of(replica_set).items():
            self._api.change(REPLICA_SET, namespace, name, lambda old: merge(copy_json(old), patch))
        if before == replicas:
            return
        direction = "up" if replicas > before else "down"
        message = f"Scaled {direction} replica set {name} from {before} to {replicas}"
        self._events.normal(deployment, "ScalingReplicaSet", message)

    def _recreate(self, deployment: Object, new: Object, old: list[Object]) -> None:
        """Apply the Recreate strategy: scale old ReplicaSets to zero, and the new one up once their pods are gone."""
        for replica_set in old:
            self._scale_down(deployment, replica_set, replica_set["spec"]["replicas"])
        namespace = deployment["metadata"]["namespace"]
        old_pods_gone = not any(owned_by(self._api.store.scan(POD, namespace), rs) for rs in old)
        if old_pods_gone:
            self._scale(deployment, new, int(deployment["spec"]["replicas"]))

    def _advance_rolling_update(self, deployment: Object, new: Object, old: list[Object]) -> None:
        """Scale the new ReplicaSet up within maxSurge, or else the old ones down within maxUnavailable.

        Unavailable old replicas go first, because removing them costs no availability.
        """
        desired = int(deployment["spec"]["replicas"])
        surge, unavailable = rolling_bounds(deployment)
        new_replicas = int(new["spec"]["replicas"])
        total = new_replicas + sum(int(rs["spec"]["replicas"]) for rs in old)
        if new_replicas > desired:
            self._scale(deployment, new, desired)
            return
        if new_replicas < desired and total < desired + surge:
            self._scale(deployment, new, min(desired, new_replicas + desired + surge - total))
            return
        removable = total - (desired - unavailable) - (new_replicas - _count_available(new))
        if removable <= 0:
            return
        for replica_set in sorted(old, key=get_creation_order):
            unhealthy = int(replica_set["spec"]["replicas"]) - _count_available(replica_set)
            removable -= self._scale_down(deployment, replica_set, min(removable, unhealthy))
        surplus_available = _count_available(new) + sum(_count_available(rs) for rs in old) - (desired - unavailable)
        for replica_set in sorted(self._reload_replica_sets(old), key=get_creation_order):
            surplus_available -= self._scale_down(
                deployment, replica_set, min(surplus_available, int(replica_set["spec"]["replicas"]))
            )

    def _scale_down(self, deployment: Object, replica_set: Object, count: int) -> int:
        """Remove ``count`` replicas if it is positive, and return the number removed."""
        if count <= 0:
            return 0
        self._scale(deployment, replica_set, int(replica_set["spec"]["replicas"]) - count)
        return count

    def _reload_replica_sets(self, sets: list[Object]) -> list[Object]:
        reloaded = (self._api.store.get(REPLICA_SET, rs["metadata"]["namespace"], name_of(rs)) for rs in sets)
        return [rs for rs in reloaded if rs is not None]

    def _prune_history(self, deployment: Object, old: list[Object]) -> None:
        empty = [rs for rs in old if not rs["spec"]["replicas"] and not dig(rs, "status", "replicas")]
        surplus = len(empty) - int(deployment["spec"]["revisionHistoryLimit"])
        for replica_set in sorted(empty, key=_get_revision)[: max(0, surplus)]:
            self._api.delete(REPLICA_SET, replica_set["metadata"]["namespace"], name_of(replica_set))

    def _update_status(self, namespace: str, name: str, new: Object | None) -> float | None:
        """Write the Deployment's status and return the seconds until its progress deadline, if one is pending."""
        deployment = self._api.store.get(DEPLOYMENT, namespace, name)
        if deployment is None:
            return None
        sets = self._list_replica_sets(deployment)
        current = next((rs for rs in sets if new and rs["metadata"]["uid"] == new["metadata"]["uid"]), None)
        counts = {
            "replicas": sum(int(dig(rs, "status", "replicas") or 0) for rs in sets),
            "updatedReplicas": int(dig(current, "status", "replicas") or 0),
            "readyReplicas": sum(int(dig(rs, "status", "readyReplicas") or 0) for rs in sets),
            "availableReplicas": sum(_count_available(rs) for rs in sets),
        }
        desired = sum(int(rs["spec"]["replicas"]) for rs in sets)
        counts["unavailableReplicas"] = max(0, desired - counts["availableReplicas"])
        conditions, requeue_seconds = self._compute_conditions(deployment, current, counts)
        failures = [
            failure for rs in (current, *sets) if rs and (failure := find_condition(rs, REPLICA_FAILURE)) is not None
        ]
        conditions = [*(c for c in conditions if c["type"] != REPLICA_FAILURE), *failures[:1]]
        status: dict[str, Any] = {key: value for key, value in counts.items() if value}
        status |= {"observedGeneration": deployment["metadata"]["generation"], "conditions": conditions}
        self._api.change_status(DEPLOYMENT, deployment, status)
        return requeue_seconds

    def _compute_conditions(
        self, deployment: Object, current: Object | None, counts: dict[str, int]
    ) -> tuple[list[dict[str, Any]], float | None]:
        """Return the conditions with Available and Progressing updated, and the seconds until the progress deadline."""
        now = kube_time(self._api.clock.now())
        desired = int(deployment["spec"]["replicas"])
        _, unavailable = rolling_bounds(deployment)
        conditions = list(dig(deployment, "status", "conditions") or [])
        if counts["availableReplicas"] >= desired - unavailable:
            new = _build_condition(
                "Available", True, "MinimumReplicasAvailable", "Deployment has minimum availability."
            )
        else:
            text = "Deployment does not have minimum availability."
            new = _build_condition("Available", False, "MinimumReplicasUnavailable", text)
        conditions = set_condition(conditions, new, now)
        if current is None:
            return conditions, None
        return self._compute_progress(deployment, name_of(current), counts, conditions)

    def _compute_progress(
        self, deployment: Object, current: str, counts: dict[str, int], conditions: list[dict[str, Any]]
    ) -> tuple[list[dict[str, Any]], float | None]:
        """Return the conditions with Progressing updated, and the seconds until the progress deadline or None.

        ``current`` names the new ReplicaSet. Progress restarts the deadline. A completed rollout has none, even if its
        pods fail later. An exceeded deadline outlasts a fix or a rollback until the pod counts improve.
        """
        now, desired = self._api.clock.now(), int(deployment["spec"]["replicas"])
        previous = find_condition(deployment, "Progressing")
        if counts["updatedReplicas"] == counts["availableReplicas"] == counts["replicas"] == desired:
            text = f'ReplicaSet "{current}" has successfully progressed.'
            done = _build_condition("Progressing", True, "NewReplicaSetAvailable", text)
            return set_condition(conditions, done, kube_time(now)), None
        old_status = deployment.get("status") or {}
        has_progressed = any(
            counts[key] > int(old_status.get(key) or 0)
            for key in ("updatedReplicas", "readyReplicas", "availableReplicas")
        ) or counts["replicas"] - counts["updatedReplicas"] < int(old_status.get("replicas") or 0) - int(
            old_status.get("updatedReplicas") or 0
        )
        text = f'ReplicaSet "{current}" is progressing.'
        progressing = {**_build_condition("Progressing", True, "ReplicaSetUpdated", text)}
        is_complete = previous is not None and previous["reason"] == "NewReplicaSetAvailable"
        if is_complete and (counts["replicas"] == counts["updatedReplicas"] or not has_progressed):
            return conditions, None
        if has_progressed or previous is None:
            since = previous["lastTransitionTime"] if previous and previous["status"] == "True" else kube_time(now)
            other_conditions = [c for c in conditions if c["type"] != "Progressing"]
            updated = {**progressing, "lastUpdateTime": kube_time(now), "lastTransitionTime": since}
            return [*other_conditions, updated], float(deployment["spec"]["progressDeadlineSeconds"])
        waited = (now - parse_kube_time(previous["lastUpdateTime"])).total_seconds()
        seconds_left = float(deployment["spec"]["progressDeadlineSeconds"]) - waited
        if seconds_left > 0 or previous["reason"] == "ProgressDeadlineExceeded":
            return conditions, seconds_left if seconds_left > 0 else None
        text = f'ReplicaSet "{current}" has timed out progressing.'
        timed_out = _build_condition("Progressing", False, "ProgressDeadlineExceeded", text)
        return set_condition(conditions, timed_out, kube_time(now)), None


def rolling_bounds(deployment: Object) -> tuple[int, int]:
    """Return maxSurge and maxUnavailable as pod counts. If both are 0, maxUnavailable becomes 1."""
    desired = int(deployment["spec"]["replicas"])
    rolling = dig(deployment, "spec", "strategy", "rollingUpdate") or {"maxSurge": 0, "maxUnavailable": 0}
    surge = _resolve_int_or_percent(rolling.get("maxSurge", "25%"), desired, round_up=True)
    unavailable = _resolve_int_or_percent(rolling.get("maxUnavailable", "25%"), desired, round_up=False)
    return surge, unavailable if surge or unavailable else 1


def _resolve_int_or_percent(value: Any, total: int, *, round_up: bool) -> int:
    if isinstance(value, int):
        return value
    part = total * int(str(value).rstrip("%")) / 100
    return math.ceil(part) if round_up else math.floor(part)


def _get_revision(replica_set: Object) -> int:
    return int(annotations_of(replica_set).get(REVISION, "0"))


def _count_available(replica_set: Object) -> int:
    return int(dig(replica_set, "status", "availableReplicas") or 0)


def _has_same_template(replica_set: Object, deployment: Object) -> bool:
    """Return True if the pod templates are equal apart from the pod-template-hash label."""
    template = copy_json(replica_set["spec"]["template"])
    labels = labels_of(template)
    labels.pop(_HASH_LABEL, None)
    if not labels:
        template["metadata"].pop("labels", None)
    return bool(template == deployment["spec"]["template"])


def _build_condition(type_: str, status: bool, reason: str, message: str) -> dict[str, Any]:
    return {"type": type_, "status": str(status), "reason": reason, "message": message}
