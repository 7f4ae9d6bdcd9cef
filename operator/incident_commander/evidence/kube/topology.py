"""An index of the ownership and selection relations in ``owners``, for repeated lookups."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cached_property

from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.kube import fields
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
_WITHOUT_ROLLOUT = ("Pod", "ReplicaSet", "ControllerRevision")


class Topology:
    """Indexed lookups over an immutable set of objects, keyed by ``Kind.resource``."""

    def __init__(self, objects: Objects) -> None:
        self._objects = objects
        self._owners: dict[tuple[str, str], tuple[object, Object | None]] = {}
        self._chains: dict[int, tuple[Object, ...]] = {}
        """Owner chains by the ``id`` of their first object, which each chain keeps alive."""

    def find(self, kind: Kind, namespace: str | None, name: str) -> Object | None:
        """Return the object with this kind, namespace and name, or None."""
        return self._by_name.get((kind.resource, (namespace or "") if kind.namespaced else "", name))

    def owner(self, obj: Object) -> Object | None:
        """Return the object's controller, or None. An unread ReplicaSet resolves to its Deployment."""
        # Replicas have equal owner references, so one lookup serves them all.
        meta = fields.mapping(obj, "metadata")
        if not (refs := meta.get("ownerReferences")):
            return None
        key = (fields.namespace(obj), fields.text(refs, 0, "name"))
        inputs = (refs, obj.get("kind"), meta.get("labels"))
        cached = self._owners.get(key)
        if cached is None or cached[0] != inputs:
            cached = self._owners[key] = (inputs, self._find_owner(obj))
        return cached[1]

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
        if id(obj) not in self._chains:
            lineage = [obj]
            while len(lineage) <= MAX_OWNER_DEPTH and (parent := self.owner(lineage[-1])) is not None:
                lineage.append(parent)
            self._chains[id(obj)] = tuple(lineage)
        return list(self._chains[id(obj)])

    def top(self, obj: Object) -> Object:
        """Return the object's top-level controller, or the object itself if it has none."""
        return self.chain(obj)[-1]

    def list_owned(self, top: Object, kind: Kind) -> list[Object]:
        """Return the objects of a kind whose top-level controller is ``top``."""
        return self._by_top_owner.get((kind.resource, reference(top)), [])

    def pods_of(self, obj: Object) -> list[Object]:
        """Return the pods associated with an object; see ``owners.list_pods``."""
        kind, namespace = fields.text(obj, "kind"), fields.namespace(obj)
        if kind == "Pod":
            return [pod] if (pod := self.find(kinds.POD, namespace, fields.name(obj))) is not None else []
        if kind == "Service":
            return self.selected(namespace, fields.strings(obj, "spec", "selector"))
        if kind == "Node":
            return self._by_node.get(fields.name(obj), [])
        if kind == "PersistentVolumeClaim":
            return self._by_claim.get((namespace, fields.name(obj)), [])
        if kind == "HorizontalPodAutoscaler":
            target = self.scale_target(obj)
            return self.pods_of(target) if target is not None else []
        owner_ref = reference(obj)
        pods = self.list_owned(self.top(obj), kinds.POD)
        return [p for p in pods if any(reference(o) == owner_ref for o in self.chain(p)[1:])]

    def selected(self, namespace: str, selector: Mapping[str, str]) -> list[Object]:
        """Return the namespace's pods that match the selector. An empty selector matches nothing."""
        candidates = self._by_label.get((namespace, *next(iter(selector.items()))), []) if selector else []
        return [p for p in candidates if selects(selector, fields.strings(p, "metadata", "labels"))]

    def idle_of(self, service: Object) -> list[Object]:
        """Return the workloads that have no pods but whose template matches the Service's selector."""
        selector, namespace = fields.strings(service, "spec", "selector"), fields.namespace(service)
        labels = ("spec", "template", "metadata", "labels")
        return [o for o in self._idle.get(namespace, ()) if selects(selector, fields.strings(o, *labels))]

    def scale_target(self, hpa: Object) -> Object | None:
        """Return an HPA's scale target, or None."""
        ref = fields.mapping(hpa, "spec", "scaleTargetRef")
        kind = kinds.find_kind(fields.text(ref, "apiVersion") or "apps/v1", fields.text(ref, "kind"))
        return self.find(kind, fields.namespace(hpa), fields.text(ref, "name")) if kind is not None else None

    def autoscalers(self, workload: Object) -> list[Object]:
        """Return the HPAs that scale the workload."""
        known = self._objects.get(kinds.HORIZONTAL_POD_AUTOSCALER.resource, ())
        return [hpa for hpa in known if self.scale_target(hpa) is workload]

    @cached_property
    def _by_name(self) -> dict[tuple[str, str, str], Object]:
        return {
            (resource, fields.namespace(obj), fields.name(obj)): obj
            for resource, items in self._objects.items()
            for obj in items
        }

    @cached_property
    def _by_top_owner(self) -> dict[tuple[str, str], list[Object]]:
        index: dict[tuple[str, str], list[Object]] = {}
        for kind in (kinds.POD, kinds.REPLICA_SET, kinds.CONTROLLER_REVISION, kinds.JOB):
            for obj in self._objects.get(kind.resource, ()):
                index.setdefault((kind.resource, reference(self.top(obj))), []).append(obj)
        return index

    @cached_property
    def _idle(self) -> dict[str, list[Object]]:
        """The workloads without pods, by namespace."""
        index: dict[str, list[Object]] = {}
        for kind in LONG_RUNNING_KINDS:
            for obj in self._objects.get(kind.resource, ()):
                if not self.list_owned(self.top(obj), kinds.POD):
                    index.setdefault(fields.namespace(obj), []).append(obj)
        return index

    @cached_property
    def _by_label(self) -> dict[tuple[str, str, str], list[Object]]:
        index: dict[tuple[str, str, str], list[Object]] = {}
        for pod in self._pods:
            for key, value in fields.strings(pod, "metadata", "labels").items():
                index.setdefault((fields.namespace(pod), key, value), []).append(pod)
        return index

    @cached_property
    def _by_node(self) -> dict[str, list[Object]]:
        index: dict[str, list[Object]] = {}
        for pod in self._pods:
            index.setdefault(fields.text(pod, "spec", "nodeName"), []).append(pod)
        return index

    @cached_property
    def _by_claim(self) -> dict[tuple[str, str], list[Object]]:
        index: dict[tuple[str, str], list[Object]] = {}
        for pod in self._pods:
            for claim in dict.fromkeys(list_claims(pod)):
                index.setdefault((fields.namespace(pod), claim), []).append(pod)
        return index

    @property
    def _pods(self) -> list[Object]:
        return list(self._objects.get(kinds.POD.resource, ()))
