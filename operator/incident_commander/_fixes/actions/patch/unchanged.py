"""Placeholders for the parts of a manifest that equal the live object, so that a FixProposal does not store them.

A placeholder has no digest and no path: it cannot test a guess, and stands only for the live value in its own position.
``{"$unchanged": true}`` is that whole value. For a list or a file, ``{"$unchanged": [HEAD, TAIL, SIZE], "new": ...}``
is its first HEAD and last TAIL items or lines around the new ones, if the JSON of the replaced ones still has SIZE
characters. These may contain no credential, or the outcome would confirm a guess of its text or length.
"""

import json
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.markers import has_marker
from incident_commander._facts.redaction.objects import redact_value
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._fixes.actions.patch.document import refuse_credential
from incident_commander._fixes.actions.patch.merge import refuse_patch
from incident_commander._fixes.actions.patch.text import list_redactions
from incident_commander._fixes.actions.withheld import count_shared_items
from incident_commander.errors import Refusal

_KEY = "$unchanged"
_IDENTITY = ("apiVersion", "kind", "name", "namespace", "uid", "resourceVersion")


def omit_unchanged(document: Object, live: Object) -> Object:
    """Return a manifest or merge patch with placeholders. Numbers, booleans and the object's identity stay."""
    result = _omit_entries(document, live)
    if metadata := fields.mapping(document, "metadata"):
        result["metadata"] = _omit_entries(metadata, fields.mapping(live, "metadata"))
    return result


def fill_unchanged(value: Any, live: Any, name: str = "") -> Any:
    """Replace the placeholders with the live values. ``name`` is the value's key or variable. Raises ``Refusal``."""
    if isinstance(value, list):
        items = _index_by_name(live)
        return [fill_unchanged(item, items.get(fields.text(item, "name"))) for item in value]
    if not isinstance(value, dict):
        return value
    if _KEY not in value:
        live = fields.mapping(live)
        return {key: fill_unchanged(child, live.get(key), _get_name(live, key)) for key, child in value.items()}
    if live is None:
        raise _refuse_stale()
    return live if value[_KEY] is True else _splice(value, live, name)


def _omit_entries(wanted: Object, live: Object) -> Object:
    return {key: child if key in _IDENTITY else _omit(child, live.get(key)) for key, child in wanted.items()}


def _omit(wanted: Any, live: Any, name: str = "") -> Any:
    if not wanted or not any(isinstance(wanted, type_) and isinstance(live, type_) for type_ in (str, list, dict)):
        return wanted
    if wanted == live:
        return {_KEY: True}
    if isinstance(wanted, dict):
        return {key: _omit(child, live.get(key), _get_name(live, key)) for key, child in wanted.items()}
    if (items := _index_by_name(live)) and _index_by_name(wanted):
        return [_omit(item, items.get(item["name"])) | {"name": item["name"]} for item in wanted]
    new = _split(wanted)
    head, tail = count_shared_items(new, _split(live))
    if not any([*new[:head], *new[len(new) - tail :]]) or (size := _measure_replaced(live, name, head, tail)) is None:
        return wanted
    return {_KEY: [head, tail, size], "new": _join(new[head : len(new) - tail], wanted)}


def _splice(placeholder: Object, live: Any, name: str) -> Any:
    match placeholder[_KEY], placeholder.get("new"), live:
        case ([int(head), int(tail), int(size)], str() | None as new, str()):
            lines = live.split("\n")
            result: Any = "\n".join([*lines[:head], *([] if new is None else [new]), *lines[len(lines) - tail :]])
        case ([int(head), int(tail), int(size)], list(new), list()):
            result = [*live[:head], *new, *live[len(live) - tail :]]
        case _:
            raise refuse_patch(f"a {_KEY} placeholder is malformed")
    if (replaced := _measure_replaced(live, name, head, tail)) is None:
        raise refuse_credential(name)
    if result != live and size != replaced:
        raise _refuse_stale()
    return result


def _measure_replaced(live: Any, name: str, head: int, tail: int) -> int | None:
    """Return the size of the lines or items between a value's ends, or None if they contain a credential."""
    parts = _split(live)
    hidden = list_redactions(name, live) if isinstance(live, str) else map(has_marker, redact_value(live, Redactor()))
    replaced = slice(head, len(parts) - tail)
    return None if any(list(hidden)[replaced]) else len(json.dumps(parts[replaced]))


def _get_name(parent: Object, key: str) -> str:
    return fields.text(parent, "name") if key == "value" else key


def _split(value: Any) -> list[Any]:
    return value.split("\n") if isinstance(value, str) else list(value)


def _join(items: list[Any], original: Any) -> Any:
    """Keep new lines as one text, which the credential checks need. None means no line."""
    if isinstance(original, str):
        return "\n".join(items) if items else None
    return items


def _index_by_name(items: Any) -> dict[str, Any]:
    """Return a list's items by name, or nothing unless each has a unique one."""
    named = {fields.text(item, "name"): item for item in items} if isinstance(items, list) else {}
    return named if named and "" not in named and len(named) == len(items) else {}


def _refuse_stale() -> Refusal:
    return Refusal("StaleManifest", "the object has changed since the manifest was compared with it; propose it again")
