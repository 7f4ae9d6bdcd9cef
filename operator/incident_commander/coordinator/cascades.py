"""Detection of an Incident caused by another open Incident, and waiting for that root. See ``intake.cascade``."""

from __future__ import annotations

from datetime import datetime, timedelta
from functools import partial

from pydantic import ValidationError

from incident_commander.api import kinds
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import AlertStatus, Cascade, Incident, Phase
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.api.reasons import Reason
from incident_commander.coordinator.transition import Draft, Transition
from incident_commander.coordinator.view import View
from incident_commander.errors import ClusterError
from incident_commander.evidence.dependencies import Link, list_links
from incident_commander.intake.cascade import MAX_CAUSE_LAG, MAX_CAUSE_LEAD, Effect, Member, find_root_cause
from incident_commander.intake.early_warning import parse_early_warning
from incident_commander.ports import Clock, Cluster, Object
from incident_commander.ports.cache import LoadingCache
from incident_commander.ports.cluster import iter_pages

MAX_ROOT_WAIT = timedelta(minutes=30)
"""After this time an Incident is diagnosed independently, regardless of its root."""
_POLL_SECONDS = 15.0
_CACHE_SECONDS, _MAX_CACHED_NAMESPACES = 5.0, 64
_KINDS = (
    kinds.POD,
    kinds.SERVICE,
    kinds.DEPLOYMENT,
    kinds.STATEFUL_SET,
    kinds.DAEMON_SET,
    kinds.REPLICA_SET,
    kinds.HORIZONTAL_POD_AUTOSCALER,
)


class Topologies:
    """A short-lived cache of the links between objects in each namespace, shared by the Incidents of one outage."""

    def __init__(self, cluster: Cluster, clock: Clock) -> None:
        self._cluster = cluster
        self._clock = clock
        self._cache: LoadingCache[str, tuple[Link, ...]] = LoadingCache(
            clock, _MAX_CACHED_NAMESPACES, lambda _: _CACHE_SECONDS
        )

    def now(self) -> datetime:
        """Return the coordinator's current time."""
        return self._clock.now()

    async def links(self, namespace: str) -> tuple[Link, ...]:
        """Return the cached dependency links between a namespace's objects. Raises ``ClusterError``."""
        return await self._cache.get(namespace, partial(self._read, namespace))

    async def _read(self, namespace: str) -> tuple[Link, ...]:
        return list_links({kind.resource: await self._cluster.list(kind, namespace) for kind in _KINDS})


async def read_effect(
    cluster: Cluster, topologies: Topologies, incident: Incident, operator_namespace: str
) -> Effect | None:
    """Find the open Incident that caused this one. Return None if there is none or a read fails.

    This lists Incidents twice, and reads the namespace's topology only if another Incident overlaps in time.
    """
    member, namespace = _build_member(incident), incident.metadata.namespace or ""
    if member is None:
        return None
    try:
        now, others = topologies.now(), []
        for scope in dict.fromkeys((namespace, operator_namespace)):
            async for page in iter_pages(cluster, kinds.INCIDENT, NOT_ARCHIVED, scope):
                others += [
                    candidate
                    for obj in page
                    if (candidate := _parse_open_member(obj, now)) and candidate.key != member.key
                ]
        if not any(-MAX_CAUSE_LAG <= member.started_at - other.started_at <= MAX_CAUSE_LEAD for other in others):
            return None
        return find_root_cause(member, others, await topologies.links(namespace))
    except ClusterError:
        return None


def wait_for_root(view: View) -> Transition | None:
    """Keep the Incident Pending while the Incident that caused it is open. Return None to start diagnosis."""
    incident, effect = view.incident, view.effect
    waiting = incident.status.cascade
    if effect is None or (waiting is not None and view.now - waiting.since >= MAX_ROOT_WAIT):
        return None
    draft = Draft(incident, view.now)
    if waiting is None or waiting.incident != effect.root.key:
        description = effect.describe()[:1024]
        since = waiting.since if waiting is not None else view.now
        target = incident.spec.target_ref
        draft.set(
            phase=Phase.PENDING,
            deadline=None,
            target=target.short_ref[:256] if target is not None else "",
            cascade=Cascade(incident=effect.root.key[:256], since=since, message=description),
            message=f"waiting for Incident {effect.root.key}, the likely cause of this failure"[:1024],
        )
        draft.condition(ConditionType.RESOLVED, False, Reason.EFFECT, description)
        draft.record(Reason.EFFECT, description)
    return draft.build(requeue_seconds=_POLL_SECONDS)


def may_have_late_root(incident: Incident, transition: Transition) -> bool:
    """Return True if the first diagnosis ends without a fix, so a newly opened Incident may be the cause.

    A caller and its dependency often alert within the same second, in either order.
    """
    status = incident.status
    is_first = status.phase is Phase.DIAGNOSING and status.planning_serial == 1 and status.cascade is None
    has_no_fix = transition.status.phase in (Phase.ESCALATED, Phase.PLANNING)
    return is_first and has_no_fix and not transition.quarantines


def stop_waiting(view: View, draft: Draft) -> None:
    """Add a timeline entry if the Incident stops waiting for the Incident that was thought to cause it."""
    waiting = view.incident.status.cascade
    if waiting is not None:
        reason = "the wait timed out" if view.effect is not None else "it has finished or is no longer the cause"
        draft.record(Reason.EFFECT, f"no longer waiting for Incident {waiting.incident}: {reason}", event=False)


def _parse_open_member(obj: Object, now: datetime) -> Member | None:
    """Summarise a raw Incident as a possible cause of others; None if it is finished or only predicts a failure.

    A recently escalated Incident is included, to avoid a second page.
    """
    try:
        incident = Incident.model_validate(obj)
    except ValidationError:
        return None
    status = incident.status
    finished_at = status.finished_at
    recently_escalated = (
        status.phase is Phase.ESCALATED and finished_at is not None and now - finished_at < MAX_ROOT_WAIT
    )
    inactive = (status.phase.terminal and not recently_escalated) or incident.metadata.deletion_timestamp is not None
    return None if inactive or has_only_early_warnings(incident) else _build_member(incident)


def has_only_early_warnings(incident: Incident) -> bool:
    """Return True if every alert predicts a failure and none reports one."""
    return all(parse_early_warning(alert, incident.metadata.namespace or "") for alert in incident.spec.alerts)


def _build_member(incident: Incident) -> Member | None:
    """Extract the target, start time and alert names used to detect cascading failures.

    Returns None for an alert storm, or without a target or a firing alert. While the Incident is Verifying, its
    resolved alerts are included.
    """
    ref, verifying = incident.spec.target_ref, incident.status.phase is Phase.VERIFYING
    firing = [alert for alert in incident.spec.alerts if verifying or alert.status is AlertStatus.FIRING]
    if ref is None or not firing or incident.spec.storm:
        return None
    target = "/".join(part for part in (ref.kind, ref.namespace, ref.name) if part)
    began = min(alert.starts_at for alert in firing)
    return Member(incident.key, target, began, frozenset(alert.name for alert in firing))
