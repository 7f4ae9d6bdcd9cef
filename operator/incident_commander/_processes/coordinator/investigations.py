"""Automatic investigation of Incidents whose cause is uncertain, or for which the investigator may propose a fix.

It starts once on-call has the Incident or is asked to approve a plan, or the rules find no failure in a triggered one.
It has its own queue, and writes only its own status fields, so it cannot delay a fix, a page or an approval.
"""

import asyncio
from collections.abc import Mapping
from typing import Any

import structlog
from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster
from incident_commander._core.ports.investigator import Investigator
from incident_commander._core.ports.status import write_incident_status
from incident_commander._facts.kube import fields
from incident_commander._processes.coordinator.explanations import BUSY_SECONDS, RETRY_INTERVAL, get_insight_window
from incident_commander._processes.coordinator.failure.investigated import (
    compute_failure_digest,
    is_investigated,
    shows_no_failure,
)
from incident_commander._processes.coordinator.fix_proposals.investigator import (
    explain_no_proposal,
    is_attempt_due,
    list_incident_fixes,
    name_investigator,
    read_max_attempts,
)
from incident_commander._processes.coordinator.fix_proposals.second_opinion import needs_second_opinion
from incident_commander._processes.coordinator.investigation_due import needs_investigation
from incident_commander._processes.coordinator.status_patch import status_patch
from incident_commander._processes.coordinator.triggered import is_awaiting_investigation
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.investigation import DEFAULT_QUESTION, MAX_TRANSCRIPT_LENGTH
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.reasons import Reason
from incident_commander.errors import ClusterError, NotAnswered, NotFound

_RECURRENCE_POLL_SECONDS = 60.0
_NO_ATTEMPT_LEFT = "the policy's limits.maxAttempts is reached, or an earlier proposed fix was applied or rejected"
_NO_ACTING_POLICY = "no policy in mode Approve or Auto allows a proposed fix for the target"
_log = structlog.get_logger(__name__)


class Investigations:
    """Stores the investigator's answer in ``status.investigation``, for one Incident at a time.

    ``proposer`` is a client whose investigations may propose a fix, and ``reviewer`` one for second opinions.
    """

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        investigator: Investigator,
        proposer: Investigator | None = None,
        operator_namespace: str = OPERATOR_NAMESPACE,
        reviewer: Investigator | None = None,
    ) -> None:
        self._reviewer = reviewer
        self._proposer, self._author = proposer, name_investigator(operator_namespace)
        self._cluster, self._clock, self._investigator = cluster, clock, investigator
        self._lock = asyncio.Lock()
        self._can_store = True

    def interest(self, body: Mapping[str, Any]) -> object:
        """Return a token that changes when the Incident should be reconciled, or None."""
        if self._reviewer and fields.text(body, "status", "phase") == Phase.AWAITING_APPROVAL:
            return fields.text(body, "status", "plan", "digest")
        if fields.text(body, "status", "phase") == Phase.DIAGNOSING and not fields.items(body, "spec", "alerts"):
            is_handed_over = any(
                e.get("reason") == Reason.INVESTIGATING for e in fields.items(body, "status", "timeline")
            )
            return Reason.INVESTIGATING.value if is_handed_over else None
        return get_insight_window(body, self._clock.now()) if fields.text(body, "status", "finishedAt") else None

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Investigate if needed, and return the requeue delay in seconds."""
        if self._lock.locked():
            return BUSY_SECONDS
        async with self._lock:
            try:
                body = await self._cluster.get(kinds.INCIDENT, namespace, name)
                incident = Incident.model_validate(body)
                if self._can_store and self.interest(body):
                    return await self._advance(incident)
            except NotFound, ValidationError:
                pass
            except (NotAnswered, ClusterError) as error:
                _log.warning("Investigation failed", incident=f"{namespace}/{name}", error=str(error))
                return RETRY_INTERVAL.total_seconds()
        return None

    async def _advance(self, incident: Incident) -> float | None:
        if shows_no_failure(incident):
            status = incident.status
            is_final = status.phase in (Phase.RESOLVED, Phase.CLOSED) and status.outcome is not Outcome.RECOMMENDED
            return None if is_final else _RECURRENCE_POLL_SECONDS
        if self._reviewer and (plan := incident.status.plan) and needs_second_opinion(incident):
            return await self._investigate(incident, self._reviewer, plan_digest=plan.digest)
        obstacle = explain_no_proposal(incident) if self._proposer else ""
        if self._proposer and not obstacle:
            fixes = await list_incident_fixes(self._cluster, incident)
            # A user's fix is queued behind the first investigation of a triggered Incident.
            is_first = is_awaiting_investigation(incident) and not is_investigated(incident)
            if not is_first and any(fix.status.verdict is None for fix in fixes):
                return BUSY_SECONDS
            max_attempts = await read_max_attempts(self._cluster, incident, self._author)
            if is_attempt_due(incident, fixes, self._author, max_attempts):
                # A fix can be refused without any change to the Incident.
                return await self._investigate(incident, self._proposer) or BUSY_SECONDS
            obstacle = _NO_ATTEMPT_LEFT if max_attempts else _NO_ACTING_POLICY
        if not needs_investigation(incident):
            return None
        return await self._investigate(incident, self._investigator, no_fix_reason=obstacle[:256] or None)

    async def _investigate(self, incident: Incident, investigator: Investigator, **details: str | None) -> float | None:
        """Store an investigation with ``details``. Return a requeue delay if the failure has ended for now."""
        transcript = await investigator.ask(incident, DEFAULT_QUESTION, None, lambda _: None)
        if transcript.has_recovered:
            return _RECURRENCE_POLL_SECONDS
        transcript = redact_for_audience(transcript, incident)
        text = transcript.model_dump_json(by_alias=True)
        attached = {"transcript": text} if len(text) <= MAX_TRANSCRIPT_LENGTH else {}
        details |= {**attached, "failure_digest": compute_failure_digest(incident)}
        update = {"investigation": transcript.investigation.model_copy(update=details), "investigation_due_at": None}
        patch = status_patch(incident.status, incident.status.model_copy(update=update))
        stored = await write_incident_status(self._cluster, incident, patch or {})
        if not fields.mapping(stored, "status", "investigation"):
            self._can_store = False
            _log.error("Disabling investigations because the API server does not store them; upgrade the CRDs")
        return None
