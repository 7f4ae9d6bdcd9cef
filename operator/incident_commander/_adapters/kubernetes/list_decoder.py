"""Decode list responses without parsing again the items that an earlier response contained.

Every vote requests its own lists, but few objects change in between. Only identical bytes are reused.
"""

from collections.abc import Callable, Hashable
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from weakref import WeakValueDictionary

from pydantic_core import from_json

from incident_commander._adapters.kubernetes.transport import decode
from incident_commander._core.ports import Object
from incident_commander._core.ports.cache import TTLCache
from incident_commander._facts.kube.cache import CachedObject, VersionCache

_ITEM_START = b'{"metadata":{"name":'
"""The start of a built-in kind's item. It cannot occur in a string, whose quotes are escaped."""
_ITEMS_START, _LIST_END = b'"items":[', b"]}"
_IDENTITY_BYTES = 256
"""An item begins with its name, UID and resourceVersion. With these in the key, a fast 64-bit hash is enough."""
_RETENTION = timedelta(seconds=10)
"""How long the last response's objects and their derived facts stay in memory for the next decision."""
_MAX_RETAINED_PAGES = 24
_MIN_RETAINED_ITEMS = 20


class ListDecoder:
    """One client's decoded list items, by the beginning and the hash of their JSON."""

    def __init__(self) -> None:
        self._items: WeakValueDictionary[tuple[str, bytes, int], CachedObject] = WeakValueDictionary()
        self._versions = VersionCache()
        self._retained: TTLCache[tuple[str, Hashable], list[Object]] = TTLCache(
            lambda: datetime.now(UTC), _MAX_RETAINED_PAGES
        )

    def decode(
        self, request: str, content: bytes, prepare: Callable[[list[Object]], None], page: Hashable = 0
    ) -> Object:
        """Return a page of a list with shared items. ``prepare`` modifies newly parsed items in place.

        The items are retained until they expire, or until the next response for the same ``request`` and ``page``.
        """
        # A split within an item, such as between two volumeClaimTemplates, leaves parts that are not valid JSON.
        with suppress(ValueError):
            response = self._decode_items(request, content, prepare)
            if len(response["items"]) >= _MIN_RETAINED_ITEMS:
                self._retained.put((request, page), response["items"], datetime.now(UTC) + _RETENTION)
            return response
        response = decode(request, content)
        prepare(items := response.get("items") or [])
        return response | {"items": self._versions.share(items)}

    def _decode_items(self, request: str, content: bytes, prepare: Callable[[list[Object]], None]) -> Object:
        """Raise ``ValueError`` unless the response is compact JSON that ends with its items."""
        head, _, body = content.partition(_ITEMS_START + _ITEM_START)
        *parts, last = body.split(b"," + _ITEM_START)
        if not (last := last.rstrip()).endswith(_LIST_END):
            raise ValueError("unknown layout")
        response: Object = from_json(head + _ITEMS_START + _LIST_END)
        items = response["items"] = []
        for part in (*parts, last.removesuffix(_LIST_END)):
            key = request, part[:_IDENTITY_BYTES], hash(part)
            if (item := self._items.get(key)) is None:
                prepare([parsed := from_json(_ITEM_START + part)])
                item = self._items[key] = CachedObject(parsed)
            items.append(item)
        return response
