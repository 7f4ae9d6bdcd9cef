"""Merge patches (RFC 7386) and strategic merge patches, with the API server's results."""

from collections.abc import Iterator
from typing import Any

from incident_commander.errors import Refusal

_MERGE_KEYS = {
    "Service/spec/ports": "port",
    "ports": "containerPort",
    "volumeMounts": "mountPath",
    "volumeDevices": "devicePath",
    "hostAliases": "ip",
    "topologySpreadConstraints": "topologyKey",
    **dict.fromkeys(("containers", "initContainers", "env", "volumes", "imagePullSecrets"), "name"),
}
"""The field that identifies a list's items, by the end of the list's path. Other lists are replaced whole."""
_ORDER = "$setElementOrder/"


def refuse_patch(problem: str) -> Refusal:
    """Return the refusal of a malformed patch."""
    return Refusal("InvalidPatch", f"the patch is invalid: {problem}")


def refuse_hidden_variable(name: str) -> Refusal:
    """Return the refusal of a patch that changes an earlier entry of a repeated variable."""
    return refuse_patch(
        f"the variable {name[:64]} is defined more than once, and the container gets the last entry, which would not"
        " change; use a JSON patch to replace that entry, or to remove the duplicate"
    )


def merge(live: Any, patch: Any) -> Any:
    """Apply a JSON merge patch."""
    if not isinstance(patch, dict):
        return patch
    live = live if isinstance(live, dict) else {}
    merged = live | {key: merge(live.get(key), value) for key, value in patch.items()}
    return {key: value for key, value in merged.items() if value is not None}


def merge_strategically(live: Any, patch: Any, path: str) -> Any:
    """Apply a strategic merge patch. The path of a whole object is ``/KIND``."""
    if isinstance(patch, list) and (merge_key := find_merge_key(path)):
        return _merge_items(live or [], patch, path, merge_key)
    if not isinstance(patch, dict):
        return patch
    directive, retained = patch.get("$patch"), patch.get("$retainKeys")
    if directive not in (None, "replace", "delete") or not isinstance(retained, list | None):
        raise refuse_patch(f"in {path}, $patch must be replace or delete, and $retainKeys must be a list")
    if directive == "delete":
        return {}
    live = live if isinstance(live, dict) and not directive else {}
    result = {key: value for key, value in live.items() if retained is None or key in retained}
    for key, value in patch.items():
        if key not in ("$patch", "$retainKeys") and not key.startswith(_ORDER):
            result[key] = merge_strategically(live.get(key), value, f"{path}/{key}")
    for key, items in result.items():
        if _ORDER + key in patch and (merge_key := find_merge_key(f"{path}/{key}")):
            _list_ids(items, key, merge_key)
            order = _list_ids(patch[_ORDER + key], _ORDER + key, merge_key)
            result[key] = _sort_items(items, order, _list_ids(live.get(key, []), key, merge_key), merge_key)
    return {key: value for key, value in result.items() if value is not None}


def prune(live: Any, applied: Any, manifest: Any, path: str) -> Any:
    """Remove what was last applied and is no longer in the manifest, as ``kubectl apply`` does."""
    if all(isinstance(side, dict) for side in (live, applied, manifest)):
        if path.endswith("/strategy") and manifest.get("type") == "Recreate":
            return {}
        retained = (key for key in live if key in manifest or key not in applied)
        return {key: prune(live[key], applied.get(key), manifest.get(key), f"{path}/{key}") for key in retained}
    if all(isinstance(side, list) for side in (live, applied, manifest)) and (key := find_merge_key(path)):
        old, new = (dict(zip(_list_ids(side, path, key), side, strict=True)) for side in (applied, manifest))
        items = (item for item in live if item[key] in new or item[key] not in old)
        return [prune(item, old.get(item[key]), new.get(item[key]), path) for item in items]
    return live


def iter_leaves(value: Any, path: str, label: str = "") -> Iterator[tuple[str, Any]]:
    """Yield each scalar with a label, such as ``spec.ports[80].name``, that survives insertions into merged lists."""
    if isinstance(value, dict):
        for key, child in value.items():
            yield from iter_leaves(child, f"{path}/{key}", f"{label}.{key}" if label else key)
    elif isinstance(value, list):
        for index, item in enumerate(value):
            name = item.get(find_merge_key(path), index) if isinstance(item, dict) else index
            yield from iter_leaves(item, path, f"{label}[{name}]")
    else:
        yield label, value


def find_merge_key(path: str) -> str | None:
    """Return the field that identifies the items of a list, or None if the list is replaced whole."""
    return next((key for suffix, key in _MERGE_KEYS.items() if path.endswith(f"/{suffix}")), None)


def _list_ids(items: Any, path: str, key: str) -> list[Any]:
    if not isinstance(items, list) or not all(isinstance(i, dict) and isinstance(i.get(key), str | int) for i in items):
        raise refuse_patch(f"each item of {path} needs the merge key {key!r}")
    return [item[key] for item in items]


def _merge_items(live: list[Any], patch: list[Any], path: str, key: str) -> list[Any]:
    directives = [item for item in patch if isinstance(item, dict) and "$patch" in item]
    edits = [item for item in patch if item not in directives]
    if any(item["$patch"] not in ("replace", "delete") for item in directives):
        raise refuse_patch(f"in {path}, $patch must be replace or delete")
    if any(item["$patch"] == "replace" for item in directives):
        return edits
    deleted, order = _list_ids(directives, path, key), _list_ids(edits, path, key)
    if len(set(order)) < len(order):
        if not deleted and order == _list_ids(live, path, key):  # A manifest may repeat a variable, or a port for UDP.
            return [merge_strategically(item, edit, path) for item, edit in zip(live, edits, strict=True)]
        raise refuse_patch(f"two items of {path} have the same {key}; use a JSON patch")
    items = [item for item, name in zip(live, _list_ids(live, path, key), strict=True) if name not in deleted]
    existing = [item[key] for item in items]
    for edit in edits:
        if path.endswith("/env") and existing.count(edit[key]) > 1:
            raise refuse_hidden_variable(str(edit[key]))
        if edit[key] in existing:
            index = existing.index(edit[key])
            items[index] = merge_strategically(items[index], edit, path)
        else:
            items.append(merge_strategically({}, edit, path))
    return _sort_items(items, order, existing, key)


def _sort_items(items: list[Any], order: list[Any], live_order: list[Any], key: str) -> list[Any]:
    """Sort the items named in ``order``. Each other item stays ahead of the live items that it preceded."""
    rank = {name: index for index, name in enumerate(dict.fromkeys(live_order))}
    others, result = [item for item in items if item[key] not in order], []
    for item in sorted((item for item in items if item[key] in order), key=lambda item: order.index(item[key])):
        while others and rank.get(others[0][key], len(rank)) < rank.get(item[key], -1):
            result.append(others.pop(0))
        result.append(item)
    return result + others
