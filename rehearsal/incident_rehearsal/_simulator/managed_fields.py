"""Field ownership in ``metadata.managedFields``, as kube-apiserver tracks it.

An update takes sole ownership of the fields that it adds or changes. Unchanged fields keep their managers, and removed
fields lose them. Server-side apply is not supported. Sources: kubernetes.io "Server-Side Apply"; structured-merge-diff
``merge/update.go``; apimachinery ``managedfields``.
"""

import copy
import json
from collections.abc import Mapping
from datetime import datetime
from typing import Any, NamedTuple

from incident_commander._core.ports import Object
from incident_commander.api.kinds import Kind
from incident_rehearsal._simulator.objects import kube_time

CONTROLLERS = "kube-controller-manager"
"""The field manager of the built-in controllers."""

_UNTRACKED_METADATA = frozenset(
    {"name", "namespace", "creationTimestamp", "selfLink", "uid", "generation", "managedFields", "resourceVersion"}
)
_LIST_MAP_KEYS: Mapping[str, tuple[str, ...]] = {
    "containers": ("name",),
    "initContainers": ("name",),
    "ephemeralContainers": ("name",),
    "env": ("name",),
    "volumes": ("name",),
    "volumeMounts": ("mountPath",),
    "volumeDevices": ("devicePath",),
    "imagePullSecrets": ("name",),
    "hostAliases": ("ip",),
    "topologySpreadConstraints": ("topologyKey", "whenUnsatisfiable"),
    "ownerReferences": ("uid",),
    "ports": ("containerPort", "protocol"),
}
"""The keys of associative lists (``x-kubernetes-list-map-keys``). Other lists, except sets, are atomic."""
_SETS = frozenset({"finalizers", "podCIDRs"})
_ATOMIC = frozenset(
    {"selector", "labelSelector", "nodeSelector", "namespaceSelector", "podSelector", "configMapKeyRef", "fieldRef"}
    | {"resourceFieldRef", "secretKeyRef"}
)
"""Maps that are owned as a whole (``x-kubernetes-map-type: atomic``)."""

_REQUIRED_STRUCTS = frozenset({"metadata", "spec", "template", "jobTemplate", "strategy", "updateStrategy"})
"""Structs that every object of their kind has, so that they are never added or removed."""

Fields = dict[str, Any]
"""A field set in ``fieldsV1`` format. A node is a member if it is empty or has a ``.`` key."""


class Difference(NamedTuple):
    """The fields that an update wrote and removed."""

    written: Fields | None
    removed: Fields | None


def track(
    kind: Kind, new: Object, old: Object | None, manager: str, now: datetime, *, subresource: str | None = None
) -> None:
    """Update the managedFields of ``new`` in place, attributing its differences from ``old`` to ``manager``."""
    entries: list[dict[str, Any]] = new["metadata"].get("managedFields") or []
    written, removed = _compare(_select_tracked_fields(old or {}), _select_tracked_fields(new), "")
    updated = []
    for entry in entries:
        remaining: Fields | None = entry["fieldsV1"]
        for changed in (written, removed):
            remaining = _subtract_fields(remaining, changed) if remaining and changed else remaining
        if remaining:
            updated.append(entry if remaining is entry["fieldsV1"] else {**entry, "fieldsV1": remaining})
    if written:
        identity = {"manager": manager or "unknown", "operation": "Update", "apiVersion": kind.api_version}
        identity |= {"subresource": subresource} if subresource else {}
        existing = next(
            (e for e in updated if all(e.get(key) == identity.get(key) for key in (*identity, "subresource"))), None
        )
        if existing is not None:
            updated.remove(existing)
            written = _union(existing["fieldsV1"], written)
        updated.append({**identity, "time": kube_time(now), "fieldsType": "FieldsV1", "fieldsV1": written})
    if updated:
        new["metadata"]["managedFields"] = sorted(
            updated, key=lambda e: (e["operation"], e.get("time", ""), e["manager"])
        )
    else:
        new["metadata"].pop("managedFields", None)


