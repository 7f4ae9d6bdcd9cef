"""Ordered, asynchronous delivery of audit events to one sink. The Incidents themselves are the buffer."""

import contextlib
from collections import OrderedDict
from collections.abc import Collection, Mapping
from datetime import datetime, timedelta
from typing import Any

import structlog

from incident_commander._core.ports import Clock, Cluster, EventSink, Object, PatchType, Telemetry
from incident_commander._facts.intake.restored import is_restored
from incident_commander._facts.kube import fields
from incident_commander._processes.notifier.backoff import DeliveryBackoff
from incident_commander._reporting.audit.pending import WAITING, get_cursor, has_pending_events, next_audit_step
from incident_commander._reporting.history.events import build_event, build_sink_annotations
from incident_commander.api import kinds
from incident_commander.api.incident import AuditSinkStatus, Incident
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR
from incident_commander.api.reasons import Reason
from incident_commander.errors import ClusterError, NotDelivered, NotFound

_MAX_UNSTORED_ENTRIES = 32
"""Entries delivered before the cursor of an open Incident is persisted. A timeline holds 64."""
_REJECTED_RETRY_SECONDS = 600.0
"""Retry delay for an event that the sink rejected. It blocks only its own Incident."""
_MAX_CACHED_CURSORS = 20_000

_log = structlog.get_logger(__name__)


