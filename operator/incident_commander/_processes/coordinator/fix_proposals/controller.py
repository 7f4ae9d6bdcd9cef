"""The FixProposal controller. It keeps no state, so any reconcile can be repeated after a crash."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from datetime import datetime
from typing import Any
from weakref import WeakValueDictionary

from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._core.ports.status import write_status
from incident_commander._facts.kube import fields
from incident_commander._fixes.guards.proposal_incident import choose_incident, require_available
from incident_commander._fixes.planning.fix_proposals.withdrawal import is_applied_revert
from incident_commander._processes.coordinator.attention.decision import add_attention
from incident_commander._processes.coordinator.fix_proposals import limits
from incident_commander._processes.coordinator.fix_proposals.result import (
    find_written_attempt,
    finish_status,
    mirror_status,
)
from incident_commander._processes.coordinator.fix_proposals.transitions import cancel_fix, start_fix, withdraw_fix
from incident_commander._processes.coordinator.status_patch import status_patch
from incident_commander._processes.coordinator.transition import Transition
from incident_commander._processes.coordinator.view import CoordinatorSettings, View
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import (
    FIX_PROPOSAL,
    LABEL_FIX_PROPOSAL,
    UNDO_REFUSED,
    FixPhase,
    FixProposal,
    FixProposalStatus,
    FixVerdict,
)
from incident_commander.api.incident import FixRun, Incident
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR, LABEL_VELERO_RESTORE
from incident_commander.api.reasons import Reason
from incident_commander.errors import AlreadyExists, Conflict, Forbidden, Invalid, NotFound, Refusal

_RETRY_SECONDS, _QUEUE_POLL_SECONDS, _DELETION_POLL_SECONDS = 0.5, 5.0, 30.0
_APPLIED_VERDICTS = (FixVerdict.REMEDIATED, FixVerdict.NO_HARM, FixVerdict.UNVERIFIED)
_UNWRITTEN_PHASES = (FixPhase.VOTING, FixPhase.AWAITING_APPROVAL)


def fix_run_interest(body: Mapping[str, Any]) -> object:
    """Return the Incident fields that a FixProposal's status mirrors, or None if it has had no proposed fix."""
    status = fields.mapping(body, "status")
    outcomes = [attempt.get("outcome") for attempt in fields.items(status, "execution", "attempts")]
    return [status["fixRun"], status.get("phase"), status.get("message"), outcomes] if "fixRun" in status else None


async def admit_proposal(cluster: Cluster, proposal: FixProposal, now: datetime) -> tuple[Incident, list[FixProposal]]:
    """Return the FixProposal's Incident and that Incident's other FixProposals. Raises ``Refusal`` at a limit."""
    others = await _list_others(cluster, proposal)
    limits.require_within_rate(proposal, others, now)
    incident = await choose_incident(cluster, proposal, now)
    peers = [other for other in others if other.status.incident == incident.metadata.name]
    limits.require_capacity(proposal, peers)
    return incident, peers


async def _list_others(cluster: Cluster, proposal: FixProposal) -> list[FixProposal]:
    """List the namespace's other FixProposals that passed the rate limit."""
    return [
        FixProposal.model_validate(obj)
        async for page in iter_pages(cluster, FIX_PROPOSAL, None, proposal.metadata.namespace)
        for obj in page
        if fields.name(obj) != proposal.metadata.name
        and fields.text(obj, "status", "reason") not in ("", limits.RATE_LIMITED, Reason.RESTORED)
    ]


