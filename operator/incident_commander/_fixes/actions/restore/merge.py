"""A three-way merge that takes a change back and keeps later edits, like ``git revert``. None means absent."""

import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from difflib import SequenceMatcher
from typing import Any

from incident_commander._facts.redaction.markers import has_marker
from incident_commander._fixes.actions.fields import parent, pointer, same
from incident_commander._fixes.actions.restore.diff import is_within

_HEADING = re.compile(r"^\[|^-[^=]*$|[:{]$")
"""A section of a configuration file, a YAML list item, or a flag without a value."""
_ITEM_KEYS = ("mountPath", "name", "containerPort", "port", "host", "path")
_COLLECTIONS = ("/metadata", "/labels", "/annotations", "/data", "/resources", "/limits", "/requests", "/nodeSelector")
"""Maps with independent entries, for which absent and empty mean the same."""
_RELEASE_STAMPS = ("/labels/helm.sh~1chart", "/labels/app.kubernetes.io~1version", "/annotations/checksum~1")
"""Every release rewrites these, so a later value is not a conflict."""


def fill_redacted(recorded: Any, masked: Any, live: Any) -> Any:
    """Give a recorded value's redacted parts their live values, where ``masked``, the redacted live value, is equal."""
    if not has_marker(recorded):
        return recorded
    if recorded == masked:
        return live
    sides = (recorded, masked, live)
    if all(isinstance(side, dict) for side in sides):
        return {key: fill_redacted(value, masked.get(key), live.get(key)) for key, value in recorded.items()}
    if all(isinstance(side, str) for side in sides):
        return "\n".join(fill_redacted(*(side.split("\n") for side in sides)))
    if not all(isinstance(side, list) for side in sides) or len(masked) != len(live):
        return recorded
    if indexed := _index_items(sides):
        return list(fill_redacted(*indexed).values())
    # Markers look alike, so each needs a counterpart in the same order and under the same heading or flag.
    if list(_iter_markers(recorded)) != list(_iter_markers(masked)):
        return recorded
    values = (value for item, value in zip(masked, live, strict=True) if has_marker(item))
    return [next(values) if has_marker(item) else item for item in recorded]


def _iter_markers(items: list[Any]) -> Iterator[tuple[str, object]]:
    """Yield each redacted line or list item with the last heading before it."""
    heading = ""
    for item in items:
        if has_marker(item):
            yield heading, item
        elif _HEADING.search(text := str(item).strip()):
            heading = text


@dataclass(slots=True)
class Merge:
    """One merge and the fields that it could not restore. Their paths name list items instead of numbering them."""

    paths: Sequence[str]
    keep: Sequence[str]
    conflicts: list[str] = field(default_factory=list)
    redacted: list[str] = field(default_factory=list)
    excluded: list[str] = field(default_factory=list)
    reverted: list[str] = field(default_factory=list)
    """The fields that still had the change, including redacted ones but not release stamps."""

    def revert(self, path: str, before: Any, after: Any, live: Any) -> Any:
        """Return ``live`` without the change from ``before`` to ``after``."""
        if same(path, before, after) or same(path, before, live) or is_within(path, *self.keep):
            return live
        if not any(is_within(path, root) or is_within(root, path) for root in self.paths):
            self.excluded += [] if is_within(path, "/metadata") else [path]
            return live
        sides = (before, after, live)
        if _are_mergeable_maps(path, sides):
            return self._revert_entries(path, *(side or {} for side in sides)) or (None if before is None else {})
        if indexed := _index_items(sides):
            return list(self._revert_entries(path, *indexed).values()) or None
        result = before if same(path, after, live) else _revert_sequence(before, after, live)
        is_conflict = result is None and not same(path, after, live)
        if not any(stamp in path for stamp in _RELEASE_STAMPS):
            (self.conflicts if is_conflict else self.reverted).append(path)
        if is_conflict:
            return live
        if has_marker(result):
            self.redacted.append(path)
            return live
        return result

    def _revert_entries(
        self, path: str, before: dict[str, Any], after: dict[str, Any], live: dict[str, Any]
    ) -> dict[str, Any]:
        """Revert each entry. The order matters for list items: a variable can refer to earlier ones."""
        was_reordered_since = [key for key in live if key in after] != [key for key in after if key in live]
        order, others = map(list, (live, before) if was_reordered_since else (before, live))
        for index, key in enumerate(others):
            if key not in order:
                order.insert(order.index(others[index - 1]) + 1 if index else 0, key)
        values = {k: self.revert(path + pointer(k), before.get(k), after.get(k), live.get(k)) for k in order}
        return {key: value for key, value in values.items() if value is not None}


def _are_mergeable_maps(path: str, sides: Sequence[Any]) -> bool:
    """Return True if the entries can be reverted one by one. Half of a variable or selector means something else."""
    if parent(path).endswith("/env") or path == "/spec/selector":
        return False
    return all(isinstance(side, dict) or (side is None and path.endswith(_COLLECTIONS)) for side in sides)


def _index_items(sides: Sequence[Any]) -> list[dict[str, Any]] | None:
    """Return each list as a map, if one field identifies the items of all of them."""
    lists: list[Any] = [[] if side is None else side for side in sides]
    if not all(isinstance(items, list) and all(isinstance(item, dict) for item in items) for items in lists):
        return None
    for key in _ITEM_KEYS:
        indexed = [{str(item[key]): item for item in items if key in item} for items in lists]
        if list(map(len, indexed)) == list(map(len, lists)):
            # If an item that the change added is gone, it may have been edited under another key.
            was_rekeyed = key != "name" and indexed[1].keys() - indexed[0].keys() - indexed[2].keys()
            return None if was_rekeyed else indexed
    return None


def _revert_sequence(before: Any, after: Any, live: Any) -> Any:
    """Revert lines of a text or items of a list. Return None if a later edit overlaps or touches them."""
    sides = (before, after, live)
    if all(isinstance(side, str) for side in sides):
        lines = _revert_sequence(*(side.split("\n") for side in sides))
        return None if lines is None else "\n".join(lines)
    if not all(isinstance(side, list) for side in sides):
        return None
    reverts, later = _list_hunks(after, before), _list_hunks(after, live)
    reverts = [hunk for hunk in reverts if hunk not in later]
    if any(start <= last and first <= end for start, end, _ in reverts for first, last, _ in later):
        return None
    result = list(after)
    for start, end, items in sorted([*reverts, *later], key=lambda hunk: -hunk[0]):
        result[start:end] = items
    return result


def _list_hunks(base: list[Any], other: list[Any]) -> list[tuple[int, int, list[Any]]]:
    left, right = ([json.dumps(item, sort_keys=True) for item in side] for side in (base, other))
    opcodes = SequenceMatcher(None, left, right).get_opcodes()
    return [(start, end, other[first:last]) for tag, start, end, first, last in opcodes if tag != "equal"]
