"""Redact the credentials in an object's configuration that only their randomness or a neighbouring field reveals.

This runs on the result of the patterns. A manifest that an earlier release redacted therefore ends up equal to the live
object's, and the change journal sees no change.
"""

from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.generated import hide_generated_secrets
from incident_commander._facts.redaction.labelled import find_labelled_secrets
from incident_commander._facts.redaction.names import holds_password
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander.api import kinds


def redact_configuration(kind: kinds.Kind, obj: Object, redactor: Redactor) -> Object:
    """Redact a ConfigMap's data, containers' variables and arguments, and any field in a custom resource's spec."""
    part = "data" if kind == kinds.CONFIG_MAP else "spec"
    if part not in obj:
        return obj
    return obj | {part: _redact_field("", obj[part], redactor, is_free_form=part == "data" or kind not in kinds.ALL)}


def _redact_field(name: str, value: Any, redactor: Redactor, *, is_free_form: bool) -> Any:
    """Redact a JSON value. ``is_free_form`` means that no schema says which of its fields are configuration."""
    if isinstance(value, str):
        return hide_generated_secrets(name, value, redactor.hide) if is_free_form else value
    if isinstance(value, dict):
        return _redact_mapping(name, value, redactor, is_free_form=is_free_form)
    if not isinstance(value, list):
        return value
    if name in ("env", "httpHeaders") and all(isinstance(item, dict) for item in value):
        return _redact_variables(value, redactor)
    is_free_form = is_free_form or name in ("command", "args")
    return [
        _redact_field(_get_flag(before) or name, item, redactor, is_free_form=is_free_form)
        for before, item in zip([None, *value], value, strict=False)
    ]


def _redact_mapping(name: str, mapping: Object, redactor: Redactor, *, is_free_form: bool) -> Object:
    # In a resource, the field "secret" has the name of a Secret.
    entries = [
        (str(key), str(child))
        for key, child in mapping.items()
        if is_free_form and (isinstance(child, bool) or (isinstance(child, str) and key != "secret"))
    ]
    secrets = {entries[index][0] for index in find_labelled_secrets(entries)}
    secrets.update(key for key, text in entries if holds_password(key, text))
    names = {"value": fields.text(mapping, "name") or name}
    return {
        key: redactor.hide(child, "named")
        if key in secrets
        else _redact_field(names.get(key, str(key)), child, redactor, is_free_form=is_free_form)
        for key, child in mapping.items()
    }


def _redact_variables(variables: list[Object], redactor: Redactor) -> list[Object]:
    entries = [(fields.text(variable, "name"), fields.text(variable, "value")) for variable in variables]
    labelled = find_labelled_secrets(entries)
    values = (
        redactor.hide(value, "named") if index in labelled else hide_generated_secrets(name, value, redactor.hide)
        for index, (name, value) in enumerate(entries)
    )
    return [variable | {"value": new} if new else variable for variable, new in zip(variables, values, strict=True)]


def _get_flag(argument: object) -> str:
    """Return the name of an option whose value is the next argument, or an empty string."""
    return argument.lstrip("-") if isinstance(argument, str) and argument[:1] == "-" and "=" not in argument else ""
