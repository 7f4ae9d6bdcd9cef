"""Reading, changing and recording object fields by JSON Pointer (RFC 6901)."""

import copy
import enum
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

import jsonpointer

from incident_commander._core.consensus.canonical import canonical_text
from incident_commander._core.ports import Object
from incident_commander._fixes.actions import withheld
from incident_commander.api.plan import FieldValue, Op, Operation
from incident_commander.api.quantity import parse_quantity
from incident_commander.errors import Refusal

MAX_VALUE_LENGTH = 32_768
"""Characters of canonical JSON that one field of a plan may hold (bound of the resource's schema)."""
_QUANTITY_KEYS = ("resources", "emptyDir", "divisor", "averageValue")


class Absent(enum.Enum):
    """A sentinel that distinguishes a missing field from a null one."""

    ABSENT = "absent"


ABSENT: Final = Absent.ABSENT


def pointer(*tokens: str | int) -> str:
    """Build a JSON Pointer from path tokens."""
    return "".join("/" + jsonpointer.escape(str(token)) for token in tokens)


def parent(path: str) -> str:
    """Return the pointer one level up."""
    return path.rsplit("/", 1)[0]


def read(obj: object, path: str) -> object:
    """Return the value at the path, or ``ABSENT``."""
    return jsonpointer.resolve_pointer(obj, path, ABSENT)


def field_value(obj: Object, path: str) -> FieldValue:
    """Record a field for a pre-image. Raises ``Refusal`` (``FieldTooLarge``) if it does not fit in a plan."""
    value = read(obj, path)
    return FieldValue(path=path, value=None if value is ABSENT else encode(value, path))


def encode(value: object, path: str) -> str:
    """Encode a value as canonical JSON for a plan.

    Raises ``Refusal``: ``FieldTooLarge``, or ``FieldNotRepresentable`` for a float, which has no canonical form.
    """
    try:
        text = canonical_text(value)
    except ValueError as error:
        raise Refusal("FieldNotRepresentable", f"{path} cannot be recorded exactly: {error}") from error
    if len(text) > MAX_VALUE_LENGTH:
        raise Refusal(
            "FieldTooLarge",
            f"{path} is {len(text)} characters long; a plan records at most {MAX_VALUE_LENGTH}, so change it manually",
        )
    return text


def decode(text: str | None) -> object:
    """Decode a recorded field. None decodes to ``ABSENT``."""
    return ABSENT if text is None else json.loads(text)


def has_recorded_value(obj: object, recorded: FieldValue | Operation) -> bool:
    """Return True if the object's field has the recorded value, or the value that the operation writes."""
    return same(recorded.path, read(obj, recorded.path), decode(recorded.value))


@dataclass(frozen=True, slots=True)
class Changes:
    """Operations on disjoint paths, the previous values, and the operations that restore them."""

    operations: list[Operation]
    pre_image: list[FieldValue]
    undo: list[Operation]


def changes(obj: Object, values: Mapping[str, object]) -> Changes:
    """Compute the operations that set each path to its value, or remove it if the value is ``ABSENT``.

    Missing parents are added with their children, and unchanged paths are skipped. Raises ``Refusal`` like ``encode``.
    """
    updates: dict[str, object] = {}
    for path, value in values.items():
        if same(path, read(obj, path), value):
            continue
        root = path
        while value is not ABSENT and parent(root) and read(obj, parent(root)) in (ABSENT, None):
            root = parent(root)
        if root == path:
            updates[path] = value
            continue
        _set_nested(updates.setdefault(root, {}), path[len(root) :], value)
    pre_image = [field_value(obj, path) for path in updates]
    operations = [
        _build_operation(path, value, old) for (path, value), old in zip(updates.items(), pre_image, strict=True)
    ]
    return Changes(operations, pre_image, undo_operations(operations, pre_image))


def _build_operation(path: str, value: object, old: FieldValue) -> Operation:
    if value is ABSENT:
        return Operation(op=Op.REMOVE, path=path)
    return Operation(op=Op.ADD if old.value is None else Op.REPLACE, path=path, value=encode(value, path))


def _set_nested(branch: object, path: str, value: object) -> None:
    tokens = [jsonpointer.unescape(t) for t in path.split("/")[1:]]
    for token in tokens[:-1]:
        if not isinstance(branch, dict):
            raise TypeError(f"{path} leads through a value that is not an object")
        branch = branch.setdefault(token, {})
    if not isinstance(branch, dict):
        raise TypeError(f"{path} leads through a value that is not an object")
    branch[tokens[-1]] = copy.deepcopy(value)


def undo_operations(operations: Sequence[Operation], pre_image: Sequence[FieldValue]) -> list[Operation]:
    """Return the operations that restore the pre-image of each written path."""
    before = {field.path: field.value for field in pre_image}
    undo = []
    for operation in reversed(operations):
        old = before[operation.path]
        if old is None:
            undo.append(Operation(op=Op.REMOVE, path=operation.path))
        else:
            op = Op.ADD if operation.op is Op.REMOVE else Op.REPLACE
            undo.append(Operation(op=op, path=operation.path, value=old))
    return undo


def same(path: str, first: object, other: object) -> bool:
    """Return True if the API server treats two values of the field as equal.

    Null members equal absent ones (such as a pod template's ``creationTimestamp``). Quantities under ``resources`` are
    compared numerically, because the API server stores ``1000m`` as ``1``.
    """
    return _are_equivalent(first, other, quantities=any(f"/{key}" in path for key in _QUANTITY_KEYS))


def _are_equivalent(left: object, right: object, *, quantities: bool) -> bool:
    """Compare JSON values, ignoring null members and matching withheld text by its digest."""
    if left == right and (left is right or repr(left) == repr(right)):  # repr distinguishes True from 1
        return True
    for reference, text in ((left, right), (right, left)):
        if isinstance(text, str) and withheld.is_reference(reference):
            return withheld.matches(reference, text)
    if isinstance(left, Mapping) and isinstance(right, Mapping):
        keys = sorted(left.keys() | right.keys(), key=lambda k: left.get(k) == right.get(k))  # differences first
        return all(
            _are_equivalent(left.get(k), right.get(k), quantities=quantities or k in _QUANTITY_KEYS) for k in keys
        )
    if isinstance(left, list) and isinstance(right, list):
        return len(left) == len(right) and all(
            _are_equivalent(a, b, quantities=quantities) for a, b in zip(left, right, strict=True)
        )
    if quantities and isinstance(left, str) and isinstance(right, str):
        try:
            return parse_quantity(left) == parse_quantity(right)
        except ValueError:
            return left == right
    # True equals 1 in Python, not in JSON.
    return type(left) is type(right) and left == right
