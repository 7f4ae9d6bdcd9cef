"""The undo of those fields of a patch that no other client has changed since. Pure."""

import copy
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import product

import jsonpointer

from incident_commander._core.consensus.canonical import compute_digest
from incident_commander._core.ports import Object
from incident_commander._facts.changes.differences import Difference, diff_values
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions import withheld
from incident_commander._fixes.actions.fields import ABSENT, changes, decode, has_recorded_value, parent, read, same
from incident_commander._fixes.actions.restore.merge import Merge
from incident_commander._fixes.actions.write import Write, build_undo_request, is_undone
from incident_commander.api.incident import Attempt, StepRecord
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

_RELEASE = r"\.(image|command|args)\b|ontainers\[[^]]+]$"
_PORT = r"[._[](?i:ports?)(\b|_)|[a-z]Port|Probe|\.selector"
_SIZE = r"\.resources\b|(env\[|^data\.).*(?i:mem|heap|java|jvm|node_options|procs|workers)"
_SECTIONS = (
    "volume",
    "Replicas$",
    r"\.rules",
    "[sS]trategy",
    "schedule$|timeZone$",
    "affinity|nodeSelector|toleration",
)
_COUPLED = (
    (_RELEASE, r"template\.spec\.(?!.*\.resources\b)"),
    *((pattern, pattern) for pattern in (_PORT, _SIZE, *_SECTIONS)),
)
"""Patterns for the paths of two fields that commonly work only together."""
_SETTING = re.compile(r"(?:\.env\[|^data\.)([^]_. -]+)")
"""The first word of a variable or ConfigMap key. DB_HOST belongs with DB_NAME, and a file's lines belong together."""


@dataclass(frozen=True, slots=True)
class PartialUndo:
    """One write and its preview. It can contain live secrets, so mask it for display."""

    step: StepRecord
    """The recorded step, narrowed to the fields that return."""
    write: Write
    returned: Sequence[Difference]
    kept: Sequence[Difference]
    digest: str
    """Identifies the preview. Any later edit of the object changes it."""


def compute_partial_undo(attempt: Attempt, step: StepRecord, live: Object, fixed: Object) -> PartialUndo:
    """Return the undo of the step's remaining fields, or raise ``Refusal``.

    ``fixed`` is the object as the step left it, as far as that is known, and otherwise ``live``.
    """
    _require_blocked_undo(step, live)
    values = _merge_fields(step, live)
    result = _replace_fields(live, values)
    if not (returned := list(diff_values(live, result))):
        raise Refusal(Reason.CHANGED_SINCE, f"every field that the fix wrote to {step.target} was changed since")
    edits = [*diff_values(_replace_fields(live, _read_pre_image(step, live)), result), *diff_values(fixed, live)]
    by_path = {edit.path: edit for edit in edits}
    kept = [edit for edit in by_path.values() if f"{edit.path}.value" not in by_path]  # A variable is listed once.
    for back, edit in product(returned, kept):
        if _are_coupled(back.path, edit.path):
            message = f"{back.path} would return without {edit.path}, and they may only work together"
            raise Refusal(Reason.CHANGED_SINCE, f"{step.target}: {message}")
    for edit in (*returned, *kept):
        if edit.after is None and edit.path.endswith(f".env[{edit.key}]") and f"$({edit.key})" in str(result["spec"]):
            raise Refusal(Reason.CHANGED_SINCE, f"{step.target} would refer to the removed variable {edit.key}")
    rest = changes(result, {path: read(live, path) for path in values})
    narrowed = step.model_copy(
        update={"operations": rest.operations, "pre_image": rest.pre_image, "undo_operations": rest.undo}
    )
    # The generation ignores status updates, but it covers only the spec.
    generation = fields.integer(live, "metadata", "generation") if all(p.startswith("/spec/") for p in values) else None
    version = generation or fields.text(live, "metadata", "resourceVersion")
    # A refusal changes finished_at, so the same undo can be requested again.
    digest = compute_digest([attempt.plan_digest, str(attempt.finished_at), version, [back.path for back in returned]])
    return PartialUndo(narrowed, build_undo_request(narrowed, live), returned, kept, digest)


def is_partly_undone(step: StepRecord, live: Object) -> bool:
    """Return True if each of the step's fields has its previous value or another client's. Raises ``Refusal``."""
    return all(same(path, read(live, path), value) for path, value in _merge_fields(step, live).items())


def _require_blocked_undo(step: StepRecord, live: Object) -> None:
    """Raise ``Refusal`` unless a later edit is what prevents the whole undo."""
    if undone := is_undone(step, live):
        raise Refusal(undone[0], f"there is nothing to undo in {step.target} ({undone[1]})")
    try:
        build_undo_request(step, live)
    except Refusal as refusal:
        if refusal.reason == Reason.CHANGED_SINCE:
            return
        raise
    raise Refusal(Reason.NO_OP, f"no field that the fix wrote to {step.target} was changed, so it can be undone whole")


def _merge_fields(step: StepRecord, live: Object) -> dict[str, object]:
    """Return the value of each written path once the step is taken out of it."""
    before, values = _read_pre_image(step, live), {}
    for operation in step.operations:
        path = operation.path
        sides = (before[path], _decode_value(operation.value, live), read(live, path))
        value = Merge(("",), ()).revert(path, *(None if side is ABSENT else side for side in sides))
        values[path] = ABSENT if value is None else value
    return values


def _read_pre_image(step: StepRecord, live: Object) -> dict[str, object]:
    """Return the previous value of each written path. Raises ``Refusal`` if a path no longer means the same field."""
    written = {operation.path for operation in step.operations}
    for field in step.pre_image:
        has_parent = isinstance(read(live, parent(field.path)), dict)
        if not (has_parent if field.path in written else has_recorded_value(live, field)):
            raise Refusal(Reason.CHANGED_SINCE, f"{step.target}: {parent(field.path)} was moved or removed since")
    return {f.path: _decode_value(f.value, live) for f in step.pre_image if f.path in written}


def _decode_value(text: str | None, live: Object) -> object:
    """Decode a recorded value. Withheld text that the object no longer has stays a reference until the write."""

    def resolve(reference: object) -> object:
        try:
            return withheld.resolve(reference, live)
        except Refusal:
            return reference

    return withheld.map_references(decode(text), resolve)


def _replace_fields(live: Object, values: Mapping[str, object]) -> Object:
    result = copy.deepcopy(live)
    for path, value in values.items():
        holder, key = jsonpointer.JsonPointer(path).to_last(result)
        holder.pop(key, None)
        holder.update({} if value is ABSENT else {key: value})
    return result


def _are_coupled(*paths: str) -> bool:
    words = [match[1].lower() for path in paths if (match := _SETTING.search(path))]
    return len(set(words)) < len(words) or any(
        all(map(re.search, patterns, order, strict=False)) for patterns in _COUPLED for order in (paths, paths[::-1])
    )
