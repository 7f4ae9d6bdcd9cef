"""A reference page per CRD: fields, types, bounds, defaults and validation rules."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from generators.crds.schema import REMOVED_FIELD

Schema = Mapping[str, Any]

_GUIDES = {
    "ChangeQuery": "See the [change journal](changes.md#permissions) for its use.",
    "Agent": "Agents are the [six processes](../architecture.md#agents) that diagnose Incidents and vote on fixes. "
    "[Consensus](consensus.md#quarantine) explains suspicion, quarantine and each offence.",
    "DiagnosisRule": "See [diagnosis rules](../diagnosis.md) for examples.",
    "FixProposal": "The [security model](security.md#proposed-fixes) explains the permissions that it needs.",
    "Incident": "Other pages explain the [phases](lifecycle.md#phases), [outcomes](lifecycle.md#outcomes), "
    "[causes](causes.md), [actions](actions.md), [hypothesis checks](diagnosis.md#checks), "
    "[votes](consensus.md) and [reasons](reasons.md).",
    "NotificationPolicy": "See [notifications](../notifications.md) for examples and events, and the list of "
    "[outcomes](lifecycle.md#outcomes).",
    "RemediationPolicy": "See [policies](../policies.md) for examples, and the list of [actions](actions.md). In the "
    "[quorum](consensus.md#rounds-and-quorums) formula, n is the number of agents and f how many may be faulty.",
    "Runbook": "See [Runbooks](../runbooks.md) for an example, and the lists of [causes](causes.md), "
    "[actions](actions.md) and [preconditions](runbook-matching.md#preconditions).",
    "ServiceProfile": "The estimates appear in [reports](../reports.md).",
}
"""Links to the pages that explain each kind's usage and enum values."""


@dataclass(frozen=True, slots=True)
class Field:
    """A CRD field. ``path`` is in kubectl explain notation, with ``[]`` for list items."""

    path: str
    type: str
    default: str
    required: bool
    meaning: str


@dataclass(frozen=True, slots=True)
class Rule:
    """A CEL validation rule."""

    path: str
    message: str
    expression: str


def fields(schema: Schema, path: str = "", required: bool = False) -> Iterator[Field]:
    """Yield the schema's fields depth-first, in CRD order."""
    if path:
        yield Field(path, _format_type(schema), _format_default(schema), required, _get_description(schema))
    inner = schema
    while inner.get("type") == "array":
        path, inner = f"{path}[]", inner["items"]
    if isinstance(inner.get("additionalProperties"), Mapping):
        path, inner = f"{path}.*", inner["additionalProperties"]
    for name, child in inner.get("properties", {}).items():
        if child != REMOVED_FIELD and (path or name not in ("apiVersion", "kind", "metadata")):
            yield from fields(child, f"{path}.{name}" if path else name, name in inner.get("required", []))


def rules(schema: Schema, path: str = "") -> Iterator[Rule]:
    """Yield the CEL rules of the schema and all nested schemas."""
    for rule in schema.get("x-kubernetes-validations", []):
        yield Rule(path, _one_line(rule["message"]), _one_line(rule["rule"]))
    if "items" in schema:
        yield from rules(schema["items"], f"{path}[]")
    if isinstance(schema.get("additionalProperties"), Mapping):
        yield from rules(schema["additionalProperties"], f"{path}.*")
    for name, child in schema.get("properties", {}).items():
        yield from rules(child, f"{path}.{name}" if path else name)


def page(crd: Path) -> str:
    """Render the page for a single-version CRD."""
    spec = yaml.safe_load(crd.read_text())["spec"]
    version = spec["versions"][0]
    schema = version["schema"]["openAPIV3Schema"]
    names = spec["names"]
    lines = [
        f"# {names['kind']}",
        "",
        "<!-- Made by `make generate` from the models in operator/incident_commander/api; change those. -->",
        "",
        schema["description"],
        "",
        f"This page lists the fields of the `{names['kind']}` custom resource. {_GUIDES[names['kind']]} "
        "The [glossary](glossary.md) defines the project's terms.",
        "",
        f"- API version: `{spec['group']}/{version['name']}`",
        f"- Scope: {spec['scope']}",
        f"- List with: `kubectl get {names['plural']}` (short name: `{'`, `'.join(names['shortNames'])}`)",
        "",
        *_format_columns(version.get("additionalPrinterColumns", [])),
    ]
    for part in ("spec", "status"):
        if part in schema["properties"]:
            lines += _format_section(part, schema["properties"][part], part in schema.get("required", []))
    lines += _format_rules(list(rules(schema)))
    return "\n".join(lines).rstrip() + "\n"


