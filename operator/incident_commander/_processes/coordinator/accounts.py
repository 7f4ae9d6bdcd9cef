"""Impact calculation and history records for finished Incidents.

The impact is recalculated after a recurrence. A later undo, rating or closure updates only the record. This work
has its own queue, so it never delays remediation, and it queries Prometheus for one Incident at a time.
"""

import asyncio
from collections import deque
from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta
from typing import Any

import structlog
from pydantic import ValidationError

from incident_commander._core.ports import ChangeHistory, Clock, Cluster, Metrics, NullTelemetry, Telemetry
from incident_commander._core.ports.status import write_incident_status
from incident_commander._facts.intake.predictions import classify_prediction
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.send import fetch_object
from incident_commander._fixes.actions.write import is_done, written_address
from incident_commander._fixes.journal.memory import Memory
from incident_commander._processes.coordinator.follow_up import JOURNAL_DELAY, read_follow_up
from incident_commander._processes.coordinator.outage_end import find_failed_check, find_scrape_gap
from incident_commander._reporting.formatting.story import began_at
from incident_commander._reporting.history.impact import Signals, estimate_impact
from incident_commander._reporting.history.impact_reader import read_service_profile, read_serving_workload
from incident_commander._reporting.history.outages import list_members, merge_outages
from incident_commander._reporting.history.record import Record, record_of
from incident_commander._reporting.history.records import Records
from incident_commander._reporting.history.service_signals import service_signals
from incident_commander._reporting.reports.verdicts import get_alerts_end, get_verified_end
from incident_commander._reporting.scorecard.follow_up import get_recommendation
from incident_commander.api import kinds
from incident_commander.api.feedback import FollowUpResult
from incident_commander.api.impact import Estimate, Impact
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.names import LABEL_RESTORED
from incident_commander.api.plan import Verb
from incident_commander.api.service_profile import ServiceProfile
from incident_commander.errors import ClusterError, Forbidden, MetricsUnavailable, NotFound, Refusal

MAX_RECOVERY_WAIT = timedelta(hours=1)
"""How long to wait for an escalated Incident's alerts to resolve before recording the impact so far."""
_MAX_AGE = timedelta(days=1)
"""Older Incidents are skipped: they predate this feature, and their time series may have expired."""
_RECHECK_SECONDS = 60.0
"""Polling interval while the alerts are resolved but recovery is not confirmed."""
_MAX_RECENT_RECORDS = 200
_UNEXECUTED_OUTCOMES = frozenset({Outcome.RECOMMENDED, Outcome.EXPIRED, Outcome.REJECTED})

_log = structlog.get_logger(__name__)


def accounts_interest(body: Mapping[str, Any]) -> object:
    """Return the fields whose change requires a new impact or record, or None if there is nothing to do."""
    status, spec = body.get("status") or {}, body.get("spec") or {}
    if status.get("phase") not in [phase for phase in Phase if phase.terminal]:
        return None
    if status.get("impact") and not _is_impact_outdated(body):
        if spec.get("prediction"):
            return [status.get("finishedAt"), classify_prediction(dict(body))]
        return status.get("finishedAt") if spec.get("undo") or status.get("fixRun") else None
    return [fields.text(status, "problem", "recoveredAt"), *(alert.get("status") for alert in spec.get("alerts") or [])]


def _is_impact_outdated(body: Mapping[str, Any]) -> bool:
    """Return True if an alert started or resolved after the stored impact's period, unless a fix ended the outage."""
    until = fields.moment(body, "status", "impact", "until")
    if until is None or fields.mapping(body, "spec", "undo") or fields.text(body, "status", "phase") == Phase.RESOLVED:
        return False
    times = (fields.moment(a, key) for a in fields.items(body, "spec", "alerts") for key in ("startsAt", "endsAt"))
    return any(time is not None and time > until for time in times)


