"""Parsing of user-saved YAML and JSON files, which may mix kinds."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import yaml

from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.bundles._encoding import decode_text
from incident_commander.bundles.folder import BundleFileError
from incident_commander.bundles.parsing import MAX_DEPTH, MAX_VALUES, is_too_deep, parse_json
from incident_commander.evidence.kube import fields
from incident_commander.ports import Object

SUFFIXES = (".json", ".yaml", ".yml")
_YAML_OBJECT = re.compile(rb"^apiVersion: ", re.MULTILINE)
_MAX_DOCUMENTS = 10_000
_MASK, _PLAIN_MASK = "***HIDDEN***", "\ue002HIDDEN\ue002"
"""troubleshoot.sh's redaction mask, which YAML reads as an alias unless quoted, and its substitute during parsing."""


class ObjectLoader(yaml.CSafeLoader):
    """A YAML loader that keeps timestamps and a bare ``=`` as strings, as Kubernetes does."""


ObjectLoader.yaml_implicit_resolvers = {
    first: [(tag, pattern) for tag, pattern in resolvers if not tag.endswith((":timestamp", ":value"))]
    for first, resolvers in yaml.CSafeLoader.yaml_implicit_resolvers.items()
}


class _MaskedLoader(ObjectLoader):
    """Restores the redaction masks that were substituted before parsing."""

    def construct_scalar(self, node: Any) -> str:
        return str(super().construct_scalar(node)).replace(_PLAIN_MASK, _MASK)


@dataclass(frozen=True, slots=True)
class Saved:
    """The objects in a file, with Lists flattened."""

    by_kind: dict[Kind, list[Object]]
    unsupported_kinds: list[str]
    """Names of unsupported kinds."""
    truncated: bool
    """Whether the file appears truncated."""


def objects_by_kind(path: str, content: bytes) -> Saved:
    """Parse a file and group its objects by kind.

    Raises ``BundleFileError`` when it is neither JSON nor YAML, or would exhaust memory or stack.
    """
    by_kind: dict[Kind, list[Object]] = {}
    unsupported: dict[str, None] = {}
    is_json = path.lower().endswith(".json") and not _YAML_OBJECT.search(content)
    documents = parse_documents(path, content, is_json=is_json)
    if not documents or not all(isinstance(document, dict | list) for document in documents):
        raise BundleFileError(f"{path}: no Kubernetes objects; `kubectl get` prints them with -o yaml or -o json")
    for item in _flatten_lists(documents):
        type_meta = str(item.get("apiVersion", "")), str(item.get("kind", ""))
        kind = kinds.find_kind(*type_meta) or kinds.custom_kind(*type_meta, namespaced=bool(fields.namespace(item)))
        if kind is None:
            unsupported[str(item.get("kind") or "something without a kind")[:100]] = None
        else:
            by_kind.setdefault(kind, []).append({**item, "apiVersion": kind.api_version})
    return Saved(by_kind, list(unsupported), any(_is_truncated(document) for document in documents))


def _is_truncated(document: Any) -> bool:
    """Return True if a List lacks ``kind``, which kubectl prints last. Truncated YAML often still parses."""
    return isinstance(document, dict) and {"apiVersion", "items"} <= document.keys() and "kind" not in document


def _flatten_lists(documents: list[Any]) -> Iterator[Object]:
    for document in documents:
        for item in document if isinstance(document, list) else [document]:
            if isinstance(item, dict) and isinstance(item.get("items"), list):
                # The API server omits the kind from the items of a typed list such as DeploymentList.
                type_meta = {
                    "apiVersion": item.get("apiVersion"),
                    "kind": str(item.get("kind", "")).removesuffix("List"),
                }
                yield from ({**type_meta, **member} for member in item["items"] if isinstance(member, dict))
            elif isinstance(item, dict):
                yield item


def parse_documents(path: str, content: bytes, *, is_json: bool) -> list[Any]:
    """Parse JSON or multi-document YAML within the size limits. Raises ``BundleFileError``."""
    if is_json:
        return [parse_json(path, content)]
    text = decode_text(content)
    if text.count("\n") + text.count(",") > MAX_VALUES:
        raise BundleFileError(f"{path}: more than {MAX_VALUES} values")
    loader = _MaskedLoader if _MASK in text else ObjectLoader
    text = text.replace(_MASK, _PLAIN_MASK)
    try:
        _check_yaml_size(path, text)
        documents = [document for document in yaml.load_all(text, Loader=loader) if document is not None][
            :_MAX_DOCUMENTS
        ]
    except (yaml.YAMLError, ValueError, OverflowError, RecursionError) as error:
        mark = getattr(error, "problem_mark", None)
        where = f"line {mark.line + 1}: " if mark is not None else ""
        raise BundleFileError(f"{path}: not YAML: {where}{getattr(error, 'problem', None) or error}") from error
    if is_too_deep(documents):
        raise BundleFileError(f"{path}: nested deeper than {MAX_DEPTH} levels")
    return documents


def _check_yaml_size(path: str, text: str) -> None:
    """Raise ``BundleFileError`` if the YAML is too large or too deep once its aliases are expanded."""
    count, sizes = 0, dict[str | None, int]()
    opened: list[tuple[str | None, int]] = []
    for event in yaml.parse(text, Loader=yaml.CSafeLoader):
        if isinstance(event, yaml.AliasEvent):
            if event.anchor not in sizes:
                raise BundleFileError(f"{path}: alias {event.anchor} is undefined or recursive")
            count += sizes[event.anchor]
        elif isinstance(event, yaml.CollectionEndEvent):
            anchor, before = opened.pop()
            sizes[anchor] = count - before
        elif isinstance(event, yaml.NodeEvent):
            count += 1
            if isinstance(event, yaml.CollectionStartEvent):
                opened.append((event.anchor, count - 1))
            else:
                sizes[event.anchor] = 1
        if len(opened) > MAX_DEPTH:
            raise BundleFileError(f"{path}: nested deeper than {MAX_DEPTH} levels")
        if count > MAX_VALUES:
            raise BundleFileError(f"{path}: more than {MAX_VALUES} values")
