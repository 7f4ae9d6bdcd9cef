"""Field-level diffs. List entries are matched by key, not by position."""

import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from difflib import SequenceMatcher
from itertools import accumulate, zip_longest
from typing import Any

from incident_commander._facts.redaction.settings import mask_field, mask_readable_field, split_path
from incident_commander._fixes.actions import withheld
from incident_commander._fixes.actions.fields import ABSENT, decode, read, same
from incident_commander.api.incident import StepRecord
from incident_commander.api.plan import FieldValue, Op, Operation
from incident_commander.errors import Refusal

_NAME = "/name"
"""A plan's pre-image records the name of each list entry that its paths pass through."""
_KEYS = ("name", "mountPath", "containerPort", "port", "ip", "key")
"""Keys that identify list entries: Kubernetes merge keys, and fallbacks for lists without one."""


@dataclass(frozen=True, slots=True)
class Change:
    """One field. Values are JSON text; None means that the field is absent."""

    path: str
    before: str | None
    after: str | None


def list_changes(operations: Sequence[Operation], pre_image: Sequence[FieldValue]) -> list[Change]:
    """Return the leaf fields that the operations change, in order.

    A field without a pre-image is shown as previously absent. Secrets are masked, because diffs get shared.
    """
    return [
        Change(change.path, _mask_value(change.path, change.before), _mask_value(change.path, change.after))
        for change in _list_unmasked_changes(operations, pre_image)
    ]


def list_remaining_undo(step: StepRecord, live: object) -> list[Change]:
    """Return the masked changes of a step's undo, without the fields that another client has written since."""
    pins = [field for field in step.pre_image if field.path.endswith(_NAME)]
    names = {pin.path.removesuffix(_NAME): decode(pin.value) for pin in pins}
    overwritten: list[str] = []
    for operation in step.operations:
        actual = _read_by_name(live, operation.path, names)
        if not same(operation.path, actual, decode(operation.value)):
            sides = parse_recorded_value(operation.value), _Absent() if actual is ABSENT else actual
            overwritten += (change.path for change in _diff_values(_to_dotted_path(operation.path, names), *sides))

    def overlaps(*paths: str) -> bool:
        return all(a == b for a, b in zip(*map(split_path, paths), strict=False))

    written = [FieldValue(path=operation.path, value=operation.value) for operation in step.operations]
    undo = list_changes(step.undo_operations, [*pins, *written])
    return [change for change in undo if not any(overlaps(change.path, path) for path in overwritten)]


def _read_by_name(value: object, pointer: str, names: Mapping[str, object]) -> object:
    """Read a field, following named list entries that have moved."""
    at = ""
    for part in pointer.split("/")[1:]:
        at += f"/{part}"
        if at in names and isinstance(value, list):
            value = next((entry for entry in value if read(entry, _NAME) == names[at]), ABSENT)
        else:
            value = read(value, f"/{part}")
    return value


def list_line_changes(
    operations: Sequence[Operation], pre_image: Sequence[FieldValue], *, masks_new_values: bool, live: object = None
) -> list[Change]:
    """Return the changed fields, and of a multi-line value only the changed lines.

    Old values are masked. Pass the ``live`` object only if the reader may get it: then only its credentials are.
    """
    changes = []
    for line in list_unmasked_lines(operations, pre_image):
        after = _to_json(withheld.mask_references(parse_recorded_value(line.after)))
        after = _reveal_value(line.path, line.after, live) if masks_new_values else after
        changes.append(Change(line.path, _reveal_value(line.path, line.before, live), after))
    return changes


def list_unmasked_lines(operations: Sequence[Operation], pre_image: Sequence[FieldValue]) -> list[Change]:
    """Return the changed fields and lines as the plan stores them. They are for comparisons, never for display."""
    return [line for field in _list_unmasked_changes(operations, pre_image) for line in _diff_lines(field)]


def _reveal_value(path: str, recorded: str | None, live: object) -> str | None:
    if live:
        with suppress(Refusal):
            value = withheld.resolve(parse_recorded_value(recorded), live)
            return _mask_value(path, _to_json(value), mask_readable_field)
    return _mask_value(path, recorded)


def _diff_lines(change: Change) -> Iterator[Change]:
    """Split a change of a multi-line value by line, numbered as in the new value."""
    old, new = _split_lines(change.before), _split_lines(change.after)
    if not old or not new or len(old) == len(new) == 1:
        yield change
        return
    numbers = list(accumulate((count for _, count in new), initial=1))
    before, after = ([text for text, _ in side] for side in (old, new))
    for tag, old_start, old_end, start, end in SequenceMatcher(None, before, after).get_opcodes():
        if tag != "equal":
            for index, sides in enumerate(zip_longest(before[old_start:old_end], after[start:end]), start):
                yield Change(f"{change.path} line {numbers[min(index, end)]}", *sides)