def _get_increase(before: Estimate | None, after: Estimate | None, linked: Iterable[str]) -> float:
    """Return the part of an estimate that the counters do not include from this Incident or from ``linked`` ones."""
    counted = max(float(value or 0) for value in (before.value if before else "", *linked))
    return max(0.0, float(after.value if after else 0) - counted)


class ImpactRecorder:
    """Records the impact of one finished Incident at a time."""

    def __init__(
        self,
        cluster: Cluster,
        metrics: Metrics | None,
        clock: Clock,
        operator_namespace: str,
        telemetry: Telemetry | None = None,
        history: ChangeHistory | None = None,
    ) -> None:
        self._telemetry: Telemetry = telemetry or NullTelemetry()
        self._cluster = cluster
        self._metrics = metrics
        self._clock = clock
        self._records = Records(cluster, operator_namespace)
        self._history = history or Memory(cluster, clock.now, operator_namespace)
        self._recent: deque[Record] = deque(maxlen=_MAX_RECENT_RECORDS)
        self._lock = asyncio.Lock()

    def interest(self, body: Mapping[str, Any]) -> object:
        """Return ``accounts_interest``, the rating and the closure. Only the last two requeue an old Incident."""
        finished = fields.moment(body, "status", "finishedAt")
        work = accounts_interest(body) if finished is not None and self._clock.now() - finished <= _MAX_AGE else None
        edits = [edit for key in ("feedback", "closure") if (edit := fields.mapping(body, "spec", key))]
        return [work, *edits] if edits and finished is not None else work

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Calculate the Incident's impact or update its record, and return the requeue delay in seconds.

        Raises ``ClusterError``.
        """
        async with self._lock:
            try:
                incident = Incident.model_validate(await self._cluster.get(kinds.INCIDENT, namespace, name))
            except NotFound, ValidationError:
                return None
            status, now = incident.status, self._clock.now()
            began, finished = began_at(incident), status.finished_at
            if not status.phase.terminal or began is None or finished is None:
                return None
            is_edited = incident.spec.feedback or incident.spec.closure
            if is_edited and status.impact is not None and LABEL_RESTORED not in incident.metadata.labels:
                await self._store_record(incident, status.impact, await read_service_profile(self._cluster, incident))
            if now - finished > _MAX_AGE:
                return None
            if status.impact is not None and not _is_impact_outdated(incident.to_json()):
                may_change = incident.spec.undo or incident.spec.prediction or status.fix_run
                if may_change and LABEL_RESTORED not in incident.metadata.labels:
                    await self._store_record(
                        incident, status.impact, await read_service_profile(self._cluster, incident)
                    )
                return None
            return await self._finalize_impact(incident, began, (finished + MAX_RECOVERY_WAIT - now).total_seconds())

    async def _finalize_impact(self, incident: Incident, started_at: datetime, seconds_left: float) -> float | None:
        """Write the impact once recovery is confirmed or the wait has run out; else return the requeue delay."""
        resolved, verified = get_alerts_end(incident), get_verified_end(incident)
        if resolved is None and verified is None and seconds_left > 0:
            return seconds_left  # The watch requeues earlier if the alerts resolve.
        if (end := resolved or verified) is not None and get_recommendation(incident) is not None:
            delay = end + JOURNAL_DELAY - self._clock.now()
            if timedelta() < delay <= 2 * JOURNAL_DELAY:  # A skewed clock must not postpone the record for long.
                return delay.total_seconds()
        unconfirmed_reason = ""
        if resolved is not None:
            if verified is None:
                unconfirmed_reason = await find_failed_check(self._cluster, self._metrics, self._clock, incident)
            if unconfirmed_reason and seconds_left > 0 and incident.status.outcome is not Outcome.INCONCLUSIVE:
                return min(seconds_left, _RECHECK_SECONDS)
            unconfirmed_reason = unconfirmed_reason or await find_scrape_gap(self._metrics, incident)
        until = (None if unconfirmed_reason else resolved) or verified or self._clock.now()
        await self._write_impact(
            incident, started_at, max(until, resolved or started_at, started_at), unconfirmed_reason
        )
        return None

    async def _write_impact(
        self, incident: Incident, started_at: datetime, until: datetime, unconfirmed_reason: str
    ) -> None:
        """Estimate the outage's impact between ``started_at`` and ``until``, and store it in ``status.impact``."""
        profile = await read_service_profile(self._cluster, incident)
        gap: list[str] = []
        try:
            signals = await service_signals(
                self._metrics, await read_serving_workload(self._cluster, incident), started_at, until, profile
            )
        except MetricsUnavailable as error:
            _log.warning(
                "Prometheus is unavailable; estimating impact from alerts only", incident=incident.key, error=str(error)
            )
            signals, gap = Signals(1), [f"Prometheus: {error}"[:1024]]
        if unconfirmed_reason:
            gap.append(f"The end of the outage was not measured: {unconfirmed_reason}"[:1024])
        cost = estimate_impact(started_at, until, signals, profile, alerted=bool(incident.spec.alerts))
        cost = cost.model_copy(
            update={"unknown": [*cost.unknown, *gap], "end_unconfirmed": bool(unconfirmed_reason) or None}
        )
        status = incident.status.model_copy(update={"impact": cost})
        follow_up = await read_follow_up(self._cluster, self._history, incident.model_copy(update={"status": status}))
        status = status.model_copy(update={"follow_up": follow_up})
        await self._store_record(incident.model_copy(update={"status": status}), cost, profile)
        previous = incident.status.impact or Impact(since=started_at, until=started_at)
        removed = dict.fromkeys(previous.to_json())
        patch = {
            "impact": removed | cost.to_json(),
            "followUp": follow_up and {"changedAt": None} | follow_up.to_json(),
        }
        await write_incident_status(self._cluster, incident, patch)
        minutes, money = cost.minutes, cost.money
        linked = self._list_linked(incident)
        same_service = (r for r in linked if (r.namespace, r.profile) == (incident.metadata.namespace, cost.profile))
        self._telemetry.felt(
            incident.severity,
            _get_increase(previous.minutes, minutes, (record.minutes for record in linked)),
            _get_increase(previous.money, money, (record.money for record in same_service)),
            money.unit if money is not None else "",
        )

    def _list_linked(self, incident: Incident) -> list[Record]:
        """Return the recently stored records of the other Incidents of the same outage."""
        uid, latest = incident.metadata.uid, {record.uid: record for record in self._recent}
        groups = map(list_members, merge_outages(list(latest.values())))
        return [record for group in groups if latest.get(uid) in group for record in group if record.uid != uid]

    async def _store_record(self, incident: Incident, cost: Impact, profile: ServiceProfile | None) -> None:
        """Store the history record, replacing any earlier one with the same UID."""
        record = record_of(incident, cost, profile, followed=await self._was_recommendation_applied(incident))
        if record is not None:
            self._recent.append(record)
            try:
                await self._records.add(record)
            except Forbidden as error:
                _log.warning("No permission to store the Incident's history record", error=str(error))

    async def _was_recommendation_applied(self, incident: Incident) -> bool | None:
        """Return whether the recommended fix was applied manually, or None if unknown or not applicable."""
        plan = incident.status.plan
        if incident.status.outcome not in _UNEXECUTED_OUTCOMES or plan is None:
            return None
        if (follow_up := incident.status.follow_up) is not None and follow_up.result is not FollowUpResult.UNKNOWN:
            return follow_up.result is FollowUpResult.SAME_CHANGE
        steps = [step for step in plan.steps if step.verb is not Verb.NONE]
        try:
            return (
                all([is_done(step, await fetch_object(self._cluster, written_address(step))) for step in steps])
                if steps
                else None
            )
        except ClusterError, Refusal:
            return None