class Recorder:
    """The reconciler of one audit sink.

    After a crash it resends from the last persisted cursor. The sink keeps the first copy and returns its digest.
    """

    def __init__(
        self,
        name: str,
        sink: EventSink,
        *,
        cluster: Cluster,
        clock: Clock,
        telemetry: Telemetry,
        source: str,
        other_sinks: Collection[str] = (),
    ) -> None:
        """Configure the recorder. ``other_sinks`` holds the names of the other sinks."""
        self._sinks = {name, *other_sinks}
        self._name = name
        self._sink = sink
        self._cluster = cluster
        self._clock = clock
        self._telemetry = telemetry
        self._source = source
        self._cursors: OrderedDict[str, AuditSinkStatus] = OrderedDict()
        """Cursors not yet persisted, by Incident UID."""
        self._waiting: dict[tuple[str, str], datetime] = {}
        """Since when each Incident has had undelivered events."""
        self._backoff = DeliveryBackoff()
        self._failure_reported = False

    def interest(self, body: Mapping[str, Any]) -> object:
        """Return a watch token that changes with a raw Incident's unsent audit events, or None if it has none."""
        key, mark = (fields.namespace(body), fields.name(body)), self._get_cursor(dict(body))
        if not has_pending_events(dict(body), mark):
            self._waiting.pop(key, None)
            return None
        self._waiting.setdefault(key, self._clock.now())
        return [mark.number, len(fields.items(body, "status", "timeline")), fields.text(body, "status", "finishedAt")]

    def waiting_seconds(self) -> float:
        """Return the age of the oldest delivery backlog."""
        now = self._clock.now()
        return max(((now - since).total_seconds() for since in self._waiting.values()), default=0.0)

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Send the Incident's pending events, and return the requeue delay in seconds. Raises ``ClusterError``."""
        if delay := self._backoff.rest(self._clock.now()):
            return delay.total_seconds()
        try:
            incident = await self._cluster.get(kinds.INCIDENT, namespace, name)
        except NotFound:
            if self._waiting.pop((namespace, name), None) is not None:
                self._telemetry.audited(self._name, "Lost", 1)
                _log.error("An Incident was deleted before its end was recorded", incident=f"{namespace}/{name}")
            return None
        if is_restored(incident):
            self._waiting.pop((namespace, name), None)  # A restored Incident replaced the pending one.
            return None
        try:
            requeue_seconds = await self._send_pending(incident)
        finally:
            await self._store(incident)
        if requeue_seconds is None:
            self._waiting.pop((namespace, name), None)
        return requeue_seconds

    async def _send_pending(self, incident: Object) -> float | None:
        """Send the Incident's due audit events to the sink. Return the requeue delay in seconds, or None if done."""
        uid, mark = fields.text(incident, "metadata", "uid"), self._get_cursor(incident)
        while (step := next_audit_step(incident, mark, self._source, self._clock.now())) is not None:
            if isinstance(step, timedelta):
                return step.total_seconds()
            try:
                stored_digest = await self._sink.append(step.event)
            except NotDelivered as error:
                return await self._handle_failure(incident, error)
            self._backoff.reset()
            self._failure_reported = False
            if stored_digest == step.event.digest:
                mark = step.mark
                self._telemetry.audited(self._name, "Taken", 1)
                self._telemetry.audited(self._name, "Lost", step.lost)
            else:  # The sink has another event with this number, after a crash or restore. Continue from it.
                mark = mark.model_copy(update={"number": step.event.number, "digest": stored_digest})
            self._cursors[uid] = mark
        return None

    async def _handle_failure(self, incident: Object, error: NotDelivered) -> float:
        """Handle a failed audit delivery, logging once per outage, and return the retry delay in seconds."""
        now = self._clock.now()
        is_persistent = error.final or self._backoff.failed(str(error), error.retry_after, now)
        if is_persistent:
            self._telemetry.audited(self._name, "Failed", 1)
        if is_persistent and not self._failure_reported:
            self._failure_reported = True
            _log.error("Cannot deliver audit events to a sink", sink=self._name, problem=str(error), final=error.final)
            await self._post_failure_event(incident, str(error), now)
        return _REJECTED_RETRY_SECONDS if error.final else self._backoff.rest(now).total_seconds()

    async def _post_failure_event(self, incident: Object, problem: str, now: datetime) -> None:
        """Post one best-effort Event per outage, on the first affected Incident. Metrics also report the outage."""
        message = WAITING.format(self._name) + problem
        subject = Incident(metadata=ObjectMeta.model_validate(incident["metadata"]))
        body = build_event(
            subject, Reason.NOT_RECORDED, message, key=f"{self._name}/{now:%Y%m%d%H}", now=now, warning=True
        )
        body["metadata"]["annotations"] = build_sink_annotations(self._name, problem)
        with contextlib.suppress(ClusterError):
            await self._cluster.create(
                kinds.EVENT, fields.namespace(incident), body, field_manager=FIELD_MANAGER_COORDINATOR
            )

    def _get_cursor(self, incident: Object) -> AuditSinkStatus:
        """Return the later of the cached and the persisted cursor."""
        stored = get_cursor(incident, self._name)
        cached = self._cursors.get(fields.text(incident, "metadata", "uid"), stored)
        return cached if cached.number > stored.number else stored

    async def _store(self, incident: Object) -> None:
        """Persist the cursor when needed, usually once per Incident to save writes. Raises ``ClusterError``."""
        uid, stored = fields.text(incident, "metadata", "uid"), get_cursor(incident, self._name)
        mark = self._get_cursor(incident)
        if mark.state != stored.state or mark.at != stored.at or mark.serial - stored.serial >= _MAX_UNSTORED_ENTRIES:
            # The map is bounded, so remove the cursors of sinks that are no longer configured.
            gone = dict.fromkeys(fields.mapping(incident, "status", "recorded").keys() - self._sinks)
            with contextlib.suppress(NotFound):
                now_stored = await self._cluster.patch(
                    kinds.INCIDENT,
                    fields.namespace(incident),
                    fields.name(incident),
                    {"status": {"recorded": gone | {self._name: mark.to_json()}}},
                    patch_type=PatchType.MERGE,
                    subresource="status",
                    field_manager=FIELD_MANAGER_COORDINATOR,
                )
                if get_cursor(now_stored, self._name).number != mark.number:
                    _log.error("The API server dropped status.recorded; upgrade the CRDs to this version")
                    return
            self._cursors.pop(uid, None)
        while len(self._cursors) > _MAX_CACHED_CURSORS:
            self._cursors.popitem(last=False)
