"""Edits files as text, so that comments, indentation and line endings stay as they are."""

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

import yaml

from incident_commander._core.ports.forge import FileEdit
from incident_commander._fixes.gitops.documents import Keys, format_scalar
from incident_commander._fixes.gitops.objects import nest
from incident_commander._fixes.gitops.tree import Tree

_ALIAS = "alias"


@dataclass(frozen=True, slots=True, eq=False)
class Splice:
    """Replaces a range of a file's characters. A text of None deletes the file."""

    path: str
    start: int
    end: int
    text: str | None = field(repr=False)


class MergedList(list[Any]):
    """Items that ``merge_yaml`` merges into those with the same name, or else appends."""


async def read_text(tree: Tree, path: str) -> str:
    """Return a file's text, which is empty if the file does not exist."""
    return (await tree.read_bytes(path) or b"").decode(errors="surrogateescape")


def write_text(tree: Tree, path: str, text: str | None) -> Tree:
    """Return the tree with a file replaced or deleted."""
    return tree.apply([FileEdit(path, None, None if text is None else text.encode(errors="surrogateescape"))])


async def apply_splices(tree: Tree, splices: Sequence[Splice]) -> Tree:
    """Return the tree after splices that do not overlap."""
    for path in {splice.path for splice in splices}:
        text = await read_text(tree, path)
        own = sorted((splice for splice in splices if splice.path == path), key=lambda s: (s.start, s.end))
        for splice in reversed(own):
            text = text[: splice.start] + (splice.text or "") + text[splice.end :]
        tree = write_text(tree, path, None if own[0].text is None else text)
    return tree


class _Composer(yaml.BaseLoader):
    """Keeps an alias as a scalar at its own position."""

    def compose_node(self, parent: Any, index: Any) -> Any:
        if not self.check_event(yaml.AliasEvent):
            return super().compose_node(parent, index)
        event = self.get_event()  # type: ignore[no-untyped-call]
        return yaml.ScalarNode(_ALIAS, "*", event.start_mark, event.end_mark)


def merge_yaml(text: str, keys: Keys, value: Any) -> str | None:
    """Merge a value into the node at ``Node.keys``, adding missing keys. Return None if the text does not allow it."""
    indents = re.findall(r"(?m)^\ufeff?( *)[\w.-]+:\r?\n\1( +)\w", text)
    editor = _Editor("\r\n" if "\r\n" in text else "\n", indents[0][1] if indents else "  ")
    try:
        return editor.merge_documents(text, nest(keys, value))
    except yaml.YAMLError, ValueError, LookupError, RecursionError:
        return None


