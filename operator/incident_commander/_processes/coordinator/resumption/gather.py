"""Read whether the operator can continue an interrupted Incident."""

from collections.abc import Awaitable, Callable, Collection
from datetime import timedelta

from incident_commander._core.ports.cache import TTLCache
from incident_commander._core.tables.resume.facts import Readiness
from incident_commander._fixes.guards.breaker import get_scope_breaker
from incident_commander._fixes.guards.gather import read_breaker
from incident_commander._processes.coordinator.diagnosis_queue import DiagnosisQueue
from incident_commander._processes.coordinator.failure.tracking import has_successor
from incident_commander._processes.coordinator.gather import CoordinatorContext
from incident_commander.api.incident import Incident
from incident_commander.api.interruption import Interruption

Heartbeats = Callable[[], Awaitable[Collection[str]]]
"""Returns the names of the components that renew their Leases. Raises ``ClusterError``."""
_HEARTBEAT_TTL = timedelta(seconds=5)


class ReadinessReader:
    """Shares one read of the heartbeats among all interrupted Incidents."""

    def __init__(self, context: CoordinatorContext, heartbeats: Heartbeats | None, queue: DiagnosisQueue) -> None:
        self._context = context
        self._heartbeats = heartbeats
        self._queue = queue
        self._available: TTLCache[None, frozenset[str]] = TTLCache(context.clock.now, 1)

    async def read(self, incident: Incident, interruption: Interruption) -> Readiness:
        """Return the readiness, and take a diagnosis slot if it is READY. Raises ``ClusterError``."""
        context, target = self._context, incident.spec.target_ref
        if len((await self._list_available()).intersection(interruption.components)) < interruption.needed:
            return Readiness.UNAVAILABLE
        breaker, _ = await read_breaker(context.cluster, context.settings.operator_namespace)
        scopes = (None, incident.metadata.namespace, target.namespace if target else None)
        if any(get_scope_breaker(breaker, scope).tripped for scope in scopes):
            return Readiness.STOPPED
        if await has_successor(context.cluster, incident):
            return Readiness.SUPERSEDED
        return Readiness.QUEUED if self._queue.take(incident, context.clock.now()) else Readiness.READY

    async def _list_available(self) -> frozenset[str]:
        if (available := self._available.get(None)) is None:
            available = frozenset(await self._heartbeats() if self._heartbeats else ())
            self._available.put(None, available, self._context.clock.now() + _HEARTBEAT_TTL)
        return available
