"""Remove secret values from workloads before the simulation, so that no trace or report can contain them."""

import base64
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.settings import HIDDEN_VALUE, mask_field
from incident_commander.api.kinds import SECRET

PLACEHOLDER = base64.b64encode(b"simulated").decode()
MIN_SECRET_LENGTH = 6
"""Shorter values, such as ports and booleans, also occur by chance."""
_FREE_TEXT_FIELDS = frozenset({"value", "args", "command", "data", "annotations", "path"})


def mask_secrets(objects: Sequence[Object]) -> list[Object]:
    """Replace Secret data, copies of it in other objects, and configuration that is not clearly harmless."""
    values = {value.strip() for obj in objects if obj["kind"] == SECRET.kind for value in _list_values(obj)}
    # A Secret often holds a Service's name, which reports show anyway.
    values -= {fields.name(obj) for obj in objects}
    secrets = sorted((value for value in values if len(value) >= MIN_SECRET_LENGTH), key=lambda v: (-len(v), v))
    return [_mask_object(obj, secrets) for obj in objects]


def _list_values(secret: Object) -> list[str]:
    """Return a Secret's values, with ``data`` both base64-encoded and decoded, since either may be copied."""
    values = list(fields.strings(secret, "stringData").values())
    for encoded in fields.strings(secret, "data").values():
        values.append(encoded)
        with suppress(ValueError):
            values.append(base64.b64decode(encoded).decode())
    return values


def _mask_object(obj: Object, secrets: Sequence[str]) -> Object:
    """Return a Secret with placeholder values, or any other object with its sensitive values hidden.

    A Secret also loses its annotations, because last-applied-configuration repeats its data.
    """
    if obj["kind"] != SECRET.kind:
        return dict(_replace_copies(mask_field((), obj), secrets, is_free_text=False))
    metadata = {key: value for key, value in obj["metadata"].items() if key != "annotations"}
    keys = [*fields.mapping(obj, "data"), *fields.mapping(obj, "stringData")]
    return SECRET.body(metadata=metadata, type=obj.get("type", "Opaque"), data=dict.fromkeys(keys, PLACEHOLDER))


def _replace_copies(value: Any, secrets: Sequence[str], *, is_free_text: bool) -> Any:
    """Hide secret values in free-text fields such as ``args``. Names and selectors stay intact."""
    if isinstance(value, dict):
        return {
            key: _replace_copies(item, secrets, is_free_text=is_free_text or key in _FREE_TEXT_FIELDS)
            for key, item in value.items()
        }
    if isinstance(value, list):
        return [_replace_copies(item, secrets, is_free_text=is_free_text) for item in value]
    if isinstance(value, str) and is_free_text:
        for secret in secrets:
            value = value.replace(secret, HIDDEN_VALUE)
    return value