def _format_columns(columns: list[Schema]) -> list[str]:
    lines = ["## Columns of kubectl get", "", "| column | shown | description |", "|---|---|---|"]
    for column in columns:
        shown = "with `-o wide`" if column.get("priority") else "always"
        description = column.get("description") or ("Time since creation." if column["name"] == "Age" else "")
        lines.append(f"| {column['name'].upper()} | {shown} | {_escape_cell(description)} |")
    return [*lines, ""]


def _format_section(name: str, schema: Schema, required: bool) -> list[str]:
    legend = "Fields in **bold** are required if their parent is set. `[]` marks the items of a list."
    lines = [f"## {name}", "", legend, ""] if name == "spec" else [f"## {name}", ""]
    return [*lines, *table(name, schema, required), ""]


def table(name: str, schema: Schema, required: bool = False) -> list[str]:
    """Render a schema's fields as Markdown table rows."""
    lines = ["| field | type | default | meaning |", "|---|---|---|---|"]
    for field in fields(schema, name, required):
        path = f"**`{field.path}`**" if field.required and name == "spec" else f"`{field.path}`"
        lines.append(f"| {path} | {field.type} | {field.default} | {_escape_cell(field.meaning)} |")
    return lines


def _format_rules(cel_rules: list[Rule]) -> list[str]:
    if not cel_rules:
        return []
    lines = [
        "## Validation rules",
        "",
        "The API server rejects an object with the given message if the CEL expression is false.",
        "",
    ]
    lines += ["| field | message | expression |", "|---|---|---|"]
    for rule in cel_rules:
        path = f"`{rule.path}`" if rule.path else "the whole object"
        lines.append(f"| {path} | {_escape_cell(rule.message)} | `{_escape_cell(rule.expression)}` |")
    return [*lines, ""]


def _format_type(schema: Schema) -> str:
    """Describe a field's type and bounds."""
    kind = schema.get("type", "any")
    if kind == "array":
        bounds = (_format_bounds(schema, "minItems", "maxItems", " entries") + _format_uniqueness(schema)).removeprefix(
            ", "
        )
        return f"list{f' ({bounds})' if bounds else ''} of {_format_type(schema['items'])}"
    if isinstance(schema.get("additionalProperties"), Mapping):
        bounds = _format_bounds(schema, "minProperties", "maxProperties", " entries").removeprefix(", ")
        return f"map{f' ({bounds})' if bounds else ''} of {_format_type(schema['additionalProperties'])}"
    if kind == "object" and schema.get("x-kubernetes-preserve-unknown-fields"):
        return "object, any fields"
    if "enum" in schema:
        choices = [f"`{value}`" for value in schema["enum"] if value is not None]
        return _escape_cell(" or ".join(choices) if len(choices) <= 8 else "one of " + ", ".join(choices))
    description = "int-or-string" if schema.get("x-kubernetes-int-or-string") else kind
    if schema.get("format") in ("date-time", "byte"):
        description = {"date-time": "time (RFC 3339)", "byte": "base64"}[schema["format"]]
    description += _format_bounds(schema, "minimum", "maximum", "") + _format_bounds(
        schema, "minLength", "maxLength", " characters"
    )
    if pattern := schema.get("pattern"):
        description += f", matching `{pattern}`"
    return _escape_cell(description)


def _format_bounds(schema: Schema, low: str, high: str, unit: str) -> str:
    at_least, at_most = schema.get(low), schema.get(high)
    if at_least is not None and at_most is not None:
        return f", {at_least} to {at_most}{unit}"
    if at_least is not None:
        return f", at least {at_least}{unit}"
    return f", at most {at_most}{unit}" if at_most is not None else ""


def _format_uniqueness(schema: Schema) -> str:
    if schema.get("x-kubernetes-list-type") == "set":
        return ", unique"
    keys = schema.get("x-kubernetes-list-map-keys")
    return f", unique by {' and '.join(keys)}" if keys else ""


def _format_default(schema: Schema) -> str:
    if "default" not in schema or schema["default"] in ({}, []):
        return ""
    value = schema["default"]
    if value == "":
        return '`""`'
    return f"`{str(value).lower() if isinstance(value, bool) else value}`"


def _get_description(schema: Schema) -> str:
    return _one_line(schema.get("description") or schema.get("items", {}).get("description", ""))


def _one_line(text: str) -> str:
    return re.sub(r"\s+", " ", text).strip()


def _escape_cell(text: str) -> str:
    return text.replace("|", "\\|")
