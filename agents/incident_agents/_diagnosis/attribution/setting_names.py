"""Recognise an error that names a setting which a change edited."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.attribution.effects import list_differences
from incident_commander._facts.changes.differences import Difference
from incident_commander._facts.changes.workload_changes import Change

_VARIABLE = re.compile(r"(?:\.env\[|^data\.)([\w.-]+)(?:\](?:\.value)?)?$")
_ASSIGNED = re.compile(r"^[\s\"'-]*([A-Za-z][\w.-]+)[\"']?\s*(?:[=:\s]|$)", re.MULTILINE)
_WORDS = re.compile(r"[A-Z]?[a-z0-9]+|[A-Z0-9]+(?![a-z])")
_MIN_WORDS, _MAX_NAMES = 2, 50


def find_named_setting(change: Change, text: str) -> str:
    """Return an edited setting that the text names in any spelling, or an empty string.

    A name of one word, such as ``port``, appears in too many errors.
    """
    names = (name for edit in change.edits for difference in list_differences(edit) for name in _iter_names(difference))
    for name in list(dict.fromkeys(names))[:_MAX_NAMES] if text else ():
        words = _WORDS.findall(name)
        pattern = rf"(?<![a-z0-9]){'[_. -]?'.join(words)}(?![a-z0-9_])"
        if len(words) >= _MIN_WORDS and re.search(pattern, text, re.IGNORECASE):
            return name
    return ""


def _iter_names(difference: Difference) -> Iterator[str]:
    """Yield the name of a variable or ConfigMap key, or the names on a file's changed lines or in changed arguments."""
    before, after = difference.before, difference.after
    if variable := _VARIABLE.search(difference.path):
        yield variable[1]
    elif " line " in difference.path and "metadata." not in difference.path:
        yield from _ASSIGNED.findall("\n".join(side for side in (before, after) if isinstance(side, str)))
    elif difference.key in ("args", "command"):
        changed = {*map(str, before or ())} ^ {*map(str, after or ())}
        yield from _ASSIGNED.findall("\n".join(sorted(word for word in changed if word.startswith("-"))))
