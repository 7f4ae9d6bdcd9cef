"""Parsing of generic ``kubectl describe`` output for custom resources.

Keys are sorted, so an out-of-order key starts the next list item:
https://github.com/kubernetes/kubernetes/blob/master/staging/src/k8s.io/kubectl/pkg/describe/describe.go
(``printUnstructuredContent``, ``smartLabelFor``)
"""

import re
from collections.abc import Iterator, Sequence
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.times import normalise_timestamp
from incident_commander._facts.bundles.pasted.tree import Node
from incident_commander.api import kinds

_WORD = re.compile(r"[A-Za-z0-9]+")
_ACRONYMS = frozenset(("API", "URL", "UID", "OSB", "GUID"))
_NO_LIST = re.compile(
    r"(?:\w*(?:ss|Labels|Options|Settings|Parameters|Values|Routes)|status|labels|annotations|limits|requests|tls|dns|https|resources)"
)
"""Fields that look plural but hold an object."""
_METADATA = ("Name", "Namespace", "Labels", "Annotations", "API Version", "Kind", "Metadata", "Events")


def parse_custom_object(root: Node, metadata: Object, type_meta: tuple[str, str]) -> Object | None:
    """Parse a custom resource, or return None for other formats.

    ``metadata`` comes from the description's header. ``type_meta`` is the ``apiVersion`` and ``kind``.
    """
    if not all(type_meta) or (kinds.find_kind(*type_meta) or kinds.custom_kind(*type_meta)) is None:
        return None
    extra = _parse_mapping(root.get_children("Metadata"))
    obj: Object = {"apiVersion": type_meta[0], "kind": type_meta[1], "metadata": {**extra, **metadata}}
    if created := normalise_timestamp(str(extra.get("creationTimestamp", ""))):
        obj["metadata"]["creationTimestamp"] = created
    return obj | {
        _to_field_name(node.key): _parse_value(node) for node in root.children if node.key and node.key not in _METADATA
    }


def _to_field_name(label: str) -> str:
    """Convert a label such as ``Backend Refs`` to ``backendRefs``."""
    words = _WORD.findall(label)
    lowered = [word.capitalize() if word in _ACRONYMS else word for word in words]
    return "".join([lowered[0][:1].lower() + lowered[0][1:], *lowered[1:]]) if lowered else label


def _parse_value(node: Node) -> Any:
    if not node.children:
        return _parse_scalar(node.value)
    if all(not below.key for below in node.children):
        return [below.line.strip() for below in node.children]
    name = _to_field_name(node.key)
    parts = list(_split_list_items(node.children))
    if len(parts) > 1 or (name.endswith("s") and not _NO_LIST.fullmatch(name)):
        return [_parse_mapping(part) for part in parts]
    return _parse_mapping(node.children)


def _split_list_items(nodes: Sequence[Node]) -> Iterator[list[Node]]:
    """Split described fields into list items, starting a new item wherever the alphabetical order restarts."""
    part: list[Node] = []
    for node in nodes:
        if part and _to_field_name(node.key) <= _to_field_name(part[-1].key):
            yield part
            part = []
        part.append(node)
    if part:
        yield part


def _parse_mapping(nodes: Sequence[Node]) -> dict[str, Any]:
    return {_to_field_name(node.key): _parse_value(node) for node in nodes if node.key}


def _parse_scalar(text: str) -> Any:
    if text in ("true", "false"):
        return text == "true"
    return int(text) if text.isdecimal() and len(text) < 16 else text
