"""Text patches: replace lines of a ConfigMap entry without reading or changing the lines that hold credentials."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from itertools import compress
from typing import Any

from incident_commander.actions._patch.document import refuse_credential
from incident_commander.actions._patch.merge import refuse_patch
from incident_commander.actions.withheld import count_shared_ends
from incident_commander.errors import Refusal
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.kube import fields
from incident_commander.evidence.redaction.names import holds_secret
from incident_commander.evidence.redaction.redactor import Redactor
from incident_commander.evidence.redaction.settings import HIDDEN_VALUE, mask_credentials
from incident_commander.ports import Object

_UNMATCHABLE = "\ud800"
"""Stands for a redacted line. ``parse_patch`` refuses this character."""


def parse_edit(patch: Any) -> tuple[str, str, str]:
    """Return the key, old lines and new lines of a parsed text patch. Raises ``Refusal``."""
    if not isinstance(patch, dict) or {k: type(v) for k, v in patch.items()} != {"key": str, "old": str, "new": str}:
        raise refuse_patch("type text takes an object with exactly three strings: key, old and new")
    key, old, new = patch["key"], patch["old"].removesuffix("\n"), patch["new"].removesuffix("\n")
    if not old.strip():
        raise refuse_patch("old is blank; to insert lines, put a neighbouring line in both old and new")
    if any(holds_secret(key, text) or any(list_redactions("", text)) for text in (old, new)):
        raise _refuse_edit(key)
    return key, old, new


def apply_edit(live: Object, patch: Any) -> Object:
    """Return the ConfigMap with the lines replaced. Raises ``Refusal``.

    Only whole lines match, so a value cannot be probed piece by piece, and the plan stores only the proposer's text.
    """
    key, old, new = parse_edit(patch)
    if live["kind"] != "ConfigMap":
        raise refuse_patch(f"type text needs a ConfigMap, not {reference(live)}")
    if key not in (data := fields.strings(live, "data")):
        raise refuse_patch(f"{reference(live)} has no key {key[:253]!r}; it has {', '.join(data) or 'none'}")
    lines, redactions = data[key].split("\n"), list_redactions(key, data[key])
    visible = "\n".join(_UNMATCHABLE if hidden else line for line, hidden in zip(lines, redactions, strict=True))
    matches = list(re.finditer(rf"(?m)^(?=([ \t]*){re.escape(old)}([ \t\r]*)$)", visible))
    if len(matches) != 1:
        advice = "add a neighbouring line to old and new" if matches else "copy whole lines that have nothing redacted"
        raise refuse_patch(f"old must occur once in {key} of {reference(live)}, not {len(matches)} times; {advice}")
    (match,) = matches
    start = visible.count("\n", 0, match.start())
    end = start + old.count("\n") + 1
    edited = "\n".join([*lines[:start], *([match[1] + new + match[2]] if new else []), *lines[end:]])
    if not _has_same_redactions(key, data[key], edited, start, len(lines) - end):
        raise _refuse_edit(key)
    return {**live, "data": {**data, key: edited}}


def omit_safe_edits(live: Object, result: Object) -> Object:
    """Return the result without the ConfigMap edits that leave all credentials unchanged and redacted."""
    old, new = fields.strings(live, "data"), fields.strings(result, "data")
    safe = {
        key: text
        for key, text in old.items()
        if new.get(key, text) != text and _has_same_redactions(key, text, new[key], *count_shared_ends(text, new[key]))
    }
    return {**result, "data": {**result["data"], **safe}} if safe else result


def require_redacted_lines(live: Object, result: Object) -> None:
    """Refuse to drop or change a line of a ConfigMap file that an assistant sees redacted."""
    for key, text in fields.strings(live, "data").items():
        if "\n" in text and (edited := fields.text(result, "data", key)) != text:
            old, new = (Counter(compress(side.split("\n"), list_redactions(key, side))) for side in (text, edited))
            if old - new:
                raise refuse_credential(f"data.{key}")


def _has_same_redactions(key: str, before: str, after: str, head: int, tail: int) -> bool:
    """Return True if only the first ``head`` and last ``tail`` lines have redactions, the same in both texts."""
    old, new = list_redactions(key, before), list_redactions(key, after)
    edited = old[head : len(old) - tail] + new[head : len(new) - tail]
    return not any(edited) and old[:head] == new[:head] and old[len(old) - tail :] == new[len(new) - tail :]


def list_redactions(key: str, text: str) -> list[tuple[str, str] | None]:
    """Return each line as the change journal and an assistant see it, or None if neither redacts anything."""
    lines, shown = text.split("\n"), mask_credentials(key, text)
    if holds_secret(key, text) or (shown != text and "\n" not in shown):
        return [(shown, shown)] * len(lines)
    redacted: list[str] = []

    def feed() -> Iterator[str]:
        for line in lines:
            redacted.append(HIDDEN_VALUE)  # The redactor yields nothing for the body of a private key.
            yield line

    for line in Redactor().lines(feed()):
        redacted[-1] = line
    views = ((line, mask_credentials("", line)) for line in redacted)
    return [None if view == (line, line) else view for line, view in zip(lines, views, strict=True)]


def _refuse_edit(key: str) -> Refusal:
    return Refusal(
        "LooksLikeSecret",
        f"the edit of {key[:253]} would contain, change or reveal what looks like a credential;"
        " edit only other lines; otherwise a user must make the change",
    )
