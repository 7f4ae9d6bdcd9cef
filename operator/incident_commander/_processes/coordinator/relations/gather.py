"""Read an Incident's surroundings and derive its hold."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import AbstractContextManager, AsyncExitStack, asynccontextmanager, nullcontext, suppress
from dataclasses import replace
from functools import partial
from itertools import product
from weakref import WeakValueDictionary

from pydantic import ValidationError

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._core.ports.cluster import iter_prefiltered_pages
from incident_commander._core.tables.hold.facts import Stage, Step
from incident_commander._core.tables.hold.table import Decision
from incident_commander._fixes.verification.observation import WORKLOAD_HEALTHY
from incident_commander._processes.coordinator.gather import CoordinatorContext, recheck_health
from incident_commander._processes.coordinator.relations.failure import (
    get_planning_reason,
    is_waiting,
    summarise_shareable_failure,
)
from incident_commander._processes.coordinator.relations.hold import Hold, decide_hold
from incident_commander._processes.coordinator.relations.index import PeerIndex
from incident_commander._processes.coordinator.relations.intent import PLANNING_PHASES, Intent, find_intent
from incident_commander._processes.coordinator.relations.links import Surroundings, find_applied_fix, find_links
from incident_commander._processes.coordinator.relations.peers import Peers, is_proven_local
from incident_commander._processes.coordinator.relations.roots import build_member, is_ongoing
from incident_commander._processes.coordinator.transition import Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api import kinds
from incident_commander.api.incident import CheckResult, Incident, Phase
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.api.reasons import Reason
from incident_commander.errors import ClusterError

_CACHE_SECONDS, _MAX_CACHED_NAMESPACES = 5.0, 64
_UNRESOLVED = f"status.phase!={Phase.RESOLVED}"
"""Resolved Incidents matter only for their fix. They stay unarchived for an hour, at about 50 kB each."""
_MAX_CLUSTER_LOCK_WAIT_SECONDS = 5.0
"""After this, an Incident decides without the lock. A second page is better than a late one."""
_WAITS = {
    Reason.AWAITING_SHARED_FIX.value: Decision.SHARE_FIX,
    Reason.CORRELATING.value: Decision.AWAIT_PEERS,
    Reason.SHARED_CAUSE_GROUPED.value: Decision.GROUP,
}


class Relations:
    """Derives holds. Incidents of one outage are diagnosed together, so their decisions are taken in turn."""

    def __init__(self, context: CoordinatorContext) -> None:
        self._context = context
        self._index = PeerIndex(context.cluster, context.metrics, context.clock, context.audience)
        self._incidents: LoadingCache[tuple[str, bool], list[Incident]] = LoadingCache(
            context.clock, _MAX_CACHED_NAMESPACES, lambda _: _CACHE_SECONDS
        )
        self._namespace_locks: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()
        self._cluster_lock = asyncio.Lock()

    @asynccontextmanager
    async def read_hold(self, view: View, alone: Transition) -> AsyncIterator[Hold | None]:
        """Yield the hold on the step that the Incident would take alone, or None if no link could change that step.

        The caller stores its decision inside the block, so that the next Incident sees whether this one paged or
        waits. Raises ``ClusterError`` only if the missing read could allow an automatic write or end a group's wait.
        """
        if (intent := find_intent(view, alone)) is None:
            yield None
            return
        found = await self._read_undiagnosed_peers(intent)
        if (wait := _get_wait(view.incident)) or intent.step is Step.FOLLOW_UP:
            hold = await self._derive(intent, found)
            if wait is None or hold.decision is wait or view.waits_seconds:
                yield hold  # Nothing changes that others must see, so recent lists suffice.
                return
        namespace = view.incident.metadata.namespace or ""
        async with self._namespace_locks.setdefault(namespace, asyncio.Lock()), AsyncExitStack() as stack:
            if found is not None:
                with suppress(TimeoutError):
                    async with asyncio.timeout(_MAX_CLUSTER_LOCK_WAIT_SECONDS):
                        await stack.enter_async_context(self._cluster_lock)
            self._forget(namespace)
            stack.callback(self._forget, namespace)
            yield await self._derive(intent, found)

    def _forget(self, namespace: str) -> None:
        self._index.forget_incidents()
        for key in product((namespace, self._context.settings.operator_namespace), (False, True)):
            self._incidents.forget(key)

    async def _derive(self, intent: Intent, found: Peers | None) -> Hold:
        around = Surroundings(is_unread=True)
        with suppress(ClusterError):
            around = await self._read_namespace(intent)
        if found is not None:
            with _tolerate_errors(intent):
                around = replace(around, peers=await self._index.add_diagnosed(found))
        links = find_links(intent, around, self._context.audience)
        return decide_hold(links, intent.step, intent.fix, intent.stage, found.own if found else None)

    async def _read_undiagnosed_peers(self, intent: Intent) -> Peers | None:
        """Return None, without a request, unless the Incident is about to act on a cause that may be shared."""
        before = intent.view.incident
        if before.status.phase not in PLANNING_PHASES or intent.step is Step.CLOSE or is_proven_local(intent):
            return None
        if (own := summarise_shareable_failure(intent.incident, self._context.audience)) is None:
            return None
        with _tolerate_errors(intent):
            is_grouped = get_planning_reason(before) == Reason.SHARED_CAUSE_GROUPED
            return await self._index.read_undiagnosed(own, is_grouped=is_grouped)
        return Peers(own)

    async def _read_namespace(self, intent: Intent) -> Surroundings:
        """List the namespace's Incidents. Everything else is read only if one of them could be linked by it."""
        context, incident, view = self._context, intent.incident, intent.view
        namespace, operator_namespace = incident.metadata.namespace or "", context.settings.operator_namespace
        listed = await self._list(namespace, with_resolved=intent.step is Step.CLOSE or bool(intent.dependencies))
        around = Surroundings([other for other in listed if other.key != incident.key])
        if intent.step in (Step.FOLLOW_UP, Step.CLOSE):
            return around
        if intent.stage is Stage.NEW and build_member(incident) is not None:
            if namespace != operator_namespace:
                around = replace(around, cluster_incidents=await self._list(operator_namespace, with_resolved=False))
            if any(map(is_ongoing, [*around.neighbours, *around.cluster_incidents])):
                around = replace(around, topology=await context.topologies.get(namespace))
        if find_applied_fix(intent, around.neighbours) is None:
            return around
        # Only the pods matter, and a slow Prometheus must not prolong the locks.
        checked = view if view.is_final_check else await recheck_health(replace(context, metrics=None), view)
        health = checked.observation
        return replace(around, is_healthy=health is not None and health.result(WORKLOAD_HEALTHY) is CheckResult.PASS)

    async def _list(self, namespace: str, *, with_resolved: bool) -> list[Incident]:
        read = partial(_read_incidents, self._context.cluster, namespace, with_resolved=with_resolved)
        return await self._incidents.get((namespace, with_resolved), read)


def _tolerate_errors(intent: Intent) -> AbstractContextManager[None]:
    """Suppress a failed read of peers, unless an automatic write or a wait depends on it."""
    return nullcontext() if intent.step is Step.WRITE or is_waiting(intent.view.incident) else suppress(ClusterError)


def _get_wait(incident: Incident) -> Decision | None:
    """Return the decision that the Incident is waiting under."""
    if incident.status.phase is Phase.PENDING:
        return Decision.WAIT
    return _WAITS.get(get_planning_reason(incident)) if incident.status.phase is Phase.PLANNING else None


async def _read_incidents(cluster: Cluster, namespace: str, *, with_resolved: bool) -> list[Incident]:
    pages = iter_prefiltered_pages(
        cluster, kinds.INCIDENT, NOT_ARCHIVED, namespace, fields="" if with_resolved else _UNRESOLVED
    )
    return [incident async for page in pages for incident in map(_parse_relevant, page) if incident is not None]


def _parse_relevant(obj: Object) -> Incident | None:
    """Parse an Incident. Return None unless it is ongoing or has tried a fix."""
    try:
        incident = Incident.model_validate(obj)
    except ValidationError:
        return None
    return incident if is_ongoing(incident) or incident.status.execution.attempts else None
