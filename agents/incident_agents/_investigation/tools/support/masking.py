"""Redact structured values string by string, so that their layout survives. Pure."""

from collections.abc import Callable, Sequence
from typing import Any

from incident_agents._investigation.scope import Scope
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.credentials import CERTIFICATE, describe_certificate
from incident_commander._facts.redaction.names import holds_secret
from incident_commander._facts.redaction.settings import HIDDEN_VALUE, mask_credentials, mask_field


def mask(scope: Scope, path: Sequence[str], value: Any) -> Any:
    """Mask a field of an object that has passed ``redact_object``."""
    name = next((step for step in reversed(path) if step != "value"), "")
    masked = _choose(name, value, mask_field(path, value), scope.sources.shows_configuration)
    texts: list[str] = []
    _map_strings(masked, texts.append)
    return _map_strings(masked, dict(zip(texts, scope.scrubber.scrub(texts), strict=True)).get)


def _choose(name: str, value: Any, masked: Any, shows_configuration: bool) -> Any:
    """Combine a value with its allow-listed form. Custom resources have credentials under any field."""
    if isinstance(value, dict):
        names = {"value": fields.text(value, "name") or fields.text(value, "key") or name}
        return {k: _choose(names.get(k, str(k)), child, masked[k], shows_configuration) for k, child in value.items()}
    if isinstance(value, list):
        return [_choose(name, child, hidden, shows_configuration) for child, hidden in zip(value, masked, strict=True)]
    if holds_secret(name, str(value)):
        return HIDDEN_VALUE
    if value == masked or not isinstance(value, str):
        return masked
    described = CERTIFICATE.sub(lambda match: describe_certificate(match[0]), value)
    if not CERTIFICATE.sub("", value).strip():
        return described
    return mask_credentials(name, described) if shows_configuration else masked


def _map_strings(value: Any, rewrite: Callable[[str], Any]) -> Any:
    if isinstance(value, dict):
        return {rewrite(str(key)): _map_strings(child, rewrite) for key, child in value.items()}
    if isinstance(value, list):
        return [_map_strings(child, rewrite) for child in value]
    return rewrite(value) if isinstance(value, str) else value
