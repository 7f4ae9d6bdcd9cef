"""The coordinator: gather → decide → record. It owns status (but for execution) and touches no workload."""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

import structlog
from pydantic import ValidationError

from incident_commander.api import kinds
from incident_commander.api.incident import Incident, IncidentStatus, Phase
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR, LABEL_ARCHIVED
from incident_commander.api.role import Role
from incident_commander.api.statement import Diagnosis
from incident_commander.coordinator.archiving import Change, change
from incident_commander.coordinator.cascades import Topologies, may_have_late_root, read_effect, wait_for_root
from incident_commander.coordinator.decide import calls_people, decide
from incident_commander.coordinator.diagnosis_queue import Turns
from incident_commander.coordinator.failures import Audience, FailureIndex, is_waiting
from incident_commander.coordinator.gather import Outside, gather_view, look_again
from incident_commander.coordinator.phases.vote import votes_of
from incident_commander.coordinator.shared_fixes import apply_shared_fix
from incident_commander.coordinator.status_patch import status_patch
from incident_commander.coordinator.transition import Announcement, Transition
from incident_commander.coordinator.transition_metrics import count
from incident_commander.coordinator.view import CoordinatorSettings, View
from incident_commander.errors import AlreadyExists, ClusterError, Conflict, Forbidden, NotFound
from incident_commander.history import feed
from incident_commander.history.events import event
from incident_commander.history.timeline import last_serial
from incident_commander.ports import Clock, Cluster, Metrics, PatchType, Telemetry, Uncounted

_log = structlog.get_logger(__name__)

REMEMBERED_VOTES = 4096
"""Votes kept in memory to notice a second, different one; the recorded ones are in status for good."""


@dataclass(frozen=True, slots=True)
class _Written:
    """A transition that was sent to the API server."""

    incident: Incident
    transition: Transition
    view: View

    def stored_in(self, incident: Incident) -> bool:
        """Whether it arrived, though nobody said so: its last entry of the timeline is there."""
        entries = feed.recorded(self.incident.status, self.transition.status)
        return entries[-1:] == incident.status.timeline[-1:] != []


