"""Reads untrusted YAML files, and replaces one scalar while leaving every other byte alone."""

import json
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

import yaml

from incident_commander.errors import Refusal

Keys = tuple[str | int, ...]

_MAX_DEPTH = 100
_MAX_NODES = 300_000


class _Loader(yaml.CSafeLoader):
    """Reads dates, times of day and a bare ``=`` as strings, like Kubernetes."""

    def construct_number(self, node: yaml.ScalarNode) -> str | float:
        """Go has no numbers in base 60."""
        if ":" in node.value:
            return str(node.value)
        return self.construct_yaml_int(node) if node.tag.endswith("int") else self.construct_yaml_float(node)


for _tag in ("timestamp", "value"):
    _Loader.add_constructor(f"tag:yaml.org,2002:{_tag}", lambda _, node: str(node.value))
for _tag in ("int", "float"):
    _Loader.add_constructor(f"tag:yaml.org,2002:{_tag}", _Loader.construct_number)


@dataclass(frozen=True, slots=True)
class Node:
    """A value and its location. ``keys`` starts with the document's index. ``file`` is empty for a live object."""

    file: str
    keys: Keys
    value: Any = field(repr=False)

    def get(self, *keys: str | int) -> Node:
        """Return a descendant, whose value is None if it is missing. In a list, a string selects an item by name."""
        node = self
        for key in keys:
            value = node.value
            if isinstance(value, list):
                names = name_list_items(value) if isinstance(key, str) else []
                key = names.index(key) if isinstance(key, str) and key in names else key
                value = dict(enumerate(value))
            node = Node(self.file, (*node.keys, key), value.get(key) if isinstance(value, dict) else None)
        return node

    def text(self, *keys: str | int) -> str:
        """Return the string at the keys, or an empty string."""
        value = self.get(*keys).value
        return value if isinstance(value, str) else ""

    def items(self, *keys: str | int) -> list[Node]:
        """Return the items of the list at the keys."""
        node = self.get(*keys)
        return [node.get(index) for index in range(len(node.value))] if isinstance(node.value, list) else []

    def parse(self) -> list[Node]:
        """Return the documents in this string, which is a whole file or YAML embedded in one."""
        documents = enumerate(_load(self.text(), self.file))
        return [Node(self.file, (*self.keys, index), value) for index, value in documents if value is not None]

    def iter_leaves(self, names: Keys = ()) -> Iterator[tuple[Keys, Node]]:
        """Yield each scalar with the keys that lead to it. List items are identified by name where they have one."""
        if isinstance(self.value, dict):
            for key in self.value:
                yield from self.get(key).iter_leaves((*names, key))
        elif isinstance(self.value, list):
            for index, item in enumerate(self.items()):
                yield from item.iter_leaves((*names, item.text("name") or index))
        else:
            yield names, self


def name_list_items(items: list[Any]) -> list[str | int]:
    """Return each item's name, or else its index. A repeated name, as of two mounts of one volume, is numbered."""
    seen: Counter[str] = Counter()
    keys: list[str | int] = []
    for index, item in enumerate(items):
        name = item["name"] if isinstance(item, dict) and isinstance(item.get("name"), str) else ""
        seen[name] += 1
        keys.append(index if not name else name if seen[name] == 1 else f"{name}#{seen[name]}")
    return keys


def _load(text: str, file: str) -> list[Any]:
    try:
        _check_size(text)
        return list(yaml.load_all(text, _Loader))
    except yaml.YAMLError, ValueError, KeyError:
        # The parser's message quotes the file, which may hold secrets.
        raise Refusal("SourceUnreadable", f"{file or 'an inline value'} is invalid or oversized YAML") from None


def _check_size(text: str) -> None:
    """Reject deep nesting, cycles and aliases that expand exponentially, before the document is built."""
    count = 0
    sizes: dict[str | None, int] = {}
    stack: list[tuple[str | None, int]] = []
    for event in yaml.parse(text, _Loader):
        count += sizes[event.anchor] if isinstance(event, yaml.AliasEvent) else 1
        if isinstance(event, yaml.ScalarEvent):
            sizes[event.anchor] = 1
        elif isinstance(event, yaml.CollectionStartEvent):
            sizes.pop(event.anchor, None)
            stack.append((event.anchor, count))
        elif isinstance(event, yaml.CollectionEndEvent):
            anchor, start = stack.pop()
            sizes[anchor] = count - start
        if count > _MAX_NODES or len(stack) > _MAX_DEPTH:
            raise ValueError("too large")


def replace_scalar(text: str, node: Node, value: str | int) -> str:
    """Return the file's text with a new value for the node, in the same quoting style where the value allows it.

    Raises ``Refusal`` (``SourceAmbiguous``) for a multi-line value, or one that an alias also uses elsewhere.
    """
    try:
        return _replace(text, node.keys, value)
    except (yaml.YAMLError, ValueError) as error:
        reason = error if isinstance(error, ValueError) else "its position cannot be determined"
        location = ".".join(map(str, node.keys[1:])) or "the content"
        raise Refusal("SourceAmbiguous", f"cannot edit {location} in {node.file}: {reason}") from None


def _replace(text: str, keys: Keys, value: str | int) -> str:
    # Only the pure Python parser reports positions as indexes into the string.
    aliases = {event.anchor for event in yaml.parse(text, yaml.BaseLoader) if isinstance(event, yaml.AliasEvent)}
    anchored = {
        event.start_mark.index
        for event in (yaml.parse(text, yaml.BaseLoader) if aliases else ())
        if event.start_mark and getattr(event, "anchor", None) in aliases
    }
    node: Any = yaml.SequenceNode("", list(yaml.compose_all(text, yaml.BaseLoader)))
    while keys and not isinstance(node, yaml.ScalarNode):
        pairs = enumerate(node.value) if isinstance(node, yaml.SequenceNode) else ((k.value, v) for k, v in node.value)
        children = [child for key, child in pairs if key == keys[0]]
        if len(children) != 1 or children[0].start_mark.index in anchored:
            raise ValueError("it is defined twice, or shared through a YAML anchor")
        node, keys = children[0], keys[1:]
    if not isinstance(node, yaml.ScalarNode):
        raise ValueError("it is not a single value")
    start, end = node.start_mark.index, node.end_mark.index
    if keys and node.style == "|":
        start = text.index("\n", start) + 1
        return text[:start] + _replace(text[start:end], keys, value) + text[end:]
    if keys or "\n" in text[start:end] or text[start] in "&!":
        raise ValueError("it is not a plain value on one line")
    return text[:start] + format_scalar(value, node.style) + text[end:]


def format_scalar(value: str | int, style: str | None) -> str:
    """Return a value as YAML, with the given quotes where the value allows it."""
    if not isinstance(value, str):
        return f"{style or ''}{json.dumps(value)}{style or ''}"
    if style == "'" and value.isprintable():
        return "'" + value.replace("'", "''") + "'"
    return value if style is None and _is_plain(value) else json.dumps(value, ensure_ascii=not value.isprintable())


def _is_plain(value: str) -> bool:
    """Return True if the value is still this string without quotes. Go also reads ``1e3``, ``0o7`` and ``y``."""
    if value.lower() in ("y", "n") or value.startswith("0o") or not value.isprintable():
        return False
    if value.count(".") < 2 and not value.strip("0123456789eE+-._"):
        return False
    try:
        return bool(yaml.safe_load(f"a: {value}\nb: [{value}]") == {"a": value, "b": [value]})
    except yaml.YAMLError, ValueError:
        return False
