"""Poll Alertmanager and store its alerts like a webhook's. Storing is idempotent, so every gateway replica polls."""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Sequence
from contextlib import suppress
from datetime import datetime, timedelta
from typing import NamedTuple

import structlog
from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.intake.correlate import Fate
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._facts.intake.foreign import is_signal
from incident_commander._facts.intake.known import summarise_incident
from incident_commander._facts.intake.payload import POLLED_FROM, Notification
from incident_commander._facts.intake.polling import MAX_TRACKED_ALERTS, AlertTracker, Poll, TrackedAlert
from incident_commander._facts.intake.severity import get_severity
from incident_commander._facts.intake.skew import sent_start
from incident_commander._facts.intake.storm import TokenBucket
from incident_commander._processes.gateway.alerts.receiver import Receiver
from incident_commander._processes.gateway.metrics import GatewayMetrics
from incident_commander.api import kinds
from incident_commander.api.detection import is_detected
from incident_commander.api.forwarding import list_own_alerts
from incident_commander.api.incident import Alert, AlertStatus, IncidentSpec
from incident_commander.api.names import LABEL_RESTORED, NOT_ARCHIVED
from incident_commander.api.statement import Severity
from incident_commander.errors import ClusterError

POLL_SECONDS = 5.0
_REPEAT_INTERVAL, _RETRY_INTERVAL, _RESYNC_INTERVAL = timedelta(hours=4), timedelta(seconds=15), timedelta(minutes=5)
_MAX_START_SPREAD = timedelta(minutes=2)
"""How far apart the replicas of Prometheus start the same alert."""
_RECOVERY_GRACE = timedelta(hours=1)
"""How long an alert may lag behind its Incident's recovery. The Incident is archived after the same time."""
_BACKLOG_AGE = timedelta(minutes=15)
_BACKLOG_BURST, _BACKLOG_PER_SECOND, _MAX_BACKLOG_ALERTS, _MAX_BACKLOG_WRITES = 5, 1 / 20, 20, 3
"""The rate of Incidents from old alerts, and the limits per poll. They leave headroom below ``StormLimits``."""
_CLIENT = "polling"
_log = structlog.get_logger(__name__)

ReadAlerts = Callable[[Collection[str]], Awaitable[Poll]]
"""Lists the matching alerts, and also those with the given names."""


class _Record(NamedTuple):
    """An alert that an Incident records as firing."""

    alert: Alert
    lane: Lane
    is_recovered: bool
    finished_at: datetime | None

    def is_same_firing(self, alert: Alert) -> bool:
        is_close = abs(sent_start(self.alert) - sent_start(alert)) <= _MAX_START_SPREAD
        return is_close and self.alert.labels == alert.labels


