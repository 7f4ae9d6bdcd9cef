"""Return written fields to the object's owner, so that its next server-side apply ignores the write. Pure.

The API server assigns every changed field to the manager of the request, so this takes two requests. The write itself
records the previous ownership in the object (``prepare_handover``). The second request changes only managedFields
(``handover_patch``). It is derived from the live object alone, so a restarted process can send it.

A changed field returns to its applier, and an added field goes to the deployer, whose next apply then prunes it. Any
other field is left unowned: any apply can set it, and none prunes it.
"""

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.managed_fields import (
    DISPLACED,
    PENDING,
    RELEASED,
    RETURNED,
    FieldPath,
    decode_paths,
    encode_paths,
    is_writer,
    list_released_paths,
    owned_paths,
)
from incident_commander._facts.kube.ownership import is_helm_manager, list_helm_managers
from incident_commander._fixes.actions.deployers.identify import (
    CLIENT_SIDE_KUBECTL,
    find_deployer,
    is_applier,
    list_configured_paths,
)
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.json_patch import JSONPatch
from incident_commander._fixes.actions.restore.table import OWNERSHIP_PREFIXES

OPERATIONAL_FIELDS = ("replicas", "suspend")
"""Members of a spec that an applier keeps only if it declared them: omitting ``replicas`` must not reset it to 1."""
OPERATIONAL_KEYS = ("kubectl.kubernetes.io/restartedAt", *OWNERSHIP_PREFIXES)
"""Prefixes of labels and annotations with the same rule: pruning them would restart pods or end a GitOps pause."""

_MANAGED_FIELDS = pointer("metadata", "managedFields")
_OWN, _FOREIGN, _RESTORES, _SECONDARY = "f:own", "f:foreign", "f:restores", "f:secondary"
_OPEN_MAPS = frozenset({"f:annotations", "f:labels", "f:data", "f:resources", "f:limits", "f:requests"})
"""Maps whose members are independent of each other, unlike those of a probe."""


def prepare_handover(current: Object, *, restores: bool) -> JSONPatch:
    """Return patch operations that save the current field ownership, so it can be restored after a write.

    ``restores``: the owner's next apply should restore what it declares, and therefore prune what the write adds.
    """
    entries, deployer = fields.items(current, "metadata", "managedFields"), find_deployer(current)
    configured = {path for entry in entries if not is_writer(entry) for path in list_configured_paths(entry)}
    patch: JSONPatch = []
    for index, entry in enumerate(entries):
        if not is_applier(entry) or not fields.mapping(entry, "fieldsV1"):
            continue
        owned = owned_paths(entry) | _read_paths(entry, PENDING, _OWN)
        pending = {_OWN: encode_paths(owned)}
        if restores:
            foreign = configured | _read_paths(entry, DISPLACED) | _read_paths(entry, PENDING, _FOREIGN)
            pending |= {_RESTORES: {}, _FOREIGN: encode_paths(foreign - owned)}
            pending |= {} if entry == deployer else {_SECONDARY: {}}
        patch.append({"op": "test", "path": _MANAGED_FIELDS + pointer(index), "value": entry})
        patch.append({"op": "add", "path": _MANAGED_FIELDS + pointer(index, "fieldsV1", PENDING), "value": pending})
    return patch


def prepare_recreation(manifest: Object, applier: str | None) -> Object:
    """Return the manifest of a deleted object with a pending handover of all its fields to its previous applier.

    The entry has no time, because that manager has not written this object.
    """
    if applier is None:
        return manifest
    entry = {"manager": applier, "operation": "Apply", "apiVersion": manifest["apiVersion"], "fieldsType": "FieldsV1"}
    entries: list[Object] = [entry | {"fieldsV1": {PENDING: {_RESTORES: {}}}}]
    return manifest | {"metadata": manifest["metadata"] | {"managedFields": entries}}


