"""The structural schema of a resource, made from its model.

Reference: Kubernetes documentation, "Extend the Kubernetes API with CustomResourceDefinitions".
"""

import ast
import inspect
from collections.abc import Iterable
from itertools import pairwise
from typing import Any

from pydantic.json_schema import GenerateJsonSchema, JsonSchemaValue
from pydantic_core import core_schema

from generators.json_schema import inlined
from incident_commander.api.markers import Key, Rule, Whole
from incident_commander.api.meta import Model

Schema = dict[str, Any]

REMOVED_FIELD = {"description": "Removed; see CHANGELOG.md.", "x-kubernetes-preserve-unknown-fields": True}
_KEYS = (
    *("description", "type", "format", "minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems"),
    *("maxProperties", "enum", "pattern", "default", "x-kubernetes-list-type", "x-kubernetes-list-map-keys"),
    *("x-kubernetes-map-type", "x-kubernetes-validations", "required", "properties", "additionalProperties", "items"),
)
"""The keys retained from pydantic's schema, in output order."""


def structural(model: type[Model]) -> Schema:
    """Build the structural schema of a resource model."""
    json_schema = model.model_json_schema(schema_generator=_CRDSchemaGenerator)
    schema = _convert_field(inlined(json_schema, json_schema["$defs"]), "")
    for name in ("apiVersion", "kind"):
        del schema["properties"][name]["enum"]  # the API server already validates these
    schema["properties"]["metadata"] = {"type": "object"}
    return schema


def retain_field(schema: Schema, path: str) -> None:
    """Add a removed field to the schema, so that the operator can still read its stored value."""
    *parents, name = path.split(".")
    for parent in parents:
        schema = schema["properties"][parent]
    schema["properties"][name] = dict(REMOVED_FIELD)


class _CRDSchemaGenerator(GenerateJsonSchema):
    """A schema generator that adds field docstrings and CRD markers."""

    def model_schema(self, schema: core_schema.ModelSchema) -> JsonSchemaValue:
        json_schema = super().model_schema(schema)
        model: type[Model] = schema["cls"]
        docstrings = {
            name: text
            for base in reversed(_list_base_models(model))
            for name, text in _read_field_docstrings(base).items()
        }
        _apply_markers(json_schema, model.rules)
        for name, info in model.model_fields.items():
            field = json_schema["properties"][info.alias]
            if name in docstrings:
                field["description"] = docstrings[name]
            _apply_markers(field, info.metadata)
        return json_schema

    def sort(self, value: JsonSchemaValue, parent_key: str | None = None) -> JsonSchemaValue:
        """Skip sorting, so that fields keep their declaration order."""
        return value


def _list_base_models(model: type[Model]) -> list[type[Model]]:
    """Return the model and its base models."""
    return [base for base in model.__mro__ if issubclass(base, Model) and base is not Model]


def _read_field_docstrings(model: type[Model]) -> dict[str, str]:
    """Read field docstrings from the model's source, because Python discards them."""
    (definition,) = ast.parse(inspect.getsource(model)).body
    docstrings = {}
    for field, below in pairwise(ast.iter_child_nodes(definition)):
        match field, below:
            case ast.AnnAssign(target=ast.Name(id=name)), ast.Expr(value=ast.Constant(value=str(text))):
                docstrings[name] = inspect.cleandoc(text)
    return docstrings


def _apply_markers(schema: Schema, markers: Iterable[object]) -> None:
    for marker in markers:
        match marker:
            case Rule(expression, message):
                rule = {"rule": expression, "message": message}
                schema.setdefault("x-kubernetes-validations", []).append(rule)
            case Key(field):
                schema["x-kubernetes-list-map-keys"] = [field]
            case Whole():
                schema.get("items", schema)["x-kubernetes-map-type"] = "atomic"


def _convert_field(schema: Schema, path: str) -> Schema:
    """Convert a field's schema recursively. ``path`` locates the field, for example ``spec.match.``."""
    node = dict(schema)
    if "const" in node:
        node |= {"enum": [node["const"]], "description": f"Always {node['const']}."}
    if "description" in node:  # the first paragraph is for users, the others are for readers of the code
        node["description"] = " ".join(node["description"].split("\n\n")[0].replace("``", "").split())
    if "properties" in node:
        fields = node["properties"].items()
        node["properties"] = {name: _convert_field(field, f"{path}{name}.") for name, field in fields}
        node["required"] = sorted(node.get("required", []))
    for inner in {"items", "additionalProperties"} & node.keys():
        node[inner] = _convert_field(node[inner], path)
        node[inner].pop("description", None)
    if path.startswith("status.") and path != "status." and "properties" in node:  # one component writes all of it
        node["x-kubernetes-map-type"] = "atomic"
    # A plan is signed and already validated, so it is never merged or revalidated.
    if path.startswith(("status.plan.", "status.consensus.certifiedPlan.")):
        node.pop("x-kubernetes-list-map-keys", None)
        node.pop("x-kubernetes-validations", None)
    node["x-kubernetes-list-type"] = _list_type(node, path) if node["type"] == "array" else None
    node["default"] = _select_default(node, path)
    return {key: node[key] for key in _KEYS if node.get(key) not in (None, [])}


def _list_type(schema: Schema, path: str) -> str:
    """Return the x-kubernetes-list-type, which controls merging and uniqueness."""
    if "x-kubernetes-list-map-keys" in schema:
        return "map"
    return "set" if path.startswith("spec.") and schema["items"]["type"] != "object" else "atomic"


def _select_default(schema: Schema, path: str) -> Any:
    """Return the default to store. Spec defaults show users the effective values; status defaults only the phase."""
    default: Any = schema.get("default")
    if path == "status." and "phase" in schema["properties"]:
        return {"phase": default["phase"]}
    if not path.startswith("spec."):
        return None
    if "properties" in schema:
        return None if default is None else {}
    return default or None