class Poller:
    """Marks its alerts with ``source``, so that it finds them in the Incidents after a restart."""

    def __init__(
        self, read: ReadAlerts, source: str, receiver: Receiver, cluster: Cluster, clock: Clock, metrics: GatewayMetrics
    ) -> None:
        self._read, self._source, self._receiver = read, source, receiver
        self._cluster, self._clock, self._metrics = cluster, clock, metrics
        self._tracker = AlertTracker()
        self._backlog = TokenBucket(_BACKLOG_BURST, _BACKLOG_PER_SECOND, clock.now())
        self._resync_at = self._log_at = clock.now()
        self._store_errors: dict[str, str] = {}

    async def run(self) -> None:
        """Poll until cancelled. A defect here must not stop the webhook."""
        while True:
            try:
                await self.reconcile()
            except Exception:  # noqa: BLE001
                _log.exception("Alert polling crashed; retrying")
                self._report(["unexpected exception"], has_listing=False)
            await self._clock.sleep(POLL_SECONDS)

    async def reconcile(self) -> None:
        """Poll once and store what changed."""
        alerts = self._tracker.alerts
        poll = await self._read({tracked.alert.name for tracked in alerts.values() if not tracked.is_matched})
        # Parsing thousands of new alerts would block the webhook.
        due, ended = await asyncio.to_thread(self._tracker.observe, poll, self._clock.now())
        errors = list(poll.errors)
        if len(alerts) >= MAX_TRACKED_ALERTS:
            errors.append(f"over {MAX_TRACKED_ALERTS} alerts are firing; select fewer with alertPolling.matchers")
        try:
            await self._sync(due, ended)
        except ClusterError as error:
            errors.append(f"cannot list Incidents: {error}")
        self._store_errors = {key: error for key, error in self._store_errors.items() if key in alerts}
        self._report([*errors, *dict.fromkeys(self._store_errors.values())], has_listing=bool(poll.listings))

    def _report(self, errors: Sequence[str], *, has_listing: bool) -> None:
        self._metrics.polls.labels("Failed" if not has_listing else "Partial" if errors else "Complete").inc()
        self._metrics.poll_errors.set(len(errors))
        if errors and self._clock.now() >= self._log_at:
            self._log_at = self._clock.now() + timedelta(minutes=1)
            _log.warning("Alert polling failed; retrying", errors=errors[:5])

    async def _sync(self, due: Sequence[TrackedAlert], ended: Sequence[TrackedAlert]) -> None:
        now = self._clock.now()
        # Heartbeats go first: they identify other clusters' labels.
        await self._store([tracked for tracked in due if is_signal(tracked.alert)])
        due = [tracked for tracked in due if not is_signal(tracked.alert) and not is_detected(tracked.alert)]
        old = [tracked for tracked in due if now - tracked.alert.starts_at > _BACKLOG_AGE]
        recent = [tracked for tracked in due if now - tracked.alert.starts_at <= _BACKLOG_AGE]
        self._metrics.poll_backlog.set(len(old))
        if recent or ended or (old and not self._backlog.empty(now)) or now >= self._resync_at:
            records = await self._read_records()
            await self._store(self._skip_recorded(recent, records))
            await asyncio.gather(*(self._resolve(t, records.get(t.alert.fingerprint, ())) for t in ended))
            await self._store_backlog(self._skip_recorded(old, records))

    def _skip_recorded(self, due: Sequence[TrackedAlert], records: dict[str, list[_Record]]) -> list[TrackedAlert]:
        """Return the alerts that no gateway has stored, or that still fire long after their Incident recovered."""
        unrecorded, now = [], self._clock.now()
        for tracked in due:
            alert = tracked.alert
            matches = [record for record in records.get(alert.fingerprint, ()) if record.is_same_firing(alert)]
            recoveries = [r.finished_at for r in matches if r.finished_at and alert.starts_at <= r.finished_at]
            if any(not record.is_recovered for record in matches):
                self._mark_stored(tracked)
            elif recoveries and now < (grace_end := max(recoveries) + _RECOVERY_GRACE):
                self._mark_stored(tracked)
                tracked.due_at = grace_end
            else:
                unrecorded.append(tracked)
        return unrecorded

    def _mark_stored(self, tracked: TrackedAlert) -> None:
        tracked.due_at = self._clock.now() + _REPEAT_INTERVAL
        self._store_errors.pop(tracked.alert.fingerprint, None)

    async def _store_backlog(self, old: list[TrackedAlert]) -> None:
        """Store a few old alerts, critical and recent ones first. All at once would be mistaken for an alert storm."""
        old.sort(key=lambda t: (get_severity(t.alert.labels) is Severity.CRITICAL, t.alert.starts_at), reverse=True)
        writes = 0
        for tracked in old[:_MAX_BACKLOG_ALERTS]:
            if writes >= _MAX_BACKLOG_WRITES or self._backlog.empty(self._clock.now()):
                return
            fates = await self._store([tracked])
            writes += bool(fates - {Fate.UNCHANGED, Fate.ALREADY_OVER})
            if Fate.CREATED in fates:
                self._backlog.take(self._clock.now())

    async def _store(self, batch: Sequence[TrackedAlert]) -> set[Fate]:
        if not batch:
            return set()
        mark = {POLLED_FROM: self._source}
        alerts = tuple(t.alert.model_copy(update={"annotations": t.alert.annotations | mark}) for t in batch)
        try:
            receipt = await self._receiver.receive(Notification(_CLIENT, alerts), client=_CLIENT)
        except ClusterError as error:
            for tracked in batch:
                tracked.due_at = self._clock.now() + _RETRY_INTERVAL
                self._store_errors[tracked.alert.fingerprint] = f"cannot store alerts: {error}"
            return set()
        for tracked in batch:
            self._mark_stored(tracked)
        return {outcome.outcome for _, outcome in receipt.alerts}

    async def _resolve(self, tracked: TrackedAlert, records: Sequence[_Record]) -> None:
        """Resolve the records that came from this Alertmanager, by polling or by its webhook."""
        try:
            for record in records:
                if self._is_polled(record.alert) or record.is_same_firing(tracked.alert):
                    await self._receiver.resolve(record.lane, tracked.resolve(record.alert, self._clock.now()), _CLIENT)
        except ClusterError as error:
            self._store_errors[tracked.alert.fingerprint] = f"cannot resolve alerts: {error}"
        else:
            del self._tracker.alerts[tracked.alert.fingerprint]

    def _is_polled(self, alert: Alert) -> bool:
        return alert.annotations.get(POLLED_FROM) == self._source

    async def _read_records(self) -> dict[str, list[_Record]]:
        """Return the Incidents' firing alerts by fingerprint, and track those that were polled."""
        records: dict[str, list[_Record]] = {}
        async for page in iter_pages(self._cluster, kinds.INCIDENT, f"{NOT_ARCHIVED},!{LABEL_RESTORED}"):
            for obj in page:
                with suppress(ValidationError):
                    known, spec = summarise_incident(obj), IncidentSpec.model_validate(obj.get("spec"))
                    lane = Lane(known.namespace, known.lane, spec.target_ref, storm=spec.storm)
                    for alert in list_own_alerts(spec.alerts) if known.lane else ():
                        if alert.status is AlertStatus.FIRING and not is_detected(alert):
                            record = _Record(alert, lane, known.recovered, known.finished_at)
                            records.setdefault(alert.fingerprint, []).append(record)
                            if self._is_polled(alert):
                                self._tracker.adopt(alert)
        self._resync_at = self._clock.now() + _RESYNC_INTERVAL
        return records
