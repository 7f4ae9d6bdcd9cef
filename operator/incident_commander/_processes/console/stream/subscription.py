"""One client's authorised and filtered view of the index. A client has a position in the shared log, and no queue."""

import hashlib
import time
from collections.abc import Awaitable, Callable, Iterator, Sequence

from incident_commander._processes.console.rest.backend import Caller
from incident_commander._processes.console.rest.listing import matches_query
from incident_commander._processes.console.rest.models import IncidentQuery
from incident_commander._processes.console.rest.problems import ApiError
from incident_commander._processes.console.rest.stream_models import StreamQuery
from incident_commander._processes.console.stream.index import Change, IncidentIndex, Row
from incident_commander._processes.console.stream.limits import MAX_ROWS_PER_MESSAGE
from incident_commander._reporting.views.summary import IncidentSummary

RECHECK_SECONDS = 4.0
"""How often the login and all permissions are checked, even without events. A check may be a quarter late."""

Send = Callable[[str, str], Awaitable[None]]
"""Sends a message, given its cursor and JSON."""


class Subscription:
    """The messages for one connection. ``authenticate`` raises ``ApiError`` once the login is no longer valid."""

    def __init__(
        self, index: IncidentIndex, authenticate: Callable[[], Awaitable[Caller]], query: StreamQuery, send: Send
    ) -> None:
        self._index = index
        self._authenticate = authenticate
        self._send = send
        self._filter = IncidentQuery.model_validate(query.model_dump(exclude={"cursor", "snapshot"}))
        self._wants_rows = query.snapshot
        self._is_unfiltered = self._filter == IncidentQuery()
        self._position, _, self._view_digest = query.cursor.partition(".")
        self._is_cluster_wide = False
        self._allowed: set[str] = set()
        self._denied: set[str] = set()

    async def run(self) -> None:
        """Send messages until cancelled. Raises ``ApiError`` if the login expires or access is lost."""
        index, resumed_view = self._index, self._view_digest
        is_first, recheck_at = True, 0.0
        self._update_view_digest()
        while True:
            # Take the changes before any await, so that none can bypass the authorisation below.
            changes, self._position = index.get_changes(self._position), index.cursor
            namespaces = {change.namespace for change in changes or ()}
            if time.monotonic() >= recheck_at:
                recheck_at = time.monotonic() + RECHECK_SECONDS
                namespaces.update(index.namespaces, self._allowed)
                self._denied &= namespaces
                caller = await self._authenticate()
            has_gained_access = await self._authorize(caller, namespaces)
            if changes is None or has_gained_access or (is_first and resumed_view != self._view_digest):
                await self._send_snapshot(caller)
            elif (events := list(self._select_events(changes))) or is_first:
                for cursor, part in self._split(len(events)):
                    await self._send(cursor, _format_batch(cursor, events[part]))
            is_first = False
            await index.wait_for_batch(self._position, RECHECK_SECONDS / 4)

    async def _authorize(self, caller: Caller, namespaces: set[str]) -> bool:
        """Update the caller's access to the namespaces, and return True if a denied one became visible."""
        visible = await self._index.find_visible(caller, namespaces)
        if visible is None:
            has_gained_access, has_changed = bool(self._denied), not self._is_cluster_wide
            self._is_cluster_wide, self._allowed, self._denied = True, set(), set()
        else:
            if self._is_cluster_wide or (namespaces - visible) & self._allowed:
                raise ApiError(403, "AccessLost", "your permission to list Incidents was reduced", "reconnect")
            has_gained_access, has_changed = bool(visible & self._denied), not visible <= self._allowed
            self._allowed |= visible
            self._denied |= namespaces
            self._denied -= visible
        if has_changed:
            self._update_view_digest()
        return has_gained_access

    def _update_view_digest(self) -> None:
        """Bind cursors to the filter and permissions, since resuming with others would leave wrong rows."""
        view = repr((self._is_cluster_wide, sorted(self._allowed), self._filter))
        self._view_digest = hashlib.sha256(view.encode()).hexdigest()[:16]

    async def _send_snapshot(self, caller: Caller) -> None:
        rows, self._position = self._index.get_rows() if self._wants_rows else [], self._index.cursor
        await self._authorize(caller, set(self._index.namespaces))
        rows = sorted((row for row in rows if self._is_selected(row.summary)), key=lambda row: not row.summary.is_open)
        for cursor, part in self._split(len(rows)):
            if part.start:
                await self._send(cursor, _format_batch(cursor, [_format_upsert(row) for row in rows[part]]))
            else:
                items = ",".join(row.json for row in rows[part])
                await self._send(cursor, f'{{"type":"snapshot","cursor":"{cursor}","items":[{items}]}}')

    def _select_events(self, changes: Sequence[Change]) -> Iterator[str]:
        for _, previous, current, removal in changes:
            row = current if current is not None and self._is_selected(current.summary) else None
            if (
                previous is not None
                and (row is None or row.summary.uid != previous.uid)
                and self._is_selected(previous)
            ):
                yield removal
            if row is not None:
                yield _format_upsert(row)

    def _is_selected(self, summary: IncidentSummary) -> bool:
        is_visible = self._is_cluster_wide or summary.namespace in self._allowed
        return is_visible and (self._is_unfiltered or matches_query(summary, self._filter))

    def _split(self, count: int) -> Iterator[tuple[str, slice]]:
        """Yield the cursor and rows of each message. Only the last part can be resumed from."""
        for start in range(0, max(count, 1), MAX_ROWS_PER_MESSAGE):
            end = start + MAX_ROWS_PER_MESSAGE
            yield (f"{self._position}.{self._view_digest}" if end >= count else ""), slice(start, end)


def _format_upsert(row: Row) -> str:
    return f'{{"type":"upsert","incident":{row.json}}}'


def _format_batch(cursor: str, events: Sequence[str]) -> str:
    return f'{{"type":"batch","cursor":"{cursor}","events":[{",".join(events)}]}}'
