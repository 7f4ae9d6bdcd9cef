"""Reduce two long values to the part that differs. Redact them first, because a cut can hide a credential's name."""

import json
import re
from collections.abc import Sequence
from difflib import SequenceMatcher
from itertools import zip_longest

_MARKER = re.compile(r"\[REDACTED:[^\]\s]*\]")
_SEPARATOR = re.compile(r"[\s,;&]")


def cut_around_difference(old: str, new: str, limit: int) -> tuple[str, str]:
    """Return at most ``limit`` characters of each text, starting shortly before they differ. ``…`` marks a cut."""
    if max(len(old), len(new)) <= limit:
        return old, new
    first = next((index for index, (was, now) in enumerate(zip_longest(old, new)) if was != now), 0)
    start = 0 if first < limit // 2 else first - limit // 3
    if start and (separator := _SEPARATOR.search(old, start, first)):
        start = separator.end()
    start = next((marker.end() for marker in _MARKER.finditer(old, 0, first) if start in range(*marker.span())), start)
    return _cut(old, start, first, limit), _cut(new, start, first, limit)


def shorten(text: str, limit: int) -> str:
    """Return at most ``limit`` characters, ending between words if possible. ``…`` marks a cut."""
    return _cut(text, 0, 0, limit)


def shorten_value(text: str, limit: int) -> str:
    """Shorten a value. A JSON object or list keeps the whole entries that fit, and counts the others."""
    try:
        value = json.loads(text) if len(text) > limit else None
    except ValueError:
        value = None
    if isinstance(value, list) and len(value) == 1 and isinstance(value[0], dict):
        value = value[0]
    if not isinstance(value, dict | list):
        return shorten(text, limit)
    if isinstance(value, dict):
        entries = [f"{key}: {item if isinstance(item, str) else json.dumps(item)}" for key, item in value.items()]
    else:
        entries = _join_flags(value)
    shown: list[str] = []
    for entry in sorted(entries, key=len) if isinstance(value, dict) else entries:
        if len(", ".join((*shown, entry))) > limit:
            break
        shown.append(entry)
    if not shown:
        return shorten(text, limit)
    return ", ".join(shown) + (f" and {len(entries) - len(shown)} more" if len(shown) < len(entries) else "")


def _cut(text: str, start: int, first: int, limit: int) -> str:
    end = start + limit
    if end < len(text):
        separators = _SEPARATOR.finditer(text, (first + end) // 2, end)
        end = max((separator.start() for separator in separators), default=end)
    return f"{'…' if start else ''}{text[start:end]}{'…' if text[end:] else ''}"


def diff_items(old: str, new: str) -> tuple[list[str], list[str]] | None:
    """Return the removed and the added items of two JSON lists. An item that moved is in both.

    Return None for other values, for lists of numbers, and if no item differs.
    """
    try:
        sides = [json.loads(old), json.loads(new)]
    except ValueError:
        return None
    if not all(isinstance(side, list) and all(isinstance(item, str | dict) for item in side) for side in sides):
        return None
    before, after = map(_join_flags, sides)
    edits = [op for op in SequenceMatcher(None, before, after, autojunk=False).get_opcodes() if op[0] != "equal"]
    removed = [item for _, start, end, _, _ in edits for item in before[start:end]]
    added = [item for _, _, _, start, end in edits for item in after[start:end]]
    return (removed, added) if edits else None


def _join_flags(items: Sequence[object]) -> list[str]:
    """Return each item as one line. A flag and its value are one item, since the value alone means nothing."""
    texts: list[str] = []
    for item in items:
        is_plain = isinstance(item, str) and item.isprintable() and item.strip()
        text = str(item) if is_plain else json.dumps(item, ensure_ascii=False, sort_keys=True)
        if texts and re.fullmatch(r"-[^\s=]+", texts[-1]) and not text.startswith("-"):
            texts[-1] += f" {text}"
        else:
            texts.append(text)
    return texts


def describe_edit(old: str, new: str, limit: int) -> str:
    """Describe an edit as ``old → new``, or by the items that a long list gains and loses."""
    items = diff_items(old, new) if max(len(old), len(new)) > limit else None
    if items is None:
        return " → ".join(cut_around_difference(old, new, limit))
    removed, added = map(", ".join, items)
    if not (removed and added):
        return f"gains {shorten(added, limit)}" if added else f"loses {shorten(removed, limit)}"
    if removed == added:
        return f"moves {shorten(added, limit)}"
    return " → ".join(cut_around_difference(removed, added, limit))
