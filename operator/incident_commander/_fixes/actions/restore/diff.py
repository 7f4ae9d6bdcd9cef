"""The smallest set of fields that turns one value into another."""

from collections.abc import Iterator, Mapping
from typing import Any

from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.fields import ABSENT, pointer, same

MAX_CHANGED_FIELDS = 24
"""A step holds at most 32 operations."""
_ATOMIC = ("/spec/selector",)


def diff_fields(path: str, live: object, desired: object) -> tuple[dict[str, object], list[str]]:
    """Return the values to write at or below ``path``, and the paths of the list item names that must not change."""
    pins: list[str] = []
    return dict(_iter_differences(path, live, desired, pins)), pins


def diff_or_replace(path: str, live: object, desired: object) -> tuple[dict[str, object], list[str]]:
    """Return the result of ``diff_fields``, or the whole value if the differences do not fit in a step."""
    values, pins = diff_fields(path, live, desired)
    return (values, pins) if len(values) + len(pins) <= MAX_CHANGED_FIELDS else ({path: desired}, [])


def is_within(path: str, *roots: str) -> bool:
    """Return True if the JSON Pointer is one of the roots or below one."""
    return any(f"{path}/".startswith(f"{root}/") for root in roots)


def _iter_differences(path: str, live: object, desired: object, pins: list[str]) -> Iterator[tuple[str, object]]:
    if same(path, live, desired):
        return
    if isinstance(live, Mapping) and isinstance(desired, Mapping) and path not in _ATOMIC:
        for key in sorted(live.keys() | desired.keys()):
            yield from _iter_differences(path + pointer(key), live.get(key), desired.get(key), pins)
    elif isinstance(live, list) and isinstance(desired, list) and _are_aligned(live, desired):
        for index, (old, new) in enumerate(zip(live, desired, strict=True)):
            if not same(path, old, new):
                pins.append(path + pointer(index, "name"))
                yield from _iter_differences(path + pointer(index), old, new, pins)
    else:
        yield path, ABSENT if desired is None else desired


def _are_aligned(live: list[Any], wanted: list[Any]) -> bool:
    """Return True if both lists have the same item names in the same order."""
    names = [[fields.text(item, "name") for item in side] for side in (live, wanted)]
    return names[0] == names[1] and all(names[0])
