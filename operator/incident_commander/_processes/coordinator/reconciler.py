"""The coordinator's reconcile loop: read → decide → store. It owns the status, except ``execution``."""

from collections import OrderedDict
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any

import structlog
from pydantic import ValidationError

from incident_commander._core.ports import ChangeHistory, Clock, Cluster, Metrics, NullTelemetry, Object, Telemetry
from incident_commander._core.ports.cache import TTLCache
from incident_commander._core.ports.freshness import require_fresh_reads
from incident_commander._core.ports.status import write_incident_status, write_status
from incident_commander._facts.intake.restored import has_lost_status, is_restored_record
from incident_commander._fixes.journal.memory import Memory
from incident_commander._processes.coordinator.archiving import Change, apply_label_change
from incident_commander._processes.coordinator.attention.lingering import has_failure_ended, is_namespace_deleted
from incident_commander._processes.coordinator.attention.watch import OutageWatch
from incident_commander._processes.coordinator.decide import decide
from incident_commander._processes.coordinator.diagnosis_queue import DiagnosisQueue
from incident_commander._processes.coordinator.failure.tracking import read_related
from incident_commander._processes.coordinator.gather import CoordinatorContext, gather_view, recheck_health
from incident_commander._processes.coordinator.partial_reverts import describe_partial_reverts
from incident_commander._processes.coordinator.phases.vote import get_votes
from incident_commander._processes.coordinator.relations.failure import Audience
from incident_commander._processes.coordinator.relations.gather import Relations
from incident_commander._processes.coordinator.relations.topology import Topologies
from incident_commander._processes.coordinator.restored import close_restored
from incident_commander._processes.coordinator.results.gather import read_predecessors, read_reverted_edits
from incident_commander._processes.coordinator.resumption.gather import Heartbeats, ReadinessReader
from incident_commander._processes.coordinator.severity.watch import HarmWatch
from incident_commander._processes.coordinator.snapshot.objects import snapshot_cluster
from incident_commander._processes.coordinator.snapshot.reads import Read
from incident_commander._processes.coordinator.snapshot.series import MAX_STORED_QUERIES, MetricsSnapshot, SeriesStore
from incident_commander._processes.coordinator.status_patch import status_patch
from incident_commander._processes.coordinator.transition import Transition
from incident_commander._processes.coordinator.transition_metrics import count
from incident_commander._processes.coordinator.view import CoordinatorSettings, View
from incident_commander._reporting.history import feed
from incident_commander._reporting.history.events import build_event, build_patch_events
from incident_commander._reporting.history.timeline import last_serial
from incident_commander._reporting.reports.verdicts import get_applied_attempt
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, IncidentStatus, Phase
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR, LABEL_ARCHIVED
from incident_commander.errors import ClusterError, Conflict, Forbidden, NotFound

_log = structlog.get_logger(__name__)

_MEASUREMENT_INTERVAL, _MAX_MEASURED_INCIDENTS = timedelta(minutes=1), 4096
MAX_CACHED_VOTES = 4096
"""Maximum number of votes cached to detect equivocation. Recorded votes also persist in the status."""


@dataclass(frozen=True, slots=True)
class _SentTransition:
    """A transition that was sent to the API server."""

    incident: Incident
    transition: Transition
    view: View

    def stored_in(self, incident: Incident) -> bool:
        """Return True if the write succeeded although its response was lost, judging by the last timeline entry."""
        entries = feed.list_new_entries(self.incident.status, self.transition.status)
        is_same = incident.metadata.uid == self.incident.metadata.uid
        return is_same and entries[-1:] == incident.status.timeline[-1:] != []


