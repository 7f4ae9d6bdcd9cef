"""Holding a diagnosed Incident while another one deals with its cause. ``roots`` chooses that Incident."""

from __future__ import annotations

from datetime import datetime
from functools import partial

from pydantic import ValidationError

from incident_commander.api import kinds
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import Cascade, Incident, Outcome, Phase
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.coordinator.failures import Audience
from incident_commander.coordinator.phases.again import list_new_alerts
from incident_commander.coordinator.phases.shared_fix import keep_diagnosis
from incident_commander.coordinator.roots import (
    MAX_ROOT_WAIT,
    NamespaceTopology,
    build_member,
    drop_outdated_roots,
    is_workload_ref,
    select_root,
)
from incident_commander.coordinator.transition import Draft, Transition
from incident_commander.coordinator.view import View
from incident_commander.errors import ClusterError
from incident_commander.evidence._workloads.rollouts import ready_pods
from incident_commander.evidence.dependencies import Link, list_links
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.kube.topology import LONG_RUNNING_KINDS
from incident_commander.intake.cascade import Effect
from incident_commander.intake.early_warning import parse_early_warning
from incident_commander.intake.known import REOPENABLE_OUTCOMES
from incident_commander.ports import Clock, Cluster, Object
from incident_commander.ports.cache import LoadingCache
from incident_commander.ports.cluster import iter_prefiltered_pages

_POLL_SECONDS = 15.0
_UNRESOLVED = f"status.phase!={Phase.RESOLVED}"
"""Resolved Incidents are never roots. They stay unarchived for an hour, at about 50 kB each."""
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
        self._cache: LoadingCache[str, NamespaceTopology] = LoadingCache(
            clock, _MAX_CACHED_NAMESPACES, lambda _: _CACHE_SECONDS
        )

    def now(self) -> datetime:
        """Return the coordinator's current time."""
        return self._clock.now()

    async def links(self, namespace: str) -> tuple[Link, ...]:
        """Return the cached dependency links between a namespace's objects. Raises ``ClusterError``."""
        return (await self.get(namespace)).links

    async def get(self, namespace: str) -> NamespaceTopology:
        """Return the namespace's cached topology. Raises ``ClusterError``."""
        return await self._cache.get(namespace, partial(self._read, namespace))

    async def _read(self, namespace: str) -> NamespaceTopology:
        objects = {kind.resource: await self._cluster.list(kind, namespace) for kind in _KINDS}
        workloads = (obj for kind in LONG_RUNNING_KINDS for obj in objects.get(kind.resource, ()))
        return NamespaceTopology(list_links(objects), frozenset(reference(obj) for obj in workloads if ready_pods(obj)))


async def read_effect(
    cluster: Cluster,
    topologies: Topologies,
    incident: Incident,
    operator_namespace: str,
    audience: Audience = lambda incident: frozenset(),
    fix: Plan | None = None,
) -> Effect | None:
    """Find the Incident that this one may wait for. Return None if there is none or a read fails.

    This lists Incidents twice, and reads the namespace's topology only if another Incident is ongoing.
    """
    namespace = incident.metadata.namespace or ""
    if build_member(incident) is None:
        return None
    try:
        listed = [
            other
            for scope in dict.fromkeys((namespace, operator_namespace))
            for other in await _read_incidents(cluster, scope)
            if other.key != incident.key
        ]
        others = list(filter(is_ongoing, drop_outdated_roots(incident, listed)))
        if not others:
            return None
        return select_root(incident, others, await topologies.get(namespace), audience, topologies.now(), fix)
    except ClusterError:
        return None


async def read_unresolved(cluster: Cluster, namespace: str) -> list[Incident]:
    """List the namespace's Incidents whose failure is ongoing or under verification. Raises ``ClusterError``."""
    return list(filter(is_ongoing, await _read_incidents(cluster, namespace)))


async def _read_incidents(cluster: Cluster, namespace: str) -> list[Incident]:
    pages = iter_prefiltered_pages(cluster, kinds.INCIDENT, NOT_ARCHIVED, namespace, fields=_UNRESOLVED)
    return [incident async for page in pages for incident in map(_parse_relevant, page) if incident is not None]


def find_automatic_fix(view: View) -> Plan | None:
    """Return the top proposed plan if it would change the cluster without approval."""
    plans = view.proposal.plans[:1] if view.proposal is not None and view.mode is Mode.AUTO else []
    return next((plan for plan in plans if not (plan.only_asks or plan.proposal_only or plan.approval_reason)), None)


