"""Read ``metadata.managedFields``, including the record of the fields that were written and released. Pure.

The executor and the revert command give up the fields that they write (``actions.handover``), so the raw entries no
longer show the writer. Marker keys in ``fieldsV1`` record it. A marker names a field that no object has: the API server
stores it, and it never conflicts. Unlike an annotation, it changes neither the object's content nor its generation.
"""

from collections.abc import Iterable, Mapping
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR, FIELD_MANAGER_REVERT

FieldPath = tuple[str, ...]
"""The ``fieldsV1`` keys that lead to one field."""

RELEASED = "f:incidentcommander.io/released"
"""In a writer's entry: the fields that it wrote and no longer owns."""
RETURNED = "f:incidentcommander.io/returned"
"""In an owner's entry: it holds released fields and has not applied since.

A server-side apply replaces the whole entry, so the marker disappears even if the apply changes no value.
"""
PENDING = "f:incidentcommander.io/pending"
"""In an owner's entry, between a write and its handover: field ownership before the write."""
DISPLACED = "f:incidentcommander.io/displaced"
"""In an owner's entry: other managers' fields that a write changed or removed. An undo must not give them to it."""
_MARKERS = frozenset({RELEASED, RETURNED, PENDING, DISPLACED})


def entries_by_author(obj: Object) -> list[Object]:
    """Return the managedFields entries with each field listed under the manager that wrote it.

    A released field is its writer's until another manager changes or applies it.
    """
    entries = fields.items(obj, "metadata", "managedFields")
    if all(_MARKERS.isdisjoint(fields.mapping(entry, "fieldsV1")) for entry in entries):
        return entries
    released = released_paths(entries)
    result = []
    for entry in entries:
        paths = owned_paths(entry)
        paths = paths | list_released_paths(entry, entries) if is_writer(entry) else paths - released
        if paths:
            result.append({**entry, "fieldsV1": encode_paths(paths)})
    return result


def released_paths(entries: list[Object]) -> set[FieldPath]:
    """Return the fields that any writer released and that no other manager has changed or applied since."""
    return {path for entry in entries for path in list_released_paths(entry, entries)}


def list_released_paths(writer: Object, entries: list[Object]) -> set[FieldPath]:
    """Return the fields that one entry released and that no other manager has changed or applied since."""
    if not (released := decode_paths(fields.mapping(writer, "fieldsV1", RELEASED))):
        return released
    others = (entry for entry in entries if entry != writer and RETURNED not in fields.mapping(entry, "fieldsV1"))
    return released.difference(*map(owned_paths, others))


def is_writer(entry: Object) -> bool:
    """Return True for an entry that releases its fields: the executor's, or that of ``kubectl incident revert``."""
    return is_executor(entry) or fields.text(entry, "manager") == FIELD_MANAGER_REVERT


def is_executor(entry: Object) -> bool:
    """Return True for the entry of the executor's writes to the main resource."""
    identity = tuple(fields.text(entry, key) for key in ("manager", "operation", "subresource"))
    return identity == (FIELD_MANAGER_EXECUTOR, "Update", "")


def owned_paths(entry: Object) -> set[FieldPath]:
    """Return the fields that an entry owns, without markers."""
    return decode_paths({key: below for key, below in fields.mapping(entry, "fieldsV1").items() if key not in _MARKERS})


def decode_paths(tree: Mapping[str, Any], prefix: FieldPath = ()) -> set[FieldPath]:
    """Flatten a ``fieldsV1`` tree. A node is a member if it is empty or has the key ``.``."""
    paths = {prefix} if prefix and (not tree or "." in tree) else set()
    for key in tree.keys() - {"."}:
        paths |= decode_paths(fields.mapping(tree, key), (*prefix, key))
    return paths


def encode_paths(paths: Iterable[FieldPath]) -> dict[str, Any]:
    """Build the ``fieldsV1`` tree of a set of fields."""
    tree: dict[str, Any] = {}
    for path in sorted(paths, reverse=True):  # children before their parent
        node = tree
        for key in path:
            node = node.setdefault(key, {})
        if node:
            node["."] = {}
    return tree
