"""Redact Kubernetes objects, by key name and by value pattern."""

from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.commands import find_command_secrets
from incident_commander._facts.redaction.configuration import redact_configuration
from incident_commander._facts.redaction.names import holds_secret
from incident_commander._facts.redaction.redactor import Redactor, hide_wrapped_secrets, redact_document
from incident_commander._facts.redaction.references import ReferenceRedactor, uses_references
from incident_commander._facts.redaction.trim import trim_managed_fields
from incident_commander.api.kinds import CONFIG_MAP, SECRET, Kind

_LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
_IDENTITY = frozenset({"apiVersion", "kind", "uid", "resourceVersion", "creationTimestamp", "image", "imageID", "name"})
"""Identifying fields, which are never secret and are needed for diagnosis."""


def redact_object(kind: Kind, obj: Object, redactor: Redactor) -> Object:
    """Return a redacted copy of an object that is safe to export.

    ``managedFields`` is reduced to managers and times, and the last-applied annotation is dropped. All Secret values
    become markers, as do variables, ConfigMap keys and annotations with sensitive names. Other strings are scanned for
    credentials, and configuration also for generated keys.
    """
    meta = dict(fields.mapping(obj, "metadata"))
    if "managedFields" in meta:
        meta["managedFields"] = trim_managed_fields(kind, obj)
    annotations = fields.mapping(meta, "annotations")
    if annotations:
        retained = {} if kind == SECRET else {k: v for k, v in annotations.items() if k != _LAST_APPLIED}
        meta["annotations"] = _redact_entries(retained, redactor)
    cleaned: Object = {**obj, "metadata": meta}
    if kind == SECRET:
        return _redact_secret(cleaned, redactor)
    if kind == CONFIG_MAP:
        data, binary = fields.mapping(obj, "data"), fields.mapping(obj, "binaryData")
        rest = {k: v for k, v in cleaned.items() if k not in ("data", "binaryData")}
        redacted: Object = redact_value(rest, redactor)
        if data:
            redacted["data"] = _redact_entries(data, redactor)
        if binary:
            redacted["binaryData"] = {k: redactor.hide(str(v), "binary") for k, v in binary.items()}
        return redact_configuration(kind, redacted, redactor)
    return redact_configuration(kind, redact_value(cleaned, redactor), redactor)


def _redact_secret(secret: Object, redactor: Redactor) -> Object:
    header: Object = {
        key: secret[key] for key in ("apiVersion", "kind", "metadata", "type", "immutable") if key in secret
    }
    values = {**fields.mapping(secret, "data"), **fields.mapping(secret, "stringData")}
    return {**header, "data": {key: redactor.hide(str(value), "secret") for key, value in values.items()}}


def _redact_entries(entries: dict[str, Any], redactor: Redactor) -> dict[str, Any]:
    return {
        key: redactor.hide(value, "named")
        if isinstance(value, str) and holds_secret(str(key), value)
        else redact_value(value, redactor)
        for key, value in entries.items()
    }


def redact_value(value: Any, redactor: Redactor) -> Any:
    """Redact every string in a JSON value, recursively."""
    if isinstance(value, str):
        return _redact_string(value, redactor)
    if isinstance(value, list):
        if len(value) > 1 and all(isinstance(item, str) for item in value):
            value = _redact_command(value, redactor)
        return [
            redactor.hide(item, "named") if _follows_flag(value, index) else redact_value(item, redactor)
            for index, item in enumerate(value)
        ]
    if not isinstance(value, dict):
        return value
    if not uses_references(value):
        return _redact_fields(value, redactor)
    references = ReferenceRedactor(redactor, value)
    container = _redact_fields(references.substitute_container(value), references)
    references.hide_secret_variables(container)
    return references.restore(container)


def _redact_fields(value: dict[str, Any], redactor: Redactor) -> dict[str, Any]:
    name, content = value.get("name"), value.get("value")
    if isinstance(name, str) and isinstance(content, str) and holds_secret(name, content):
        # An environment variable, an HTTP header of a probe, a parameter.
        value = {**value, "value": redactor.hide(content, "named")}
    if isinstance(value.get("args"), list):
        value = {**value, "args": _redact_container_args(value, redactor)}
    return {
        key: child if key in _IDENTITY and isinstance(child, str) else redact_value(child, redactor)
        for key, child in value.items()
    }


def _redact_container_args(container: dict[str, Any], redactor: Redactor) -> list[Any]:
    """Redact a container's ``args``, identifying the executable from its command or else its image."""
    image = str(container.get("image", "")).rpartition("/")[2]
    program, arguments = container.get("command") or [image.partition("@")[0].partition(":")[0]], container["args"]
    if not isinstance(program, list) or not all(isinstance(part, str) for part in (*program, *arguments)):
        return list(arguments)
    return _redact_command([*program, *arguments], redactor)[len(program) :]


def _redact_command(arguments: list[str], redactor: Redactor) -> list[str]:
    """Redact arguments that are secret only for a specific command, such as ``mysql -pPASSWORD``."""
    redacted = list(arguments)
    for start in find_command_secrets(" ".join(arguments)):
        for index, argument in enumerate(arguments):
            # An argument with spaces is a nested command line (`sh -c`), which is scanned as text instead.
            if 0 <= start < len(argument) and " " not in argument[:start]:
                redacted[index] = argument[:start] + redactor.hide(argument[start:], "command")
            start -= len(argument) + 1
    return redacted


def _follows_flag(arguments: list[Any], index: int) -> bool:
    """Return True if the argument is the value of a sensitive flag such as ``--password``."""
    flag, value = arguments[index - 1] if index else None, arguments[index]
    if not isinstance(flag, str) or not isinstance(value, str) or not flag.startswith("-") or "=" in flag:
        return False
    return not value.startswith("-") and holds_secret(flag.lstrip("-"), value)


def _redact_string(text: str, redactor: Redactor) -> str:
    if len(text) < 6:
        return text
    redacted = redact_document(hide_wrapped_secrets(text, redactor), redactor) if "\n" in text else redactor.text(text)
    # The redactor also replaces the two private-use characters that it needs, which a restore would not notice.
    return redacted if "[REDACTED:" in redacted else text