class Coordinator:
    """Reconciles Incidents. Its in-memory state, such as cached votes and the diagnosis queue, is safe to lose."""

    def __init__(
        self,
        *,
        cluster: Cluster,
        metrics: Metrics | None,
        clock: Clock,
        settings: CoordinatorSettings | None = None,
        telemetry: Telemetry | None = None,
        destinations: Collection[str] = (),
        settled: Callable[[Incident], Mapping[str, int]] = lambda incident: {},
        failed_runbooks: Callable[[], Sequence[str]] = list,
        audience: Audience = lambda incident: frozenset(),
        heartbeats: Heartbeats | None = None,
        history: ChangeHistory | None = None,
    ) -> None:
        self._doubts = failed_runbooks
        """Returns the Runbooks that failed before, with their causes."""
        self._destinations = destinations
        self._settled = settled
        """Returns the last timeline serial for each destination that has no pending notification."""
        settings = settings or CoordinatorSettings()
        self._history = history or Memory(cluster, clock.now, settings.operator_namespace)
        self._context = CoordinatorContext(
            cluster, metrics, clock, Topologies(cluster, clock), settings, audience, self._history
        )
        self._recently_measured: TTLCache[str, None] = TTLCache(clock.now, _MAX_MEASURED_INCIDENTS)
        self._series: SeriesStore = TTLCache(clock.now, MAX_STORED_QUERIES)
        self._outages = OutageWatch(self._context)
        self._harm = HarmWatch(self._context)
        self._relations = Relations(self._context)
        self._telemetry: Telemetry = telemetry or NullTelemetry()
        self._queue = DiagnosisQueue(self._context.settings.diagnosed_at_once)
        self._readiness = ReadinessReader(self._context, heartbeats, self._queue)
        self._vote_cache: OrderedDict[tuple[str, int], dict[str, str]] = OrderedDict()
        """Each agent's first vote, by Incident UID and round."""
        self._unreported: dict[str, _SentTransition] = {}
        """Writes whose response was lost, by ``namespace/name``, so that a deleted Incident's entry can be found."""
        self.wake: Callable[[str, str], None] | None = None
        """Callback that requeues a waiting Incident early when a diagnosis slot becomes free."""

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Advance an Incident by one step. Return the requeue delay in seconds, or None to wait for a change.

        Raises ``ClusterError`` if an API request fails; the caller retries.
        """
        cluster = self._context.cluster
        try:
            stored = await cluster.get(kinds.INCIDENT, namespace, name)
            incident = Incident.model_validate(stored)
        except NotFound:
            self._unreported.pop(f"{namespace}/{name}", None)
            return None
        except ValidationError as error:
            # Probably written by a newer version, so any decision based on it could be wrong.
            _log.error("Incident is not readable", incident=f"{namespace}/{name}", error=str(error))
            return None
        if has_lost_status(stored):
            await close_restored(
                cluster, namespace, name, incident.metadata.resource_version, self._context.clock.now()
            )
            return None
        if incident.metadata.deletion_timestamp is not None or is_restored_record(stored):
            return None
        unreported = self._unreported.pop(incident.key, None)
        if unreported is not None and unreported.stored_in(incident):
            await self._report(unreported)
        view = await self._gather_view(incident)
        async with AsyncExitStack() as locks:
            done: set[Read] = set()
            while (read := (transition := decide(view)).lacks) is not None:
                if read in done:
                    raise RuntimeError(f"Incident {incident.key} still lacks {read.name} after reading it")
                # No other Incident may wait for a slow read. Without its locks, the hold must be read again.
                await locks.aclose()
                view = await self._extend(view, transition, locks)
                view = view if read is Read.HOLD else replace(view, hold=None)
                done = done - {Read.HOLD} | {read}
            return await self.store(view, transition)

    async def store(self, view: View, transition: Transition) -> float | None:
        """Write and report a transition. Return the requeue delay."""
        incident = view.incident
        archived = LABEL_ARCHIVED in incident.metadata.labels
        if archived and not transition.status.phase.terminal and await self._unarchive(incident):
            return 0.0
        if transition.status.phase is Phase.PENDING:
            self._queue.release(incident)
        self._cache_votes(incident)
        await self._quarantine(view, transition)
        patch = status_patch(incident.status, transition.status)
        if patch is None:
            return transition.requeue_seconds
        patch |= self._build_bookkeeping_patch(incident, transition.status)
        self._unreported[incident.key] = written = _SentTransition(incident, transition, view)
        try:
            await write_incident_status(self._context.cluster, incident, patch, if_unchanged=True)
        except Conflict:
            return 0.0
        except NotFound:
            self._unreported.pop(incident.key, None)
            return None
        await self._report(written)
        return transition.requeue_seconds

    async def _extend(self, view: View, provisional: Transition, locks: AsyncExitStack) -> View:
        """Return the view with the data that a provisional transition lacks. ``locks`` last until it is stored."""
        context, incident = self._context, view.incident
        decided = incident.model_copy(update={"status": provisional.status})
        match provisional.lacks:
            case Read.FRESH_SERIES:
                return await self._read_snapshot(incident, may_reuse=False)
            case Read.PARTIAL_REVERTS:
                attempt = get_applied_attempt(incident)
                with require_fresh_reads():
                    reverts = await describe_partial_reverts(context.cluster, self._history, attempt) if attempt else ""
                return replace(view, partial_reverts=reverts, has_read_reverts=True)
            case Read.PREDECESSORS:
                return replace(view, predecessors=tuple(await read_predecessors(context.cluster, incident)))
            case Read.REVERTED_EDITS:
                with require_fresh_reads():
                    return replace(view, reverted_edits=tuple(await read_reverted_edits(self._history, incident)))
            case Read.FINAL_CHECK:
                return await recheck_health(context, view)
            case Read.FAILURE_END:
                return replace(view, has_failure_ended=await has_failure_ended(context, view))
            case Read.NAMESPACE:
                return replace(view, is_namespace_deleted=await is_namespace_deleted(context.cluster, incident))
            case Read.SEVERE_HARM:
                return replace(view, severe_harm=await self._harm.refresh(view, decided), has_fresh_harm=True)
            case Read.HOLD:
                return replace(view, hold=await locks.enter_async_context(self._relations.read_hold(view, provisional)))
            case Read.READINESS if interruption := incident.status.pending_interruption:
                return replace(view, readiness=await self._readiness.read(incident, interruption))
            case Read.PODS:
                target = view.target_object or {}
                related = await read_related(context.cluster, target)
                return replace(view, target_pods=related)
        return replace(view, outage=await self._outages.read(view, decided))

    def _build_bookkeeping_patch(self, incident: Incident, after: IncidentStatus) -> dict[str, Any]:
        """Return the delivery and plan-ranking fields to write together with a transition."""
        delivered = self._build_delivered_patch(incident, after)
        patch: dict[str, Any] = {"delivered": delivered} if delivered else {}
        routed = after.problem is not None and after.problem.initial_severity is not None
        if self._destinations and not routed and not incident.status.phase.terminal:
            patch["problem"] = {"initialSeverity": incident.model_copy(update={"status": after}).severity.value}
        # Refresh only when requesting plans, so that the proposer and the voters rank them identically.
        doubts = [*self._doubts()] if after.planning_serial > incident.status.planning_serial else after.doubts
        causes = {str(hypothesis.cause) for hypothesis in after.hypotheses}
        doubted = sorted({name for cause, _, name in (doubt.partition("/") for doubt in doubts) if cause in causes})
        patch |= {"doubts": doubts} if doubts != after.doubts else {}
        return patch | ({"doubted": doubted} if doubted != after.doubted else {})

    def _build_delivered_patch(self, incident: Incident, after: IncidentStatus) -> dict[str, int]:
        """Return the updates to ``status.delivered``. A new destination receives only future entries."""
        initial = dict.fromkeys(self._destinations, last_serial(incident.status.timeline))
        known = initial | incident.status.delivered
        written = incident.model_copy(update={"status": after.model_copy(update={"delivered": known})})
        marks = initial | incident.status.delivered | dict(self._settled(written))
        return {name: serial for name, serial in marks.items() if incident.status.delivered.get(name) != serial}

    async def _report(self, written: _SentTransition) -> None:
        """Emit the logs, metrics and Events for a stored transition."""
        incident, transition, view = written.incident, written.transition, written.view
        self._unreported.pop(incident.key, None)
        after = transition.status
        if after.phase.terminal:
            self._evict_votes(incident.metadata.uid)
        for entry in feed.list_new_entries(incident.status, after):
            _log.info(entry.message, incident=incident.key, step=after.phase.value, reason=entry.reason)
        count(self._telemetry, incident, transition, view)
        await self._raise_suspicion(view, transition)
        now, key = self._context.clock.now(), str(last_serial(after.timeline))
        for each in transition.announcements:
            await self._create_event(
                build_event(incident, each.reason, each.message, key=key, now=now, warning=each.warning)
            )
        if incident.status.phase is Phase.EXECUTING and after.phase is not Phase.EXECUTING:
            for event in build_patch_events(incident, now):
                await self._create_event(event)

    async def _unarchive(self, incident: Incident) -> bool:
        """Unarchive a reopened Incident so that it is listed after a restart. Return False if that is forbidden."""
        meta = incident.metadata
        try:
            await apply_label_change(
                self._context.cluster, Change(meta.namespace or "", meta.name, meta.resource_version, archived=False)
            )
        except Forbidden:
            return False
        except Conflict, NotFound:
            pass
        return True

    async def _gather_view(self, incident: Incident) -> View:
        """Read the state needed to decide the next transition, unless the Incident is queued for diagnosis."""
        now = self._context.clock.now()
        if (next_key := self._queue.observe(incident, now)) is not None and self.wake is not None:
            self.wake(*next_key)
        if incident.status.phase is Phase.PENDING and (delay := self._queue.take(incident, now)):
            return View(now=now, incident=incident, settings=self._context.settings, waits_seconds=delay)
        return await self._read_snapshot(incident, may_reuse=True)

    async def _read_snapshot(self, incident: Incident, *, may_reuse: bool) -> View:
        """Read the phase's inputs. Verification's many checks share theirs, and may reuse earlier polls' samples."""
        context, uid, metrics = self._context, incident.metadata.uid, None
        if incident.status.phase is Phase.VERIFYING:
            metrics = MetricsSnapshot(context.metrics, self._series, may_reuse=may_reuse) if context.metrics else None
            context = replace(context, cluster=snapshot_cluster(context.cluster), metrics=metrics)
        is_due = not may_reuse or uid not in self._recently_measured
        view = await gather_view(context, incident, self._get_earlier_votes(incident), measures_requests=is_due)
        if is_due and view.symptoms is not None and not view.symptoms.new_harm:
            self._recently_measured.put(uid, None, view.now + _MEASUREMENT_INTERVAL)
        harm = await self._harm.read(view)
        return replace(view, severe_harm=harm, has_reused_samples=bool(metrics and metrics.has_reused))

    def _get_earlier_votes(self, incident: Incident) -> dict[str, tuple[str, ...]]:
        """Return the current round's earlier votes, from the status and from this process's cache."""
        uid, round_ = incident.metadata.uid, incident.status.consensus.round
        by_agent: dict[str, list[str]] = {}
        for vote in incident.status.consensus.votes:
            by_agent.setdefault(vote.agent, []).append(vote.envelope)
        for agent, envelope in self._vote_cache.get((uid, round_), {}).items():
            by_agent.setdefault(agent, []).append(envelope)
        return {agent: tuple(envelopes) for agent, envelopes in by_agent.items()}

    def _cache_votes(self, incident: Incident) -> None:
        """Cache each agent's first vote in the round, so that a later conflicting vote can be detected."""
        if incident.status.phase is not Phase.VOTING:
            return
        uid, consensus = incident.metadata.uid, incident.status.consensus
        for agent, envelope in get_votes(incident, (member.agent for member in consensus.members)).items():
            self._vote_cache.setdefault((uid, consensus.round), {}).setdefault(agent, envelope)
        while sum(map(len, self._vote_cache.values())) > MAX_CACHED_VOTES:
            self._vote_cache.popitem(last=False)

    def _evict_votes(self, uid: str) -> None:
        """Drop a finished Incident's votes. If it is reopened, the agents vote in a new round."""
        for key in [key for key in self._vote_cache if key[0] == uid]:
            del self._vote_cache[key]

    async def _quarantine(self, view: View, transition: Transition) -> None:
        """Record quarantines on the Agents before the round is decided. An existing proof is never replaced."""
        for agent, quarantine in transition.quarantines:
            resource = next((a for a in view.agents if a.metadata.name == agent), None)
            if resource is None or resource.status.quarantine is not None:
                continue
            await write_status(self._context.cluster, kinds.AGENT, None, agent, {"quarantine": quarantine.to_json()})
            self._telemetry.agent_quarantined(resource.spec.role.value, quarantine.offence.value)

    async def _raise_suspicion(self, view: View, transition: Transition) -> None:
        """Increment ``Agent.status.suspicion`` once per round. It is informational, so failed writes are ignored."""
        for agent in sorted({s.agent for s in transition.suspicions} | set(transition.silent)):
            resource = next((a for a in view.agents if a.metadata.name == agent), None)
            if resource is None:
                continue
            try:
                await write_status(
                    self._context.cluster, kinds.AGENT, None, agent, {"suspicion": resource.status.suspicion + 1}
                )
            except ClusterError:
                continue

    async def _create_event(self, event: Object) -> None:
        """Create an Event on a best-effort basis, because the Incident's status has the same information."""
        with suppress(ClusterError):
            await self._context.cluster.create(
                kinds.EVENT, event["metadata"]["namespace"], event, field_manager=FIELD_MANAGER_COORDINATOR
            )