def handover_patch(current: Object, *, recreated: bool = False) -> JSONPatch:
    """Return the patch that releases the written fields; empty if there is nothing to release, or no owner.

    ``recreated``: the object was created again after its deletion, so its owner may have no entry.
    """
    entries = fields.items(current, "metadata", "managedFields")
    owners = [entry for entry in entries if is_applier(entry)]
    written = executor_paths(current)
    pending = any(PENDING in fields.mapping(owner, "fieldsV1") for owner in owners)
    client_side = _has_client_side_applier(current)
    if not pending and not (written and (owners or client_side or recreated)):
        return []
    retained = {path for entry in entries if not is_writer(entry) for path in owned_paths(entry)}
    exclusive = written - retained
    released = exclusive.union(*(list_released_paths(entry, entries) for entry in entries))
    claims = [_select_claimed_paths(owner, exclusive) for owner in owners]
    applied = {path for owner in owners for path in _read_paths(owner, PENDING, _OWN)}
    updated = []
    for entry in entries:
        tree = fields.mapping(entry, "fieldsV1")
        if is_writer(entry):
            paths = (owned_paths(entry) & exclusive) | list_released_paths(entry, entries)
            tree = {RELEASED: encode_paths(paths)} if paths else {}
        elif is_applier(entry):
            claim = claims[owners.index(entry)]
            paths = owned_paths(entry) | claim.difference(*(other for other in claims if other is not claim))
            displaced = (_read_paths(entry, DISPLACED) | _read_paths(entry, PENDING, _FOREIGN)) - retained - applied
            # The API server would drop an entry without fields, and an undo needs it.
            tree = encode_paths(paths) | ({RETURNED: {}} if paths & released or not paths else {})
            tree |= {DISPLACED: encode_paths(displaced)} if displaced else {}
        updated.append({**entry, "fieldsV1": tree})
    # Not the resourceVersion: it changes with every status update of the rollout that the write has just started.
    return [
        {"op": "test", "path": "/metadata/uid", "value": fields.text(current, "metadata", "uid")},
        {"op": "test", "path": _MANAGED_FIELDS, "value": entries},
        {"op": "replace", "path": _MANAGED_FIELDS, "value": updated},
    ]


def executor_paths(obj: Object) -> set[FieldPath]:
    """Return the fields on which a server-side apply would conflict with the executor or the revert command."""
    entries = fields.items(obj, "metadata", "managedFields")
    return {path for entry in entries if is_writer(entry) for path in owned_paths(entry)}


def _read_paths(entry: Object, *marker: str) -> set[FieldPath]:
    """Return the field paths that are saved under a marker in a managedFields entry."""
    return decode_paths(fields.mapping(entry, "fieldsV1", *marker))


def _select_claimed_paths(owner: Object, written: set[FieldPath]) -> set[FieldPath]:
    """Select the written fields that were this owner's, and the added ones that its next apply should prune."""
    pending, owned = fields.mapping(owner, "fieldsV1", PENDING), _read_paths(owner, PENDING, _OWN)
    claim = written & owned
    if _RESTORES in pending:
        own, foreign = _list_prefixes(owned) | {()}, _list_prefixes(_read_paths(owner, PENDING, _FOREIGN))
        # Pruning a map also removes its unowned members.
        prunable = written - _list_prefixes(set(filter(_is_operational, written)))
        claim |= {path for path in prunable if _is_adopted(path, own, foreign, is_secondary=_SECONDARY in pending)}
    return claim


def _is_operational(path: FieldPath) -> bool:
    name = path[-1].removeprefix("f:")
    return name in OPERATIONAL_FIELDS if path[:-1] == ("f:spec",) else name.startswith(OPERATIONAL_KEYS)


def _is_adopted(path: FieldPath, own: set[FieldPath], foreign: set[FieldPath], *, is_secondary: bool) -> bool:
    """Return True if a field lies in a structure of this applier, given the parents of its own and others' fields.

    An applier other than the deployer adopts only within a list item that is entirely its own, such as a sidecar.
    """
    nearest = max((prefix for prefix in _list_prefixes({path}) if prefix in own or prefix in foreign), key=len)
    item = next((nearest[: index + 1] for index, key in enumerate(nearest) if key.startswith("k:")), ())
    if is_secondary:
        return bool(item) and item in own and item not in foreign
    if nearest in own or nearest == path:
        return nearest in own
    return item in own and (nearest[-1] in _OPEN_MAPS or path[len(nearest)].startswith("k:"))


def _list_prefixes(paths: set[FieldPath]) -> set[FieldPath]:
    return {path[:length] for path in paths for length in range(len(path) + 1)}


def _has_client_side_applier(obj: Object) -> bool:
    """Return True for Helm and kubectl apply, which may switch to server-side apply.

    Fields are released for them too, but left unowned: kubectl conflicts with its own client-side entry on any field
    that differs from the last-applied annotation.
    """
    managers = (fields.text(entry, "manager") for entry in fields.items(obj, "metadata", "managedFields"))
    return any(name == CLIENT_SIDE_KUBECTL or is_helm_manager(name, list_helm_managers(obj)) for name in managers)
