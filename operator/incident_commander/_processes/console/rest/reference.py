"""The API reference at ``/docs``: the OpenAPI document as HTML, without scripts or external assets."""

import json
import re
from collections import defaultdict
from collections.abc import Iterable, Mapping
from html import escape
from typing import Any

_Json = Mapping[str, Any]
_CONSTRAINTS = ("default", "minimum", "maximum", "maxLength", "pattern")
STYLESHEET = """
:root { color-scheme: light dark; font: 15px/1.5 system-ui, sans-serif }
main { max-width: 62rem; margin: auto; padding: 1rem; overflow-wrap: anywhere }
section { border: 1px solid #8885; border-radius: 8px; margin: 1rem 0; padding: 0 1rem .5rem }
section:target { outline: 2px solid LinkText }
h3, code { font-family: ui-monospace, monospace; font-size: .95em }
nav { display: flex; flex-wrap: wrap; gap: .5rem 1.25rem }
table { width: 100%; border-collapse: collapse; table-layout: fixed }
th, td { border-top: 1px solid #8883; padding: .4rem .75rem .4rem 0; text-align: left; vertical-align: top }
"""


def render_reference(document: _Json) -> str:
    """Render the operations by tag, followed by the stream messages and all other schemas."""
    chapters: dict[str, list[str]] = defaultdict(list)
    for path, operations in document["paths"].items():
        for method, operation in operations.items():
            chapters[operation.get("tags", ["Other"])[0]].append(
                _render_operation(f"{method.upper()} {path}", operation)
            )
    chapters["Stream messages"] = []
    for name, schema in document["components"]["schemas"].items():
        chapters["Stream messages" if name.startswith("Stream") else "Schemas"].append(_render_schema(name, schema))
    links = "".join(f'<a href="#chapter-{index}">{escape(name)}</a>' for index, name in enumerate(chapters))
    content = "".join(
        f'<h2 id="chapter-{index}">{escape(name)}</h2>{"".join(sections)}'
        for index, (name, sections) in enumerate(chapters.items())
    )
    title = escape(document["info"]["title"])
    return (
        f'<!doctype html><html lang="en"><meta charset="utf-8"><title>{title}</title>'
        '<meta name="viewport" content="width=device-width"><link rel="stylesheet" href="docs/style.css">'
        f"<main><h1>{title}</h1><p>{_render_description(document['info'])}</p>"
        f'<nav>{links}<a href="openapi.json">openapi.json</a><a href="./">Console</a></nav>{content}</main></html>'
    )


def _render_operation(title: str, operation: _Json) -> str:
    rows = [(f"{item['name']} ({item['in']})", item["schema"]) for item in operation.get("parameters", ())]
    bodies = {"Request body": operation.get("requestBody", {})}
    bodies |= {f"Response {status}": body for status, body in operation["responses"].items() if status.isdigit()}
    for label, body in bodies.items():
        rows += [(label, content.get("schema") or {"type": name}) for name, content in body.get("content", {}).items()]
    return f"<section><h3>{escape(title)}</h3><p>{_render_description(operation)}</p>{_render_table(rows)}</section>"


def _render_schema(name: str, schema: _Json) -> str:
    body = _render_table(schema["properties"].items()) if "properties" in schema else f"<p>{_render_type(schema)}</p>"
    return f'<section id="{escape(name)}"><h3>{escape(name)}</h3><p>{_render_description(schema)}</p>{body}</section>'


def _render_table(fields: Iterable[tuple[str, _Json]]) -> str:
    rows = (
        f'<tr><th scope="row">{escape(name)}</th>'
        f"<td>{_render_type(schema)}</td><td>{_render_description(schema)}</td></tr>"
        for name, schema in fields
    )
    return f"<table>{''.join(rows)}</table>"


def _render_type(schema: _Json) -> str:
    if "$ref" in schema:
        name = escape(schema["$ref"].rpartition("/")[2])
        return f'<a href="#{name}">{name}</a>'
    if alternatives := schema.get("anyOf") or schema.get("oneOf"):
        return " or ".join(map(_render_type, alternatives))
    if "enum" in schema or "const" in schema:
        return ", ".join(f"<code>{escape(str(value))}</code>" for value in schema.get("enum") or [schema["const"]])
    if "items" in schema:
        return f"list of {_render_type(schema['items'])}"
    return escape(schema.get("type", "any"))


def _render_description(schema: _Json) -> str:
    constraints = (f"{name}: `{json.dumps(schema[name])}`" for name in _CONSTRAINTS if name in schema)
    return re.sub(r"`+([^`]+)`+", r"<code>\1</code>", escape(" ".join([schema.get("description", ""), *constraints])))
