"""What differs between the fields of an object before and after, entry by entry: lists by name, not by position."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from incident_commander.actions import withheld
from incident_commander.api.plan import FieldValue, Op, Operation
from incident_commander.evidence.redaction.settings import mask_field, split_path

_NAME = "/name"
"""A plan records it of each entry of a list that its paths lead through."""
_KEYS = ("name", "mountPath", "containerPort", "port", "ip", "key")
"""What tells the entries of a list apart: the merge keys of the API's lists, and what serves where there is none."""


@dataclass(frozen=True, slots=True)
class Change:
    """One field. Values are JSON text; None means that the field is absent."""

    path: str
    before: str | None
    after: str | None


def changes(operations: Sequence[Operation], pre_image: Sequence[FieldValue]) -> list[Change]:
    """The fields that the operations would change, smallest differing parts first to last.

    A field without a pre-image is shown as absent before. Secrets are hidden: who decides may share what is shown.
    """
    before = {field.path: field.value for field in pre_image}
    names = {path.removesuffix(_NAME): parsed(value) for path, value in before.items() if path.endswith(_NAME)}
    found: list[Change] = []
    for operation in operations:
        new = None if operation.op is Op.REMOVE else operation.value
        found += _differences(_dotted(operation.path, names), parsed(before.get(operation.path)), parsed(new))
    return [Change(one.path, _shown(one.path, one.before), _shown(one.path, one.after)) for one in found]


def _shown(path: str, value: str | None) -> str | None:
    """Mask JSON text. A value that is hidden completely becomes a bare marker."""
    if value is None:
        return None
    masked = mask_field(split_path(path), withheld.display(parsed(value)))
    return masked if isinstance(masked, str) and re.fullmatch(r"\[REDACTED:[a-z-]+\]", masked) else _written(masked)


class _Absent:
    """No field."""


_Json = Any


def parsed(text: str | None) -> _Json:
    """A recorded value; text that is no JSON stands for itself."""
    if text is None:
        return _Absent()
    try:
        return json.loads(text)
    except ValueError:
        return text


def _differences(path: str, old: _Json, new: _Json) -> Iterator[Change]:
    if all(isinstance(side, dict) and not withheld.is_reference(side) for side in (old, new)):
        for key in sorted({*old, *new}):
            yield from _differences(_joined(path, key), old.get(key, _Absent()), new.get(key, _Absent()))
    elif (sides := _by_name(old, new)) is not None:
        before, after = sides
        for name in dict.fromkeys([*before, *after]):
            yield from _differences(f"{path}[{name}]", before.get(name, _Absent()), after.get(name, _Absent()))
        stayed, now = ([n for n in side if n in before and n in after] for side in sides)
        if stayed != now:
            yield Change(f"{path} (order)", json.dumps(stayed), json.dumps(now))
    elif _written(old) != _written(new):
        yield Change(path, _written(old), _written(new))


def _by_name(old: _Json, new: _Json) -> tuple[dict[str, _Json], dict[str, _Json]] | None:
    """Both lists by what tells their entries apart; no list is an empty one, beside one that has entries."""
    lists = [[] if isinstance(side, _Absent) else side for side in (old, new)]
    if not any(lists) or not all(isinstance(side, list) for side in lists):
        return None
    for key in _KEYS:
        keyed = [{str(e[key]): e for e in side if isinstance(e, dict) and e.get(key)} for side in lists]
        if all(len(found) == len(side) for found, side in zip(keyed, lists, strict=True)):
            return keyed[0], keyed[1]
    return None


def _written(value: _Json) -> str | None:
    return None if isinstance(value, _Absent) else json.dumps(value, ensure_ascii=False, sort_keys=True)


def _dotted(pointer: str, names: Mapping[str, _Json]) -> str:
    """As a person would write it; an entry of a list by its name, where that is known."""
    path, at = "", ""
    for part in pointer.split("/")[1:]:
        at += f"/{part}"
        name = names.get(at)
        path = f"{path}[{name}]" if isinstance(name, str) else _joined(path, part.replace("~1", "/").replace("~0", "~"))
    return path


def _joined(path: str, key: str) -> str:
    if key.isdigit() or key == "-":
        return f"{path}[{key}]"
    if any(char in key for char in './[]"'):
        return f'{path}["{key}"]'
    return f"{path}.{key}" if path else key
