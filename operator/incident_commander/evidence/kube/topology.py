"""An index of the ownership and selection relations in ``owners``, for repeated lookups."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from functools import cached_property

from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube._cache import cached_per_version
from incident_commander.evidence.kube.owners import (
    MAX_OWNER_DEPTH,
    Objects,
    custom_owner,
    find_controller,
    list_claims,
    owns,
    selects,
)
from incident_commander.ports import Object

LONG_RUNNING_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET)
"""Long-running workload kinds, which are relevant even without pods."""
_OWNED_KINDS = (kinds.POD, kinds.REPLICA_SET, kinds.CONTROLLER_REVISION, kinds.JOB)
_WITHOUT_ROLLOUT = ("Pod", "ReplicaSet", "ControllerRevision")


class Topology:
    """Indexed lookups over an immutable set of objects, keyed by ``Kind.resource``."""

    def __init__(self, objects: Objects) -> None:
        self._objects = objects
        self._indexes: dict[tuple[str, Hashable], dict[Hashable, list[Object]]] = {}
        self._ancestors: dict[Hashable, tuple[Object, ...]] = {}
        """The controllers above each group of siblings."""
        self._visited: dict[int, tuple[Object, tuple[Object, ...]]] = {}
        """Objects with their controllers, by ``id``. Holding the object prevents the reuse of its ``id``."""

    @cached_property
    def workloads(self) -> Sequence[Object]:
        """The Deployments, StatefulSets and DaemonSets."""
        return [obj for kind in LONG_RUNNING_KINDS for obj in self.list_objects(kind)]

    def list_objects(self, kind: Kind) -> Sequence[Object]:
        """Return all objects of a kind."""
        return self._objects.get(kind.resource, ())

    def find(self, kind: Kind, namespace: str | None, name: str) -> Object | None:
        """Return the object with this kind, namespace and name, or None."""
        by_name = self._index(kind, "name", lambda obj: [(fields.namespace(obj), fields.name(obj))])
        named = by_name.get(((namespace or "") if kind.namespaced else "", name))
        return named[-1] if named else None

    def owner(self, obj: Object) -> Object | None:
        """Return the object's controller, or None. An unread ReplicaSet resolves to its Deployment."""
        return next(iter(self._list_ancestors(obj)), None)

    def _find_owner(self, obj: Object) -> Object | None:
        ref = find_controller(obj)
        kind = kinds.find_kind(ref.api_version, ref.kind) if ref is not None else None
        if ref is None or kind is None or custom_owner(obj) is not None:
            # A kind with its own rollout, such as a Deployment, is the workload even if a custom resource owns it.
            return self._custom_owner(obj) if fields.text(obj, "kind") in _WITHOUT_ROLLOUT else None
        parent = self.find(kind, fields.namespace(obj), ref.name)
        if parent is not None:
            return parent if owns(parent, obj) else None
        hashed = fields.text(obj, "metadata", "labels", "pod-template-hash")
        if kind != kinds.REPLICA_SET or not hashed or not ref.name.endswith(f"-{hashed}"):
            return None
        return self.find(kinds.DEPLOYMENT, fields.namespace(obj), ref.name.removesuffix(f"-{hashed}"))

    def find_custom_owner(self, obj: Object) -> Object | None:
        """Return the topmost custom resource that owns the object, whose controller would revert direct edits."""
        topmost: Object | None = None
        for _ in range(MAX_OWNER_DEPTH):
            parent = self._custom_owner(topmost or obj)
            if parent is None:
                break
            topmost = parent
        return topmost

    def _custom_owner(self, obj: Object) -> Object | None:
        """Return the owning custom resource, or a stub built from the owner reference if it was not read."""
        owner = custom_owner(obj)
        if owner is None:
            return None
        ref, kind = owner
        parent = self.find(kind, fields.namespace(obj), ref.name) or self.find(kind, "", ref.name)
        metadata = {"name": ref.name, "namespace": fields.namespace(obj), "uid": ref.uid}
        return parent or kind.body(metadata={key: value for key, value in metadata.items() if value})

    def chain(self, obj: Object) -> list[Object]:
        """Return the object followed by its chain of known controllers."""
        return [obj, *self._list_ancestors(obj)]

    def _list_ancestors(self, obj: Object) -> tuple[Object, ...]:
        if (visited := self._visited.get(id(obj))) is not None:
            return visited[1]
        if (siblings := _identify_siblings(obj)) not in self._ancestors:
            lineage = [obj]
            while len(lineage) <= MAX_OWNER_DEPTH and (parent := self._find_owner(lineage[-1])) is not None:
                lineage.append(parent)
            self._ancestors[siblings] = tuple(lineage[1:])
        self._visited[id(obj)] = obj, self._ancestors[siblings]
        return self._ancestors[siblings]

    def top(self, obj: Object) -> Object:
        """Return the object's top-level controller, or the object itself if it has none."""
        return ancestors[-1] if (ancestors := self._list_ancestors(obj)) else obj

    def list_owned(self, top: Object, kind: Kind) -> list[Object]:
        """Return the objects of a kind whose top-level controller is ``top``."""
        if kind not in _OWNED_KINDS:
            return []
        return self._index(kind, "top", lambda obj: [reference(self.top(obj))]).get(reference(top), [])

    def list_active_replica_sets(self, workload: Object) -> list[Object]:
        """Return the workload's ReplicaSets that have pods."""
        return [
            obj for obj in self.list_owned(workload, kinds.REPLICA_SET) if fields.integer(obj, "status", "replicas")
        ]

    def pods_of(self, obj: Object) -> list[Object]:
        """Return the pods associated with an object; see ``owners.list_pods``."""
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
        owner_ref, pods = reference(obj), self.list_owned(self.top(obj), kinds.POD)
        return [pod for pod in pods if owner_ref in map(reference, reversed(self._list_ancestors(pod)))]

    def selected(self, namespace: str, selector: Mapping[str, str]) -> list[Object]:
        """Return the namespace's pods that match the selector. An empty selector matches nothing."""
        return self._select(kinds.POD, namespace, selector, ("metadata", "labels"))

    def select_workloads(self, service: Object) -> list[Object]:
        """Return the long-running workloads whose template matches the Service's selector."""
        selector, namespace = fields.strings(service, "spec", "selector"), fields.namespace(service)
        path = ("spec", "template", "metadata", "labels")
        return [obj for kind in LONG_RUNNING_KINDS for obj in self._select(kind, namespace, selector, path)]

    def _select(self, kind: Kind, namespace: str, selector: Mapping[str, str], path: tuple[str, ...]) -> list[Object]:
        """Match the labels at ``path``, starting from the rarest: all workloads of a chart can share the others."""

        def find_labelled(key: str) -> list[Object]:
            by_value = self._index(
                kind, (path, key), lambda obj: [(fields.namespace(obj), fields.text(obj, *path, key))]
            )
            return by_value.get((namespace, selector[key]), [])

        candidates = min(map(find_labelled, selector), key=len) if selector else []
        return [obj for obj in candidates if selects(selector, fields.mapping(obj, *path))]

    def idle_of(self, service: Object) -> list[Object]:
        """Return the workloads that have no pods but whose template matches the Service's selector."""
        return [obj for obj in self.select_workloads(service) if not self.list_owned(self.top(obj), kinds.POD)]

    def list_backends(self, service: Object) -> list[Object]:
        """Return the top-level owners of a Service's pods or, if it has none, of the templates that it selects."""
        return list(
            {reference(top): top for top in map(self.top, self.pods_of(service) or self.idle_of(service))}.values()
        )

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


@cached_per_version
def _identify_siblings(obj: Object) -> tuple[str, ...]:
    """Return everything that determines an object's controllers, so that one lookup serves all replicas."""
    if (ref := find_controller(obj)) is None:
        return ()
    hashed = fields.text(obj, "metadata", "labels", "pod-template-hash")
    return fields.text(obj, "kind"), fields.namespace(obj), hashed, ref.api_version, ref.kind, ref.name, ref.uid
