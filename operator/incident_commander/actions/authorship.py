"""Who made the fields of an object what they are, as ``metadata.managedFields`` proves. Pure.

An update takes each field that it adds or changes from everybody else. One that writes what stands there already takes
nothing, and a field that was removed belongs to nobody. So who holds a field that differs from before wrote it since;
only server-side apply shares a field, with whoever holds the same value.
Sources: kubernetes.io "Server-Side Apply"; structured-merge-diff ``merge/update.go``; apimachinery ``managedfields``.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

import jsonpointer

from incident_commander.actions.fields import ABSENT, decode, pointer, read, same
from incident_commander.api.incident import StepRecord
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import Step
from incident_commander.evidence import fields
from incident_commander.evidence.managed_fields import entries_by_author
from incident_commander.ports import Object


@dataclass(frozen=True, slots=True)
class Holder:
    """One entry of ``managedFields``."""

    manager: str
    operation: str
    time: str

    @property
    def ours(self) -> bool:
        """Whether it is the executor's own."""
        return (self.manager, self.operation) == (FIELD_MANAGER_EXECUTOR, "Update")

    @property
    def of_controllers(self) -> bool:
        """Whether it is Kubernetes itself, and no person and no tool of theirs."""
        return self.manager == "kube-controller-manager"

    def __str__(self) -> str:
        """``kubectl-edit at 2026-01-01T12:00:00Z``."""
        return f"{self.manager} at {self.time}" if self.time else self.manager


@dataclass(frozen=True, slots=True)
class Authorship:
    """Of the fields that a step writes, as far as they differ from what stood there before it.

    ``ours``: we hold at least one of them, and wrote the last one ``at`` that time. ``others``: who else holds one.
    ``nobodys``: one that nobody holds, as when the list was emptied. A step that only removes leaves none of these.
    """

    ours: bool
    others: tuple[Holder, ...]
    nobodys: bool
    at: datetime | None = None


_Held = Sequence[tuple[Holder, Mapping[str, Any]]]
"""Who holds something here, and what of it: a part of ``fieldsV1``."""


def authorship(step: Step | StepRecord, found: Object) -> Authorship:
    """Who wrote what the step was to write."""
    before = {field.path: decode(field.value) for field in step.pre_image}
    written = {operation.path for operation in step.operations}
    changed = [leaf for path in sorted(written) for leaf in _leaves(found, path, before.get(path, ABSENT))]
    ours = [holder for leaf in changed for holder in leaf if holder.ours]
    others = {holder for leaf in changed for holder in leaf if not holder.ours}
    return Authorship(
        ours=bool(ours),
        others=tuple(sorted(others, key=lambda holder: (holder.time, holder.manager))),
        nobodys=any(not leaf for leaf in changed),
        at=fields.parse_moment(max((holder.time for holder in ours), default="")),
    )


def changed_back_by(record: StepRecord, found: Object) -> Holder | None:
    """Who last wrote what stands there instead of what the step wrote; None: we, Kubernetes, or nobody knows."""
    written = {op.path: decode(op.value) for op in record.operations}
    return _last(holder for path, value in written.items() for leaf in _leaves(found, path, value) for holder in leaf)


def last_writer(obj: Object, paths: Iterable[str]) -> tuple[bool, Holder | None]:
    """Whether anybody is known to hold one of these fields, and the last of them who is neither we nor Kubernetes."""
    holders = [holder for path in paths for leaf in _leaves(obj, path, ABSENT) for holder in leaf]
    return bool(holders), _last(holders)


def _last(holders: Iterable[Holder]) -> Holder | None:
    others = (holder for holder in holders if not holder.ours and not holder.of_controllers)
    return max(others, key=lambda holder: holder.time, default=None)


def editors(obj: Object) -> list[Holder]:
    """Everybody but us who holds a field outside of ``status``, the last one first."""
    found = [holder for holder, held in _entries(obj) if not holder.ours and set(held) - {"f:status"}]
    return sorted(found, key=lambda holder: holder.time, reverse=True)


def _entries(obj: Object) -> _Held:
    return [
        (
            Holder(fields.text(entry, "manager"), fields.text(entry, "operation"), fields.text(entry, "time")),
            fields.mapping(entry, "fieldsV1"),
        )
        for entry in entries_by_author(obj)
    ]


def _leaves(obj: Object, path: str, before: object) -> Iterator[list[Holder]]:
    held, at, value = _entries(obj), "", obj
    for token in jsonpointer.JsonPointer(path).parts:
        held, at = _below(held, value, token), at + pointer(token)
        value = read(obj, at)  # type: ignore[assignment]
    yield from _changed(at, before, value, held)


def _changed(path: str, before: object, now: object, held: _Held) -> Iterator[list[Holder]]:
    """The holders of each single field that was added or is another than before."""
    if now is ABSENT or now is None or same(path, before, now):
        return
    if not now or not isinstance(now, dict | list) or not _divided(held):
        yield [holder for holder, _ in held]
    elif isinstance(now, dict):
        for key, value in now.items():
            earlier = before.get(key, ABSENT) if isinstance(before, dict) else ABSENT
            yield from _changed(path + pointer(key), earlier, value, _below(held, now, key))
    else:
        earlier_items = before if isinstance(before, list) else []
        for place, item in enumerate(now):
            mark = _mark(item, held)
            earlier = next((old for old in earlier_items if _mark(old, held) == mark), ABSENT)
            yield from _changed(path + pointer(place), earlier, item, _below(held, now, place))


def _divided(held: _Held) -> bool:
    """Whether what is here is held in parts; else it is one field."""
    return any(set(part) - {"."} for _, part in held)


def _below(held: _Held, value: object, token: str | int) -> _Held:
    if not _divided(held):
        return held
    return [(holder, below) for holder, part in held if (below := _part(part, value, token)) is not None]


def _part(part: Mapping[str, Any], value: object, token: str | int) -> Mapping[str, Any] | None:
    """What is held below a member (``f:``), or an item, which its keys (``k:``) or its value (``v:``) name."""
    found: Mapping[str, Any] | None = None
    if isinstance(value, list) and str(token).isdigit() and int(token) < len(value):
        item = value[int(token)]
        found = next((below for key, below in part.items() if _names(key, item)), None)
    elif isinstance(value, dict):
        found = part.get(f"f:{token}")
    return found


def _names(key: str, item: object) -> bool:
    if key.startswith("k:") and isinstance(item, dict):
        return all(item.get(name) == value for name, value in json.loads(key[2:]).items())
    return key.startswith("v:") and bool(json.loads(key[2:]) == item)


def _mark(item: object, held: _Held) -> object:
    """What tells an item from the others of its list."""
    key = next((key for _, part in held for key in part if key.startswith("k:")), None)
    if key is None or not isinstance(item, dict):
        return item
    return [item.get(name) for name in json.loads(key[2:])]
