"""Redact secrets from text."""

import hashlib
import hmac
import re
import string
from collections.abc import Iterable, Iterator

from incident_commander._facts.redaction.encoded import ENCODED_RUN, WRAPPED_RUN, WrappedRunScanner, decode_text
from incident_commander._facts.redaction.labelled import hide_labelled_secrets
from incident_commander._facts.redaction.multiline import MultilineSecretScanner
from incident_commander._facts.redaction.names import indicates_secret
from incident_commander._facts.redaction.patterns import (
    HIDDEN,
    HINTS,
    NAME_PATTERN_INDEXES,
    PATTERNS,
    SENSITIVE_NAME_PREFILTER,
    Pattern,
)

_TAG_LENGTH = 8
_NAMES = (
    "pass",
    "pw",
    "psk",
    "pepper",
    "secret",
    "token",
    "credential",
    "key",
    "sess",
    "csrf",
    "xsrf",
    "otp",
    "salt",
    "signature",
    "community",
)
"""Lowercase substrings, of which every sensitive name contains one."""
_SEPARATOR = re.compile("[:=>\"']")
_NAME_CHARACTERS = f"{string.ascii_letters}{string.digits}_.-"
_MAX_NAME_DISTANCE = 64
"""Maximum characters between a name and its value, or between an option's dashes and the name."""
_BEGIN = re.compile(r"-----BEGIN[A-Z ]{0,40} PRIVATE KEY(?: BLOCK)?-----")
_END = re.compile(r"-----END[A-Z ]{0,40} PRIVATE KEY(?: BLOCK)?-----")
_MAX_KEY_LINES = 400
_MARKER = re.compile(r"\[REDACTED:[a-z-]{1,32}(?::[0-9a-f]{8})?\]")
_SENTINELS = re.compile("[\ue000\ue001]")


class Redactor:
    """A deterministic secret redactor.

    With a ``key``, markers carry an HMAC tag, so equal secrets can be correlated without being revealed. Discard the
    key after use.
    """

    def __init__(self, key: bytes | None = None, *, keep_emails: bool = False) -> None:
        self._key = key
        self.keeps_emails = keep_emails

    def hide(self, secret: str, kind: str) -> str:
        """Return the redaction marker for a secret. An existing marker is returned unchanged."""
        if _MARKER.fullmatch(secret):
            return secret
        if self._key is None:
            return f"[REDACTED:{kind}]"
        tag = hmac.new(self._key, secret.encode("utf-8", "surrogatepass"), hashlib.sha256).hexdigest()[:_TAG_LENGTH]
        return f"[REDACTED:{kind}:{tag}]"

    def text(self, text: str) -> str:
        """Redact secrets and e-mail addresses from a text. Idempotent."""
        hidden = _Redactions(self)
        text = hide_wrapped_secrets(_SENTINELS.sub("\ufffd", text), self)
        if "[REDACTED:" in text:
            text = _MARKER.sub(lambda match: hidden.store(match[0]), text)
        if "PRIVATE KEY" in text:
            text = hidden.keys(text)
        lowered = text.lower()
        spaced = " ".join(lowered.split())  # hints use single spaces
        candidates = {index for hint, indexes in HINTS if hint in spaced for index in indexes}
        if _may_name_secret(lowered) and SENSITIVE_NAME_PREFILTER.search(text) is not None:
            candidates.update(NAME_PATTERN_INDEXES)
        for index in sorted(candidates):
            pattern = PATTERNS[index]
            if self.keeps_emails and pattern.kind == "email":
                continue
            if pattern.outline is None or not text.isascii() or pattern.outline.search(lowered):
                text = hidden.matches(pattern, text)
        return hide_labelled_secrets(_hide_encoded_secrets(ENCODED_RUN, hidden.expand(text), self), self.hide)

    def lines(self, lines: Iterable[str]) -> Iterator[str]:
        """Redact a sequence of lines, including secrets such as private keys that span several."""
        key_lines, scanner, wrapped = 0, MultilineSecretScanner(), WrappedRunScanner(_encodes_secret)
        for line in lines:
            if key_lines:
                key_lines += 1
                if _END.search(line) or key_lines > _MAX_KEY_LINES:
                    key_lines = 0
                continue
            key_start, span = _BEGIN.search(line), scanner.secret(line)
            encoded_span = wrapped.find_secret(line)
            if (secret_span := span or encoded_span) and not key_start:
                start, end = secret_span
                yield line[:start] + self.hide(line[start:end], "named" if span else "encoded") + line[end:]
                continue
            yield self.text(line)
            if key_start and not _END.search(line, key_start.end()):
                key_lines = 1


