"""The changed lines of file edits, redacted for an Incident's status."""

import difflib
import re
from collections.abc import Collection, Sequence

from incident_commander._core.ports.forge import FileEdit
from incident_commander._facts.redaction.settings import HIDDEN_VALUE, find_opaque_tokens, mask_config, mask_field
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander._fixes.gitops.layers import split_image
from incident_commander._fixes.gitops.scalars import FieldChange

MAX_DIFF_LENGTH = 4096
_KEY = re.compile(r"""["']?\b[A-Za-z][\w.-]{0,80}["']?: """)
_QUANTITY = re.compile(r"\d{1,5}(?:m|[KMG]i)")


def list_changed_lines(edit: FileEdit) -> list[str]:
    """Return the hunks of a unified diff without context."""
    old, new = ((content or b"").decode(errors="replace").splitlines() for content in (edit.before, edit.after))
    return list(difflib.unified_diff(old, new, n=0, lineterm=""))[2:]


def format_diff(edits: Sequence[FileEdit], changes: Sequence[FieldChange]) -> str:
    """Return a diff that shows only harmless values and those that the plan shows anyway."""
    public = {"-"}
    for change in changes:
        for value in (change.old, change.new):
            if isinstance(value, str | int) and mask_field(list(map(str, change.keys)), value) == value:
                name, tag, digest = split_image(str(value))
                public.update((str(value), name, tag, digest, f"{tag}@{digest}", digest.partition(":")[2]))
    lines = []
    for edit in edits:
        path = redact_and_truncate(edit.path)
        lines += [f"--- a/{path}", f"+++ b/{path}"]
        lines += [line if line[0] == "@" else line[0] + _mask(line[1:], public) for line in list_changed_lines(edit)]
    text = "\n".join(lines)
    return text if len(text) <= MAX_DIFF_LENGTH else text[: MAX_DIFF_LENGTH - 1] + "…"


def _mask(line: str, public: Collection[str]) -> str:
    line = "".join(char if char.isprintable() else " " for char in line.partition(" #")[0]).rstrip()
    values = re.findall(r"""[^\s{}\[\],"']+""", _KEY.sub(" ", line))
    has_plain_keys = not find_opaque_tokens(" ".join(_KEY.findall(line)))
    if has_plain_keys and all(value in public or _QUANTITY.fullmatch(value) for value in values):
        return line
    # The name of a variable is on another line, so even a harmless-looking value may be a secret.
    key = line.partition(":")[0]
    return f"{key}: {HIDDEN_VALUE}" if key.strip("-\"' ") == "value" else mask_config("file.yaml", line)
