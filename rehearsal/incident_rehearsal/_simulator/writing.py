"""Normalisation and checks that the API server applies before it stores an object."""

from incident_commander import errors
from incident_commander._core.ports import Object
from incident_commander.api.kinds import ALL, Kind
from incident_commander.api.names import GROUP
from incident_commander.api.schemas import get_schemas
from incident_rehearsal._simulator.defaults import apply_defaults
from incident_rehearsal._simulator.objects import copy_json, dig
from incident_rehearsal._simulator.store import Store
from incident_rehearsal._simulator.structural import prune_object

BY_RESOURCE = {kind.resource: kind for kind in ALL}


def normalise_object(kind: Kind, obj: Object) -> None:
    """Prune unknown fields, apply defaults and drop empty metadata fields, in place."""
    schema = get_schemas().get(kind.resource) if kind.group == GROUP else None
    if schema is not None:
        prune_object(obj, schema)
    apply_defaults(kind.resource, obj)
    for field in ("labels", "annotations", "finalizers", "ownerReferences"):
        if not obj["metadata"].get(field):
            obj["metadata"].pop(field, None)


def apply_resize(old: Object, proposed: Object) -> Object:
    """Return the pod with the proposed container resources. Other proposed changes are ignored."""
    new: Object = copy_json(old)
    proposed_containers = {container.get("name"): container for container in dig(proposed, "spec", "containers") or []}
    for container in new["spec"]["containers"]:
        container["resources"] = (proposed_containers.get(container["name"]) or container).get("resources") or {}
    return new


def check_identity(kind: Kind, proposed: Object, old: Object) -> None:
    """Raise ``Conflict`` or ``Invalid`` if a write has a different name, namespace, UID or resourceVersion."""
    meta, before = proposed.get("metadata"), old["metadata"]
    if not isinstance(meta, dict):
        raise errors.Invalid("metadata must be an object", status=400, reason="BadRequest")
    if meta.get("name") != before["name"] or meta.get("namespace") != before.get("namespace"):
        raise errors.Invalid(
            f"the name of the object ({meta.get('name')}) does not match the name on the URL ({before['name']})",
            status=400,
            reason="BadRequest",
        )
    if meta.get("resourceVersion", before["resourceVersion"]) != before["resourceVersion"]:
        raise errors.Conflict(
            f'Operation cannot be fulfilled on {kind.resource} "{before["name"]}": the object has been modified; '
            "please apply your changes to the latest version and try again"
        )
    if meta.get("uid", before["uid"]) != before["uid"]:
        raise errors.Invalid(
            f'{kind.kind} "{before["name"]}" is invalid: metadata.uid: Invalid value: "{meta["uid"]}": '
            "field is immutable"
        )


def orphan(store: Store, owner: Object) -> None:
    """Remove the owner from its dependants' ownerReferences, so that they survive its deletion."""
    uid = owner["metadata"]["uid"]
    for resource, obj in list(store.iter_all()):
        references = obj["metadata"].get("ownerReferences") or []
        remaining = [reference for reference in references if reference["uid"] != uid]
        if len(remaining) != len(references):
            new: Object = copy_json(obj)
            new["metadata"]["ownerReferences"] = remaining
            if not remaining:
                del new["metadata"]["ownerReferences"]
            store.put(BY_RESOURCE[resource], new)
