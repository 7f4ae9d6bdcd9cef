"""The list-and-watch loop for one kind.

Sources: kubernetes.io "Kubernetes API Concepts", "Efficient detection of changes", "Watch bookmarks" and
"Metadata-only fetches".
"""

import asyncio
import enum
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from incident_commander._adapters.kubernetes.transport import Identity, Transport, decode
from incident_commander._core.ports import Object
from incident_commander.api.kinds import Kind
from incident_commander.errors import ClusterError, Conflict, Throttled, Unavailable

METADATA_ONLY = "application/json;as=PartialObjectMetadata{};g=meta.k8s.io;v=v1"
_PAGE_SIZE = 50
"""Pages are small because a ConfigMap can be 1 MiB."""
_WATCH_SECONDS = 300
_GONE = 410
_MIN_BACKOFF_SECONDS, _MAX_BACKOFF_SECONDS = 1.0, 30.0
_MIN_RESUMED_SECONDS = 5.0
"""A watch that the server ends sooner may never have caught up."""


class WatchEventType(enum.StrEnum):
    """The type of a list or watch event."""

    LISTED = "Listed"
    ALL_LISTED = "AllListed"
    """The list is complete; objects that were not listed do not exist."""
    CHANGED = "Changed"
    DELETED = "Deleted"


class WatchEvent(NamedTuple):
    """A list or watch event and its objects."""

    type: WatchEventType
    objects: Sequence[Object] = ()


async def follow(
    transport: Transport,
    identity: Identity,
    kind: Kind,
    *,
    labels: str = "",
    fields: str = "",
    metadata_only: bool = False,
    namespace: str | None = None,
    on_connection: Callable[[bool], None] = lambda _: None,
    on_progress: Callable[[], None] = lambda: None,
) -> AsyncIterator[WatchEvent]:
    """List and watch indefinitely. A failed list raises ``ClusterError``; interrupted watches resume with backoff.

    ``on_connection`` receives whether each attempt to open the watch succeeded. ``on_progress`` is called whenever the
    watch is known to have missed nothing so far.
    """
    path = kind.path(namespace)
    lists = replace(identity, accept=METADATA_ONLY.format("List")) if metadata_only else identity
    watches = replace(identity, accept=METADATA_ONLY.format("")) if metadata_only else identity
    selector = {key: value for key, value in (("labelSelector", labels), ("fieldSelector", fields)) if value}
    while True:
        token, since = "", ""
        try:
            while token or not since:
                query: dict[str, str | int] = {
                    "limit": _PAGE_SIZE,
                    **selector,
                    **({"continue": token} if token else {}),
                }
                page = decode(f"GET {path}", await transport.read(lists, path, query))
                meta = page.get("metadata") or {}
                token, since = meta.get("continue") or "", str(meta.get("resourceVersion") or "0")
                yield WatchEvent(WatchEventType.LISTED, page.get("items") or [])
        except Conflict as error:
            if error.status != _GONE:
                raise
            raise Unavailable(f"GET {path}: changed faster than it could be listed", reason="Expired") from error
        yield WatchEvent(WatchEventType.ALL_LISTED)
        backoff = _MIN_BACKOFF_SECONDS
        while since:
            try:
                lines = await _open_watch(
                    transport, watches, path, {**selector, "resourceVersion": since}, on_connection
                )
                opened_at = asyncio.get_running_loop().time()
                async for event in (decode(f"GET {path}", line) async for line in lines if line.strip()):
                    backoff = _MIN_BACKOFF_SECONDS
                    obj: Object = event.get("object") or {}
                    if event.get("type") == "ERROR":
                        since = "" if obj.get("code") == _GONE else since
                        break
                    on_progress()
                    since = str((obj.get("metadata") or {}).get("resourceVersion") or since)
                    if event.get("type") != "BOOKMARK":
                        yield WatchEvent(
                            WatchEventType.DELETED if event.get("type") == "DELETED" else WatchEventType.CHANGED, [obj]
                        )
                if asyncio.get_running_loop().time() - opened_at >= _MIN_RESUMED_SECONDS:
                    backoff = _MIN_BACKOFF_SECONDS
                    on_progress()
            except Conflict as error:
                since = "" if error.status == _GONE else since
            except Throttled, Unavailable:
                pass
            await asyncio.sleep(backoff)
            backoff = min(2 * backoff, _MAX_BACKOFF_SECONDS)


async def _open_watch(
    transport: Transport,
    identity: Identity,
    path: str,
    parameters: Mapping[str, str],
    on_connection: Callable[[bool], None],
) -> AsyncIterator[bytes]:
    """Return the lines of one watch request, after passing ``on_connection`` whether it opened."""
    query: dict[str, str | int] = {"watch": 1, "allowWatchBookmarks": "true", "timeoutSeconds": _WATCH_SECONDS}
    lines = transport.stream(identity, path, {**query, **parameters})
    try:
        await anext(lines)
    except ClusterError:
        on_connection(False)
        raise
    on_connection(True)
    return lines
