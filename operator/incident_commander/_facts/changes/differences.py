"""Diff two versions of an object by field. List items are matched by name and multi-line text by line."""

import re
from collections.abc import Iterable, Iterator
from difflib import SequenceMatcher
from typing import Any, NamedTuple

from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import CHECKSUM_ANNOTATION, RESTART_ANNOTATIONS
from incident_commander._facts.redaction.lines import MAX_LINE
from incident_commander._facts.redaction.settings import mask_field, split_path
from incident_commander._facts.snapshot import citing
from incident_commander._facts.text.excerpts import describe_edit, shorten_value
from incident_commander.api.names import ANNOTATION_RESTARTED_AT

MAX_TEXT = 80
_NOT_SHOWN = "a part that is not shown changed"
_MAX_DIFF = 6
_MAX_DEPTH = 12
_POD_SPEC_PREFIX = re.compile(r"^spec\.(?:jobTemplate\.spec\.)?template\.spec\.")
"""The pod template prefix, omitted from displayed paths."""
_MAPS = frozenset({"annotations", "labels", "data"})
"""Maps treated as empty when absent, so that adding the first entry is reported by key."""


class Difference(NamedTuple):
    """A changed field. ``before`` or ``after`` is None if the field is absent in that version."""

    path: str
    key: str
    before: Any
    after: Any

    @property
    def reverts_restart(self) -> bool:
        """Whether a restart annotation was removed or set to an older time, as by a rollback."""
        is_restart_annotation = self.key in RESTART_ANNOTATIONS and self.path.endswith(f"annotations.{self.key}")
        return is_restart_annotation and str(self.after or "") <= str(self.before or "")

    def __str__(self) -> str:
        """Describe the difference with secrets redacted. Empty if a rollback only reverted a restart annotation."""
        if self.path.endswith(f"annotations.{self.key}"):
            if self.key in RESTART_ANNOTATIONS:
                by = "this operator" if self.key == ANNOTATION_RESTARTED_AT else "hand (kubectl rollout restart)"
                return "" if self.reverts_restart else f"restarted by {by}"
            if CHECKSUM_ANNOTATION.search(self.key):
                # After "checksum/secret:", the next word would be redacted as a value.
                return citing.redact_and_truncate(f"ConfigMap or Secret content changed ({self.key})", 2 * MAX_TEXT)
            return self._format_values(f"annotation {self.key}")
        return self._format_values(_POD_SPEC_PREFIX.sub("", self.path))

    def format_excerpt(self) -> str:
        """Describe the difference, shortening long values to the part that differs."""
        return str(self).replace(_NOT_SHOWN, f"{_NOT_SHOWN}; see -o json")

    def mask_values(self) -> Difference:
        """Return the difference without configuration values that are not clearly harmless."""
        path = split_path(self.path)
        return self._replace(before=mask_field(path, self.before), after=mask_field(path, self.after))

    def _format_values(self, label: str) -> str:
        old, new = (citing.format_setting(self.path, value, MAX_LINE) for value in (self.before, self.after))
        if self.before is None:
            text = f"{shorten_value(new, MAX_TEXT)} (new)"
        elif self.after is None:
            text = f"removed, it was {shorten_value(old, MAX_TEXT)}"
        elif old == new and len(old) > MAX_TEXT:
            text = _NOT_SHOWN
        elif old == new and "[REDACTED:" in old:
            text = f"{old} (changed)"
        else:
            text = describe_edit(old, new, MAX_TEXT)
        return citing.redact_and_truncate(f"{label}: {text}", 4 * MAX_TEXT)


def describe_differences(old: Any, new: Any) -> list[str]:
    """Describe up to six differences between two pod templates as ``path: old → new``, with secrets redacted."""
    was, now = ({"annotations": fields.strings(template, "metadata", "annotations")} for template in (old, new))
    spec = diff_values(fields.mapping(old, "spec"), fields.mapping(new, "spec"))
    return summarise_differences([*spec, *diff_values(was, now)])


def summarise_differences(changes: Iterable[Difference]) -> list[str]:
    """Format the first six differences, followed by the number omitted."""
    texts = [text for difference in changes for part in _split_variables(difference) if (text := str(part))]
    return texts if len(texts) <= _MAX_DIFF else [*texts[:_MAX_DIFF], f"and {len(texts) - _MAX_DIFF} more"]


def _split_variables(difference: Difference) -> Iterable[Difference]:
    """Split a container's first or last variables by name, because the masked list would show only their values."""
    path, key, before, after = difference
    is_list = key == "env" and None in (before, after) and isinstance(before or after, list)
    return diff_values(before or [], after or [], path, key) if is_list else [difference]


def diff_values(old: Any, new: Any, path: str = "", key: str = "", depth: int = 0) -> Iterator[Difference]:
    """Yield the smallest differences between two values, ordered by path."""
    if old == new:
        return
    if key in _MAPS:
        old, new = old or {}, new or {}
    if isinstance(old, dict) and isinstance(new, dict) and depth < _MAX_DEPTH:
        for part in sorted(old.keys() | new.keys(), key=str):
            child_path = f"{path}.{part}" if path else str(part)
            yield from diff_values(old.get(part), new.get(part), child_path, str(part), depth + 1)
    elif (
        isinstance(old, list)
        and isinstance(new, list)
        and depth < _MAX_DEPTH
        and (_has_unique_names(old) or _has_unique_names(new))
    ):
        before, after = {_item_name(o): o for o in old}, {_item_name(o): o for o in new}
        for name in sorted(before.keys() | after.keys()):
            yield from diff_values(before.get(name), after.get(name), f"{path}[{name}]", name, depth + 1)
    elif _is_route_list(old) and _is_route_list(new) and len(old) == len(new) and depth < _MAX_DEPTH:
        for index, (was, now) in enumerate(zip(old, new, strict=True)):
            yield from diff_values(was, now, f"{path}[{index}]", key, depth + 1)
    elif isinstance(old, str) and isinstance(new, str) and "\n" in old.strip() and "\n" in new.strip():
        yield from _diff_lines(old.split("\n"), new.split("\n"), path, key)
    else:
        yield Difference(path, key, old, new)


def _diff_lines(old: list[str], new: list[str], path: str, key: str) -> Iterator[Difference]:
    for opcode, start, end, begin, stop in SequenceMatcher(None, old, new, autojunk=False).get_opcodes():
        if opcode != "equal":
            removed, added = "\n".join(old[start:end]).strip(), "\n".join(new[begin:stop]).strip()
            if removed != added:
                yield Difference(f"{path} line {begin + 1}", key, removed or None, added or None)


def _is_route_list(value: Any) -> bool:
    """Return True for the rules or paths of an Ingress or HTTPRoute, which have no names and are too long to print."""
    return isinstance(value, list) and bool(fields.mapping(value, 0).keys() & {"http", "backend", "backendRefs"})


def _has_unique_names(items: list[Any]) -> bool:
    names = [_item_name(item) for item in items]
    return bool(names) and all(names) and len(set(names)) == len(names)


def _item_name(item: Any) -> str:
    return fields.text(item, "name") or fields.text(item, "mountPath")