def _split_lines(recorded: str | None) -> list[tuple[str | None, int]]:
    """Return each line or withheld run of a text as JSON, with its number of lines. Other values have none."""
    value = parse_recorded_value(recorded)
    parts = value[withheld.KEY] if withheld.is_reference(value) else value.split("\n") if isinstance(value, str) else []
    return [(_to_json(p), 1) if isinstance(p, str) else (_to_json({withheld.KEY: [p]}), p["lines"]) for p in parts]


def _list_unmasked_changes(operations: Sequence[Operation], pre_image: Sequence[FieldValue]) -> list[Change]:
    before = {field.path: field.value for field in pre_image}
    names = {
        path.removesuffix(_NAME): parse_recorded_value(value) for path, value in before.items() if path.endswith(_NAME)
    }
    diff: list[Change] = []
    for operation in operations:
        new = None if operation.op is Op.REMOVE else operation.value
        diff += _diff_values(
            _to_dotted_path(operation.path, names),
            parse_recorded_value(before.get(operation.path)),
            parse_recorded_value(new),
        )
    return diff


def _mask_value(path: str, value: str | None, mask: Callable[[Sequence[str], Any], Any] = mask_field) -> str | None:
    """Mask JSON text. A value that is hidden completely becomes a bare marker."""
    if value is None:
        return None
    masked = mask(split_path(path), withheld.mask_references(parse_recorded_value(value)))
    return masked if isinstance(masked, str) and re.fullmatch(r"\[REDACTED:[a-z-]+\]", masked) else _to_json(masked)


class _Absent:
    """A sentinel for a missing field."""


_Json = Any


def parse_recorded_value(text: str | None) -> _Json:
    """Parse a recorded JSON value. Text that is not JSON is returned unchanged."""
    if text is None:
        return _Absent()
    try:
        return json.loads(text)
    except ValueError:
        return text


def _diff_values(path: str, old: _Json, new: _Json) -> Iterator[Change]:
    if all(isinstance(side, dict) and not withheld.is_reference(side) for side in (old, new)):
        for key in sorted({*old, *new}):
            yield from _diff_values(_join_path(path, key), old.get(key, _Absent()), new.get(key, _Absent()))
    elif (sides := _index_lists(old, new)) is not None:
        before, after = sides
        for name in dict.fromkeys([*before, *after]):
            yield from _diff_values(f"{path}[{name}]", before.get(name, _Absent()), after.get(name, _Absent()))
        old_order, new_order = ([n for n in side if n in before and n in after] for side in sides)
        if old_order != new_order:
            yield Change(f"{path} (order)", json.dumps(old_order), json.dumps(new_order))
    elif _to_json(old) != _to_json(new):
        yield Change(path, _to_json(old), _to_json(new))


def _index_lists(old: _Json, new: _Json) -> tuple[dict[str, _Json], dict[str, _Json]] | None:
    """Index both lists by a key that identifies their entries, or return None. A missing list is treated as empty."""
    lists: list[Any] = [[] if isinstance(side, _Absent) else side for side in (old, new)]
    if not any(lists) or not all(isinstance(side, list) for side in lists):
        return None
    for key in _KEYS:
        keyed = [{str(e[key]): e for e in side if isinstance(e, dict) and e.get(key)} for side in lists]
        if all(len(index) == len(side) for index, side in zip(keyed, lists, strict=True)):
            return keyed[0], keyed[1]
    return None


def _to_json(value: _Json) -> str | None:
    return None if isinstance(value, _Absent) else json.dumps(value, ensure_ascii=False, sort_keys=True)


def _to_dotted_path(pointer: str, names: Mapping[str, _Json]) -> str:
    """Convert a JSON Pointer to a dotted path, using the names of list entries where known."""
    path, at = "", ""
    for part in pointer.split("/")[1:]:
        at += f"/{part}"
        name = names.get(at)
        path = (
            f"{path}[{name}]" if isinstance(name, str) else _join_path(path, part.replace("~1", "/").replace("~0", "~"))
        )
    return path


def _join_path(path: str, key: str) -> str:
    if key.isdigit() or key == "-":
        return f"{path}[{key}]"
    if any(char in key for char in './[]"'):
        return f'{path}["{key}"]'
    return f"{path}.{key}" if path else key
