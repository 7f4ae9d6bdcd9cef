"""The objects in a dump, and the namespaces in which each kind was listed completely."""

from collections import defaultdict
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.layout import get_stem
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.trim import is_well_formed
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

_KINDS_BY_NAME = {name: kind for kind in kinds.ALL for name in (kind.plural, kind.resource, kind.kind.lower())} | {
    "pvcs": kinds.PERSISTENT_VOLUME_CLAIM,
    "pvs": kinds.PERSISTENT_VOLUME,
}
_WORKLOAD_KINDS = (kinds.POD, kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.SERVICE)


def guess_kind(path: str) -> Kind | None:
    """Return the kind in a path such as ``pods/NAMESPACE.json``, ``NAMESPACE/pods.json`` or ``pods-errors.json``."""
    names = [*path.split("/")[-2:-1], get_stem(path).removesuffix("-errors")]
    return next(filter(None, (_KINDS_BY_NAME.get(name.replace("-", "")) for name in names)), None)


class Inventory:
    """Deduplicated objects. Only a whole list, never a single object, shows that other objects do not exist."""

    def __init__(self) -> None:
        self.objects: dict[Kind, dict[tuple[str, str], Object]] = defaultdict(dict)
        self.damaged: set[Kind] = set()
        """Kinds of which an unknown number of objects was lost."""
        self._listed: dict[Kind, set[str]] = defaultdict(set)
        self._empty_lists: list[tuple[Kind, str]] = []
        self._namespaces_by_file: dict[str, set[str]] = defaultdict(set)

    def add_document(self, path: str, document: Any) -> bool:
        """Add an object, a List or an array of objects. Return False for a truncated or malformed list."""
        if isinstance(document, dict) and "items" not in document:
            self._add_object(path, document, None)
            return True
        items = document if isinstance(document, list) else fields.value(document, "items") or []
        if not isinstance(document, dict | list) or not isinstance(items, list):
            return guess_kind(path) is None
        type_name, api_version = fields.text(document, "kind"), fields.text(document, "apiVersion")
        item_type = type_name.removesuffix("List")
        # Older versions of troubleshoot.sh and kubectl write no kind at all.
        default = _find_kind(api_version, item_type, items[0] if items else {}) if item_type else guess_kind(path)
        added = [(kind, item) for item in items if (kind := self._add_object(path, item, default))]
        is_truncated = (api_version and not type_name) or fields.text(document, "metadata", "continue")
        if is_truncated or ((added or default) and not all(map(is_well_formed, items))):
            self.damaged.update(kind for kind, _ in added)
            return False
        for kind, item in added:
            self._listed[kind].add(fields.namespace(item))
        if not items and default is not None:
            self._empty_lists.append((default, path))
            self.objects.setdefault(default, {})
        return True

    def _add_object(self, path: str, item: Any, default: Kind | None) -> Kind | None:
        if not is_well_formed(item):
            return None
        kind = _find_kind(item.get("apiVersion", ""), item["kind"], item) if item.get("kind") else default
        if kind is None or kind is kinds.CUSTOM_RESOURCE_DEFINITION:
            return None
        item |= {"apiVersion": kind.api_version, "kind": kind.kind}
        key = fields.namespace(item), fields.name(item)
        if _get_freshness(item) >= _get_freshness(self.objects[kind].get(key, {})):
            self.objects[kind][key] = item
        self._namespaces_by_file[path].add(key[0])
        return kind

    def compute_coverage(self, damaged_files: set[str]) -> dict[Kind, frozenset[str]]:
        """Return the namespaces in which each kind was listed; the empty name stands for the cluster scope.

        An empty list covers the namespaces of the other objects in its file, or else the one in its path.
        """
        known = set[str]().union(*self._namespaces_by_file.values())
        coverage = {kind: frozenset(self._listed[kind]) for kind in self.objects}
        for kind, path in self._empty_lists:
            parts = [*path.split("/")[-3:-1], get_stem(path)]
            in_path = [part for part in parts if part in known and part not in (kind.plural, kind.group or "core")]
            if path not in damaged_files:
                coverage[kind] |= (self._namespaces_by_file[path] or set(in_path[-1:])) if kind.namespaced else {""}
        return coverage

    def find_partial_kinds(self, coverage: dict[Kind, frozenset[str]], namespace: str | None) -> list[Kind]:
        """Return the kinds not listed in ``namespace`` or, without one, in some namespace that has workloads."""
        in_use = {name for kind in _WORKLOAD_KINDS for name, _ in self.objects.get(kind, ())}
        required = {namespace} if namespace else in_use
        return [
            kind
            for kind, listed in coverage.items()
            if not listed >= (required if kind.namespaced else {""}) or (kind in self.damaged and not namespace)
        ]


def _find_kind(api_version: str, name: str, item: Any) -> Kind | None:
    if not api_version:
        return kinds.find_kind_by_name(name)
    namespaced = bool(fields.text(item, "metadata", "namespace"))
    return kinds.find_kind(api_version, name) or kinds.custom_kind(api_version, name, namespaced=namespaced)


def _get_freshness(obj: Object) -> tuple[bool, int, str]:
    """Order copies of one object: a live object before a manifest, then by resourceVersion."""
    version = fields.text(obj, "metadata", "resourceVersion")
    return "status" in obj, len(version), version
