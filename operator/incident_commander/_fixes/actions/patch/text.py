"""Text patches: replace lines of a ConfigMap entry without reading or changing the lines that hold credentials."""

import re
from collections import Counter
from collections.abc import Iterator
from itertools import compress, pairwise
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.generated import hide_generated_secrets
from incident_commander._facts.redaction.labelled import find_labelled_secrets, hide_labelled_secrets
from incident_commander._facts.redaction.names import holds_secret
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.redaction.settings import HIDDEN_VALUE, mask_credentials
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.patch.document import refuse_credential
from incident_commander._fixes.actions.patch.merge import refuse_patch
from incident_commander._fixes.actions.withheld import count_shared_ends
from incident_commander.errors import Refusal

MAX_EDITS = 16
_UNMATCHABLE = "\ud800"
"""Stands for a redacted line. ``parse_patch`` refuses this character."""


def is_text_patch(patch: Any) -> bool:
    """Return True if a parsed patch is meant as one edit or a list of edits."""
    return any("old" in fields.mapping(edit) for edit in (patch if isinstance(patch, list) else [patch]))


def parse_edits(patch: Any) -> list[tuple[str, str, str]]:
    """Return the key, old lines and new lines of each edit in a parsed text patch. Raises ``Refusal``."""
    edits = patch if isinstance(patch, list) else [patch]
    if not 1 <= len(edits) <= MAX_EDITS:
        raise refuse_patch(f"type text takes 1 to {MAX_EDITS} edits, not {len(edits)}")
    return [_parse_edit(edit) for edit in edits]


def _parse_edit(patch: Any) -> tuple[str, str, str]:
    if not isinstance(patch, dict) or {k: type(v) for k, v in patch.items()} != {"key": str, "old": str, "new": str}:
        raise refuse_patch("type text takes an object with exactly three strings (key, old and new), or a list of them")
    key, old, new = patch["key"], patch["old"].removesuffix("\n"), patch["new"].removesuffix("\n")
    if not old.strip():
        raise refuse_patch("old is blank; to insert lines, put a neighbouring line in both old and new")
    if any(holds_secret(key, text) or any(list_redactions("", text)) for text in (old, new)):
        raise _refuse_edit(key)
    return key, old, new


def apply_edits(live: Object, patch: Any) -> Object:
    """Return the ConfigMap with each edit applied to the result of the previous one. Raises ``Refusal``."""
    edits = parse_edits(patch)
    for number, edit in enumerate(edits, 1):
        try:
            live = _apply_edit(live, *edit)
        except Refusal as refusal:
            if len(edits) == 1:
                raise
            raise Refusal(refusal.reason, f"edit {number}: {refusal}") from None
    return live


def _apply_edit(live: Object, key: str, old: str, new: str) -> Object:
    """Return the ConfigMap with the lines replaced.

    Only whole lines match, so a value cannot be probed piece by piece, and the plan stores only the proposer's text.
    """
    if live["kind"] != "ConfigMap":
        raise refuse_patch(f"type text needs a ConfigMap, not {reference(live)}")
    if key not in (data := fields.strings(live, "data")):
        raise refuse_patch(f"{reference(live)} has no key {key[:253]!r}; it has {', '.join(data) or 'none'}")
    if key in _list_labelled_keys(data):
        raise _refuse_edit(key)
    old, new = (_adopt_line_endings(text, data[key]) for text in (old, new))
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


def _list_labelled_keys(data: dict[str, str]) -> list[str]:
    """Return the keys whose whole value is a credential according to another key."""
    return [list(data)[index] for index in find_labelled_secrets(list(data.items()))]


def _adopt_line_endings(text: str, file: str) -> str:
    """Join the text's lines with CRLF if the whole file uses it. The last line takes the ending of the matched one."""
    is_crlf = 0 < file.count("\n") == file.count("\r\n")
    return "\r\n".join(line.removesuffix("\r") for line in text.split("\n")) if is_crlf else text


def omit_safe_edits(live: Object, result: Object) -> Object:
    """Return the result without the ConfigMap edits that leave all credentials unchanged and redacted."""
    old, new = fields.strings(live, "data"), fields.strings(result, "data")
    safe = {
        key: text
        for key, text in old.items()
        if new.get(key, text) != text
        and key not in _list_labelled_keys(old)
        and _list_redacted_lines(key, text) == _list_redacted_lines(key, new[key])
    }
    return {**result, "data": {**result["data"], **safe}} if safe else result


def require_redacted_lines(live: Object, result: Object) -> None:
    """Refuse to drop or change a line of a ConfigMap file that an assistant sees redacted."""
    for key, text in fields.strings(live, "data").items():
        if "\n" in text and (edited := fields.text(result, "data", key)) != text:
            old, new = (Counter(compress(side.split("\n"), list_redactions(key, side))) for side in (text, edited))
            if old - new:
                raise refuse_credential(f"data.{key}")


def split_at_credentials(key: str, text: str, other: str) -> list[tuple[str, str]]:
    """Split two versions of a file into pairs of parts, so that no part has edits on both sides of a credential."""
    sides = [side.split("\n") for side in (text, other)]
    hidden = [_find_redacted_indexes(key, side) for side in (text, other)]
    if len(hidden[0]) != len(hidden[1]):
        return [(text, other)]
    head, tail = count_shared_ends(text, other)
    anchors = [
        indexes
        for indexes in zip(*hidden, strict=True)
        if any(head <= index < len(lines) - tail for index, lines in zip(indexes, sides, strict=True))
    ]
    # A part begins with its credential's line, which the shared beginning of the pair then covers.
    bounds = [(0, 0), *anchors, (len(sides[0]), len(sides[1]))]
    return [
        ("\n".join(sides[0][start[0] : end[0]]), "\n".join(sides[1][start[1] : end[1]]))
        for start, end in pairwise(bounds)
        if start[0] < end[0]
    ]


def _find_redacted_indexes(key: str, text: str) -> list[int]:
    return [index for index, view in enumerate(list_redactions(key, text)) if view]


def _list_redacted_lines(key: str, text: str) -> list[tuple[str, tuple[str, str]]]:
    """Return each line that has a credential, with its redacted forms."""
    return [(line, view) for line, view in zip(text.split("\n"), list_redactions(key, text), strict=True) if view]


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

    redactor = Redactor()
    for line in redactor.lines(feed()):
        redacted[-1] = line
    stored = hide_generated_secrets(key, hide_labelled_secrets("\n".join(redacted), redactor.hide), redactor.hide)
    views = ((line, mask_credentials("", line)) for line in stored.split("\n"))
    return [None if view == (line, line) else view for line, view in zip(lines, views, strict=True)]


def _refuse_edit(key: str) -> Refusal:
    return Refusal(
        "LooksLikeSecret",
        f"the edit of {key[:253]} would contain, change or reveal what looks like a credential;"
        " edit only other lines; otherwise a user must make the change",
    )
