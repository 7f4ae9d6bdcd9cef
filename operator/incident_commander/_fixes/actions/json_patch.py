"""The JSON Patches that apply and undo a Patch step.

Each patch starts by testing the UID, the resourceVersion and every pre-image field. RFC 6902 cannot test for absence,
so that is checked on ``current``. The resourceVersion test ensures that the API server patches the same version.
"""

import copy
from collections.abc import Sequence

import jsonpointer

from incident_commander._core.ports import Object
from incident_commander._facts.redaction.settings import mask_field
from incident_commander._fixes.actions import withheld
from incident_commander._fixes.actions.fields import ABSENT, decode, has_recorded_value, parent, pointer, read, same
from incident_commander.api.incident import StepRecord
from incident_commander.api.plan import Op, Operation, Step, Verb
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

JSONPatch = list[dict[str, object]]


def json_patch(step: Step, current: Object) -> JSONPatch:
    """Build the patch that applies the step to exactly the version ``current``.

    Raises ``Refusal``: ``TargetReplaced`` if the UID differs, or ``PreImageChanged`` if a field changed since planning.
    Raises ``ValueError`` if the step is not a patch.
    """
    if step.verb is not Verb.PATCH:
        raise ValueError(f"step {step.name} is a {step.verb}, not a patch")
    require_target(step, current)
    for field in step.pre_image:
        if not has_recorded_value(current, field):
            raise Refusal(
                "PreImageChanged",
                f"{step.target}: {field.path} is {_format_field(current, field.path)}, but the plan expects"
                f" {_format_value(field.path, decode(field.value)) if field.value else 'no such field'}; a new plan "
                "is needed",
            )
    paths = [field.path for field in step.pre_image]
    return [*_build_tests(step, current, paths), *map(_serialize_operation, step.operations)]


def undo_patch(record: StepRecord, current: Object) -> JSONPatch:
    """Build the patch that undoes a recorded step. Only values that the step wrote are overwritten.

    Raises ``Refusal``: ``NotUndoable``, ``TargetReplaced``, or ``ChangedSince`` if a field was changed externally.
    """
    if not record.undo_possible or record.verb is not Verb.PATCH:
        raise Refusal("NotUndoable", f"{record.action} on {record.target} has no undo")
    require_target(record, current)
    changed = next((op for op in record.operations if not has_recorded_value(current, op)), None)
    if changed is not None and _are_pins_unchanged(record, current) and not is_untouched(record, current):
        path, actual, written = _find_first_difference(changed.path, read(current, changed.path), decode(changed.value))
        raise Refusal(
            Reason.CHANGED_SINCE,
            f"{record.target}: {_name_items(current, path)} is {_format_value(path, actual)}, but "
            f"{_format_value(path, written)} was written; it was changed externally and is not reverted",
        )
    operations = {op.path for op in record.operations}
    pins = [f for f in record.pre_image if f.path not in operations]
    for pin in pins:
        if not has_recorded_value(current, pin):
            raise Refusal(
                Reason.CHANGED_SINCE,
                f"{record.target}: {pin.path} is {_format_field(current, pin.path)}, it was {pin.value}; the "
                "recorded fields"
                " may now refer to a different list item, so they are not reverted",
            )
    present = [p for p in (*(f.path for f in pins), *sorted(operations)) if read(current, p) is not ABSENT]
    return [*_build_tests(record, current, present), *map(_serialize_operation, record.undo_operations)]


def preview_patch(step: Step | StepRecord, current: Object) -> Object:
    """Return a copy of the object with the step's fields written. Withheld values remain references."""
    result = copy.deepcopy(dict(current))
    for operation in step.operations:
        holder, key = read(result, parent(operation.path)), jsonpointer.unescape(operation.path.rpartition("/")[2])
        if operation.path and isinstance(holder, dict):
            holder.pop(key, None)
            holder.update({} if operation.op is Op.REMOVE else {key: decode(operation.value)})
    return result