def start_waiting(view: View, replaced: Transition, effect: Effect) -> Transition:
    """Record the diagnosis of the replaced transition, and return to Pending instead of acting or paging."""
    draft = keep_diagnosis(Draft(view.incident, view.now), replaced.status)
    draft.set(handled_alerts=len(view.incident.spec.alerts))
    draft.condition(ConditionType.PLANNED, None, Reason.EFFECT, f"waiting for Incident {effect.root.key}")
    return _record_wait(draft, effect, view.now).build(_POLL_SECONDS)


def wait_for_root(view: View) -> Transition | None:
    """Keep the Incident Pending while its root is being fixed or pages for it. Return None to diagnose again."""
    incident, effect = view.incident, view.effect
    waiting = incident.status.cascade
    since = waiting.since if waiting is not None else view.now
    if effect is None or view.now - since >= MAX_ROOT_WAIT or list_new_alerts(incident):
        return None
    draft = Draft(incident, view.now)
    if waiting is None or waiting.incident != effect.root.key:
        _record_wait(draft, effect, since)
    return draft.build(_POLL_SECONDS)


def _record_wait(draft: Draft, effect: Effect, since: datetime) -> Draft:
    description, target = effect.describe()[:1024], draft.incident.spec.target_ref
    draft.set(
        phase=Phase.PENDING,
        deadline=None,
        target=target.short_ref[:256] if target is not None else "",
        cascade=Cascade(incident=effect.root.key[:256], since=since, message=description),
        message=f"waiting for Incident {effect.root.key}, the likely cause of this failure"[:1024],
    )
    return draft.condition(ConditionType.RESOLVED, False, Reason.EFFECT, description).record(Reason.EFFECT, description)


def may_have_late_root(incident: Incident, transition: Transition) -> bool:
    """Return True if the transition leads from a diagnosis towards the Incident's first vote or page."""
    before, after = incident.status, transition.status
    if before.phase not in (Phase.DIAGNOSING, Phase.PLANNING) or after.phase is before.phase or transition.quarantines:
        return False
    if before.consensus.round or incident.spec.claim is not None or any(entry.outcome for entry in before.timeline):
        return False
    planned = find_condition(after.conditions, ConditionType.PLANNED)
    if after.phase is Phase.PENDING:
        return False
    if planned is not None and planned.reason == Reason.AWAITING_SHARED_FIX:
        # A workload may have to restart to load the fix. A caller of the fixed workload has nothing left to do.
        subject = str(after.hypotheses[0].object) if after.hypotheses else ""
        return is_workload_ref(subject) and subject != str(incident.spec.target_ref)
    return after.phase is not Phase.CLOSED or after.outcome is Outcome.RECOMMENDED


def stop_waiting(view: View, draft: Draft) -> None:
    """Add a timeline entry if the Incident stops waiting for the Incident that was thought to cause it."""
    waiting = view.incident.status.cascade
    if waiting is not None:
        reason = "the wait timed out" if view.effect is not None else "it no longer covers this failure"
        reason = "a new alert needs a diagnosis" if list_new_alerts(view.incident) else reason
        draft.record(Reason.EFFECT, f"no longer waiting for Incident {waiting.incident}: {reason}", event=False)


def _parse_relevant(obj: Object) -> Incident | None:
    """Parse an Incident. Return None unless it is a possible root or has had a proposed fix."""
    try:
        incident = Incident.model_validate(obj)
    except ValidationError:
        return None
    return incident if is_ongoing(incident) or incident.status.fix_run else None


def is_ongoing(incident: Incident) -> bool:
    """Return True if the Incident's failure continues or is under verification."""
    status = incident.status
    is_unfixed = status.phase is Phase.ESCALATED or status.outcome in REOPENABLE_OUTCOMES
    has_ended = status.phase.terminal and not (is_unfixed and status.finished_at)
    if has_ended or incident.metadata.deletion_timestamp is not None or has_only_early_warnings(incident):
        return False
    return build_member(incident) is not None


def has_only_early_warnings(incident: Incident) -> bool:
    """Return True if every alert predicts a failure and none reports one."""
    return all(parse_early_warning(alert, incident.metadata.namespace or "") for alert in incident.spec.alerts)