@dataclass(frozen=True, slots=True)
class _Editor:
    newline: str
    indent: str

    def merge_documents(self, text: str, documents: dict[Any, Any]) -> str:
        ((index, value),) = documents.items()
        nodes = list(yaml.compose_all(text, _Composer))
        if not isinstance(index, int):
            raise ValueError("the node is a string")
        edits = self._merge(text, nodes[index], value, "") if nodes else [self._insert(text, len(text), value, "")]
        for start, end, replacement in sorted(edits, key=lambda edit: edit[0])[::-1]:
            text = text[:start] + replacement + text[end:]
        return text

    def _merge(self, text: str, node: Any, value: Any, margin: str | None) -> list[tuple[int, int, str]]:
        """Return the edits to a node. ``margin`` indents new children, and is None inside a flow collection."""
        start, end = node.start_mark.index, node.end_mark.index
        is_scalar = isinstance(node, yaml.ScalarNode)
        if not isinstance(value, dict | list):
            if not is_scalar or node.style in ("|", ">") or text[start : start + 1] in ("&", "!"):
                raise ValueError("the node is not a simple value")
            formatted = " " * (start == end) + format_scalar(value, node.style if isinstance(value, str) else None)
            return [] if node.value == str(value) else [(start, end, formatted)]
        if is_scalar and node.style == "|" and isinstance(value, dict):
            start = text.index("\n", start) + 1
            return [(start, end, self.merge_documents(text[start:end], value))]
        if node.value in ([], "", "null", "~"):
            if margin is None:
                return [(start, end, json.dumps(value))]
            if text[start - 1 : start] in ("", "\n") and text[end:].strip() == "":
                return [(start, len(text), self._insert("", 0, value, margin)[2])]
            return [(len(text[:start].rstrip(" ")), end, ""), self._insert(text, end, value, margin)]
        if node.tag == _ALIAS and margin is not None and isinstance(value, dict) and text[start - 2 : start] == ": ":
            return [(start - 1, start, f"{self.newline}{margin}<<: "), self._insert(text, end, value, margin)]
        if is_scalar:
            raise ValueError("the node is a single value")
        return self._merge_children(text, node, value)

    def _merge_children(self, text: str, node: Any, value: Any) -> list[tuple[int, int, str]]:
        is_map = isinstance(node, yaml.MappingNode)
        first = (node.value[0][0] if is_map else node.value[0]).start_mark
        dash = text.rfind("-", 0, first.index)
        margin = " " * (first.column if is_map else dash - text.rfind("\n", 0, dash) - 1)
        children: dict[Any, Any] = _index(node) if is_map else dict(enumerate(node.value))
        missing: Any
        if isinstance(value, MergedList) and not is_map:
            children = {str(_index(item)["name"].value): item for item in node.value if "name" in _index(item)}
            missing = [item for item in value if item.get("name") not in children]
            value = {item.get("name"): item for item in value}
        else:
            value = dict(enumerate(value)) if isinstance(value, list) else value
            missing = {key: child for key, child in value.items() if key not in children}
            if missing and not is_map:
                raise ValueError("the list has no such item")
        inner = None if node.flow_style else margin + self.indent
        edits = [
            edit for key in value if key in children for edit in self._merge(text, children[key], value[key], inner)
        ]
        if missing and node.flow_style:
            end = (node.value[-1][1] if is_map else node.value[-1]).end_mark.index
            edits.append((end, end, ", " + json.dumps(missing)[1:-1]))
        elif missing:
            edits.append(self._insert(text, _find_end(text, node), missing, margin))
        return edits

    def _insert(self, text: str, position: int, value: Any, margin: str) -> tuple[int, int, str]:
        """Return an edit that adds a block after the line with the position."""
        block = self.newline.join(margin + line for line in format_block(value, self.indent))
        if end := text.find("\n", position) + 1:
            return end, end, block + self.newline
        return len(text), len(text), block + self.newline if text[-1:] in ("", "\n") else self.newline + block


def _index(node: Any) -> dict[str, Any]:
    return {str(key.value): child for key, child in node.value} if isinstance(node, yaml.MappingNode) else {}


def _find_end(text: str, node: Any) -> int:
    """Return the end of a node's last value, before any comments that introduce the next key."""
    while not isinstance(node, yaml.ScalarNode) and not node.flow_style:
        node = node.value[-1][1] if isinstance(node, yaml.MappingNode) else node.value[-1]
    return len(text[: node.end_mark.index].rstrip())


def format_block(value: Any, indent: str = "  ") -> list[str]:
    """Return the lines of a value in YAML's block style."""
    if not value or not isinstance(value, dict | list):
        return [format_scalar(value, None)]
    lines = []
    if isinstance(value, list):
        for first, *rest in (format_block(item, indent) for item in value):
            lines += [f"- {first}", *(f"  {line}" for line in rest)]
        return lines
    for key, child in value.items():
        name = format_scalar(key, None)
        if isinstance(child, str) and "\n" in child and child == child.strip():
            lines += [f"{name}: |-", *(indent + line for line in child.split("\n"))]
        elif child and isinstance(child, dict | list):
            lines += [f"{name}:", *(indent + line for line in format_block(child, indent))]
        else:
            lines.append(f"{name}: {format_scalar(child, None)}")
    return lines
