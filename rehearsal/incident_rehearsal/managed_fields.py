"""``metadata.managedFields`` as a kube-apiserver keeps it: who last changed which field, and when.

An update takes each field that it adds or changes from everybody else; what it writes as it stood it takes from nobody,
and what it removes belongs to nobody. Sources: kubernetes.io "Server-Side Apply"; structured-merge-diff
``merge/update.go``; apimachinery ``managedfields``. Server-side apply itself is not offered here.
"""

from __future__ import annotations

import copy
import json
from collections.abc import Mapping
from datetime import datetime
from typing import Any, NamedTuple

from incident_commander.api.kinds import Kind
from incident_commander.ports import Object
from incident_rehearsal.objects import kube_time

CONTROLLERS = "kube-controller-manager"
"""Field manager of what the cluster's own controllers write."""

_NOBODYS = frozenset(
    {"name", "namespace", "creationTimestamp", "selfLink", "uid", "generation", "managedFields", "resourceVersion"}
)
_KEYS: Mapping[str, tuple[str, ...]] = {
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
"""Lists whose items are told apart by these members (``x-kubernetes-list-map-keys``). All others are one field."""
_SETS = frozenset({"finalizers", "podCIDRs"})
_ATOMIC = frozenset(
    {"selector", "labelSelector", "nodeSelector", "namespaceSelector", "podSelector", "configMapKeyRef", "fieldRef"}
    | {"resourceFieldRef", "secretKeyRef"}
)
"""Objects that are one field (``x-kubernetes-map-type: atomic``)."""

_ALWAYS_THERE = frozenset({"metadata", "spec", "template", "jobTemplate", "strategy", "updateStrategy"})
"""Structures that are part of every object of their kind: nobody adds or removes them."""

Fields = dict[str, Any]
"""A set of fields as ``fieldsV1`` has it: a member is empty, or has ``.`` beside what is below it."""


class Difference(NamedTuple):
    """What an update added or changed, and what it removed."""

    written: Fields | None
    removed: Fields | None


def track(
    kind: Kind, new: Object, old: Object | None, manager: str, now: datetime, *, subresource: str | None = None
) -> None:
    """Bring the managedFields that ``new`` has of ``old`` up to date, after ``manager`` made it of that."""
    entries: list[dict[str, Any]] = new["metadata"].get("managedFields") or []
    written, removed = _compare(_owned(old or {}), _owned(new), "")
    kept = []
    for entry in entries:
        left: Fields | None = entry["fieldsV1"]
        for taken in (written, removed):
            left = _without(left, taken) if left and taken else left
        if left:
            kept.append(entry if left is entry["fieldsV1"] else {**entry, "fieldsV1": left})
    if written:
        mine = {"manager": manager or "unknown", "operation": "Update", "apiVersion": kind.api_version}
        mine |= {"subresource": subresource} if subresource else {}
        before = next((e for e in kept if all(e.get(key) == mine.get(key) for key in (*mine, "subresource"))), None)
        if before is not None:
            kept.remove(before)
            written = _union(before["fieldsV1"], written)
        kept.append({**mine, "time": kube_time(now), "fieldsType": "FieldsV1", "fieldsV1": written})
    if kept:
        new["metadata"]["managedFields"] = sorted(kept, key=lambda e: (e["operation"], e.get("time", ""), e["manager"]))
    else:
        new["metadata"].pop("managedFields", None)


def starting_entries(proposed: Object, old: Object, subresource: str | None) -> list[Object]:
    """Return the entries that an update starts from: those of the request if valid, else the stored ones.

    A subresource ignores the request's entries (apimachinery ``decodeLiveOrNew``).
    """
    stored: list[Object] = old["metadata"].get("managedFields") or []
    if subresource:
        return stored
    if resets(proposed):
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
    known_format = entry.get("fieldsType") == "FieldsV1" and bool(entry.get("apiVersion"))
    return known_format and entry.get("operation") in ("Apply", "Update")


def resets(proposed: Object) -> bool:
    """Whether a request empties the list, which the API server allows: nobody holds anything from then on."""
    return proposed["metadata"].get("managedFields") in ([], [{}])


def _owned(obj: Object) -> Object:
    meta = {key: value for key, value in obj.get("metadata", {}).items() if key not in _NOBODYS}
    return {**{k: v for k, v in obj.items() if k not in ("apiVersion", "kind", "status")}, "metadata": meta}


def _compare(old: Any, new: Any, name: str) -> Difference:
    """``name``: of the field. None on a side: it is not there."""
    if old == new:
        return Difference(None, None)
    before, after = _parts(old, name), _parts(new, name)
    if not before and not after:
        return Difference({} if new is not None else None, {} if new is None else None)
    written: Fields = {}
    removed: Fields = {}
    for part in before.keys() | after.keys():
        below = _compare(before.get(part), after.get(part), part[2:] if part.startswith("f:") else "")
        if below.written is not None:
            written[part] = below.written
        if below.removed is not None:
            removed[part] = below.removed
    if old is None and name not in _ALWAYS_THERE:
        written["."] = {}
    if new is None and name not in _ALWAYS_THERE:
        removed["."] = {}
    return Difference(written or None, removed or None)


def _parts(value: Any, name: str) -> dict[str, Any]:
    """What below a value is a field of its own; empty for one that is a single field."""
    if isinstance(value, dict) and name not in _ATOMIC:
        return {f"f:{key}": item for key, item in value.items() if item is not None}
    if isinstance(value, list) and name in _SETS:
        return {f"v:{json.dumps(item)}": item for item in value}
    keys = _KEYS.get(name)
    if not isinstance(value, list) or keys is None:
        return {}
    if name == "ports" and any("containerPort" not in port for port in value):
        keys = ("port", "protocol")  # of a Service
    if any(key not in item for item in value for key in keys):
        return {}
    return {f"k:{json.dumps({k: item[k] for k in keys}, separators=(',', ':'))}": item for item in value}


def _member(fields: Fields) -> bool:
    return not fields or "." in fields


def _without(fields: Fields, taken: Fields) -> Fields | None:
    left = {}
    for part, below in fields.items():
        if part == ".":
            continue
        kept = _without(below, taken[part]) if part in taken else below
        if kept is not None:
            left[part] = kept
    if _member(fields) and not _member(taken):
        return {".": {}, **left} if left else {}
    return left or None


def _union(one: Fields, other: Fields) -> Fields:
    joined = {
        part: _union(one[part], other[part]) if part in one and part in other else one.get(part, other.get(part))
        for part in one.keys() | other.keys()
        if part != "."
    }
    return {".": {}, **joined} if joined and (_member(one) or _member(other)) else joined
