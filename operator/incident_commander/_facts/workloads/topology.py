"""Group objects into workloads by their top-level controller, inferring the owners that were not read."""

from collections.abc import Hashable, Sequence
from functools import cached_property

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.owners import custom_owner
from incident_commander._facts.kube.ownership import (
    MAX_OWNER_DEPTH,
    Objects,
    Ownership,
    find_controller,
    identify_siblings,
    owns,
)
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

LONG_RUNNING_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET)
"""Long-running workload kinds, which are relevant even without pods."""
_OWNED_KINDS = (kinds.POD, kinds.REPLICA_SET, kinds.CONTROLLER_REVISION, kinds.JOB)
_WITHOUT_ROLLOUT = ("Pod", "ReplicaSet", "ControllerRevision")


class Topology(Ownership):
    """Indexed lookups over an immutable set of objects, keyed by ``Kind.resource``."""

    def __init__(self, objects: Objects) -> None:
        super().__init__(objects)
        self._ancestors: dict[Hashable, tuple[Object, ...]] = {}
        """The controllers above each group of siblings."""
        self._visited: dict[int, tuple[Object, tuple[Object, ...]]] = {}
        """Objects with their controllers, by ``id``. Holding the object prevents the reuse of its ``id``."""

    @cached_property
    def workloads(self) -> Sequence[Object]:
        """The Deployments, StatefulSets and DaemonSets."""
        return [obj for kind in LONG_RUNNING_KINDS for obj in self.list_objects(kind)]

    def owner(self, obj: Object) -> Object | None:
        """Return the object's controller, or None. An unread ReplicaSet resolves to its Deployment."""
        return next(iter(self._list_ancestors(obj)), None)

    def _infer_owner(self, obj: Object) -> Object | None:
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
        if (siblings := identify_siblings(obj)) not in self._ancestors:
            lineage = [obj]
            while len(lineage) <= MAX_OWNER_DEPTH and (parent := self._infer_owner(lineage[-1])) is not None:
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

    def _list_controlled_pods(self, obj: Object) -> list[Object]:
        """Return the pods at any depth below a controller, including those that its replicas created."""
        owner_ref, pods = reference(obj), self.list_owned(self.top(obj), kinds.POD)
        return [pod for pod in pods if owner_ref in map(reference, reversed(self._list_ancestors(pod)))]

    def select_workloads(self, service: Object) -> list[Object]:
        """Return the long-running workloads whose template matches the Service's selector."""
        selector, namespace = fields.strings(service, "spec", "selector"), fields.namespace(service)
        path = ("spec", "template", "metadata", "labels")
        return [obj for kind in LONG_RUNNING_KINDS for obj in self._select(kind, namespace, selector, path)]

    def idle_of(self, service: Object) -> list[Object]:
        """Return the workloads that have no pods but whose template matches the Service's selector."""
        return [obj for obj in self.select_workloads(service) if not self.list_owned(self.top(obj), kinds.POD)]

    def list_backends(self, service: Object) -> list[Object]:
        """Return the top-level owners of a Service's pods or, if it has none, of the templates that it selects."""
        return list(
            {reference(top): top for top in map(self.top, self.pods_of(service) or self.idle_of(service))}.values()
        )
