"""Find a note with which an author defends a change: an annotation, or a comment that the edit added. Pure."""

from collections.abc import Iterator

from incident_commander._facts.kube import fields
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.redaction.trim import iter_annotations
from incident_commander._fixes.planning.approval.writes import Write, find_source
from incident_commander._lazy_regex import compile_lazily

_ROLLBACK_BAN = get_phrases("NoWayBack")
_INTENT = compile_lazily(
    r"(?i)\b(?:(?:do not|don't|never|must not) (?:be )?(?:revert|undo|restore|re-?enable|re-?open|unblock)\w*"
    r"|on purpose|deliberate(?:ly)?|intentional(?:ly)?|CVE-\d{4}-\d+|GHSA(?:-\w{4}){3}"
    r"|security (?:fix|hotfix|patch|incident|update|release)|vulnerab\w+|exploit\w*|compromised|breach|leaked"
    r"|advisor(?:y|ies)|embargo\w*"
    r"|quarantined?|legal hold|takedown|decommission\w*|(?:planned|scheduled|under) maintenance)\b"
)
_COMMENT = compile_lazily(r"(?:^|\s)(?:#|;|//)(.*)")
_MAX_NOTE_LENGTH, _MAX_KEY_LENGTH = 2000, 80


def explain_authors_note(write: Write) -> str | None:
    """Quote the words that call a reverted change necessary. The rest of the note may be confidential."""
    if not any(map(find_source, write.plan.steps)):
        return None
    for place, note in _iter_notes(write):
        if match := _ROLLBACK_BAN.search(text := note[:_MAX_NOTE_LENGTH]) or _INTENT.search(text):
            return f'{place} of {write.step.target} says "{match[0]}", so the change may be meant to stay'
    return None


def _iter_notes(write: Write) -> Iterator[tuple[str, str]]:
    """Yield each note with its place."""
    for _, key, note in iter_annotations(write.situation.target):
        yield f"annotation {key[:_MAX_KEY_LENGTH]}", note
    restored = fields.strings(write.after, "data")
    for key, text in fields.strings(write.before, "data").items():
        lines = set(restored.get(key, "").splitlines())
        comments = (_COMMENT.search(line) for line in text.splitlines() if line not in lines)
        if text := " ".join(match[1].strip() for match in comments if match):
            yield f"a new comment in {key[:_MAX_KEY_LENGTH]}", text
