"""Measure the harm of Incidents that may become Critical."""

from datetime import datetime

import structlog

from incident_commander._core.ports import Object
from incident_commander._core.ports.cache import TTLCache
from incident_commander._core.tables.page.facts import POLL_INTERVAL
from incident_commander._facts.metrics.service.recovery import LOOKBACK
from incident_commander._processes.coordinator.failure.tracking import read_related
from incident_commander._processes.coordinator.gather import CoordinatorContext
from incident_commander._processes.coordinator.paging.gather import try_read_service
from incident_commander._processes.coordinator.severity.decision import may_escalate
from incident_commander._processes.coordinator.severity.harm import (
    CHRONIC_AFTER,
    describe_failing_requests,
    describe_outage,
    describe_total_failure,
)
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.formatting.story import began_at
from incident_commander.api.incident import Incident
from incident_commander.errors import ClusterError

_log = structlog.get_logger(__name__)
_MAX_INCIDENTS = 4096


class HarmWatch:
    """Measures each Incident that may become Critical once per poll interval."""

    def __init__(self, context: CoordinatorContext) -> None:
        self._context = context
        self._readings: TTLCache[str, str] = TTLCache(context.clock.now, _MAX_INCIDENTS)

    async def read(self, view: View) -> str:
        """Describe the target's severe harm, or return an empty string if there is none or it cannot be measured."""
        uid = view.incident.metadata.uid
        if view.target_object is None or not may_escalate(view.incident):
            return ""
        harm = self._readings.get(uid)
        return await self.refresh(view, view.incident) if harm is None else harm

    async def refresh(self, view: View, incident: Incident) -> str:
        """Measure the harm now. ``incident`` may have a status that is about to be stored."""
        harm = await self._measure(incident, view.target_object or {}, view.now)
        self._readings.put(incident.metadata.uid, harm, view.now + POLL_INTERVAL)
        return harm

    async def _measure(self, incident: Incident, target: Object, now: datetime) -> str:
        cluster, metrics = self._context.cluster, self._context.metrics
        try:
            related = await read_related(cluster, target)
        except ClusterError as error:  # No phase depends on the harm, so none may wait for it.
            _log.warning("Cannot measure severe harm; retrying", incident=incident.key, error=str(error))
            return ""
        if outage := describe_outage(incident, target, related, now):
            return outage
        start = max((began_at(incident) or now) - LOOKBACK, now - CHRONIC_AFTER)
        history = await try_read_service(cluster, metrics, incident.spec.target_ref, start, now)
        return (describe_failing_requests(history, start) or describe_total_failure(history, start)) if history else ""
