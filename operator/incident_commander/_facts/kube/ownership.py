"""Which objects control, select and scale which others. Pure.

Owners are matched by UID, or by kind and name if either side has no UID (synthetic bundles).
"""

from collections.abc import Callable, Collection, Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.cache import cached_per_version
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR, FIELD_MANAGER_REVERT

Objects = Mapping[str, Sequence[Object]]
"""Objects by ``Kind.resource``, as in ``Evidence.objects``."""

MAX_OWNER_DEPTH = 6
"""Longest chain of owners that is followed (Pod, Job, CronJob and a few custom controllers)."""

ROLLOUT_HASH = "rollouts-pod-template-hash"
"""The label with which Argo Rollouts identifies the revision of a ReplicaSet or pod."""
HELM_RELEASE, HELM_NAMESPACE = "meta.helm.sh/release-name", "meta.helm.sh/release-namespace"
_HASH_LABELS = {"Deployment": "pod-template-hash", "Rollout": ROLLOUT_HASH}
_INTERMEDIATE_KINDS = {"Deployment": kinds.REPLICA_SET, "Rollout": kinds.REPLICA_SET, "CronJob": kinds.JOB}


@dataclass(frozen=True, slots=True)
class Owner:
    """A controlling owner reference."""

    api_version: str
    kind: str
    name: str
    uid: str


@cached_per_version
def find_controller(obj: Object) -> Owner | None:
    """Return the object's controller reference, or None."""
    for ref in fields.items(obj, "metadata", "ownerReferences"):
        if ref.get("controller") is True:
            values = ref.get("apiVersion"), ref.get("kind"), ref.get("name"), ref.get("uid")
            return Owner(*[value if isinstance(value, str) else "" for value in values])
    return None


def owns(owner: Object, obj: Object) -> bool:
    """Return True if ``owner`` is the controller of ``obj``."""
    ref = find_controller(obj)
    if ref is None or ref.kind != fields.text(owner, "kind") or ref.name != fields.name(owner):
        return False
    if fields.namespace(owner) and fields.namespace(owner) != fields.namespace(obj):
        return False
    uid = fields.text(owner, "metadata", "uid")
    return not uid or not ref.uid or uid == ref.uid


def get_helm_release(obj: Object) -> str:
    """Return the name of the Helm release that installed the object, or an empty string."""
    return fields.text(obj, "metadata", "annotations", HELM_RELEASE)


def list_helm_managers(obj: Object) -> frozenset[str]:
    """Return the field managers that own Helm's annotation. A program that embeds Helm writes under its own name."""
    return frozenset(
        manager
        for entry in fields.items(obj, "metadata", "managedFields")
        if f"f:{HELM_RELEASE}" in fields.mapping(entry, "fieldsV1", "f:metadata", "f:annotations")
        # Users set the annotation to let Helm adopt an object, and so does the re-creation of a deleted one.
        and not (manager := fields.text(entry, "manager")).startswith("kubectl")
        and manager not in (FIELD_MANAGER_EXECUTOR, FIELD_MANAGER_REVERT)
    )


def is_helm_manager(manager: str, embedders: Collection[str] = ()) -> bool:
    """Return True if a field manager runs Helm. ``embedders`` are an object's ``list_helm_managers``."""
    return "helm" in manager.lower() or manager in embedders


def list_claims(pod: Object) -> list[str]:
    """Return the names of the PVCs that a pod mounts."""
    volumes = fields.items(pod, "spec", "volumes")
    return [c for v in volumes if (c := fields.text(v, "persistentVolumeClaim", "claimName"))]


def selects(selector: Mapping[str, str], labels: Mapping[str, str]) -> bool:
    """Return True if an equality-based selector matches the labels. An empty selector matches nothing."""
    return bool(selector) and all(labels.get(key) == value for key, value in selector.items())


