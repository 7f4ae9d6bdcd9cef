"""Optional language model explanations of Incidents: possible causes and a summary.

They run on their own queue, and no decision reads them, so they never delay or trigger remediation.
"""

import asyncio
import contextlib
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Any

import structlog
from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster
from incident_commander._core.ports.status import write_incident_status
from incident_commander._facts.kube import fields
from incident_commander._processes.coordinator.candidates import list_candidates, list_comparable_patterns, read_health
from incident_commander._processes.coordinator.status_patch import status_patch
from incident_commander._reporting.llm.classification import CLASSIFICATION, confirm_choice
from incident_commander._reporting.llm.comparison import COMPARISON
from incident_commander._reporting.llm.inquiries import INQUIRIES
from incident_commander._reporting.llm.inquiry import Inquiry, InquiryContext
from incident_commander._reporting.llm.models import AllModelsFailed, Models
from incident_commander._reporting.llm.record import (
    Exchange,
    compute_digest,
    is_inquiry_pending,
    record_exchange,
    record_failures,
)
from incident_commander.api import kinds
from incident_commander.api.explanation import Explanation
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.statement import Severity
from incident_commander.errors import ClusterError, NotAnswered, NotFound

MAX_INCIDENT_AGE = timedelta(minutes=30)
"""Maximum time after an Incident starts or finishes in which it is still explained."""
RETRY_INTERVAL = timedelta(minutes=5)
BUSY_SECONDS = 10.0
"""Requeue delay while a model is busy with another Incident. Blocking instead would look like a stalled worker."""

_log = structlog.get_logger(__name__)


def get_insight_window(body: Mapping[str, Any], now: datetime) -> str | None:
    """Return a token for the period in which insights may be added to an Incident, or None outside one.

    Voting and execution are excluded, so that their status writes do not conflict with optional ones.
    """
    phase = fields.text(body, "status", "phase")
    is_waiting = phase in (Phase.PLANNING, Phase.AWAITING_APPROVAL, Phase.AWAITING_MERGE, Phase.VERIFYING)
    if not is_waiting and phase not in [candidate for candidate in Phase if candidate.terminal]:
        return None
    since = fields.moment(body, "status", "startedAt" if is_waiting else "finishedAt")
    return f"{phase}/{since}" if since is not None and now - since <= MAX_INCIDENT_AGE else None


class Explanations:
    """Explains Incidents, with one model request at a time.

    ``language`` is the team's language tag. ``operator_namespace`` holds the Incidents whose alerts have no namespace.
    """

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        models: Models,
        inquiries: Sequence[Inquiry[Any]] = INQUIRIES,
        *,
        language: str = "",
        operator_namespace: str = OPERATOR_NAMESPACE,
    ) -> None:
        self._cluster = cluster
        self._clock = clock
        self._models = models
        self._inquiries = [inquiry for inquiry in inquiries if models.has_model_for(inquiry.task)]
        self._context = InquiryContext(language)
        self._operator_namespace = operator_namespace
        self._lock = asyncio.Lock()
        self._retry_at: dict[tuple[str, str], datetime] = {}
        """The earliest retry time by Incident UID and task."""
        self._can_store = True

    def interest(self, body: Mapping[str, Any]) -> object:
        """Return the fields whose change triggers a reconcile, or None if no model should be called."""
        window = get_insight_window(body, self._clock.now())
        return window and [window, len(fields.items(body, "status", "explanation", "answers"))]

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Run the Incident's next model task and return the requeue delay in seconds. Raises ``ClusterError``."""
        if self._lock.locked():
            return BUSY_SECONDS
        async with self._lock:
            try:
                body = await self._cluster.get(kinds.INCIDENT, namespace, name)
                incident = Incident.model_validate(body)
            except NotFound, ValidationError:
                return None
            if self.interest(body) is None or not self._can_store:
                return None
            now = self._clock.now()
            due = [
                (self._retry_at.get((incident.metadata.uid, pending.task.name), now), pending)
                for pending in self._list_pending(incident)
            ]
            if not due:
                return None
            at, inquiry = min(due, key=lambda pair: pair[0])
            if at <= now:
                await self._run_inquiry(incident, inquiry)
            return max(0.0, (at - now).total_seconds())

    def _list_pending(self, incident: Incident) -> list[Inquiry[Any]]:
        """Return the language model tasks that apply to the Incident and have yet to run."""
        return [
            inquiry
            for inquiry in self._inquiries
            if is_inquiry_pending(incident, inquiry) and inquiry.applies(incident, self._context)
        ]

    async def _run_inquiry(self, incident: Incident, inquiry: Inquiry[Any]) -> None:
        """Run one model task and store the result, or schedule a retry if it fails."""
        now, name = self._clock.now(), inquiry.task.name
        self._retry_at = {key: at for key, at in self._retry_at.items() if at > now}
        try:
            explanation = await self._query_model(incident, inquiry)
            if explanation is not None:
                await self._store_explanation(incident, explanation)
        except (NotAnswered, ClusterError) as error:
            _log.warning("Language model request failed", incident=incident.key, task=name, error=str(error))
            final = isinstance(error, AllModelsFailed) and error.final
            self._retry_at[incident.metadata.uid, name] = now + (MAX_INCIDENT_AGE if final else RETRY_INTERVAL)
            if isinstance(error, AllModelsFailed) and error.calls:
                with contextlib.suppress(ClusterError):  # The failure is already logged.
                    await self._store_explanation(incident, record_failures(incident, error.calls))
        else:
            # Do not retry a task that had no evidence.
            self._retry_at[incident.metadata.uid, name] = now + MAX_INCIDENT_AGE

    async def _query_model(self, incident: Incident, inquiry: Inquiry[Any]) -> Explanation | None:
        """Send one task's evidence to a language model and return the updated explanation; None without evidence.

        If the model suggests a target workload, the suggestion is checked against that workload's live health.
        """
        context = self._context
        if inquiry is CLASSIFICATION:
            context = replace(
                context, workloads=await list_candidates(self._cluster, incident, self._operator_namespace)
            )
        if inquiry is COMPARISON:
            context = replace(
                context, patterns=await list_comparable_patterns(self._cluster, incident, self._operator_namespace)
            )
        evidence = inquiry.evidence(incident, context)
        if not evidence:
            return None
        critical = incident.spec.severity is Severity.CRITICAL
        response = await self._models.query(
            inquiry.task, evidence, critical=critical, namespace=incident.metadata.namespace
        )
        context = replace(context, sources=response.reply.sources)
        accepted = inquiry.take(response.response, response.reply.model, incident, context)
        if (guess := accepted.fields.get("guess")) is not None:
            accepted = confirm_choice(guess, await read_health(self._cluster, self._clock, guess.target))
        self._models.dropped(inquiry.task.name, response.reply.model, len(accepted.dropped))
        reply = response.reply
        exchange = Exchange(
            inquiry,
            compute_digest(evidence),
            reply,
            reply.cost,
            self._clock.now(),
            response.failed_attempts,
            response.name,
        )
        return record_exchange(incident, exchange, accepted, context)

    async def _store_explanation(self, incident: Incident, explanation: Explanation) -> None:
        """Patch ``status.explanation``, and disable explanations if an outdated CRD drops the field."""
        status = incident.status.model_copy(update={"explanation": explanation})
        stored = await write_incident_status(self._cluster, incident, status_patch(incident.status, status))
        if len(fields.items(stored, "status", "explanation", "answers")) < len(explanation.answers):
            # Otherwise every reconcile would repeat the paid request.
            self._can_store = False
            _log.error("Disabling explanations because the API server does not store them; upgrade the CRDs")
