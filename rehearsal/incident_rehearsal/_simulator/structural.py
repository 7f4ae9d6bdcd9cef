"""Pruning, defaulting and validation of the project's custom resources, as in apiextensions.

CEL rules (``x-kubernetes-validations``) are not evaluated. Functional tests check them on a real API server.
"""

import json
import re
from collections.abc import Iterator, Mapping
from typing import Any

from incident_commander._core.ports import Object
from incident_commander.api.schemas import Schema

_TYPES: Mapping[str, tuple[type, ...]] = {
    "object": (dict,),
    "array": (list,),
    "string": (str,),
    "boolean": (bool,),
    "integer": (int,),
    "number": (int, float),
}


def prune(value: Any, schema: Schema) -> None:
    """Remove unknown fields and apply the schema's defaults, in place."""
    if schema.get("x-kubernetes-preserve-unknown-fields"):
        return
    if isinstance(value, dict):
        properties, extra = schema.get("properties", {}), schema.get("additionalProperties")
        for key in list(value):
            if key in properties:
                prune(value[key], properties[key])
            elif isinstance(extra, Mapping):
                prune(value[key], extra)
            elif not extra:
                del value[key]
        for key, inner in properties.items():
            if key not in value and "default" in inner:
                value[key] = json.loads(json.dumps(inner["default"]))
                prune(value[key], inner)
    elif isinstance(value, list):
        for item in value:
            prune(item, schema.get("items", {}))


def prune_object(obj: Object, schema: Schema) -> None:
    """Prune and default an object in place, except for its apiVersion, kind and metadata."""
    for key in list(obj):
        if key in ("apiVersion", "kind", "metadata"):
            continue
        inner = schema.get("properties", {}).get(key)
        if inner is None:
            del obj[key]
        else:
            prune(obj[key], inner)


def iter_violations(obj: Object, schema: Schema, old: Object | None = None) -> Iterator[str]:
    """Yield an object's schema violations, with the API server's messages. Parts equal to ``old`` are skipped."""
    for key, inner in schema.get("properties", {}).items():
        if key in ("apiVersion", "kind", "metadata"):
            continue
        if key in obj:
            if old is None or key not in old or old[key] != obj[key]:
                yield from _validate_value(obj[key], inner, key)
        elif key in schema.get("required", ()):
            yield f"{key}: Required value"


def _validate_value(value: Any, schema: Schema, path: str) -> Iterator[str]:
    if value is None and schema.get("nullable"):
        return
    expected = schema.get("type", "")
    has_expected_type = isinstance(value, _TYPES.get(expected, (object,)))
    if not has_expected_type or (isinstance(value, bool) and expected in ("integer", "number")):
        yield f'{path}: Invalid value: "{type(value).__name__}": {path} in body must be of type {expected}'
        return
    if "enum" in schema and value not in schema["enum"]:
        supported = ", ".join(json.dumps(item) for item in schema["enum"])
        yield f"{path}: Unsupported value: {json.dumps(value)}: supported values: {supported}"
    if isinstance(value, str):
        yield from _validate_string(value, schema, path)
    elif isinstance(value, (int, float)):
        yield from _validate_number(value, schema, path)
    elif isinstance(value, list):
        yield from _validate_array(value, schema, path)
    elif isinstance(value, dict):
        yield from _validate_object(value, schema, path)


def _validate_string(value: str, schema: Schema, path: str) -> Iterator[str]:
    if len(value) > schema.get("maxLength", len(value)):
        yield f"{path}: Too long: may not be more than {schema['maxLength']} bytes"
    if len(value) < schema.get("minLength", 0):
        yield f'{path}: Invalid value: "{value}": {path} in body should be at least {schema["minLength"]} chars long'
    if "pattern" in schema and not re.search(schema["pattern"], value):
        yield f"{path}: Invalid value: {json.dumps(value)}: {path} in body should match '{schema['pattern']}'"


def _validate_number(value: float, schema: Schema, path: str) -> Iterator[str]:
    if value < schema.get("minimum", value):
        yield f"{path}: Invalid value: {value}: {path} in body should be greater than or equal to {schema['minimum']}"
    if value > schema.get("maximum", value):
        yield f"{path}: Invalid value: {value}: {path} in body should be less than or equal to {schema['maximum']}"


def _validate_array(value: list[Any], schema: Schema, path: str) -> Iterator[str]:
    if len(value) > schema.get("maxItems", len(value)):
        yield f"{path}: Too many: {len(value)}: must have at most {schema['maxItems']} items"
    if len(value) < schema.get("minItems", 0):
        yield f"{path}: Invalid value: {len(value)}: {path} in body should have at least {schema['minItems']} items"
    for number, item in enumerate(value):
        yield from _validate_value(item, schema.get("items", {}), f"{path}[{number}]")
    keys = schema.get("x-kubernetes-list-map-keys", ())
    seen = [tuple(item.get(key) for key in keys) for item in value if isinstance(item, dict)] if keys else []
    for number, key in enumerate(seen):
        if key in seen[:number]:
            yield f"{path}[{number}]: Duplicate value: {json.dumps(dict(zip(keys, key, strict=True)))}"


def _validate_object(value: dict[str, Any], schema: Schema, path: str) -> Iterator[str]:
    if len(value) > schema.get("maxProperties", len(value)):
        yield f"{path}: Too many: {len(value)}: must have at most {schema['maxProperties']} items"
    for key in schema.get("required", ()):
        if key not in value:
            yield f"{path}.{key}: Required value"
    properties, extra = schema.get("properties", {}), schema.get("additionalProperties")
    for key, item in value.items():
        inner = properties.get(key, extra)
        if isinstance(inner, Mapping):
            yield from _validate_value(item, inner, f"{path}.{key}")