def selects_template(service: Object, workload: Object) -> bool:
    """Return True if a Service's selector matches the workload's pod template. Namespaces are not compared."""
    labels = fields.mapping(workload, "spec", "template", "metadata", "labels")
    return selects(fields.strings(service, "spec", "selector"), labels)


@cached_per_version
def identify_siblings(obj: Object) -> tuple[str, ...]:
    """Return everything that determines an object's controllers, so that one lookup serves all replicas."""
    if (ref := find_controller(obj)) is None:
        return ()
    hashes = (fields.text(obj, "metadata", "labels", label) for label in _HASH_LABELS.values())
    return fields.text(obj, "kind"), fields.namespace(obj), ref.api_version, ref.kind, ref.name, ref.uid, *hashes


class Ownership:
    """Lookups over an immutable set of objects. Each index is built on first use; do not modify the results."""

    def __init__(self, objects: Objects) -> None:
        self._objects = objects
        self._indexes: dict[tuple[str, Hashable], dict[Hashable, list[Object]]] = {}
        self._siblings: dict[str, dict[str, list[list[int]]]] = {}

    def list_objects(self, kind: Kind) -> Sequence[Object]:
        """Return all objects of a kind."""
        return self._objects.get(kind.resource, ())

    def find(self, kind: Kind, namespace: str | None, name: str) -> Object | None:
        """Return the object with this kind, namespace and name, or None."""
        named = self._list_named(kind, (namespace or "") if kind.namespaced else "", name)
        return named[-1] if named else None

    def find_owner(self, obj: Object) -> Object | None:
        """Return the object's controller if it was read, otherwise None."""
        if (ref := find_controller(obj)) is None or (kind := kinds.find_kind(ref.api_version, ref.kind)) is None:
            return None
        named = self._list_named(kind, fields.namespace(obj), ref.name) + self._list_named(kind, "", ref.name)
        return next((owner for owner in named if owns(owner, obj)), None)

    def _list_named(self, kind: Kind, namespace: str, name: str) -> list[Object]:
        return self._index(kind, "name", lambda obj: [(fields.namespace(obj), fields.name(obj))]).get(
            (namespace, name), []
        )

    def list_children(self, owner: Object, kind: Kind) -> list[Object]:
        """Return the objects of a kind that ``owner`` controls directly."""
        return self._list_below([owner], kind, owns)

    def pods_of(self, obj: Object) -> list[Object]:
        """Return the pods of a controller, Service, node, HPA or PVC."""
        kind, namespace = fields.text(obj, "kind"), fields.namespace(obj)
        if kind == "Pod":
            return [pod] if (pod := self.find(kinds.POD, namespace, fields.name(obj))) is not None else []
        if kind == "Service":
            return self.selected(namespace, fields.strings(obj, "spec", "selector"))
        if kind == "Node":
            by_node = self._index(kinds.POD, "node", lambda pod: [fields.text(pod, "spec", "nodeName")])
            return by_node.get(fields.name(obj), [])
        if kind == "PersistentVolumeClaim":
            by_claim = self._index(kinds.POD, "claim", lambda p: {(fields.namespace(p), c) for c in list_claims(p)})
            return by_claim.get((namespace, fields.name(obj)), [])
        if kind == "HorizontalPodAutoscaler":
            target = self.scale_target(obj)
            return self.pods_of(target) if target is not None else []
        return self._list_controlled_pods(obj)

    def _list_controlled_pods(self, obj: Object) -> list[Object]:
        """Return the pods of a controller and of its ReplicaSets or Jobs."""
        intermediate = _INTERMEDIATE_KINDS.get(fields.text(obj, "kind"))
        owners = [obj, *(self.list_children(obj, intermediate) if intermediate else ())]
        return self._list_below(owners, kinds.POD, self._is_replica)

    def _is_replica(self, owner: Object, pod: Object) -> bool:
        """Return True if ``owner`` controls the pod, or generated the name of its unread or deleted ReplicaSet."""
        if owns(owner, pod):
            return True
        hashed = fields.text(pod, "metadata", "labels", _HASH_LABELS.get(fields.text(owner, "kind"), ""))
        ref, namespace = find_controller(pod), fields.namespace(pod)
        if not hashed or ref is None or (ref.kind, ref.name) != ("ReplicaSet", f"{fields.name(owner)}-{hashed}"):
            return False
        return namespace == fields.namespace(owner) and self.find(kinds.REPLICA_SET, namespace, ref.name) is None

    def _list_below(
        self, owners: Iterable[Object], kind: Kind, is_owner: Callable[[Object, Object], bool]
    ) -> list[Object]:
        """Return the owners' objects in their listed order, testing one object in each group of siblings."""
        objects = self.list_objects(kind)
        if (by_name := self._siblings.get(kind.resource)) is None:
            by_name = self._siblings[kind.resource] = _group_siblings(objects)
        positions = {
            position
            for owner in owners
            for group in by_name.get(fields.name(owner), ())
            if is_owner(owner, objects[group[0]])
            for position in group
        }
        return [objects[position] for position in sorted(positions)]

    def selected(self, namespace: str, selector: Mapping[str, str]) -> list[Object]:
        """Return the namespace's pods that match the selector. An empty selector matches nothing."""
        return self._select(kinds.POD, namespace, selector, ("metadata", "labels"))

    def _select(self, kind: Kind, namespace: str, selector: Mapping[str, str], path: tuple[str, ...]) -> list[Object]:
        """Match the labels at ``path``, starting from the rarest: all workloads of a chart can share the others."""

        def find_labelled(key: str) -> list[Object]:
            by_value = self._index(
                kind, (path, key), lambda obj: [(fields.namespace(obj), fields.text(obj, *path, key))]
            )
            return by_value.get((namespace, selector[key]), [])

        candidates = min(map(find_labelled, selector), key=len) if selector else []
        return [obj for obj in candidates if selects(selector, fields.mapping(obj, *path))]

    def scale_target(self, hpa: Object) -> Object | None:
        """Return an HPA's scale target, or None."""
        ref = fields.mapping(hpa, "spec", "scaleTargetRef")
        kind = kinds.find_kind(fields.text(ref, "apiVersion") or "apps/v1", fields.text(ref, "kind"))
        return self.find(kind, fields.namespace(hpa), fields.text(ref, "name")) if kind is not None else None

    def autoscalers(self, workload: Object) -> list[Object]:
        """Return the HPAs that scale the workload."""
        by_target = self._index(kinds.HORIZONTAL_POD_AUTOSCALER, "target", lambda hpa: [id(self.scale_target(hpa))])
        return list(by_target.get(id(workload), ()))

    def _index(
        self, kind: Kind, name: Hashable, list_keys: Callable[[Object], Iterable[Hashable]]
    ) -> dict[Hashable, list[Object]]:
        """Return the named index of a kind, building it on first use."""
        if (index := self._indexes.get((kind.resource, name))) is None:
            index = {}
            for obj in self.list_objects(kind):
                for key in list_keys(obj):
                    index.setdefault(key, []).append(obj)
            self._indexes[kind.resource, name] = index
        return index


def _group_siblings(objects: Sequence[Object]) -> dict[str, list[list[int]]]:
    """Return the positions of each group of siblings, by its controller's name with and without the template hash."""
    groups: dict[Hashable, list[int]] = {}
    for position, obj in enumerate(objects):
        groups.setdefault(identify_siblings(obj), []).append(position)
    by_name: dict[str, list[list[int]]] = {}
    for group in groups.values():
        if (ref := find_controller(first := objects[group[0]])) is not None:
            hashes = (fields.text(first, "metadata", "labels", label) for label in _HASH_LABELS.values())
            for name in {ref.name, *(ref.name.removesuffix(f"-{hashed}") for hashed in hashes)}:
                by_name.setdefault(name, []).append(group)
    return by_name
