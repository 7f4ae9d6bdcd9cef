"""Searches the configured memory store for each diagnosed Incident, on its own queue."""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any

import structlog
from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster, Similar
from incident_commander._core.ports.status import write_incident_status
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._processes.coordinator.explanations import BUSY_SECONDS, RETRY_INTERVAL, get_insight_window
from incident_commander._reporting.history.audience import may_recall
from incident_commander._reporting.history.memory import build_search_pattern
from incident_commander._reporting.history.recorded_memory import MAX_STORE_CANDIDATES
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.pattern import MAX_MEMORY_MATCHES, MemoryMatch, MemorySearch, Pattern
from incident_commander.errors import NotFound, StoreError

FindNearest = Callable[[str, int], Awaitable[Sequence[Similar]]]
"""``PatternStore.nearest``."""

_log = structlog.get_logger(__name__)


class MemorySearcher:
    """Stores the matches that an Incident's namespace may see in ``status.memory``, one search at a time."""

    def __init__(self, cluster: Cluster, clock: Clock, find_nearest: FindNearest) -> None:
        self._cluster, self._clock, self._find_nearest = cluster, clock, find_nearest
        self._lock = asyncio.Lock()

    def interest(self, body: Mapping[str, Any]) -> object:
        """Return a token if the current diagnosis has had no successful search, otherwise None."""
        status = fields.mapping(body, "status")
        searched = fields.moment(status, "memory", "at")
        is_current = searched is not None and searched >= (fields.moment(status, "startedAt") or searched)
        if not status.get("hypotheses") or (is_current and not fields.value(status, "memory", "failed")):
            return None
        return get_insight_window(body, self._clock.now())

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Run a due search and return the requeue delay in seconds. Raises ``ClusterError``."""
        try:
            body = await self._cluster.get(kinds.INCIDENT, namespace, name)
            incident = Incident.model_validate(body)
        except NotFound, ValidationError:
            return None
        if self.interest(body) is None or (query := build_search_pattern(incident)) is None:
            return None
        previous, now = incident.status.memory, self._clock.now()
        if previous is not None and now < previous.at + RETRY_INTERVAL:
            return (previous.at + RETRY_INTERVAL - now).total_seconds()
        if self._lock.locked():
            return BUSY_SECONDS
        async with self._lock:
            result = await self._search(query)
        with contextlib.suppress(NotFound):
            await write_incident_status(self._cluster, incident, {"memory": redact(result.to_json())})
        return RETRY_INTERVAL.total_seconds() if result.failed else None

    async def _search(self, query: Pattern) -> MemorySearch:
        """Query the store for similar past incidents that this namespace may see. An error yields a failed result."""
        try:
            nearest = await self._find_nearest(redact(query.text), MAX_STORE_CANDIDATES)
        except StoreError as error:
            _log.warning("Memory store search failed", incident=f"{query.namespace}/{query.name}", error=str(error))
            return MemorySearch(at=self._clock.now(), failed=True)
        visible = [match for match in nearest if may_recall(match.pattern, query)][:MAX_MEMORY_MATCHES]
        matches = [MemoryMatch(record=match.pattern, percent=min(100, round(match.share * 100))) for match in visible]
        return MemorySearch(at=self._clock.now(), matches=matches)
