"""Canonical JSON: equal values have equal bytes, so that a digest or a signature binds a value.

A subset of RFC 8785 (JCS): no floats at all, keys sorted by UTF-16 code units, no white space, UTF-8.
"""

import hashlib
import json
from typing import Any

_MAX_SAFE_INTEGER = 2**53 - 1


def canonical_json(value: Any) -> bytes:
    """Return the canonical encoding of a JSON value.

    Raises ``ValueError`` for floats, integers outside ±(2^53-1), non-string keys, lone surrogates and non-JSON types.
    """
    return json.dumps(_canonicalize(value, "$"), ensure_ascii=False, separators=(",", ":"), allow_nan=False).encode(
        "utf-8"
    )


def canonical_text(value: Any) -> str:
    """Return the canonical encoding of a JSON value as a string."""
    return canonical_json(value).decode("utf-8")


def compute_digest(value: Any) -> str:
    """Return ``sha256:<hex>`` for the canonical encoding of a JSON value."""
    return "sha256:" + hashlib.sha256(canonical_json(value)).hexdigest()


def _canonicalize(value: Any, path: str) -> Any:
    if value is None or isinstance(value, (bool, str)):
        return value
    if isinstance(value, int):
        if not -_MAX_SAFE_INTEGER <= value <= _MAX_SAFE_INTEGER:
            raise ValueError(f"{path}: integer {value} is outside of the safe range of JSON")
        return value
    if isinstance(value, (list, tuple)):
        return [_canonicalize(item, f"{path}[{n}]") for n, item in enumerate(value)]
    if isinstance(value, dict):
        for key in value:
            if not isinstance(key, str):
                raise ValueError(f"{path}: key {key!r} is not a string")
        return {key: _canonicalize(value[key], f"{path}.{key}") for key in sorted(value, key=_encode_utf16)}
    raise ValueError(f"{path}: {type(value).__name__} has no canonical form")


def _encode_utf16(key: str) -> bytes:
    return key.encode("utf-16-be", "surrogatepass")
