"""One page at a pager for the Incidents of one outage. They share a thread, which is the page's key."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._core.ports import Clock, Cluster
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.kube import fields
from incident_commander._processes.notifier.batching import Key
from incident_commander._processes.notifier.ledger import Ledger
from incident_commander._processes.notifier.pages import desired_page, exceeds_page
from incident_commander._processes.notifier.schedule import is_recovering
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.api.paging import PageState
from incident_commander.errors import ClusterError

OutageReader = Callable[[Incident], Awaitable[Sequence[Incident]]]
"""Returns the other Incidents of an Incident's outage. It may raise ``ClusterError``."""

RECOVERY_GRACE = timedelta(minutes=5)
"""How long after one Incident's recovery the others of its page may take to recover, before the page notifies again."""

_MAX_SEARCH_SECONDS = 5.0
"""After this, an Incident opens a page of its own. A second page is better than a late one."""
_INDEX_SECONDS, _SENT_MEMORY = 60.0, timedelta(minutes=10)
_OPEN = tuple(state for state in PageState if state.is_open)


@dataclass(frozen=True, slots=True)
class PageRoute:
    """The page that a message belongs to."""

    thread: str
    is_withheld: bool = False
    """True if the message would acknowledge or resolve a page that another Incident still needs."""


class SharedPages:
    """Chooses the thread of each message to one pager. A page has the most urgent state that an Incident needs."""

    def __init__(self, name: str, ledger: Ledger, cluster: Cluster, clock: Clock, read_outage: OutageReader) -> None:
        self._name = name
        self._ledger = ledger
        self._cluster = cluster
        self._clock = clock
        self._read_outage = read_outage
        self._lock = asyncio.Lock()
        self._index: LoadingCache[str, dict[Key, str]] = LoadingCache(clock, 1, lambda _: _INDEX_SECONDS)
        self._sent: dict[Key, tuple[str, datetime]] = {}
        """The thread and time of each recent trigger, which a list of Incidents may not show yet."""

    @asynccontextmanager
    async def route(self, incident: Incident, effect: PageState | None) -> AsyncIterator[PageRoute]:
        """Yield a message's route. The caller sends and records it inside the block. Raises ``ClusterError``."""
        state, key = self._ledger.mark(incident).status, _get_key(incident)
        thread, others = state.thread, list[Incident]()
        if is_opening := effect is PageState.TRIGGERED and state.page not in _OPEN:
            thread = thread and incident.metadata.uid
            with suppress(ClusterError, TimeoutError):
                async with asyncio.timeout(_MAX_SEARCH_SECONDS):
                    others += await self._read_outage(incident)
        async with self._lock:
            if is_opening:
                with suppress(ClusterError, TimeoutError):
                    async with asyncio.timeout(_MAX_SEARCH_SECONDS):
                        thread = await self._find_open_page(incident, others) or thread
            if effect is PageState.TRIGGERED:
                now = self._clock.now()
                self._sent = {other: sent for other, sent in self._sent.items() if now - sent[1] < _SENT_MEMORY}
                self._sent[key] = thread or incident.metadata.uid, now
            is_ending = effect in (PageState.ACKNOWLEDGED, PageState.RESOLVED)
            yield PageRoute(thread, bool(is_ending and thread) and await self._is_needed(thread, key, effect))

    async def _find_open_page(self, incident: Incident, others: Sequence[Incident]) -> str:
        """Return the thread of a page that is at least as severe, and that no claim, silence or snooze covers."""
        for listed in others:
            if _get_key(listed) not in self._sent and self._ledger.mark(listed).status.page not in _OPEN:
                continue
            if (other := await self._ledger.read(*_get_key(listed))) is None or other.current_snooze is not None:
                continue
            state = self._ledger.mark(other).status
            if state.page is self._get_need(other) is PageState.TRIGGERED and not exceeds_page(incident, state):
                return state.thread
        return ""

    async def find_ongoing(self, incident: Incident) -> Incident | None:
        """Return another Incident of this one's page that still fails and needs a user. Raises ``ClusterError``."""
        thread = self._ledger.mark(incident).status.thread
        for other in await self._list_members(thread, _get_key(incident)) if thread else ():
            desired = desired_page(other)
            if desired and desired.state is self._get_need(other) is PageState.TRIGGERED and not is_recovering(other):
                return other
        return None

    async def _is_needed(self, thread: str, sender: Key, effect: PageState | None) -> bool:
        """Return True if another Incident needs the page in a more urgent state than ``effect``."""
        members = await self._list_members(thread, sender)
        return any(self._get_need(other) not in (PageState.RESOLVED, effect) for other in members)

    async def _list_members(self, thread: str, sender: Key) -> list[Incident]:
        """Return the other Incidents that have sent their messages to the thread."""
        threads = await self._index.get("", self._read_index) | {key: sent[0] for key, sent in self._sent.items()}
        keys = sorted(key for key, other in threads.items() if other == thread and key != sender)
        others = [await self._ledger.read(*key) for key in keys]
        return [other for other in others if other and self._ledger.mark(other).status.thread == thread]

    def _get_need(self, incident: Incident) -> PageState:
        """Return the state that the Incident's page would have if it were alone."""
        page, desired = self._ledger.mark(incident).status.page, desired_page(incident)
        if page not in _OPEN or (desired is not None and desired.state is PageState.RESOLVED):
            return PageState.RESOLVED
        is_acknowledged = page is PageState.ACKNOWLEDGED or (desired and desired.state is PageState.ACKNOWLEDGED)
        return PageState.ACKNOWLEDGED if is_acknowledged else PageState.TRIGGERED

    async def _read_index(self) -> dict[Key, str]:
        """Return the thread of each Incident with an open page."""
        return {
            (fields.namespace(body), fields.name(body)): fields.text(body, "status", "told", self._name, "thread")
            async for page in iter_pages(self._cluster, kinds.INCIDENT, NOT_ARCHIVED)
            for body in page
            if fields.text(body, "status", "told", self._name, "page") in _OPEN
        }


def _get_key(incident: Incident) -> Key:
    return incident.metadata.namespace or "", incident.metadata.name