class FixProposalController:
    """Starts and withdraws proposed fixes, and reports their progress. ``store`` writes an Incident's transition."""

    def __init__(self, cluster: Cluster, clock: Clock, store: Callable[[View, Transition], Awaitable[object]]) -> None:
        self._cluster = cluster
        self._clock = clock
        self._store = store
        self._locks: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Advance a FixProposal, and return the requeue delay in seconds. Raises ``ClusterError``."""
        async with self._locks.setdefault(namespace, asyncio.Lock()):
            if (proposal := await self._read_proposal(namespace, name)) is None:
                return None
            try:
                return await self._advance(proposal)
            except Conflict:
                return _RETRY_SECONDS

    async def reconcile_incident(self, namespace: str, name: str) -> float | None:
        """Report an Incident's progress to its FixProposal, or cancel the fix if that was deleted."""
        incident = await self._read_incident(namespace, name)
        if incident is None or (run := incident.status.fix_run) is None:
            return None
        proposal = await self._read_proposal(namespace, run.name)
        if proposal is not None and proposal.metadata.uid == run.uid:
            delay = await self.reconcile(namespace, run.name)
            return delay if incident.status.fix_proposal or delay == _RETRY_SECONDS else None
        view = self._build_view(incident)
        if incident.status.fix_proposal and (ended := cancel_fix(view, Reason.FIX_WITHDRAWN, "it was deleted")):
            await self._store(view, add_attention(view, ended))
            return _RETRY_SECONDS
        return None

    async def _advance(self, proposal: FixProposal) -> float | None:
        meta, status = proposal.metadata, proposal.status
        if status.verdict and limits.get_retention_seconds(proposal, self._clock.now()) <= 0:
            with suppress(NotFound):
                await self._cluster.delete(FIX_PROPOSAL, meta.namespace, meta.name, uid=meta.uid)
            return None
        incident = await self._read_incident(meta.namespace, status.incident) if status.incident else None
        if incident is not None and (run := incident.status.fix_run) is not None and run.uid == meta.uid:
            return await self._follow(proposal, incident, run)
        if status.verdict:
            if proposal.spec.withdrawn:
                await self._refuse_undo(
                    proposal, "it is no longer its Incident's latest fix", "kubectl incident revert"
                )
            return limits.get_retention_seconds(proposal, self._clock.now())
        if status.phase is not FixPhase.PENDING:
            verdict = FixVerdict.REFUSED if status.phase in _UNWRITTEN_PHASES else FixVerdict.UNVERIFIED
            message = f"Incident {status.incident} was deleted before the verdict; check the target"
            return await self._finish(proposal, verdict, "IncidentDeleted", message)
        if LABEL_VELERO_RESTORE in meta.labels and not status.reason:
            message = "the FixProposal was restored from a backup without its status; propose it again if it is needed"
            return await self._finish(proposal, FixVerdict.REFUSED, Reason.RESTORED, message)
        if proposal.spec.withdrawn:
            message = f"{proposal.spec.author} withdrew the fix"
            return await self._finish(proposal, FixVerdict.WITHDRAWN, Reason.FIX_WITHDRAWN, message)
        try:
            if incident is not None and LABEL_FIX_PROPOSAL not in incident.metadata.labels:
                require_available(incident)  # A fix for an outage that ended meanwhile must not become a new change.
            return await self._start(proposal)
        except Refusal as refusal:
            return await self._finish(proposal, FixVerdict.REFUSED, refusal.reason, str(refusal))

    async def _start(self, proposal: FixProposal) -> float:
        """Start the fix if its Incident is free. Raises ``Refusal``."""
        now = self._clock.now()
        incident, peers = await admit_proposal(self._cluster, proposal, now)
        if not incident.metadata.uid:
            incident = await self._create_incident(incident)
        wait = limits.explain_wait(proposal, peers, incident, now)
        # Name the Incident first, so that a fix that has started is found again after a crash.
        update = {"incident": incident.metadata.name, "reason": Reason.QUEUED.value, "message": wait[:1024]}
        await self._write_status(proposal, proposal.status.model_copy(update=update))
        if wait:
            return _QUEUE_POLL_SECONDS
        for peer in peers:  # Starting replaces the Incident's record of the previous verdict.
            if (run := incident.status.fix_run) is not None and run.uid == peer.metadata.uid:
                await self._write_status(peer, mirror_status(peer, incident.status, run, now))
        view = self._build_view(incident)
        await self._store(view, add_attention(view, start_fix(view, proposal)))
        return _RETRY_SECONDS

    async def _follow(self, proposal: FixProposal, incident: Incident, run: FixRun) -> float:
        view = self._build_view(incident)
        proposal = await self._write_status(proposal, mirror_status(proposal, incident.status, run, view.now))
        if proposal.spec.withdrawn and proposal.status.reason != UNDO_REFUSED:
            attempt = find_written_attempt(incident.status, run)
            is_revert = await is_applied_revert(self._cluster, incident.status.plan, attempt)
            try:
                if (transition := withdraw_fix(view, proposal, run, is_revert=is_revert)) is not None:
                    await self._store(view, add_attention(view, transition))
                    return _RETRY_SECONDS
            except Refusal as refusal:
                command = "git revert" if attempt and attempt.is_in_git else incident.undo_command
                await self._refuse_undo(proposal, str(refusal), command)
        return limits.get_retention_seconds(proposal, view.now) if proposal.status.verdict else _DELETION_POLL_SECONDS

    async def _refuse_undo(self, proposal: FixProposal, obstacle: str, command: str) -> None:
        if (verdict := proposal.status.verdict) and verdict in _APPLIED_VERDICTS:
            message = f"the fix was not undone because {obstacle[:600]}; to revert it, run {command}"
            await self._finish(proposal, verdict, UNDO_REFUSED, message)

    async def _finish(self, proposal: FixProposal, verdict: FixVerdict, reason: str, message: str) -> float:
        now = self._clock.now()
        stored = await self._write_status(proposal, finish_status(proposal.status, verdict, reason, message, now))
        return limits.get_retention_seconds(stored, now)

    async def _write_status(self, proposal: FixProposal, status: FixProposalStatus) -> FixProposal:
        if (patch := status_patch(proposal.status, status)) is None:
            return proposal
        meta, patch = proposal.metadata, {"phase": status.phase.value, **patch}
        stored = await write_status(
            self._cluster, FIX_PROPOSAL, meta.namespace, meta.name, patch, resourceVersion=meta.resource_version
        )
        return FixProposal.model_validate(stored)

    async def _create_incident(self, incident: Incident) -> Incident:
        meta = incident.metadata
        body = kinds.INCIDENT.body(metadata={"name": meta.name, "labels": meta.labels}, spec=incident.spec.to_json())
        try:
            stored = await self._cluster.create(
                kinds.INCIDENT, meta.namespace, body, field_manager=FIELD_MANAGER_COORDINATOR
            )
        except (AlreadyExists, Forbidden, Invalid) as error:
            raise Refusal("IncidentNotOpened", f"cannot open an Incident for the change: {error}") from error
        return Incident.model_validate(stored)

    async def _read_proposal(self, namespace: str, name: str) -> FixProposal | None:
        try:
            proposal = FixProposal.model_validate(await self._cluster.get(FIX_PROPOSAL, namespace, name))
        except NotFound, ValidationError:
            return None
        return None if proposal.spec.preview_key or proposal.metadata.deletion_timestamp else proposal

    async def _read_incident(self, namespace: str | None, name: str) -> Incident | None:
        try:
            return Incident.model_validate(await self._cluster.get(kinds.INCIDENT, namespace, name))
        except NotFound, ValidationError:
            return None

    def _build_view(self, incident: Incident) -> View:
        return View(self._clock.now(), incident, CoordinatorSettings())
