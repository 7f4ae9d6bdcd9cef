"""Shortening of JSON results to fit a language model's context. Pure."""

import json
from typing import Any

_MIN_TEXT_LENGTH = 512
_CHARACTERS_PER_ITEM = 128


def truncate_json(document: dict[str, Any], max_bytes: int) -> dict[str, Any]:
    """Shorten the longest lists and strings until the document fits, and mark it ``truncated``.

    Lists keep their first items. If that is not enough, only the marker is returned.
    """
    result, max_items = document, max_bytes // _CHARACTERS_PER_ITEM
    while len(json.dumps(result)) > max_bytes:
        if not max_items:
            return {"truncated": True}
        result = _truncate_value(document, max_items) | {"truncated": True}
        max_items = max_items * 3 // 4
    return result


def _truncate_value(value: Any, max_items: int) -> Any:
    if isinstance(value, dict):
        return {key: _truncate_value(child, max_items) for key, child in value.items()}
    if isinstance(value, list):
        return [_truncate_value(child, max_items) for child in value[:max_items]]
    max_length = max(_MIN_TEXT_LENGTH, max_items * _CHARACTERS_PER_ITEM)
    return f"{value[:max_length]}…" if isinstance(value, str) and len(value) > max_length else value
