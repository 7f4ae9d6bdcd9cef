"""Find the fields that a client-side deployment would keep after a write, and the patch that undoes the write. Pure.

Helm 3 and ``kubectl apply`` delete only what their previous manifest had. They therefore keep a field that a write
added, and a changed field that the manifest leaves to its default. Removing only those fields could give a
configuration that never ran, such as a URL without the variable that it refers to.
"""

import enum
from collections.abc import Iterator
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._fixes.actions.fields import same
from incident_commander._fixes.actions.handover import OPERATIONAL_KEYS
from incident_commander._fixes.actions.patch.defaults import apply_defaults
from incident_commander._fixes.actions.patch.merge import find_merge_key
from incident_commander._fixes.actions.withheld import is_reference

_MAPS = ("/annotations", "/labels", "/data", "/nodeSelector", "/resources", "/limits", "/requests")
"""Maps that are valid without any member."""


class Manifest(enum.Enum):
    """The placeholder for a manifest that cannot be read. Helm stores its manifests in Secrets."""

    UNKNOWN = enum.auto()
    """Assumed to declare every value that differs from the API server's default."""


def iter_leftovers(old: Object, new: Object, declared: Any, path: str, label: str = "") -> Iterator[tuple[str, str]]:
    """Yield each kept field's path and label. ``declared`` is its part of the manifest; the root path is ``/KIND``."""
    for key in sorted(key for key in new if not key.startswith(OPERATIONAL_KEYS)):
        below, name, was, now = f"{path}/{key}", f"{label}.{key}" if label else key, old.get(key), new[key]
        wanted = declared.get(key) if isinstance(declared, dict) else declared
        if same(below, was, now):
            continue
        if isinstance(now, list) and (merge_key := find_merge_key(below)):
            before, after, items = (_index_items(side, merge_key) for side in (was, now, wanted))
            for id_, item in after.items():
                if id_ in before:
                    part = wanted if wanted is Manifest.UNKNOWN else items.get(id_)
                    yield from iter_leftovers(before[id_], item, part, below, f"{name}[{id_}]")
                elif id_ not in items:
                    yield below, f"{name}[{id_}]"
        elif _is_structure(was, now, below):
            yield from iter_leftovers(was or {}, now, wanted, below, name)
        elif _has_default(old, key, path) if wanted is Manifest.UNKNOWN else wanted is None:
            yield from [] if _has_default(new, key, path) else [(below, name)]


def build_undo_patch(old: Object, new: Object, path: str, *, is_strategic: bool) -> Object:
    """Return the strategic or JSON merge patch that turns ``new`` into ``old``. The root path is ``/KIND``."""
    patch: Object = {}
    for key in sorted(key for key in {*old, *new} if not key.startswith(OPERATIONAL_KEYS)):
        below, was, now = f"{path}/{key}", old.get(key), new.get(key)
        if same(below, was, now):
            continue
        if is_strategic and isinstance(now, list) and (merge_key := find_merge_key(below)):
            patch |= _undo_items(was or [], now, below, merge_key)
        elif not _is_structure(was, now, below):
            patch[key] = was
        elif members := build_undo_patch(was or {}, now or {}, below, is_strategic=is_strategic):
            patch[key] = members
    return patch


def _undo_items(old: list[Object], new: list[Object], path: str, key: str) -> Object:
    """Return the members of a strategic merge patch for a list whose items are identified by ``key``."""
    name, before, after = path.rpartition("/")[2], _index_items(old, key), _index_items(new, key)
    if len(before) < len(old) or len(after) < len(new):  # A port for TCP and UDP has the same key twice.
        return {name: [*old, {"$patch": "replace"}]}
    edits = {id_: build_undo_patch(item, after.get(id_, {}), path, is_strategic=True) for id_, item in before.items()}
    items = [{key: id_, **members} for id_, members in edits.items() if members]
    items += [{key: id_, "$patch": "delete"} for id_ in after if id_ not in before]
    patch: Object = {name: items} if items else {}
    if [id_ for id_ in after if id_ in before] != list(before):  # A variable can refer only to earlier ones.
        patch[f"$setElementOrder/{name}"] = [{key: id_} for id_ in before]
    return patch


def _index_items(items: Any, key: str) -> dict[object, Object]:
    return {item.get(key): item for item in items} if isinstance(items, list) else {}


def _is_structure(old: Any, new: Any, path: str) -> bool:
    """Return True if a changed value's members are compared one by one."""
    return isinstance(new, dict) and not is_reference(new) and (old is not None or path.endswith(_MAPS))


def _has_default(parent: Object, key: str, path: str) -> bool:
    """Return True if omitting a member gives the same object."""
    defaulted = apply_defaults({name: value for name, value in parent.items() if name != key}, path)
    return same(f"{path}/{key}", parent.get(key), defaulted.get(key))
