"""Follow owner references up to the top-level controller and down to pods.

Owners are matched by UID, or by kind and name if either side has no UID (synthetic bundles).
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.names import GROUP
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube._cache import cached_per_version
from incident_commander.ports import Object

Objects = Mapping[str, Sequence[Object]]
"""Objects by ``Kind.resource``, as in ``Evidence.objects``."""

MAX_OWNER_DEPTH = 6
"""Longest chain of owners that is followed (Pod, Job, CronJob and a few custom controllers)."""

ROLLOUT_HASH = "rollouts-pod-template-hash"
"""The label with which Argo Rollouts identifies the revision of a ReplicaSet or pod."""

TEAM_KEYS = (f"{GROUP}/service-owner", "team", "owner", "squad")
"""Label and annotation keys that name a workload's owning team."""


@dataclass(frozen=True, slots=True)
class Owner:
    """A controlling owner reference."""

    api_version: str
    kind: str
    name: str
    uid: str


def list_teams(obj: Object) -> list[str]:
    """Return the owning teams named in an object's labels and annotations."""
    metadata = {**fields.strings(obj, "metadata", "annotations"), **fields.strings(obj, "metadata", "labels")}
    return [metadata[key] for key in TEAM_KEYS if metadata.get(key)]


@cached_per_version
def find_controller(obj: Object) -> Owner | None:
    """Return the object's controller reference, or None."""
    for ref in fields.items(obj, "metadata", "ownerReferences"):
        if ref.get("controller") is True:
            values = ref.get("apiVersion"), ref.get("kind"), ref.get("name"), ref.get("uid")
            return Owner(*[value if isinstance(value, str) else "" for value in values])
    return None


def custom_owner(obj: Object) -> tuple[Owner, Kind] | None:
    """Return the object's controller and its kind if it is a custom resource, otherwise None."""
    ref = find_controller(obj)
    kind = kinds.custom_kind(ref.api_version, ref.kind) if ref is not None else None
    return (ref, kind) if ref is not None and kind is not None else None


def owns(owner: Object, obj: Object) -> bool:
    """Return True if ``owner`` is the controller of ``obj``."""
    ref = find_controller(obj)
    if ref is None or ref.kind != fields.text(owner, "kind") or ref.name != fields.name(owner):
        return False
    if fields.namespace(owner) and fields.namespace(owner) != fields.namespace(obj):
        return False
    uid = fields.text(owner, "metadata", "uid")
    return not uid or not ref.uid or uid == ref.uid


def find_owner(obj: Object, objects: Objects) -> Object | None:
    """Return the object's controller from ``objects``, or None."""
    ref = find_controller(obj)
    kind = kinds.find_kind(ref.api_version, ref.kind) if ref is not None else None
    if kind is None:
        return None
    return next((o for o in objects.get(kind.resource, ()) if owns(o, obj)), None)


def list_owner_chain(obj: Object, objects: Objects) -> list[Object]:
    """Return the object followed by its chain of controllers, as far as ``objects`` contains them."""
    lineage = [obj]
    while len(lineage) <= MAX_OWNER_DEPTH and (owner := find_owner(lineage[-1], objects)) is not None:
        lineage.append(owner)
    return lineage


def list_pods(obj: Object, objects: Objects) -> list[Object]:
    """Return the pods associated with an object.

    These are the pods that a workload controls, a Service selects, a node runs or an HPA scales, or that mount a PVC.
    """
    kind, pods = fields.text(obj, "kind"), objects.get(kinds.POD.resource, ())
    if kind == "Pod":
        return [p for p in pods if _has_same_name(p, obj)]
    if kind == "Service":
        return _select_service_pods(obj, pods)
    if kind == "Node":
        return [p for p in pods if fields.text(p, "spec", "nodeName") == fields.name(obj)]
    if kind == "PersistentVolumeClaim":
        local_pods = (p for p in pods if fields.namespace(p) == fields.namespace(obj))
        return [p for p in local_pods if fields.name(obj) in list_claims(p)]
    if kind == "HorizontalPodAutoscaler":
        target = scale_target(obj, objects)
        return list_pods(target, objects) if target is not None else []
    if kind in ("Deployment", "Rollout"):
        return _find_deployment_pods(obj, pods, objects)
    if kind == "CronJob":
        jobs = {fields.name(j): j for j in objects.get(kinds.JOB.resource, ()) if owns(obj, j)}
        owned = ((jobs.get(ref.name) if (ref := find_controller(p)) is not None else None, p) for p in pods)
        return [p for job, p in owned if job is not None and owns(job, p)]
    return [p for p in pods if owns(obj, p)]


def list_claims(pod: Object) -> list[str]:
    """Return the names of the PVCs that a pod mounts."""
    volumes = fields.items(pod, "spec", "volumes")
    return [c for v in volumes if (c := fields.text(v, "persistentVolumeClaim", "claimName"))]


def scale_target(hpa: Object, objects: Objects) -> Object | None:
    """Return an HPA's scale target from ``objects``, or None."""
    ref = fields.mapping(hpa, "spec", "scaleTargetRef")
    kind = kinds.find_kind(fields.text(ref, "apiVersion") or "apps/v1", fields.text(ref, "kind"))
    if kind is None:
        return None
    return find(objects, kind, fields.namespace(hpa), fields.text(ref, "name"))


def find(objects: Objects, kind: Kind, namespace: str | None, name: str) -> Object | None:
    """Return the object with this kind, namespace and name, or None."""
    for item in objects.get(kind.resource, ()):
        if fields.name(item) == name and (not kind.namespaced or fields.namespace(item) == (namespace or "")):
            return item
    return None


def selects(selector: Mapping[str, str], labels: Mapping[str, str]) -> bool:
    """Return True if an equality-based selector matches the labels. An empty selector matches nothing."""
    return bool(selector) and all(labels.get(key) == value for key, value in selector.items())


def _select_service_pods(service: Object, pods: Sequence[Object]) -> list[Object]:
    selector, namespace = fields.strings(service, "spec", "selector"), fields.namespace(service)
    local_pods = (p for p in pods if fields.namespace(p) == namespace)
    return [p for p in local_pods if selects(selector, fields.strings(p, "metadata", "labels"))]


def _find_deployment_pods(deployment: Object, pods: Sequence[Object], objects: Objects) -> list[Object]:
    namespace, members = fields.namespace(deployment), []
    sets = {fields.name(r): r for r in objects.get(kinds.REPLICA_SET.resource, ()) if fields.namespace(r) == namespace}
    for pod in pods:
        if owns(deployment, pod):
            members.append(pod)  # bundles recorded without ReplicaSets link pods directly
            continue
        ref = find_controller(pod)
        if ref is None or ref.kind != "ReplicaSet" or fields.namespace(pod) != namespace:
            continue
        replica_set = sets.get(ref.name)
        if replica_set is not None:
            is_member = owns(replica_set, pod) and owns(deployment, replica_set)
        else:
            # The ReplicaSet is unreadable or garbage-collected, so match its generated name.
            label = ROLLOUT_HASH if deployment.get("kind") == "Rollout" else "pod-template-hash"
            hashed = fields.text(pod, "metadata", "labels", label)
            is_member = bool(hashed) and ref.name == f"{fields.name(deployment)}-{hashed}"
        if is_member:
            members.append(pod)
    return members


def _has_same_name(obj: Object, other: Object) -> bool:
    return fields.name(obj) == fields.name(other) and fields.namespace(obj) == fields.namespace(other)