class Coordinator:
    """Reconciles one Incident at a time. Stateless but for votes seen, which only help to catch a liar, and turns."""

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
        doubts: Callable[[], Sequence[str]] = list,
        audience: Audience = lambda incident: frozenset(),
    ) -> None:
        self._failures = FailureIndex(cluster, clock, audience)
        self._doubts = doubts
        """Which Runbooks failed before, against which causes."""
        self._destinations = destinations
        self._settled = settled
        """By destination that is to be told nothing more of an Incident as it stands now: its last entry."""
        self._outside = Outside(cluster, metrics, clock, Topologies(cluster, clock), settings or CoordinatorSettings())
        self._telemetry: Telemetry = telemetry or Uncounted()
        self._turns = Turns(self._outside.settings.diagnosed_at_once)
        self._seen: OrderedDict[tuple[str, int, str], str] = OrderedDict()
        self._unreported: dict[str, _Written] = {}
        """By the Incident's UID: writes whose answer was lost."""
        self.wake: Callable[[str, str], None] | None = None
        """Called for an Incident whose turn has come, before the time that ``reconcile`` answered."""

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """One step of one Incident; answers in how many seconds to look again, None for "when it changes".

        Raises ``ClusterError`` when the API server does not answer usefully; the caller retries.
        """
        cluster = self._outside.cluster
        try:
            incident = Incident.model_validate(await cluster.get(kinds.INCIDENT, namespace, name))
        except NotFound:
            return None
        except ValidationError as error:
            # A newer version wrote it, and knows more. Nothing that we make of it would be right.
            _log.error("Incident is not readable", incident=f"{namespace}/{name}", error=str(error))
            return None
        if incident.metadata.deletion_timestamp is not None:
            return None
        unreported = self._unreported.pop(incident.metadata.uid, None)
        if unreported is not None and unreported.stored_in(incident):
            await self._report(unreported)
        view, transition = await self._decide(await self._view(incident))
        archived = LABEL_ARCHIVED in incident.metadata.labels
        if archived and not transition.status.phase.terminal and await self._brought_back(incident):
            return 0.0
        if transition.status.phase is Phase.PENDING:
            self._turns.give_back(incident)
        self._remember(incident)
        await self._quarantine(view, transition)
        patch = status_patch(incident.status, transition.status)
        if patch is None:
            return transition.requeue_seconds
        patch |= self._beside(incident, transition.status)
        body = {"metadata": {"resourceVersion": incident.metadata.resource_version}, "status": patch}
        self._unreported[incident.metadata.uid] = written = _Written(incident, transition, view)
        try:
            await cluster.patch(
                kinds.INCIDENT,
                namespace,
                name,
                body,
                patch_type=PatchType.MERGE,
                subresource="status",
                field_manager=FIELD_MANAGER_COORDINATOR,
            )
        except Conflict:
            return 0.0
        except NotFound:
            del self._unreported[incident.metadata.uid]
            return None
        await self._report(written)
        return transition.requeue_seconds

    async def _decide(self, view: View) -> tuple[View, Transition]:
        """Decide the next transition, after the extra reads that may make an escalation unnecessary."""
        outside, incident = self._outside, view.incident
        transition = decide(view)
        if calls_people(incident, transition):
            view = await look_again(outside, view)
            transition = decide(view)
        if may_have_late_root(incident, transition):
            namespace = outside.settings.operator_namespace
            effect = await read_effect(outside.cluster, outside.topologies, incident, namespace)
            if (waiting := wait_for_root(replace(view, effect=effect))) is not None:
                return view, waiting
        return view, await apply_shared_fix(outside, view, transition)

    def _beside(self, incident: Incident, after: IncidentStatus) -> dict[str, Any]:
        """What is written with a decision, and is no part of it."""
        delivered = self._delivered(incident, after)
        found: dict[str, Any] = {"delivered": delivered} if delivered else {}
        routed = after.problem is not None and after.problem.initial_severity is not None
        if self._destinations and not routed and not incident.status.phase.terminal:
            found["problem"] = {"initialSeverity": incident.spec.severity.value}
        # Renewed only in the write that asks for plans: who proposes and who votes must see one order.
        doubts = [*self._doubts()] if after.planning_serial > incident.status.planning_serial else after.doubts
        causes = {str(one.cause) for one in after.hypotheses}
        doubted = sorted({name for cause, _, name in (doubt.partition("/") for doubt in doubts) if cause in causes})
        found |= {"doubts": doubts} if doubts != after.doubts else {}
        return found | ({"doubted": doubted} if doubted != after.doubted else {})

    def _delivered(self, incident: Incident, after: IncidentStatus) -> dict[str, int]:
        """What is new in ``status.delivered``. A destination that is new gets what is written from now on."""
        begin = dict.fromkeys(self._destinations, last_serial(incident.status.timeline))
        known = begin | incident.status.delivered
        written = incident.model_copy(update={"status": after.model_copy(update={"delivered": known})})
        marks = begin | incident.status.delivered | dict(self._settled(written))
        return {name: serial for name, serial in marks.items() if incident.status.delivered.get(name) != serial}

    async def _report(self, written: _Written) -> None:
        """Log, count and post what a write recorded."""
        incident, transition, view = written.incident, written.transition, written.view
        self._unreported.pop(incident.metadata.uid, None)
        after = transition.status
        for entry in feed.recorded(incident.status, after):
            _log.info(entry.message, incident=incident.key, step=after.phase.value, reason=entry.reason)
        count(self._telemetry, incident, transition, view)
        await self._suspect(view, transition)
        for announcement in transition.announcements:
            await self._announce(incident, announcement, last_serial(after.timeline))

    async def _brought_back(self, incident: Incident) -> bool:
        """An archived Incident goes on: whoever starts meanwhile must see it. False where that cannot be said of it."""
        meta = incident.metadata
        try:
            await change(
                self._outside.cluster, Change(meta.namespace or "", meta.name, meta.resource_version, archived=False)
            )
        except Forbidden:
            return False
        except (Conflict, NotFound):
            pass
        return True

    async def _view(self, incident: Incident) -> View:
        now = self._outside.clock.now()
        if (following := self._turns.saw(incident, now)) is not None and self.wake is not None:
            self.wake(*following)
        if incident.status.phase is Phase.PENDING and (waits := self._turns.take(incident, now)):
            return View(now=now, incident=incident, settings=self._outside.settings, waits_seconds=waits)
        view = await gather_view(self._outside, incident, self._earlier_votes(incident))
        hypotheses = incident.status.hypotheses if is_waiting(incident) else []
        if incident.status.phase is Phase.DIAGNOSING and (diagnosis := view.said(Role.DIAGNOSIS, Diagnosis)):
            hypotheses = diagnosis.hypotheses
        return replace(view, correlation=await self._failures.correlate(incident, hypotheses))

    def _earlier_votes(self, incident: Incident) -> dict[str, tuple[str, ...]]:
        """Votes of the present round: recorded in status, and seen by this process before."""
        uid, round_ = incident.metadata.uid, incident.status.consensus.round
        found: dict[str, list[str]] = {}
        for vote in incident.status.consensus.votes:
            found.setdefault(vote.agent, []).append(vote.envelope)
        for (seen_uid, seen_round, agent), envelope in self._seen.items():
            if (seen_uid, seen_round) == (uid, round_):
                found.setdefault(agent, []).append(envelope)
        return {agent: tuple(envelopes) for agent, envelopes in found.items()}

    def _remember(self, incident: Incident) -> None:
        if incident.status.phase is not Phase.VOTING:
            return
        uid, consensus = incident.metadata.uid, incident.status.consensus
        for agent, envelope in votes_of(incident, (member.agent for member in consensus.members)).items():
            self._seen.setdefault((uid, consensus.round, agent), envelope)
        while len(self._seen) > REMEMBERED_VOTES:
            self._seen.popitem(last=False)

    async def _quarantine(self, view: View, transition: Transition) -> None:
        """Recorded on the Agents before the round is decided; the first proof stays."""
        for agent, quarantine in transition.quarantines:
            known = next((a for a in view.agents if a.metadata.name == agent), None)
            if known is None or known.status.quarantine is not None:
                continue
            await self._outside.cluster.patch(
                kinds.AGENT,
                None,
                agent,
                {"status": {"quarantine": quarantine.to_json()}},
                patch_type=PatchType.MERGE,
                subresource="status",
                field_manager=FIELD_MANAGER_COORDINATOR,
            )
            self._telemetry.agent_quarantined(known.spec.role.value, quarantine.offence.value)

    async def _suspect(self, view: View, transition: Transition) -> None:
        """Raise ``Agent.status.suspicion``, once a round. It takes no vote away, so losing a count harms nobody."""
        for agent in sorted({s.agent for s in transition.suspicions} | set(transition.silent)):
            known = next((a for a in view.agents if a.metadata.name == agent), None)
            if known is None:
                continue
            try:
                await self._outside.cluster.patch(
                    kinds.AGENT,
                    None,
                    agent,
                    {"status": {"suspicion": known.status.suspicion + 1}},
                    patch_type=PatchType.MERGE,
                    subresource="status",
                    field_manager=FIELD_MANAGER_COORDINATOR,
                )
            except ClusterError:
                continue

    async def _announce(self, incident: Incident, announcement: Announcement, serial: int) -> None:
        """Post an Event. The name is derived, so that a repeated try posts no second one."""
        body = event(
            incident,
            announcement.reason,
            announcement.message,
            key=str(serial),
            now=self._outside.clock.now(),
            warning=announcement.warning,
        )
        try:
            await self._outside.cluster.create(
                kinds.EVENT, incident.metadata.namespace, body, field_manager=FIELD_MANAGER_COORDINATOR
            )
        except AlreadyExists:
            return
        except ClusterError:
            # An Event is a courtesy: the same story is in status.timeline, which is stored already.
            return
