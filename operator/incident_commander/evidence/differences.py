"""What differs between two states of an object, field by field: lists by name, long texts by line."""

from __future__ import annotations

import re
from collections.abc import Iterator
from difflib import SequenceMatcher
from typing import Any, NamedTuple

from incident_commander.api.names import ANNOTATION_RESTARTED_AT
from incident_commander.evidence import citing, fields
from incident_commander.evidence.redaction.settings import mask_field, split_path
from incident_commander.evidence.revisions import OF_CONTENT, RESTARTED

MAX_TEXT = 80
_DEEPEST = 12
_OF_PODS = re.compile(r"^spec\.(?:jobTemplate\.spec\.)?template\.spec\.")
"""People know a workload's pods by their containers."""
_MAPS = frozenset({"annotations", "labels", "data"})
"""Whose first entry is told as an entry."""


class Difference(NamedTuple):
    """One field, by its path and its own name. None: it is not there."""

    path: str
    key: str
    before: Any
    after: Any

    def __str__(self) -> str:
        """In words, without secrets. Empty where it means nothing: an older template that came back is no restart."""
        if self.path.endswith(f"annotations.{self.key}"):
            if self.key in RESTARTED:
                # The later time is the restart; without it, or with an earlier one, an older template came back.
                by = "this operator" if self.key == ANNOTATION_RESTARTED_AT else "hand (kubectl rollout restart)"
                return f"restarted by {by}" if str(self.after or "") > str(self.before or "") else ""
            if OF_CONTENT.search(self.key):
                return citing.spoken(f"{self.key}: other content of a ConfigMap or Secret", 2 * MAX_TEXT)
            return self._values(f"annotation {self.key}")
        return self._values(_OF_PODS.sub("", self.path))

    def mask_values(self) -> Difference:
        """Return the difference without configuration values that are not clearly harmless."""
        path = split_path(self.path)
        return self._replace(before=mask_field(path, self.before), after=mask_field(path, self.after))

    def _values(self, shown: str) -> str:
        was, now = (citing.setting(self.path, value)[:MAX_TEXT] for value in (self.before, self.after))
        if self.before is None or self.after is None:
            said = f"{shown}: {now} (new)" if self.before is None else f"{shown}: removed, it was {was}"
            return citing.spoken(said, 4 * MAX_TEXT)
        return citing.spoken(f"{shown}: {was} → {now}", 4 * MAX_TEXT)


def differing(old: Any, new: Any, path: str = "", key: str = "", depth: int = 0) -> Iterator[Difference]:
    """Smallest differing parts, in the order of their paths."""
    if old == new:
        return
    if key in _MAPS:
        old, new = old or {}, new or {}
    if isinstance(old, dict) and isinstance(new, dict) and depth < _DEEPEST:
        for part in sorted(old.keys() | new.keys(), key=str):
            below = f"{path}.{part}" if path else str(part)
            yield from differing(old.get(part), new.get(part), below, str(part), depth + 1)
    elif isinstance(old, list) and isinstance(new, list) and depth < _DEEPEST and (_named(old) or _named(new)):
        before, after = {_name(o): o for o in old}, {_name(o): o for o in new}
        for name in sorted(before.keys() | after.keys()):
            yield from differing(before.get(name), after.get(name), f"{path}[{name}]", name, depth + 1)
    elif isinstance(old, str) and isinstance(new, str) and "\n" in old.strip() and "\n" in new.strip():
        yield from _lines(old.split("\n"), new.split("\n"), path, key)
    else:
        yield Difference(path, key, old, new)


def _lines(old: list[str], new: list[str], path: str, key: str) -> Iterator[Difference]:
    for what, start, end, begin, stop in SequenceMatcher(None, old, new, autojunk=False).get_opcodes():
        if what != "equal":
            was, now = "\n".join(old[start:end]).strip(), "\n".join(new[begin:stop]).strip()
            if was != now:
                yield Difference(f"{path} line {begin + 1}", key, was or None, now or None)


def _named(items: list[Any]) -> bool:
    names = [_name(item) for item in items]
    return bool(names) and all(names) and len(set(names)) == len(names)


def _name(item: Any) -> str:
    return fields.text(item, "name") or fields.text(item, "mountPath")
