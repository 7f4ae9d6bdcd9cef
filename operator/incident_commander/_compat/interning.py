"""Deprecated: clients share listed objects through ``VersionCache``."""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from weakref import WeakValueDictionary

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api.kinds import Kind


class _Response(list[Object]):
    """A list that supports weak references."""


class ListInterner:
    """Replaces listed objects with the copies that are already in memory. It keeps no list alive."""

    def __init__(self) -> None:
        self._responses: WeakValueDictionary[tuple[Kind, int], _Response] = WeakValueDictionary()

    async def collect(self, kind: Kind, pages: AsyncIterator[Sequence[Object]]) -> list[Object]:
        """Join the pages of a list. An object is replaced only if its UID and resourceVersion are both equal."""
        held = {id(obj): obj for (other, _), objects in self._responses.items() if other == kind for obj in objects}
        known = {version: obj for obj in held.values() if all(version := _get_version(obj))}
        response = _Response()
        async for page in pages:
            response += (known.get(_get_version(obj), obj) for obj in page)
        self._responses[kind, id(response)] = response
        return response


def _get_version(obj: Object) -> tuple[str, str]:
    return fields.text(obj, "metadata", "uid"), fields.text(obj, "metadata", "resourceVersion")