def already_applied(step: Step | StepRecord, current: Object) -> bool:
    """Return True if every field has the value that the step writes. False if the step writes no fields."""
    if step.verb is not Verb.PATCH or not step.operations or not is_target(step, current):
        return False
    return all(has_recorded_value(current, op) for op in step.operations) and _are_pins_unchanged(step, current)


def already_undone(record: StepRecord, current: Object) -> bool:
    """Return True if every field has its pre-image value. False if the step writes no fields."""
    if record.verb is not Verb.PATCH or not record.operations or not is_target(record, current):
        return False
    return all(has_recorded_value(current, field) for field in record.pre_image)


def _are_pins_unchanged(step: Step | StepRecord, current: Object) -> bool:
    """Return True if the fields that the step depends on but does not write still have their planned values."""
    written = {op.path for op in step.operations}
    return all(has_recorded_value(current, field) for field in step.pre_image if field.path not in written)


def is_untouched(record: StepRecord, current: Object) -> bool:
    """Return True if the generation shows no change since the write, so any difference came from admission.

    The generation only covers the spec, not labels or annotations.
    """
    generation = current.get("metadata", {}).get("generation")
    only_spec = all(op.path.startswith("/spec/") for op in record.operations)
    return only_spec and record.result_generation is not None and generation == record.result_generation


def is_target(step: Step | StepRecord, current: Object) -> bool:
    """Return True if the object has the step's target UID, or the step pins no UID."""
    return step.target.uid is None or current.get("metadata", {}).get("uid") == step.target.uid


def require_target(step: Step | StepRecord, current: Object) -> None:
    """Raise ``Refusal`` (``TargetReplaced``) if the object was recreated since planning."""
    if not is_target(step, current):
        uid = current.get("metadata", {}).get("uid")
        raise Refusal(Reason.TARGET_REPLACED, f"{step.target} was recreated (UID {uid}, was {step.target.uid})")


def _build_tests(step: Step | StepRecord, current: Object, paths: Sequence[str]) -> JSONPatch:
    meta = current.get("metadata", {})
    if not meta.get("uid") or not meta.get("resourceVersion"):
        raise Refusal(
            "TargetUnreadable",
            f"{step.target} was read without a UID or resourceVersion, so it cannot be patched safely; "
            "check its metadata with kubectl get -o yaml",
        )
    values = [(path, read(current, path)) for path in ["/metadata/uid", "/metadata/resourceVersion", *paths]]
    return [{"op": "test", "path": path, "value": value} for path, value in values if value is not ABSENT]


def _serialize_operation(operation: Operation) -> dict[str, object]:
    out: dict[str, object] = {"op": operation.op.value, "path": operation.path}
    if operation.op is not Op.REMOVE:
        out["value"] = decode(operation.value)
    return out


def _name_items(current: Object, path: str) -> str:
    """Replace a pointer's list indexes with the items' names, as in ``env/MODE/value``."""
    parts = path.split("/")
    names = (read(current, "/".join([*parts[: index + 1], "name"])) for index in range(len(parts)))
    return "/".join(n if part.isdigit() and isinstance(n, str) else part for part, n in zip(parts, names, strict=True))


def _format_field(current: Object, path: str) -> str:
    return _format_value(path, read(current, path))


def _format_value(path: str, value: object) -> str:
    return "absent" if value is ABSENT else str(mask_field(path.split("/")[1:], withheld.mask_references(value)))[:120]


def _find_first_difference(path: str, actual: object, expected: object) -> tuple[str, object, object]:
    """Return the first differing path at or below ``path``, with the actual and expected values."""
    if isinstance(actual, dict) and isinstance(expected, dict):
        children: list[str | int] = sorted({*actual, *expected})
        pairs = [(key, actual.get(key, ABSENT), expected.get(key, ABSENT)) for key in children]
    elif isinstance(actual, list) and isinstance(expected, list) and len(actual) == len(expected):
        pairs = [(index, *both) for index, both in enumerate(zip(actual, expected, strict=True))]
    else:
        return path, actual, expected
    for key, actual_child, expected_child in pairs:
        child_path = path + pointer(key)
        if not same(child_path, actual_child, expected_child):
            return _find_first_difference(child_path, actual_child, expected_child)
    return path, actual, expected
