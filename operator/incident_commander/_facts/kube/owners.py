"""Single lookups of an object's owners and pods. For repeated lookups, retain an ``Ownership`` or a ``Topology``."""

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import (
    MAX_OWNER_DEPTH,
    Objects,
    Owner,
    Ownership,
    find_controller,
)
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.names import GROUP

TEAM_KEYS = (f"{GROUP}/service-owner", "team", "owner", "squad")
"""Label and annotation keys that name a workload's owning team."""


def list_teams(obj: Object) -> list[str]:
    """Return the owning teams named in an object's labels and annotations."""
    metadata = {**fields.strings(obj, "metadata", "annotations"), **fields.strings(obj, "metadata", "labels")}
    return [metadata[key] for key in TEAM_KEYS if metadata.get(key)]


def custom_owner(obj: Object) -> tuple[Owner, Kind] | None:
    """Return the object's controller and its kind if it is a custom resource, otherwise None."""
    ref = find_controller(obj)
    kind = kinds.custom_kind(ref.api_version, ref.kind) if ref is not None else None
    return (ref, kind) if ref is not None and kind is not None else None


def find_owner(obj: Object, objects: Objects) -> Object | None:
    """Return the object's controller from ``objects``, or None."""
    return Ownership(objects).find_owner(obj)


def list_owner_chain(obj: Object, objects: Objects) -> list[Object]:
    """Return the object followed by its chain of controllers, as far as ``objects`` contains them."""
    lineage, ownership = [obj], Ownership(objects)
    while len(lineage) <= MAX_OWNER_DEPTH and (owner := ownership.find_owner(lineage[-1])) is not None:
        lineage.append(owner)
    return lineage


def list_pods(obj: Object, objects: Objects) -> list[Object]:
    """Return the pods associated with an object.

    These are the pods that a workload controls, a Service selects, a node runs or an HPA scales, or that mount a PVC.
    """
    return list(Ownership(objects).pods_of(obj))


def scale_target(hpa: Object, objects: Objects) -> Object | None:
    """Return an HPA's scale target from ``objects``, or None."""
    return Ownership(objects).scale_target(hpa)


def find(objects: Objects, kind: Kind, namespace: str | None, name: str) -> Object | None:
    """Return the object with this kind, namespace and name, or None."""
    for item in objects.get(kind.resource, ()):
        if fields.name(item) == name and (not kind.namespaced or fields.namespace(item) == (namespace or "")):
            return item
    return None
