"""Inlining of references in pydantic's JSON Schemas."""

from collections.abc import Mapping
from typing import Any

Schema = Mapping[str, Any]


def inlined(part: Schema, definitions: Mapping[str, Schema]) -> dict[str, Any]:
    """Return the schema with references resolved and the null alternative removed from optional fields."""
    if "$ref" in part:
        definition = inlined(definitions[part["$ref"].rsplit("/", 1)[-1]], definitions)
        return {**definition, **{key: value for key, value in part.items() if key != "$ref"}}
    if "anyOf" in part:
        (value,) = [variant for variant in part["anyOf"] if variant.get("type") != "null"]
        rest = {key: value for key, value in part.items() if key not in ("anyOf", "default")}
        return {**inlined(value, definitions), **rest}
    result = dict(part)
    if "properties" in part:
        result["properties"] = {name: inlined(child, definitions) for name, child in part["properties"].items()}
    for key in ("items", "additionalProperties"):
        if isinstance(part.get(key), Mapping):
            result[key] = inlined(part[key], definitions)
    return result
