"""Apply the page deadline after each decision."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

from incident_commander.api.incident import Incident
from incident_commander.api.reasons import Reason
from incident_commander.coordinator._paging.deadline import (
    MIN_WORKING_TIME,
    describe_harmful_fix,
    describe_wait,
    get_page_deadline,
    has_alert_since,
    is_covered,
    is_release_recovering,
    needs_page,
)
from incident_commander.coordinator._paging.gather import try_read_service
from incident_commander.coordinator._paging.outage import LOOKBACK, assess_outage
from incident_commander.coordinator._relations.failure import summarise_failure
from incident_commander.coordinator.gather import CoordinatorContext
from incident_commander.coordinator.transition import Draft, Transition
from incident_commander.coordinator.view import View
from incident_commander.history.words.story import began_at
from incident_commander.ports.cache import TTLCache

_POLL = timedelta(seconds=30)
_MIN_OUTAGE = timedelta(minutes=3)
"""An outage that begins after the deadline must add up to this, because a rollout can take pods away briefly."""
_OUTAGE_MEMORY = timedelta(minutes=10)
_MAX_INCIDENTS = 4096


class PageWatchdog:
    """Measures only Incidents that are past their deadline. Losing its state can only make a page earlier."""

    def __init__(self, context: CoordinatorContext) -> None:
        self._context = context
        self._recently_checked: TTLCache[str, None] = TTLCache(context.clock.now, _MAX_INCIDENTS)
        self._observed_outage: TTLCache[str, timedelta] = TTLCache(context.clock.now, _MAX_INCIDENTS)
        self._in_grace: TTLCache[str, None] = TTLCache(context.clock.now, _MAX_INCIDENTS)

    async def apply(self, view: View, transition: Transition) -> Transition:
        """Add the page to a transition if it is due, or else requeue the Incident in time for it."""
        incident, now = view.incident.model_copy(update={"status": transition.status}), view.now
        if (due := get_page_deadline(incident)) is None:
            return transition
        if now < due:
            return transition.requeue_within((due - now).total_seconds())
        if not (message := describe_harmful_fix(incident) or await self._describe_overdue_fix(view, incident)):
            return transition.requeue_within(_POLL.total_seconds())
        paged = Draft(incident, now).page(Reason.FIX_OVERDUE, message).build()
        return replace(transition, status=paged.status, announcements=transition.announcements + paged.announcements)

    async def _describe_overdue_fix(self, view: View, incident: Incident) -> str:
        context, uid, now = self._context, incident.metadata.uid, view.now
        if uid in self._recently_checked:
            return ""
        if is_covered(summarise_failure(incident, context.audience), view.hold.awaited if view.hold else (), now):
            # When the wait ends, the Incident needs time for its own diagnosis.
            self._recently_checked.put(uid, None, now + _POLL)
            self._in_grace.put(uid, None, now + _POLL + MIN_WORKING_TIME)
            return ""
        target, began = incident.spec.target_ref, began_at(incident) or now
        history = await try_read_service(
            context.cluster, context.metrics, target, began - LOOKBACK, now, with_callers=True
        )
        outage = assess_outage(history, began, has_capacity=is_release_recovering(view))
        if not needs_page(incident, outage):
            self._in_grace.put(uid, None, now + _MIN_OUTAGE)
        else:
            observed = (self._observed_outage.get(uid) or timedelta()) + _POLL
            if uid not in self._in_grace or observed >= _MIN_OUTAGE or has_alert_since(incident, now - _MIN_OUTAGE):
                return describe_wait(incident, outage, view.proposal.hold if view.proposal else None, now)
            self._observed_outage.put(uid, observed, now + _OUTAGE_MEMORY)
        self._recently_checked.put(uid, None, now + _POLL)
        return ""
