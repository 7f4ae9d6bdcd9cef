"""Field authorship according to ``metadata.managedFields``. Pure.

An update takes sole ownership of each field that it adds or changes. Writing an unchanged value takes nothing, and a
removed field has no manager. The manager of a changed field is therefore its last writer. Only server-side apply shares
a field, among managers that set the same value.

Sources: kubernetes.io "Server-Side Apply"; structured-merge-diff ``merge/update.go``; apimachinery ``managedfields``.
"""

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

import jsonpointer

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.managed_fields import entries_by_author
from incident_commander._fixes.actions.fields import ABSENT, decode, pointer, read, same
from incident_commander.api.incident import StepRecord
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import Step


@dataclass(frozen=True, slots=True)
class FieldManager:
    """One entry of ``managedFields``."""

    manager: str
    operation: str
    time: str

    @property
    def is_executor(self) -> bool:
        """Whether this managedFields entry belongs to the executor."""
        return (self.manager, self.operation) == (FIELD_MANAGER_EXECUTOR, "Update")

    @property
    def is_controller_manager(self) -> bool:
        """Whether this managedFields entry belongs to kube-controller-manager."""
        return self.manager == "kube-controller-manager"

    def __str__(self) -> str:
        """Format as ``kubectl-edit at 2026-01-01T12:00:00Z``."""
        return f"{self.manager} at {self.time}" if self.time else self.manager


@dataclass(frozen=True, slots=True)
class Authorship:
    """The managers of a step's fields that differ from its pre-image.

    ``by_executor`` is True if the executor manages at least one, and ``at`` is its last write. ``others`` are the other
    managers. ``unmanaged`` is True if a field has no manager, for example after managedFields was cleared. None of
    these is set for a step that only removes fields.
    """

    by_executor: bool
    others: tuple[FieldManager, ...]
    unmanaged: bool
    at: datetime | None = None

    @property
    def only_removes(self) -> bool:
        """Whether the step left no field whose manager could show who applied it."""
        return not (self.by_executor or self.others or self.unmanaged)


_ManagerTrees = Sequence[tuple[FieldManager, Mapping[str, Any]]]
"""The managers at one path, each with its ``fieldsV1`` subtree."""


def get_authorship(step: Step | StepRecord, live: Object) -> Authorship:
    """Return the managers of the step's fields in the live object ``live``."""
    before = {field.path: decode(field.value) for field in step.pre_image}
    written = {operation.path for operation in step.operations}
    changed = [leaf for path in sorted(written) for leaf in _iter_leaf_managers(live, path, before.get(path, ABSENT))]
    ours = [holder for leaf in changed for holder in leaf if holder.is_executor]
    others = {holder for leaf in changed for holder in leaf if not holder.is_executor}
    return Authorship(
        by_executor=bool(ours),
        others=tuple(sorted(others, key=lambda holder: (holder.time, holder.manager))),
        unmanaged=any(not leaf for leaf in changed),
        at=fields.parse_moment(max((holder.time for holder in ours), default="")),
    )


def find_reverting_manager(record: StepRecord, live: Object) -> FieldManager | None:
    """Return the last manager to overwrite the step's values, ignoring the executor and kube-controller-manager."""
    written = {op.path: decode(op.value) for op in record.operations}
    return _find_last_external(
        holder for path, value in written.items() for leaf in _iter_leaf_managers(live, path, value) for holder in leaf
    )


def last_writer(obj: Object, paths: Iterable[str]) -> tuple[bool, FieldManager | None]:
    """Return whether any of the fields has a manager, and the latest external manager.

    The executor and kube-controller-manager are not external.
    """
    holders = [holder for path in paths for leaf in _iter_leaf_managers(obj, path, ABSENT) for holder in leaf]
    return bool(holders), _find_last_external(holders)


def list_overwritten_authors(obj: Object, paths: Iterable[str]) -> list[FieldManager]:
    """Return the last external writer of each field. A removed field is attributed to the last editor."""
    writers = [writer for path in paths if (writer := last_writer(obj, [path])[1]) is not None]
    return writers or [editor for editor in list_editors(obj) if not editor.is_controller_manager][:1]


