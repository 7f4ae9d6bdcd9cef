"""Single fields of objects, as ``-o jsonpath`` and ``-o custom-columns`` print them: the command says which they are.

https://kubernetes.io/docs/reference/kubectl/jsonpath/
https://kubernetes.io/docs/reference/kubectl/#custom-columns
"""

import json
import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import dropwhile, takewhile
from operator import not_
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.commands import Command
from incident_commander._facts.bundles.pasted.tree import parse_table
from incident_commander._facts.kube import fields

_JSONPATH, _COLUMNS = "jsonpath=", "custom-columns="
_NAMES = r"(?:\.[A-Za-z][\w-]*)"
_PATH = re.compile(rf"(?:{_NAMES}(?:\[0\])?){{1,12}}")
"""Only index 0 is supported. Other indexes and filters leave the rest of the list unknown."""
_STEP = re.compile(r"[A-Za-z][\w-]*|\[0\]")
_RANGE = re.compile(rf"\{{range +(?P<list>{_NAMES}{{1,12}})\[\*\] *\}}(?P<each>.+)\{{end\}}")
_PART = re.compile(r'\{ *"(?P<quoted>[^"]*)" *\}|\{ *(?P<path>[^{}]*?) *\}|(?P<plain>[^{}]+)')
_GO_MAP_TOKEN = re.compile(r"(?:(?P<key>[\w./-]+):)?(?P<value>map\[|\]|[^\s\[\]]+)")
_REFUSED = ("Error from server", "error: ", "No resources found")
_MAX_COLLECTIONS = 200
"""Maximum mappings and lists in one value, which bounds nesting."""
_NOTHING = ("", "<none>")


def is_selected(lines: Sequence[str], command: Command) -> bool:
    """Return True if the lines are the command's jsonpath or custom-columns output."""
    first = next((line for line in lines if line), "")
    if command.verb != "get" or first.startswith(_REFUSED):
        return False
    if command.output.startswith(_COLUMNS):
        return first.split() == " ".join(_columns(command)).split()
    return command.output.startswith(_JSONPATH) and not first.startswith(("NAME ", "NAMESPACE ", "LAST SEEN "))


def parse_objects(lines: Sequence[str], command: Command) -> list[Object]:
    """Return named, partial objects, or an empty list if the output does not match the command."""
    lines = list(takewhile(bool, dropwhile(not_, lines)))
    if command.output.startswith(_COLUMNS):
        paths = _columns(command)
        objects = [
            _build_object((paths.get(title, ""), cell) for title, cell in row.items()) for row in parse_table(lines)
        ]
    else:
        obj = _parse_jsonpath_output("\n".join(lines), command.output.removeprefix(_JSONPATH))
        objects = fields.items(obj, "items") or ([obj] if obj else [])
    for obj in objects:
        defaults = {"name": command.name} if len(objects) == 1 else {}
        obj["metadata"] = defaults | fields.mapping(obj, "metadata")
    return [obj for obj in objects if fields.name(obj)]


def _columns(command: Command) -> dict[str, str]:
    """Return the field paths by column title."""
    columns = (column.partition(":") for column in command.output.removeprefix(_COLUMNS).split(","))
    return {title: f".{path.strip('{.}')}" for title, _, path in columns}


def _parse_jsonpath_output(text: str, template: str) -> Object:
    repeated = _RANGE.match(template)
    if repeated is None:
        return _build_object(_match_template(text, template))
    items = [_build_object(_match_template(line, repeated["each"])) for line in text.split("\n") if line]
    obj: Object = {}
    if items and all(items):
        _set_path(obj, _STEP.findall(repeated["list"]), items)
    return obj


def _match_template(text: str, template: str) -> Iterator[tuple[str, str]]:
    """Yield each template path and its value, using the template's literal text as delimiters."""
    path, rest = "", text
    for part in _PART.finditer(template):
        if part["path"] is not None:
            if path:
                return  # adjacent paths have no delimiter
            path = part["path"]
            continue
        between = (part["quoted"] or part["plain"] or "").replace("\\n", "\n").replace("\\t", "\t")
        # Terminals turn tabs into spaces, and the final newline is lost.
        value, *more = re.split(r"\t| +" if between == "\t" else re.escape(between), rest, maxsplit=1)
        yield path, value
        path, rest = "", "".join(more)
    yield path, rest if rest.endswith(("}", "]")) else rest.partition("\n")[0]  # JSON may have gone through jq


def _build_object(values: Iterable[tuple[str, str]]) -> Object:
    """Build a partial Kubernetes object from pairs of a JSONPath and the value that kubectl printed for it."""
    obj: Object = {}
    for path, text in values:
        if _PATH.fullmatch(path) and text.strip() not in _NOTHING:
            value = text.strip() if path.endswith(".name") else _parse_value(text.strip())
            _set_path(obj, _STEP.findall(path), value)
    return obj


def _set_path(into: Object, steps: Sequence[str], value: Any) -> None:
    """Set a nested field, creating its parents. A ``[0]`` step makes the preceding key a one-item list."""
    key, *below = steps
    listed = below[:1] == ["[0]"]
    below = below[listed:]
    if below:
        part = next(iter(fields.items(into, key)), {}) if listed else fields.mapping(into, key)
        _set_path(part, below, value)
        value = part
    into[key] = [value] if listed else value


def _parse_value(text: str) -> Any:
    """Parse JSON, plain text or Go's ``map[a:1 b:map[c:2]]``, which custom columns and older jsonpath print."""
    if text.count("[") + text.count("{") > _MAX_COLLECTIONS:
        return None
    if not text.startswith("map["):
        return _parse_json_or_text(text)
    opened: list[Object] = [{}]
    for part in _GO_MAP_TOKEN.finditer(text.removeprefix("map[")):
        if part["value"] == "]" and len(opened) > 1:
            opened.pop()
        elif part["key"] and part["value"] == "map[":
            opened.append({})
            opened[-2][part["key"]] = opened[-1]
        elif part["key"]:
            opened[-1][part["key"]] = _parse_json_or_text(part["value"])
    return opened[0]


def _parse_json_or_text(text: str) -> Any:
    try:
        value = json.loads(text)
    except ValueError, RecursionError:
        return text
    return text if isinstance(value, float) else value
