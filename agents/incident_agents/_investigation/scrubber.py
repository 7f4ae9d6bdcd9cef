"""The redaction step for tool results.

Diagnosis quotes a few chosen lines, but a model can request any line. So this also hides ConfigMap values that an
application echoes, and long hexadecimal tokens, which may come from a Secret.
"""

import re
from collections.abc import Iterator, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.redaction.names import holds_secret
from incident_commander._facts.redaction.outbound import map_text
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.redaction.settings import HIDDEN_VALUE, find_opaque_tokens
from incident_commander._facts.redaction.tenancy import OTHER_NAMESPACE, SHARED_NAMESPACES
from incident_commander._facts.snapshot.echoes import MIN_ECHO_LENGTH, hide_echoes
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api import kinds

_REDACTOR = Redactor()
_TOKEN = re.compile(r"[A-Za-z0-9]{13,}")
"""Longer than a pod template hash and than any part of a UUID."""
_OPAQUE = re.compile(r"\d[A-Za-z]+\d|[A-Za-z]\d+[A-Za-z]|[A-Za-z]\d{5}")
_REFERENCE = re.compile(r"(?<![\w/.-])([A-Z][A-Za-z]+)/([a-z0-9-]+)/[a-z0-9.-]*[a-z0-9]")


class Scrubber:
    """Hides credentials and references to other tenants' objects."""

    def __init__(self, evidence: Evidence, namespace: str, config_maps: Sequence[Object]) -> None:
        self._evidence = evidence
        self._visible = {namespace, *SHARED_NAMESPACES}
        objects = [obj for listed in evidence.objects.values() for obj in listed]
        containers = [
            container
            for obj in objects
            for path in (("spec",), ("spec", "template", "spec"))
            for container in fields.items(obj, *path, "containers")
        ]
        self._identifiers = " ".join({*map(fields.name, objects), *(fields.text(c, "image") for c in containers)})
        settings = [entry for obj in config_maps for entry in fields.strings(obj, "data").items()]
        settings += [
            (fields.text(v, "name"), fields.text(v, "value")) for c in containers for v in fields.items(c, "env")
        ]
        secrets = {value for name, value in settings if len(value) >= MIN_ECHO_LENGTH and holds_secret(name, value)}
        tokens = (token for _, value in settings for token in find_opaque_tokens(value))
        secrets |= {token for token in tokens if _TOKEN.fullmatch(token) and _OPAQUE.search(token)}
        self._secrets = sorted((s for s in secrets if s not in self._identifiers), key=len, reverse=True)

    def scrub[T](self, value: T) -> T:
        """Redact every string in a text, list or model."""
        return hide_echoes(map_text(value, lambda text: self._hide(_REDACTOR.text(text))), self._evidence)

    def scrub_lines(self, lines: Sequence[str]) -> list[str]:
        """Redact consecutive log lines, including secrets that span several. A key's body becomes empty lines."""
        redacted: list[str] = []

        def feed() -> Iterator[str]:
            for line in lines:
                redacted.append("")
                yield line[: len(line) - len(line.lstrip(" \t"))] + clean_line(line)

        for line in _REDACTOR.lines(feed()):
            redacted[-1] = self._hide(line)
        return hide_echoes(redacted, self._evidence)

    def _hide(self, text: str) -> str:
        for secret in self._secrets:
            text = text.replace(secret, HIDDEN_VALUE)
        return _REFERENCE.sub(self._hide_reference, _TOKEN.sub(self._hide_token, text))

    def _hide_token(self, match: re.Match[str]) -> str:
        token = match[0]
        is_opaque = (token.islower() or token.isupper()) and _OPAQUE.search(token)
        return HIDDEN_VALUE if is_opaque and token not in self._identifiers else token

    def _hide_reference(self, match: re.Match[str]) -> str:
        return OTHER_NAMESPACE if kinds.find_kind_by_name(match[1]) and match[2] not in self._visible else match[0]