def _find_last_external(holders: Iterable[FieldManager]) -> FieldManager | None:
    """Return the latest field manager other than the executor and kube-controller-manager, or None."""
    others = (holder for holder in holders if not holder.is_executor and not holder.is_controller_manager)
    return max(others, key=lambda holder: holder.time, default=None)


def list_editors(obj: Object) -> list[FieldManager]:
    """Return the managers of non-status fields, newest first, excluding the executor."""
    managers = [holder for holder, tree in _parse_entries(obj) if not holder.is_executor and set(tree) - {"f:status"}]
    return sorted(managers, key=lambda holder: holder.time, reverse=True)


def _parse_entries(obj: Object) -> _ManagerTrees:
    return [
        (
            FieldManager(fields.text(entry, "manager"), fields.text(entry, "operation"), fields.text(entry, "time")),
            fields.mapping(entry, "fieldsV1"),
        )
        for entry in entries_by_author(obj)
    ]


def _iter_leaf_managers(obj: Object, path: str, before: object) -> Iterator[list[FieldManager]]:
    """Yield the field managers of each leaf under ``path`` whose value differs from ``before``."""
    trees, prefix, value = _parse_entries(obj), "", obj
    for token in jsonpointer.JsonPointer(path).parts:
        trees, prefix = _descend(trees, value, token), prefix + pointer(token)
        value = read(obj, prefix)  # type: ignore[assignment]
    yield from _iter_changed_leaves(prefix, before, value, trees)


def _iter_changed_leaves(
    path: str, before: object, current: object, trees: _ManagerTrees
) -> Iterator[list[FieldManager]]:
    """Yield the managers of each leaf field that was added or changed."""
    if current is ABSENT or current is None or same(path, before, current):
        return
    if not current or not isinstance(current, dict | list) or not _is_granular(trees):
        yield [holder for holder, _ in trees]
    elif isinstance(current, dict):
        for key, value in current.items():
            earlier = before.get(key, ABSENT) if isinstance(before, dict) else ABSENT
            yield from _iter_changed_leaves(path + pointer(key), earlier, value, _descend(trees, current, key))
    else:
        earlier_items = before if isinstance(before, list) else []
        for index, item in enumerate(current):
            identity = _get_item_identity(item, trees)
            earlier = next((old for old in earlier_items if _get_item_identity(old, trees) == identity), ABSENT)
            yield from _iter_changed_leaves(path + pointer(index), earlier, item, _descend(trees, current, index))


def _is_granular(trees: _ManagerTrees) -> bool:
    """Return True if ownership is tracked per child, and False for an atomic field."""
    return any(set(part) - {"."} for _, part in trees)


def _descend(trees: _ManagerTrees, value: object, token: str | int) -> _ManagerTrees:
    """Move each manager's ``fieldsV1`` tree down one path token, dropping managers that own nothing there."""
    if not _is_granular(trees):
        return trees
    return [(holder, subtree) for holder, part in trees if (subtree := _find_subtree(part, value, token)) is not None]


def _find_subtree(part: Mapping[str, Any], value: object, token: str | int) -> Mapping[str, Any] | None:
    """Return the subtree for a member (``f:``) or for a list item identified by key (``k:``) or value (``v:``)."""
    subtree: Mapping[str, Any] | None = None
    if isinstance(value, list) and str(token).isdigit() and int(token) < len(value):
        item = value[int(token)]
        subtree = next((child for key, child in part.items() if _identifies_item(key, item)), None)
    elif isinstance(value, dict):
        subtree = part.get(f"f:{token}")
    return subtree


def _identifies_item(key: str, item: object) -> bool:
    """Return True if a managedFields key (``k:`` or ``v:``) refers to this list item."""
    if key.startswith("k:") and isinstance(item, dict):
        return all(item.get(name) == value for name, value in json.loads(key[2:]).items())
    return key.startswith("v:") and bool(json.loads(key[2:]) == item)


def _get_item_identity(item: object, trees: _ManagerTrees) -> object:
    """Return a list item's merge key values, or the item itself if it has none."""
    key = next((key for _, part in trees for key in part if key.startswith("k:")), None)
    if key is None or not isinstance(item, dict):
        return item
    return [item.get(name) for name in json.loads(key[2:])]