def starting_entries(proposed: Object, old: Object, subresource: str | None) -> list[Object]:
    """Return the entries that an update starts from: those of the request if valid, else the stored ones.

    A subresource ignores the request's entries (apimachinery ``decodeLiveOrNew``).
    """
    stored: list[Object] = old["metadata"].get("managedFields") or []
    if subresource:
        return stored
    if clears_managed_fields(proposed):
        return []
    requested: list[Object] = proposed["metadata"].get("managedFields") or []
    if not requested or requested == stored or not all(map(_is_valid, requested)):
        return stored
    return [copy.deepcopy(entry) for entry in requested if entry.get("fieldsV1")]


def changes_only_ownership(json_patch: object) -> bool:
    """Return True if a JSON Patch writes ``metadata.managedFields`` and nothing else."""
    operations = [op for op in json_patch if isinstance(op, dict)] if isinstance(json_patch, list) else []
    return [op.get("path") for op in operations if op.get("op") != "test"] == ["/metadata/managedFields"]


def _is_valid(entry: Object) -> bool:
    """Return True if a managedFields entry has the format, apiVersion and operation that the API server requires."""
    known_format = entry.get("fieldsType") == "FieldsV1" and bool(entry.get("apiVersion"))
    return known_format and entry.get("operation") in ("Apply", "Update")


def clears_managed_fields(proposed: Object) -> bool:
    """Return True if the request clears managedFields, which the API server allows."""
    return proposed["metadata"].get("managedFields") in ([], [{}])


def _select_tracked_fields(obj: Object) -> Object:
    meta = {key: value for key, value in obj.get("metadata", {}).items() if key not in _UNTRACKED_METADATA}
    return {**{k: v for k, v in obj.items() if k not in ("apiVersion", "kind", "status")}, "metadata": meta}


def _compare(old: Any, new: Any, name: str) -> Difference:
    """Compare two values of the field ``name``. None means that the field is absent."""
    if old == new:
        return Difference(None, None)
    before, after = _split_children(old, name), _split_children(new, name)
    if not before and not after:
        return Difference({} if new is not None else None, {} if new is None else None)
    written: Fields = {}
    removed: Fields = {}
    for part in before.keys() | after.keys():
        child_diff = _compare(before.get(part), after.get(part), part[2:] if part.startswith("f:") else "")
        if child_diff.written is not None:
            written[part] = child_diff.written
        if child_diff.removed is not None:
            removed[part] = child_diff.removed
    if old is None and name not in _REQUIRED_STRUCTS:
        written["."] = {}
    if new is None and name not in _REQUIRED_STRUCTS:
        removed["."] = {}
    return Difference(written or None, removed or None)


def _split_children(value: Any, name: str) -> dict[str, Any]:
    """Return a value's separately owned children by ``fieldsV1`` key. An atomic value has none."""
    if isinstance(value, dict) and name not in _ATOMIC:
        return {f"f:{key}": item for key, item in value.items() if item is not None}
    if isinstance(value, list) and name in _SETS:
        return {f"v:{json.dumps(item)}": item for item in value}
    keys = _LIST_MAP_KEYS.get(name)
    if not isinstance(value, list) or keys is None:
        return {}
    if name == "ports" and any("containerPort" not in port for port in value):
        keys = ("port", "protocol")  # Service ports
    if any(key not in item for item in value for key in keys):
        return {}
    return {f"k:{json.dumps({k: item[k] for k in keys}, separators=(',', ':'))}": item for item in value}


def _is_member(fields: Fields) -> bool:
    """Return True if a ``fieldsV1`` node is itself owned, rather than only a path to owned children."""
    return not fields or "." in fields


def _subtract_fields(fields: Fields, removed: Fields) -> Fields | None:
    """Return the ``fieldsV1`` set without the fields in ``removed``, or None if nothing remains.

    An empty dict means that the node itself is still owned.
    """
    remaining = {}
    for part, children in fields.items():
        if part == ".":
            continue
        remaining_children = _subtract_fields(children, removed[part]) if part in removed else children
        if remaining_children is not None:
            remaining[part] = remaining_children
    if _is_member(fields) and not _is_member(removed):
        return {".": {}, **remaining} if remaining else {}
    return remaining or None


def _union(left: Fields, right: Fields) -> Fields:
    """Merge two ``fieldsV1`` sets. A node with children gets a ``.`` key if either set owns the node itself."""
    joined = {
        part: _union(left[part], right[part]) if part in left and part in right else left.get(part, right.get(part))
        for part in left.keys() | right.keys()
        if part != "."
    }
    return {".": {}, **joined} if joined and (_is_member(left) or _is_member(right)) else joined
