"""Find the redacted fields of a recorded object, and the ones whose hidden text changed."""

import re
from collections.abc import Iterator

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.redaction.objects import redact_object
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander.api.kinds import Kind

_MARKER = re.compile(r"\[REDACTED:[^\]]*\]")


def redact_content(kind: Kind, obj: Object) -> Object:
    """Return a live object as the change journal would store it."""
    return redact_object(kind, get_content(kind, obj), Redactor())


def has_marker(value: object) -> bool:
    """Return True if any part of a JSON value was redacted."""
    return bool(list_redacted_fields(value))


def list_redacted_fields(content: object) -> list[str]:
    """Return the JSON pointers of the strings that contain a redaction marker."""
    return [pointer for pointer, _, text in _iter_strings(content) if _MARKER.search(text)]


def list_changed_redactions(kind: Kind, before: Object, after: Object) -> tuple[str, ...]:
    """Given two unredacted manifests, return the JSON pointers into ``after`` whose hidden text differs."""
    redactor = Redactor(b"compare")  # The tags never leave this function, so the key need not be secret.
    old, new = (_index_hidden_text(obj, redact_object(kind, obj, redactor)) for obj in (before, after))
    return tuple(
        sorted(pointer for pointer, path, _ in _iter_strings(after) if path in new and new[path] != old.get(path))
    )


def _index_hidden_text(original: Object, tagged: Object) -> dict[tuple[str, ...], list[str]]:
    """Return each redacted field's tagged markers, or its whole text if redaction dropped lines without a tag."""
    texts = {path: text for _, path, text in _iter_strings(original)}
    return {
        path: markers if text.count("\n") == texts[path].count("\n") else [texts[path]]
        for _, path, text in _iter_strings(tagged)
        if path in texts and (markers := _MARKER.findall(text))
    }


def _iter_strings(
    value: object, pointer: str = "", path: tuple[str, ...] = ()
) -> Iterator[tuple[str, tuple[str, ...], str]]:
    """Yield each string with its JSON pointer and a path that identifies list items by name, if they have one."""
    if isinstance(value, str):
        yield pointer, path, value
    elif isinstance(value, dict):
        for key, child in value.items():
            yield from _iter_strings(child, f"{pointer}/{key.replace('~', '~0').replace('/', '~1')}", (*path, key))
    elif isinstance(value, list):
        names = [fields.text(item, "name") for item in value]
        is_named = all(names) and len(set(names)) == len(names)
        for index, child in enumerate(value):
            yield from _iter_strings(child, f"{pointer}/{index}", (*path, names[index] if is_named else str(index)))
