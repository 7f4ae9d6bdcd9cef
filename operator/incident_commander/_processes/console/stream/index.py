"""The summaries of all Incidents, and a bounded log of their changes that all stream clients share."""

import asyncio
import secrets
from collections import deque
from collections.abc import Collection, Sequence
from typing import NamedTuple

import structlog

from incident_commander._core.ports import Object
from incident_commander._processes.console.rest.backend import Access, Caller
from incident_commander._processes.console.rest.problems import ApiError
from incident_commander._processes.console.rest.stream_models import IncidentRemoved
from incident_commander._processes.console.stream.limits import ClientSlots
from incident_commander._reporting.views.summary import IncidentSummary, build_summary
from incident_commander.api.incident import Incident

BATCH_SECONDS = 0.1
MAX_LOGGED_CHANGES = 2000
_MAX_CONCURRENT_REVIEWS = 16
_log = structlog.get_logger(__name__)

Key = tuple[str, str]
"""An Incident's namespace and name."""


class Row(NamedTuple):
    """A summary with its JSON, which is serialised once for all clients."""

    summary: IncidentSummary
    json: str
    resource_version: str


class Change(NamedTuple):
    """One Incident before and after a batch. ``removal`` is the event that removes ``previous``."""

    namespace: str
    previous: IncidentSummary | None
    current: Row | None
    removal: str


class IncidentIndex:
    """The ``SummaryIndex`` that a watch feeds. Changes become visible when ``flush`` publishes them."""

    def __init__(self, access: Access) -> None:
        self.is_ready = False
        self.cursor = secrets.token_hex(8)
        """Identifies the published state. It is random, because a counter would reveal other namespaces' activity."""
        self.slots = ClientSlots()
        self._access = access
        self._rows: dict[str, dict[str, Row]] = {}
        self._pending: dict[Key, Row | None] = {}
        self._batches: deque[tuple[str, list[Change]]] = deque()
        self._logged_changes = 0
        self._has_pending = asyncio.Event()
        self._published = asyncio.Event()
        self._wake_timer: asyncio.TimerHandle | None = None

    @property
    def namespaces(self) -> Collection[str]:
        """The namespaces that have Incidents."""
        return self._rows.keys()

    def upsert(self, obj: Object) -> None:
        """Add or update an Incident. An unreadable one is logged and omitted, so that it cannot stop the watch."""
        namespace, name = key = get_key(obj)
        version = obj["metadata"].get("resourceVersion", "")
        row = self._pending.get(key, self._rows.get(namespace, {}).get(name))
        if row and version and (row.resource_version, row.summary.uid) == (version, obj["metadata"].get("uid")):
            return
        try:
            summary = build_summary(Incident.model_validate(obj))
            self._stage(key, Row(summary, summary.model_dump_json(by_alias=True), version))
        except Exception as error:  # noqa: BLE001 one namespace's object must not break the console for all
            _log.warning("Omitting an unreadable Incident", namespace=namespace, name=name, error=type(error).__name__)
            self._stage(key, None)

    def remove(self, obj: Object) -> None:
        """Remove a deleted Incident."""
        self._stage(get_key(obj), None)

    def retain(self, keys: Collection[Key], namespace: str | None = None) -> None:
        """Remove the Incidents that a complete list of the namespace (None: of the cluster) did not include."""
        published = [(scope, name) for scope, rows in self._rows.items() for name in rows]
        for key in (*published, *self._pending):
            if namespace in (None, key[0]) and key not in keys:
                self._stage(key, None)
        self.flush()

    async def run(self) -> None:
        """Publish changes until cancelled: immediately when idle, otherwise once per ``BATCH_SECONDS``."""
        while True:
            await self._has_pending.wait()
            self.flush()
            await asyncio.sleep(BATCH_SECONDS)

    def flush(self) -> None:
        """Publish the pending changes as one batch."""
        changes = [self._apply(key, row) for key, row in self._pending.items()]
        self._pending.clear()
        self._has_pending.clear()
        if not changes:
            return
        self._batches.append((self.cursor, changes))
        self._logged_changes += len(changes)
        while self._logged_changes > MAX_LOGGED_CHANGES:
            self._logged_changes -= len(self._batches.popleft()[1])
        self.cursor = secrets.token_hex(8)
        self._wake_clients()

    async def wait_for_batch(self, cursor: str, seconds: float) -> None:
        """Wait for a batch after the cursor. All clients share one timeout, so they must pass the same ``seconds``."""
        if cursor == self.cursor:
            if self._wake_timer is None:
                self._wake_timer = asyncio.get_running_loop().call_later(seconds, self._wake_clients)
            await self._published.wait()

    def get_changes(self, cursor: str) -> list[Change] | None:
        """Return the changes after the cursor, oldest first, or None if the cursor is unknown or too old."""
        if cursor == self.cursor:
            return []
        batches = []
        for start, changes in reversed(self._batches):
            batches.append(changes)
            if start == cursor:
                return [change for batch in reversed(batches) for change in batch]
        return None

    def get_rows(self) -> list[Row]:
        """Return the rows of all namespaces, without authorisation."""
        return [row for rows in self._rows.values() for row in rows.values()]

    async def find_visible(self, caller: Caller, namespaces: Collection[str]) -> set[str] | None:
        """Return those of the namespaces in which the caller may list Incidents, or None for cluster-wide access."""
        if await self._access.is_allowed(caller, "list", None):
            return None
        remaining, visible = list(namespaces), set()

        async def review() -> None:
            while remaining:
                if await self._access.is_allowed(caller, "list", namespace := remaining.pop()):
                    visible.add(namespace)

        if len(remaining) > _MAX_CONCURRENT_REVIEWS:
            await asyncio.gather(*(review() for _ in range(_MAX_CONCURRENT_REVIEWS)))
        else:
            await review()
        return visible

    async def list_visible(self, caller: Caller) -> Sequence[IncidentSummary]:
        """Return the summaries that the caller may list. Raises ``ApiError`` rather than return an outdated list."""
        self.require_ready()
        visible = await self.find_visible(caller, self.namespaces)
        return [row.summary for row in self.get_rows() if visible is None or row.summary.namespace in visible]

    def require_ready(self) -> None:
        """Raise a 503 while the index is loading or its watch is disconnected."""
        if not self.is_ready:
            detail, advice = "the console's list of Incidents is not up to date", "retry, or check the console's log"
            raise ApiError(503, "NotReady", detail, advice, headers={"Retry-After": "2"})

    def _wake_clients(self) -> None:
        if self._wake_timer is not None:
            self._wake_timer.cancel()
            self._wake_timer = None
        self._published.set()
        self._published.clear()

    def _stage(self, key: Key, row: Row | None) -> None:
        self._pending[key] = row
        self._has_pending.set()

    def _apply(self, key: Key, row: Row | None) -> Change:
        namespace, name = key
        rows = self._rows.setdefault(namespace, {})
        previous = rows.pop(name, None)
        if row is not None:
            rows[name] = row
        elif not rows:
            del self._rows[namespace]
        if previous is None:
            return Change(namespace, None, row, "")
        removal = IncidentRemoved(namespace=namespace, name=name, uid=previous.summary.uid)
        return Change(namespace, previous.summary, row, removal.model_dump_json())


def get_key(obj: Object) -> Key:
    """Return an object's namespace and name."""
    return obj["metadata"]["namespace"], obj["metadata"]["name"]
