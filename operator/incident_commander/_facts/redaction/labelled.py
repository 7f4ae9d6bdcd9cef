"""Find secrets that another field of their record identifies, as in ``{"value": "x", "type": "password"}``."""

import re
from collections import defaultdict
from collections.abc import Callable, Sequence
from functools import lru_cache

from incident_commander._facts.redaction.names import holds_secret, split_name
from incident_commander._facts.redaction.records import list_records
from incident_commander._lazy_regex import compile_lazily

_TYPES = frozenset({"type", "kind", "category", "purpose", "usage", "format", "scheme"})
_NAMES = frozenset({"name", "key", "id", "field", "label"})
_FLAGS = frozenset({"sensitive", "secret", "secure", "masked"})
"""Keys that mark their record's value as a secret if they are true."""
_CONTENTS = frozenset({"data", "content", "text", "string"})
"""Keys of a value, or of a message about it."""
_VALUES = _CONTENTS | {"value", "values", "val", "default", "secret", "credential"}
_SELECTORS = frozenset({"operator", "effect"})
"""Keys of tolerations, taints and selectors, whose ``key`` is that of a Kubernetes label."""
_ROLES = _TYPES | _NAMES | _FLAGS | _VALUES | _SELECTORS
_QUALIFIERS = frozenset({"default", "string", "current", "initial", "plain", "raw", "literal", "secret", "is"})
"""Prefixes that do not start another record, as in ``defaultValue``."""
_SECRET_TYPE = compile_lazily(
    r"secure_?string|secret_?(?:text|string)|concealed|bearer|basic_?auth|[ht]otp|pin(?:_?code)?"
    r"|(?:password|secret|token)_?(?:credential|field|input|parameter)",
    re.IGNORECASE,
)
"""Types of secrets that would not be sensitive as the name of a setting."""
_LABEL = compile_lazily(r"[\w./:-]{1,128}(?: [\w-]{1,40}){0,2}")
_PLACEHOLDER = compile_lazily(r"\{\{.*\}\}|\$[A-Z][A-Z_]*|<[\w -]*>|\*+|~|%\(?\w+(?:\)s|%)")
_LABEL_HINT = compile_lazily(
    rf"(?:{'|'.join(sorted(_TYPES | _NAMES | _FLAGS))})\\*+[\"']?\s*+[:=>]++[\s\\\"']*+[\w./: -]{{0,128}}?"
    r"(?:pass|pw|psk|sec[ru]|token|cred|key|otp|pin|salt|pepper|bearer|auth|concealed|cookie|hmac|sess|true)"
)
_VALUE_HINT = compile_lazily(
    r"(?:val(?:ues?)?|data|content|text|string|default|secret|credential)\\*+[\"']?\s*+[:=>]|</"
)


def hide_labelled_secrets(text: str, hide: Callable[[str, str], str]) -> str:
    """Replace each value that its record identifies as a secret. The number of lines stays the same."""
    lowered = text.lower()
    if not _VALUE_HINT.search(lowered) or not _LABEL_HINT.search(lowered):
        return text
    secrets = set()
    for record in list_records(text, _has_role):
        spans = [(key, span) for key, value_spans in record for span in value_spans]
        entries = [(key, text[start:end]) for key, (start, end) in spans]
        secrets |= {spans[index][1] for index in find_labelled_secrets(entries)}
    parts, position = [], 0
    for start, end in sorted(secrets, key=lambda span: (span[0], -span[1])):
        if start >= position:
            parts += [text[position:start], hide(text[start:end], "named")]
            position = end
    return "".join([*parts, text[position:]])


def find_labelled_secrets(entries: Sequence[tuple[str, str]]) -> list[int]:
    """Given the keys and values of one record, return the indexes of those that another identifies as a secret.

    Flat keys form records by their prefix, as ``login.0.type`` and ``login.0.value`` do.
    """
    labels: defaultdict[tuple[str, ...], dict[str, None]] = defaultdict(dict)
    keys = [_split_key(key) for key, _ in entries]
    is_selector = any(role in _SELECTORS and not prefix for prefix, role in keys)
    for (prefix, role), (_, value) in zip(keys, entries, strict=True):
        if not (is_selector and role == "key") and (label := _read_label(role, value)):
            labels[prefix][label] = None
            if role in _TYPES and len(prefix) == 1:  # credentialType describes a plain value too
                labels[()][label] = None
    return [
        index
        for index, ((prefix, role), (_, value)) in enumerate(zip(keys, entries, strict=True))
        if role in _VALUES
        and not (role in _CONTENTS and " " in value)
        and not _PLACEHOLDER.fullmatch(value)
        and any(holds_secret(label, value) for label in labels[prefix])
    ]


def _read_label(role: str, value: str) -> str:
    """Return the sensitive name that a field gives to its record's value, or an empty string."""
    if role in _FLAGS:
        return "password" if value.lower() == "true" else ""
    if role not in _TYPES | _NAMES or not _LABEL.fullmatch(value):
        return ""
    name = re.sub("[ -]", "_", value)
    if role in _TYPES and _SECRET_TYPE.fullmatch(name):
        return "password"
    return name if holds_secret(name, "unknown") else ""


def _has_role(key: str) -> bool:
    return _split_key(key)[1] in _ROLES


@lru_cache(4096)
def _split_key(key: str) -> tuple[tuple[str, ...], str]:
    """Split a key into the words that identify its record, and the last word, which is its role."""
    *prefix, role = split_name(key) or [""]
    if prefix and prefix[-1] in _QUALIFIERS:
        prefix.pop()
    return tuple(word for word in prefix if word != "."), role
