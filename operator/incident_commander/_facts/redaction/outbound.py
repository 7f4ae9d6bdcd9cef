"""The redaction step for all output: statements, status, Events, messages, reports, audit events, prompts and logs."""

import dataclasses
import enum
from collections.abc import Callable
from functools import lru_cache
from typing import Any, cast

from pydantic import BaseModel

from incident_commander._facts.redaction.names import holds_secret
from incident_commander._facts.redaction.redactor import Redactor, redact_document
from incident_commander.api.names import GROUP

_REDACTOR = Redactor(keep_emails=True)
"""Approvers and claimants are often identified by e-mail address."""
_SIGNED = frozenset(
    {"plan", "plans", "consensus", "operations", "preImage", "pre_image", "undoOperations", "undo_operations"}
)
"""Structures that a digest or signature covers. They are redacted before signing and must not change afterwards."""
_USER_KEYED = frozenset({"labels", "annotations"})
_FIELD_LENGTHS = (256, 1024, 2048, 4096, 8192)
"""Length limits of the API's text fields. A marker can be longer than the secret, and must not break the limit."""
_MIN_SECRET_TEXT_LENGTH = 6
_MAX_CACHED_LENGTH = 1024


def redact[T](value: T) -> T:
    """Return text, JSON, a model or a dataclass without recognisable credentials. Idempotent."""
    return map_text(value, _redact_text)


def map_text[T](value: T, rewrite: Callable[[str], str]) -> T:
    """Rewrite every string outside signed structures, and hide labels and annotations that are named like secrets."""
    return cast(T, _map("", value, rewrite))


def _map(key: object, value: Any, rewrite: Callable[[str], str]) -> Any:
    """Apply ``rewrite`` recursively to the strings in the value of field ``key``, except in signed content."""
    if isinstance(value, enum.Enum) or (isinstance(value, str) and _is_envelope(key, value)):
        return value
    if isinstance(value, str):
        return rewrite(value)[: next((limit for limit in _FIELD_LENGTHS if len(value) <= limit), None)]
    if key in _SIGNED:
        return value
    if isinstance(value, dict):
        return {
            name: _map(name, hide_by_name(str(name), child) if key in _USER_KEYED else child, rewrite)
            for name, child in value.items()
        }
    if isinstance(value, list | tuple):
        return getattr(value, "_make", type(value))(_map("", item, rewrite) for item in value)
    if isinstance(value, BaseModel):
        return value.model_copy(update=_changed_fields(dict(value), rewrite))
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        members = {field.name: getattr(value, field.name) for field in dataclasses.fields(value) if field.init}
        return dataclasses.replace(value, **_changed_fields(members, rewrite))
    return value


def _is_envelope(key: object, text: str) -> bool:
    """Return True if the value is one of the operator's signed envelopes, which must not be altered."""
    return GROUP in str(key) and '"payloadType"' in text


def hide_by_name[T](name: str, value: T) -> T | str:
    """Hide a label or annotation that is named like a secret, except ``secret``, which holds a Secret's name."""
    exempt = name == "secret" or GROUP in name
    return (
        _REDACTOR.hide(value, "named") if isinstance(value, str) and not exempt and holds_secret(name, value) else value
    )


def _changed_fields(members: dict[str, Any], rewrite: Callable[[str], str]) -> dict[str, Any]:
    """Apply ``rewrite`` to the strings in each field, and return only the fields that changed."""
    return {name: new for name, old in members.items() if (new := _map(name, old, rewrite)) is not old and new != old}


def _redact_text(text: str) -> str:
    if len(text) < _MIN_SECRET_TEXT_LENGTH:
        return text
    return _scan_cached(text) if len(text) <= _MAX_CACHED_LENGTH else _scan(text)


def _scan(text: str) -> str:
    """Redact credentials from a multi-line text, without caching."""
    return redact_document(text, _REDACTOR)


_scan_cached = lru_cache(1024)(_scan)
