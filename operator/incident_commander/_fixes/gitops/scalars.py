"""Splits a step into changes of single fields, and finds the scalar in the repository that decides each one."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

import jsonpointer

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions import withheld
from incident_commander._fixes.actions.fields import ABSENT, decode, pointer, same
from incident_commander._fixes.gitops.documents import Keys, Node, name_list_items
from incident_commander._fixes.gitops.layers import (
    Layer,
    Role,
    list_chart_keys,
    normalise_key,
    read_image_names,
    split_image,
)
from incident_commander._fixes.gitops.source import list_workloads
from incident_commander.api.incident import StepRecord
from incident_commander.api.names import ANNOTATION_RESTARTED_AT
from incident_commander.api.plan import Step

GENERIC_KEYS = frozenset({"app", "deployment", "statefulset", "controllers", "container", "containers", "main"})
"""Keys under which charts group the values of their main workload."""


@dataclass(frozen=True, slots=True)
class FieldChange:
    """A scalar field of a live object. ``keys`` names list items where it can. None stands for an absent field."""

    keys: Keys
    old: Any = field(repr=False)
    new: Any = field(repr=False)

    def __str__(self) -> str:
        return ".".join(map(str, self.keys)).removeprefix("spec.template.spec.")


@dataclass(frozen=True, slots=True)
class Scalar:
    """The scalar that decides a field, and the change in its terms: for an image, that may be only the tag."""

    layer: Layer
    node: Node
    change: FieldChange
    is_sufficient: bool = True
    """False if the field also changes in a part that the scalar does not hold."""

    def holds(self, value: object) -> bool:
        """Return True if the scalar has this value, allowing for unquoted numbers and equivalent quantities."""
        actual, expected = (str(v) if isinstance(v, int | float) else v for v in (self.node.value, value))
        return same(pointer(*self.change.keys), actual, expected)


def list_field_changes(step: Step | StepRecord, obj: Object) -> list[FieldChange]:
    """Return the scalar fields that a step changes, except the restart annotation, which git does not hold."""
    before = {entry.path: entry.value for entry in step.pre_image}
    changes: list[FieldChange] = []
    for operation in step.operations:
        keys = name_items(obj, tuple(jsonpointer.JsonPointer(operation.path).parts))
        old, new = (flatten_object(decode(text), keys) for text in (before.get(operation.path), operation.value))
        changes += [FieldChange(at, old.get(at), new.get(at)) for at in old | new if old.get(at) != new.get(at)]
    return [change for change in changes if ANNOTATION_RESTARTED_AT not in change.keys]


def flatten_object(value: Any, keys: Keys = ()) -> dict[Keys, Any]:
    """Return every scalar by its keys. List items are identified by name where they have one."""
    flat: dict[Keys, Any] = {}
    if isinstance(value, list):
        for key, item in zip(name_list_items(value), value, strict=True):
            flat |= flatten_object(item, (*keys, key))
    elif isinstance(value, dict) and not withheld.is_reference(value):
        for name, child in value.items():
            flat |= flatten_object(child, (*keys, str(name)))
    elif value is not None and value is not ABSENT:
        flat[keys] = value
    return flat


def name_items(obj: Object, keys: Keys) -> Keys:
    """Replace list indexes with item names, because a patch may list containers in another order."""
    named: list[str | int] = []
    for key in keys:
        parent = Node("", (), obj).get(*named)
        is_index = isinstance(parent.value, list) and str(key).isdecimal()
        named.append(dict(enumerate(name_list_items(parent.value))).get(int(key), int(key)) if is_index else key)
    return tuple(named)


def find_scalar(layers: Sequence[Layer], change: FieldChange, obj: Object, reconciler: Object) -> Scalar | None:
    """Return the scalar with the highest precedence that sets the field, or None unless there is exactly one."""
    for layer in reversed(layers):
        if layer.role is Role.OPAQUE and layer.at == change.keys[-1:]:
            return None
        if layer.role is Role.IMAGE and change.keys[-1] == "image" and (scalar := _match_override(layer, change)):
            return scalar
        if layer.role is Role.FIELDS and change.keys[: len(layer.at)] == name_items(obj, layer.at):
            node = layer.node.get(*change.keys[len(layer.at) :])
            if node.value is not None:
                return Scalar(layer, node, change)
    return _find_helm_value(layers, change, obj, reconciler)


def _match_override(layer: Layer, change: FieldChange) -> Scalar | None:
    node = layer.node
    if read_image_names(node)[1] not in (split_image(str(image))[0] for image in (change.old, change.new)):
        return None
    if node.text():
        prefix = "".join(node.text().rpartition("=")[:2])
        return Scalar(layer, node, FieldChange(change.keys, f"{prefix}{change.old}", f"{prefix}{change.new}"))
    part = _find_changed_part(change)
    node = node.get(("newName", "newTag", "digest")[part])
    return None if node.value is None else _narrow_image(layer, node, change)


def _find_changed_part(change: FieldChange) -> int:
    """Return the index in ``split_image`` of the tag, digest or name, whichever differs first."""
    old, new = split_image(str(change.old)), split_image(str(change.new))
    return next((part for part in (1, 2) if old[part] != new[part]), 0)


def _narrow_image(layer: Layer, node: Node, change: FieldChange) -> Scalar:
    old, new, part = split_image(str(change.old)), split_image(str(change.new)), _find_changed_part(change)
    is_sufficient = bool(new[part]) and all(old[other] == new[other] for other in range(3) if other != part)
    return Scalar(layer, node, FieldChange(change.keys, old[part], new[part]), is_sufficient)


def _find_helm_value(layers: Sequence[Layer], change: FieldChange, obj: Object, reconciler: Object) -> Scalar | None:
    """Find a value by chart conventions: a key like the field's, at the top level or under the workload's name."""
    values = {
        keys: (layer, node)
        for layer in layers
        if layer.role is Role.VALUES
        for keys, node in layer.node.iter_leaves(layer.at)
    }
    name = fields.name(obj)
    in_container = change.keys[3:4] in (("containers",), ("initContainers",))
    container = str(change.keys[4]) if in_container else ""
    is_sidecar = in_container and container != fields.text(obj, "spec", "template", "spec", "containers", 0, "name")
    own = {normalise_key(container), *(() if is_sidecar else list_chart_keys(name))}
    # The key "worker" belongs to shop-worker rather than to shop-mail-worker.
    closer = (other for other in list_workloads(reconciler) if other != name and other.count("-") <= name.count("-"))
    own -= {key for other in closer for key in list_chart_keys(other)}
    named: list[Scalar] = []
    unnamed: list[Scalar] = []
    for suffix in _list_value_keys(change, change.keys[5:] if in_container else change.keys[1:]):
        for keys, (layer, node) in values.items():
            scope = {normalise_key(key) for key in keys[: -len(suffix)]} if keys[-len(suffix) :] == suffix else None
            if scope is None:
                continue
            is_part = change.keys[-1] == "image" and suffix != ("image",)
            scalar = _narrow_image(layer, node, change) if is_part else Scalar(layer, node, change)
            if layer.subchart and scope == {"global"} and scalar.holds(scalar.change.old):
                return None  # Only the template knows whether the global value or the subchart's own wins.
            if scope <= own | GENERIC_KEYS:
                (named if scope & own else unnamed).append(scalar)
    # Top-level values configure the chart's main workload, whose name the other workloads extend.
    is_main = all(other.startswith(name) for other in list_workloads(reconciler))
    candidates = named or (unnamed if (is_main and not is_sidecar) or change.keys[-1] == "image" else [])
    return candidates[0] if len(candidates) == 1 else None


def _list_value_keys(change: FieldChange, keys: Keys) -> list[Keys]:
    if keys == ("image",):
        part = ("repository", "tag", "digest")[_find_changed_part(change)]
        return [keys, ("image", part), (f"image{part.title()}",)]
    if keys == ("replicas",):
        return [keys, ("replicaCount",)]
    if keys[:1] == ("env",) and keys[2:] == ("value",):
        return [(group, *rest) for group in ("env", "extraEnv", "extraEnvVars") for rest in (keys[1:], keys[1:2])]
    if change.keys[0] == "data":
        return [("config", *keys)]
    return [keys, ("autoscaling", *keys)]
