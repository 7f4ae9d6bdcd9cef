"""Read the outage and the cover of an Incident that is past its page deadline."""

from collections.abc import Iterable
from dataclasses import replace
from datetime import datetime, timedelta

from incident_commander._core.ports.cache import TTLCache
from incident_commander._core.tables.hold.facts import Kind
from incident_commander._core.tables.page.facts import POLL_INTERVAL, Cover, Outage, OutageReading
from incident_commander._facts.kube.rollouts import desired_pods, ready_pods
from incident_commander._facts.metrics.service.recovery import LOOKBACK
from incident_commander._processes.coordinator.attention.deadline import MIN_WORKING_TIME
from incident_commander._processes.coordinator.attention.impact import assess_outage, measure_impact
from incident_commander._processes.coordinator.attention.later_alerts import describe_overdue_alert
from incident_commander._processes.coordinator.attention.lingering import has_failure_ended
from incident_commander._processes.coordinator.failure.identity import list_firing
from incident_commander._processes.coordinator.gather import CoordinatorContext
from incident_commander._processes.coordinator.paging.gather import try_read_service
from incident_commander._processes.coordinator.relations.failure import Failure, notifies_for, summarise_failure
from incident_commander._processes.coordinator.relations.intent import PLANNING_PHASES
from incident_commander._processes.coordinator.relations.links import MAX_UNHEALTHY_WAIT
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.formatting.story import began_at
from incident_commander.api.incident import Incident
from incident_commander.api.reasons import Reason

_MIN_OUTAGE = timedelta(minutes=3)
"""An outage that begins after the deadline must add up to this, because a rollout can take pods away briefly."""
_OUTAGE_MEMORY = timedelta(minutes=10)
_MAX_INCIDENTS = 4096


class OutageWatch:
    """Measures each Incident once per poll interval. Losing its state can only make a page earlier."""

    def __init__(self, context: CoordinatorContext) -> None:
        self._context = context
        self._readings: TTLCache[str, OutageReading] = TTLCache(context.clock.now, _MAX_INCIDENTS)
        self._observed_outage: TTLCache[str, timedelta] = TTLCache(context.clock.now, _MAX_INCIDENTS)
        self._in_grace: TTLCache[str, None] = TTLCache(context.clock.now, _MAX_INCIDENTS)
        self._leaders: TTLCache[str, list[Failure]] = TTLCache(context.clock.now, _MAX_INCIDENTS)

    async def read(self, view: View, incident: Incident) -> OutageReading:
        """Return the reading for ``incident``, which has the status that is about to be stored."""
        uid = incident.metadata.uid
        if (reading := self._readings.get(uid)) is None:
            reading = await self._measure(view, incident)
            self._readings.put(uid, reading, view.now + POLL_INTERVAL)
        return reading

    async def _measure(self, view: View, incident: Incident) -> OutageReading:
        context, uid, now = self._context, incident.metadata.uid, view.now
        target, began = incident.spec.target_ref, began_at(incident) or now
        failure = summarise_failure(incident, context.audience)
        awaited = self._list_awaited(view, incident)
        cover = assess_cover(failure, awaited, began, now)
        reading = OutageReading(cover=cover)
        fixed_at = max((peer.fixed_at for peer in (failure, *awaited) if peer.fixed_at), default=None)
        if cover is not Cover.PAGE and (alert := await describe_overdue_alert(context, view, fixed_at)):
            reading = OutageReading(Outage.MEASURED, Cover.EARLIER_FIX if cover is Cover.FIX else cover, alert)
        elif failure.fixed_at and not (view.observation and view.observation.relapsed_at):
            reading = OutageReading(Outage.ABSENT, cover)  # The verdict judges the failure that the fix was for.
        elif cover in Cover.NONE | Cover.EARLIER_FIX and await has_failure_ended(context, view):
            reading = OutageReading(Outage.ABSENT, cover)
        elif cover in Cover.NONE | Cover.EARLIER_FIX:
            history = await try_read_service(
                context.cluster, context.metrics, target, began - LOOKBACK, now, with_callers=True
            )
            impact = measure_impact(history, began, has_capacity=_is_release_recovering(view))
            reading = OutageReading(self._debounce(incident, assess_outage(incident, impact), now), cover, impact.harm)
        if cover is not Cover.NONE:
            # When the wait ends, the Incident needs time for its own diagnosis.
            self._in_grace.put(uid, None, now + POLL_INTERVAL + MIN_WORKING_TIME)
        return reading

    def _list_awaited(self, view: View, incident: Incident) -> list[Failure]:
        """Return the awaited Incidents. The page for a deployment still applies while a further alert is diagnosed."""
        uid, hold = incident.metadata.uid, view.hold
        if hold is None or not hold.awaited:
            return (self._leaders.get(uid) or []) if incident.status.phase in PLANNING_PHASES else []
        leaders = [link.failure for link in hold.matches if link.failure and link.kind is Kind.SAME_DEPLOYMENT]
        self._leaders.put(uid, leaders, view.now + POLL_INTERVAL + MIN_WORKING_TIME)
        return hold.awaited

    def _debounce(self, incident: Incident, outage: Outage, now: datetime) -> Outage:
        uid = incident.metadata.uid
        if outage is Outage.ABSENT:
            self._in_grace.put(uid, None, now + _MIN_OUTAGE)
            return outage
        observed = (self._observed_outage.get(uid) or timedelta()) + POLL_INTERVAL
        self._observed_outage.put(uid, observed, now + _OUTAGE_MEMORY)
        has_new_alert = any(alert.starts_at > now - _MIN_OUTAGE for alert in list_firing(incident))
        return Outage.BRIEF if uid in self._in_grace and observed < _MIN_OUTAGE and not has_new_alert else outage


def assess_cover(failure: Failure, awaited: Iterable[Failure], began: datetime, now: datetime) -> Cover:
    """Return the best cover that an awaited Incident gives a failure whose first alert started at ``began``."""
    cover = Cover.NONE
    for peer in awaited:
        if notifies_for(replace(peer, escalated=peer.escalated or peer.is_overdue), failure, now):
            return Cover.PAGE
        if peer.fixed_at is not None and peer.fixing and now < peer.fixed_at + MAX_UNHEALTHY_WAIT:
            cover = Cover.FIX if peer.fixed_at >= began or cover is Cover.FIX else Cover.EARLIER_FIX
    return cover


def _is_release_recovering(view: View) -> bool:
    """Return True if all pods are ready during a release's grace period.

    Their crashes at startup still count against them in the measure, and keep their alert firing.
    """
    hold, target = view.proposal.hold if view.proposal else None, view.target_object
    is_held = hold is not None and hold.reason == Reason.RELEASE_GRACE_PERIOD
    return is_held and target is not None and ready_pods(target) >= desired_pods(target)
