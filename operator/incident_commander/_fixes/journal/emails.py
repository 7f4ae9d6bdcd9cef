"""Select the fields that the change journal may store whole if e-mail addresses are allowed. Pure."""

import re

import jsonpointer

from incident_commander._core.ports import Object
from incident_commander._facts.redaction.markers import has_marker, list_redacted_fields
from incident_commander._facts.redaction.objects import redact_object
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.redaction.settings import find_opaque_tokens
from incident_commander.api.kinds import Kind

_EMAIL_MARKER = "[REDACTED:email]"
_WORD = re.compile(r"[^\s\"<>]+")
_LABEL = re.compile(r"\w://|mailto:", re.IGNORECASE)


def select_email_fields(kind: Kind, original: Object, redacted: Object) -> dict[str, str]:
    """Return the original of each field in which only e-mail addresses were redacted, by JSON Pointer."""
    candidates = [
        p for p in list_redacted_fields(redacted) if _EMAIL_MARKER in jsonpointer.resolve_pointer(redacted, p)
    ]
    if not candidates:
        return {}
    with_emails = redact_object(kind, original, Redactor(keep_emails=True))
    texts = {path: jsonpointer.resolve_pointer(with_emails, path) for path in candidates}
    return {path: text for path, text in texts.items() if not has_marker(text) and not _may_have_login(text)}


def _may_have_login(text: str) -> bool:
    """Return True if what looks like an address may be ``user:password@host`` or ``token@host``."""
    for word in _WORD.findall(text):
        login = word.rpartition("@")[0]
        local_parts = (re.split(r"[=,;/]", part)[-1] for part in word.split("@")[:-1])
        if re.search(r"\w:", _LABEL.sub("", login)) or any(map(find_opaque_tokens, local_parts)):
            return True
    return False
