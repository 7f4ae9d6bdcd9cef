"""Hides credentials that an application echoes in a log line or an error without naming them."""

import re
from collections.abc import Iterable, Iterator

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.names import holds_secret
from incident_commander._facts.redaction.outbound import map_text
from incident_commander._facts.redaction.settings import HIDDEN_VALUE, find_opaque_tokens
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api import kinds
from incident_commander.api.incident import Alert

MIN_ECHO_LENGTH = 8
"""Shorter values match too much ordinary text."""
_TOKEN = re.compile(r"[A-Za-z0-9]{10,}")
_CLASS_NAME = re.compile(
    r"(?>(?>(?:[A-Z]{0,5}+[a-z]{3,}+|I[sdn]|O[fnr]|To|By|No|IPv|[A-Z]{1,5}+(?=\d))(?>\d{1,3}+[js]?+|))+)"
)


def hide_echoes[T](value: T, evidence: Evidence, alerts: Iterable[Alert] = ()) -> T:
    """Hide the pods' secret env values, and tokens that look generated, wherever ``value`` quotes them."""
    secrets: set[str] = set()
    public = {alert.name for alert in (*alerts, *evidence.alerts)} | {symptom.metric for symptom in evidence.symptoms}
    for pod in evidence.list_objects(kinds.POD):
        public |= {fields.name(pod), fields.namespace(pod), fields.text(pod, "spec", "nodeName")}
        for container in (*fields.items(pod, "spec", "containers"), *fields.items(pod, "spec", "initContainers")):
            public |= {fields.text(container, "image"), fields.text(container, "name")}
            for variable in fields.items(container, "env"):
                secrets.update(_find_secrets(fields.text(variable, "name"), fields.text(variable, "value")))
    # A commit hash that is also an image tag identifies something, and plans need it.
    identifiers = " ".join([*public, *(fields.name(obj) for listed in evidence.objects.values() for obj in listed)])
    longest_first = sorted(secrets, key=lambda secret: (-len(secret), secret))

    def hide(text: str) -> str:
        """Mask known secrets and credential-like tokens in a text."""
        for secret in longest_first:
            if secret in text and secret not in identifiers:
                text = text.replace(secret, HIDDEN_VALUE)
        return _TOKEN.sub(lambda m: HIDDEN_VALUE if _looks_generated(m[0]) and m[0] not in identifiers else m[0], text)

    return map_text(value, hide)


def hide_container_secrets(text: str, container: Object) -> str:
    """Hide the secrets among a container's literal env values wherever the text quotes them."""
    for variable in fields.items(container, "env"):
        for secret in _find_secrets(fields.text(variable, "name"), fields.text(variable, "value")):
            text = text.replace(secret, HIDDEN_VALUE)
    return text


def _find_secrets(name: str, value: str) -> Iterator[str]:
    """Yield an environment variable's value if it is a secret, and any credential-like tokens in it."""
    if len(value) >= MIN_ECHO_LENGTH and holds_secret(name, value):
        yield value
    yield from find_opaque_tokens(value)


def _looks_generated(token: str) -> bool:
    """Return True if a token resembles a generated credential: mixed case and digits, but not a class name."""
    mixed = all(any(map(test, token)) for test in (str.isupper, str.islower, str.isdigit))
    return mixed and bool(find_opaque_tokens(token)) and not _CLASS_NAME.fullmatch(token)