def redact_document(text: str, redactor: Redactor) -> str:
    """Redact a whole text, in which a later line may identify a secret."""
    return hide_labelled_secrets("\n".join(redactor.lines(text.split("\n"))), redactor.hide)


def hide_wrapped_secrets(text: str, redactor: Redactor) -> str:
    """Replace each encoded file that spans several lines and has a credential with one marker."""
    return _hide_encoded_secrets(WRAPPED_RUN, text, redactor) if "\n" in text or "\\n" in text else text


def _hide_encoded_secrets(runs: re.Pattern[str], text: str, redactor: Redactor) -> str:
    return runs.sub(lambda run: redactor.hide(run[0], "encoded") if _encodes_secret(run[0]) else run[0], text)


def _encodes_secret(run: str) -> bool:
    """Return True if base64 decodes to a text with a credential, which may itself be encoded."""
    lines = decode_text(run).splitlines()
    return any("[REDACTED:" in line for line in Redactor(keep_emails=True).lines(lines))


def _may_name_secret(lowered: str) -> bool:
    """Return True if a sensitive name is near a separator or option dashes. A cheap prefilter for name patterns."""
    for name in _NAMES:
        offset = lowered.find(name)
        while offset >= 0:
            if (
                _SEPARATOR.search(lowered, offset, offset + _MAX_NAME_DISTANCE)
                or "--" in lowered[max(0, offset - _MAX_NAME_DISTANCE) : offset]
            ):
                return True
            offset = lowered.find(name, offset + 1)
    return False


def _is_sensitive_match(match: re.Match[str]) -> bool:
    """Return True if the full name, of which the pattern matched only the suffix, indicates a secret."""
    before = match.string[max(0, match.start() - _MAX_NAME_DISTANCE) : match.end("name")]
    return indicates_secret(before[len(before.rstrip(_NAME_CHARACTERS)) :], match["secret"], in_text=True)


class _Redactions:
    """The redactions in one text, held as sentinels so that later patterns cannot match inside them."""

    def __init__(self, redactor: Redactor) -> None:
        self._redactor = redactor
        self._markers: list[str] = []

    def store(self, marker: str) -> str:
        """Store a redaction marker and return the sentinel that replaces it while the other patterns run."""
        self._markers.append(marker)
        return f"\ue000{len(self._markers) - 1}\ue001"

    def keys(self, text: str) -> str:
        """Replace PEM private keys with sentinels. An unterminated key extends to the end of the text."""
        parts, offset = [], 0
        while header := _BEGIN.search(text, offset):
            footer = _END.search(text, header.end())
            end = footer.end() if footer else len(text)
            marker = self._redactor.hide(text[header.start() : end], "private-key")
            parts += [text[offset : header.start()], self.store(marker)]
            offset = end
        return "".join([*parts, text[offset:]])

    def matches(self, pattern: Pattern, text: str) -> str:
        """Replace the secrets that a pattern matches with sentinels."""
        group = "secret" if "secret" in pattern.regex.groupindex else 0

        def substitute(match: re.Match[str]) -> str:
            """Return the matched text with its secret replaced by a sentinel."""
            if "name" in pattern.regex.groupindex and not _is_sensitive_match(match):
                return match[0]
            start, end = match.start(group) - match.start(), match.end(group) - match.start()
            marker = self._redactor.hide(match[group], pattern.kind)
            return match[0][:start] + self.store(marker) + match[0][end:]

        return pattern.regex.sub(substitute, text)

    def expand(self, text: str) -> str:
        """Replace the sentinels with their redaction markers."""
        return HIDDEN.sub(lambda match: self._markers[int(match[1])], text)
