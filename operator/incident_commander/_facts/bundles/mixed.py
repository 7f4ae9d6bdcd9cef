"""Parsing of user-saved YAML and JSON files, which may mix kinds."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.folder import BundleFileError
from incident_commander._facts.bundles.parsing import parse_json, parse_yaml
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

SUFFIXES = (".json", ".yaml", ".yml")
_YAML_OBJECT = re.compile(rb"^apiVersion: ", re.MULTILINE)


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
    return [parse_json(path, content)] if is_json else parse_yaml(path, content)
