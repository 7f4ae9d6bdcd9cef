"""At-least-once delivery of notifications to one destination, tracked in each Incident's status."""

import asyncio
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, nullcontext
from dataclasses import dataclass, replace
from datetime import datetime
from types import MappingProxyType

import structlog

from incident_commander._core.ports import ChangeHistory, Clock, Cluster, Destination, Notice, Telemetry
from incident_commander._processes.notifier.backoff import MAX_MESSAGE_AGE, DeliveryBackoff
from incident_commander._processes.notifier.batching import DigestBatcher
from incident_commander._processes.notifier.digest_pages import DigestPages
from incident_commander._processes.notifier.last_change import LastChanges, last_changes
from incident_commander._processes.notifier.ledger import Ledger, Mark
from incident_commander._processes.notifier.messages import build_digest, build_notice, digest_recovery
from incident_commander._processes.notifier.pages import OFFERED, desired_page, is_page_outdated
from incident_commander._processes.notifier.schedule import (
    Rules,
    ScheduledNotification,
    digest_to_leave,
    list_pending_notifications,
    record_delivery,
    wants_follow_up,
)
from incident_commander._processes.notifier.shared_pages import RECOVERY_GRACE, OutageReader, PageRoute, SharedPages
from incident_commander.api.incident import Incident
from incident_commander.api.notification_policy import ACTIONABLE_EVENTS, NotificationEvent
from incident_commander.api.paging import PageState
from incident_commander.errors import NotDelivered

_MAX_THREAD_LENGTH = 256
_NOT_READY_SECONDS = 1.0
_MAX_CONCURRENCY = 8
"""The number of Incidents read or written concurrently for one digest."""


_log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class _Message:
    """An outgoing notice, its idempotency key, and the scheduled notifications that it covers."""

    notice: Notice
    key: str
    notifications: tuple[tuple[Incident, ScheduledNotification], ...]

    @property
    def since(self) -> datetime:
        """The time when the message was first due."""
        return min(call.since for _, call in self.notifications)

    @property
    def resolves_page(self) -> bool:
        """Return True if dropping the message would leave a page open."""
        return len(self.notifications) == 1 and self.notifications[0][1].effect is PageState.RESOLVED


class Delivery:
    """The reconciler of one destination. It has its own queue, so a slow receiver delays only its own messages.

    After a crash between sending and recording, the message is resent with the same key. ``rules`` returns None until
    the policies are loaded. With ``read_outage``, the destination is a pager at which an outage has one page.
    """

    def __init__(
        self,
        name: str,
        destination: Destination,
        *,
        cluster: Cluster,
        clock: Clock,
        telemetry: Telemetry,
        rules: Callable[[], Rules | None],
        links: Mapping[str, str] = MappingProxyType({}),
        history: ChangeHistory | None = None,
        read_outage: OutageReader | None = None,
    ) -> None:
        self._name = name
        self._destination = destination
        self._clock = clock
        self._telemetry = telemetry
        self._rules = rules
        self._links = links
        self._history = history
        self._ledger = Ledger(name, cluster, clock)
        self._shared_pages = SharedPages(name, self._ledger, cluster, clock, read_outage) if read_outage else None
        self._batcher = DigestBatcher()
        self._digest_pages = DigestPages(name, cluster)
        self._digest_lock = asyncio.Lock()
        self._backoff = DeliveryBackoff()

    @property
    def problem(self) -> str:
        """The current delivery error, or an empty string."""
        return self._backoff.problem

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Send the Incident's due notifications in order, and return the requeue delay in seconds.

        Raises ``ClusterError``.
        """
        if delay := self._backoff.rest(self._clock.now()):
            return delay.total_seconds()
        if (rules := self._rules()) is None:
            return _NOT_READY_SECONDS
        incident = await self._ledger.read(namespace, name)
        if incident is None:
            return None
        try:
            incident = await self._leave_digest(rules, incident)
        except NotDelivered as error:
            self._backoff.failed(str(error), error.retry_after, self._clock.now())
            return self._backoff.rest(self._clock.now()).total_seconds()
        while pending := list_pending_notifications(rules, incident, self._name, now := self._clock.now()):
            call = next((call for call in pending if call.at <= now), None)
            if call is None:
                return (min(call.at for call in pending) - now).total_seconds()
            digest = call.digest if self._can_digest(incident) else None
            batch_delay = self._batcher.wait((namespace, name), digest, now)
            if batch_delay is not None:
                return batch_delay.total_seconds() if batch_delay else await self._send_digest(rules, now)
            if call is pending[-1] and (seconds := await self._hand_over_page(incident, call)) is not None:
                return seconds
            message = await self._build_message(incident, call)
            finished, (incident,) = await self._deliver(message)
            if not finished:
                return self._get_retry_delay(message)
        await self._ledger.settle(incident)
        return None

    async def _hand_over_page(self, incident: Incident, call: ScheduledNotification) -> float | None:
        """Notify again for another Incident of a shared page that outlasts this one, since on-call may have left.

        Return the seconds until the call is to be tried again, or None if it can be sent now.
        """
        shared = self._shared_pages if call.effect is PageState.RESOLVED else None
        is_open = (page := self._ledger.mark(incident).status.page) is not None and page.is_open
        other = await shared.find_ongoing(incident) if shared and is_open else None
        if other is None or (desired := desired_page(other)) is None:
            return None
        now = self._clock.now()
        if now < call.since + RECOVERY_GRACE:
            return (call.since + RECOVERY_GRACE - now).total_seconds()
        serial, suffix = desired.entry.serial or 0, f"/after/{incident.metadata.uid}"
        trigger = ScheduledNotification(now, now, serial, desired.event, "", effect=desired.state, key_suffix=suffix)
        message = await self._build_message(other, trigger)
        thread = self._ledger.mark(other).status.thread
        try:
            await self._destination.send(replace(message.notice, new_failure=True), message.key, thread)
        except NotDelivered as error:
            self._telemetry.notified("Failed")
            _log.error("Cannot renew a shared page", destination=self._name, problem=str(error))
            self._backoff.failed(str(error), error.retry_after, now)
            return None if error.final else self._backoff.rest(now).total_seconds()
        self._telemetry.notified("Sent")
        return None

    def _can_digest(self, incident: Incident) -> bool:
        """Return True if the Incident's notification may be batched with others.

        An Incident with its own page or thread is excluded, because only its own messages can update those.
        """
        state = self._ledger.mark(incident).status
        has_page = state.page.is_open and state.page is not PageState.DIGESTED if state.page else state.at is not None
        return not state.thread and not has_page

    async def _leave_digest(self, rules: Rules, incident: Incident) -> Incident:
        """Detach a resolved Incident from its digest (batched notification); the last one resolves the page.

        Raises ``NotDelivered`` if resolving the page should be retried.
        """
        if (digest := digest_to_leave(incident, self._name)) is None:
            return incident
        async with self._digest_lock:
            follow_up = wants_follow_up(rules, incident, self._name)
            if follow_up and await self._digest_pages.is_last_member(digest, incident):
                await self._resolve_digest(digest)
            mark = self._ledger.mark(incident)
            self._ledger.buffer(incident, Mark(mark.serial, mark.status.model_copy(update={"digest": None})))
            return await self._ledger.store(incident)

    async def _resolve_digest(self, digest: str) -> None:
        """Resolve the page that a batched notification opened. Raises ``NotDelivered`` if a retry may succeed."""
        try:
            await self._destination.send(digest_recovery(digest, self._clock.now()), f"{digest}/resolved", "")
        except NotDelivered as error:
            self._telemetry.notified("Failed")
            _log.error("Cannot resolve a digest's page", destination=self._name, problem=str(error))
            if not error.final:
                raise
        else:
            self._backoff.reset()
            self._telemetry.notified("Sent")

    async def _build_message(self, incident: Incident, call: ScheduledNotification) -> _Message:
        """Build the message for a scheduled notification, with its deduplication key."""
        key = f"{incident.metadata.uid}/{call.serial}{call.key_suffix}"
        history = self._history if call.event in (*ACTIONABLE_EVENTS, OFFERED, NotificationEvent.ACTING) else None
        changes = await last_changes(history, incident) if history is not None else LastChanges()
        notice = build_notice(incident, call.serial, call.event, self._clock.now(), self._links, changes)
        if call.effect is PageState.TRIGGERED and is_page_outdated(
            incident, self._ledger.mark(incident).status, call.serial
        ):
            notice = replace(notice, new_failure=True)
        return _Message(notice, key, ((incident, call),))

    async def _send_digest(self, rules: Rules, now: datetime) -> float:
        """Send one digest for the batched Incidents, and return the requeue delay in seconds."""
        batch = self._batcher.take()
        try:
            message = await self._build_digest(rules, now, batch)
            if message is None:
                return 0.0
            finished, _ = await self._deliver(message)
            return 0.0 if finished else self._get_retry_delay(message)
        finally:
            self._batcher.release(batch)

    async def _build_digest(self, rules: Rules, now: datetime, batch: Sequence[tuple[str, str]]) -> _Message | None:
        """Build the message for a batch, or return None if no notification is still due."""
        members: list[tuple[Incident, ScheduledNotification]] = []
        for keys in _split_batches(batch):
            for incident in await asyncio.gather(*(self._ledger.read(*key) for key in keys)):
                due = (
                    [c for c in list_pending_notifications(rules, incident, self._name, now) if c.at <= now]
                    if incident
                    else []
                )
                members += [(incident, due[-1])] if incident and due and self._can_digest(incident) else []
        if len(members) < 2:
            return await self._build_message(*members[0]) if members else None
        notice = build_digest([(incident, call.serial, call.event) for incident, call in members], now)
        paged = [
            self._ledger.mark(incident).status.digest for incident, c in members if c.effect is PageState.TRIGGERED
        ]
        # A digest that adds no Incident repeats an open page: a new page would have no member to resolve it.
        page = paged[0] if paged and all(paged) else None
        key = notice.uid + max(call.key_suffix for _, call in members)
        return _Message(replace(notice, uid=page or notice.uid), key, tuple(members))

    def _get_retry_delay(self, message: _Message) -> float:
        """Return the seconds to wait before retrying a message."""
        now = self._clock.now()
        return self._backoff.get_retry_delay(now if message.resolves_page else message.since, now).total_seconds()

    async def _deliver(self, message: _Message) -> tuple[bool, list[Incident]]:
        """Send and record a message. Return whether it is finished, and its updated Incidents."""
        (incident, call), *others = message.notifications
        routing: AbstractAsyncContextManager[PageRoute]
        if self._shared_pages is None or others:
            routing = nullcontext(PageRoute("" if others else self._ledger.mark(incident).status.thread))
        else:
            routing = self._shared_pages.route(incident, call.effect)
        async with routing as route:
            if route.is_withheld:
                self._record(message, route.thread)
            return route.is_withheld or await self._try_send(message, route.thread), await self._store(message)

    async def _try_send(self, message: _Message, known_thread: str) -> bool:
        """Try to send a message. Return True if it was delivered or permanently dropped."""
        notice = message.notice
        log_fields = {
            "incident": f"{notice.namespace}/{notice.name}",
            "notice": notice.event,
            "destination": self._name,
        }
        try:
            thread = await self._destination.send(notice, message.key, known_thread)
        except NotDelivered as error:
            return await self._handle_failure(message, error, log_fields)
        self._backoff.reset()
        self._telemetry.notified("Sent")
        self._telemetry.delivered(self._name, (self._clock.now() - message.since).total_seconds())
        _log.info("A message was sent", **log_fields)
        self._record(message, thread)
        return True

    def _record(self, message: _Message, thread: str) -> None:
        """Buffer the delivery state of a message's Incidents."""
        notice, is_single, now = message.notice, len(message.notifications) == 1, self._clock.now()
        for incident, call in message.notifications:
            state = record_delivery(incident, self._ledger.mark(incident).status, call, now)
            if is_single and len(thread) <= _MAX_THREAD_LENGTH:
                state = state.model_copy(update={"thread": thread})
            elif not is_single and call.effect is PageState.TRIGGERED:
                state = state.model_copy(update={"page": PageState.DIGESTED, "digest": state.digest or notice.uid})
            self._ledger.buffer(incident, Mark(call.serial, state))

    async def _handle_failure(self, message: _Message, error: NotDelivered, log_fields: dict[str, str]) -> bool:
        """Back off and report a failed delivery. Return True if the message is permanently dropped."""
        now = self._clock.now()
        given_up = error.final or (now - message.since > MAX_MESSAGE_AGE and not message.resolves_page)
        if error.final:
            self._backoff.problem = str(error)
        if not (error.final or self._backoff.failed(str(error), error.retry_after, now) or given_up):
            return False
        self._telemetry.notified("Failed" if error.final or not given_up else "Dropped")
        self._telemetry.undelivered(self._name)
        _log.error("A message could not be sent", problem=str(error), given_up=given_up, **log_fields)
        for incident, call in message.notifications:
            mark = self._ledger.mark(incident)
            if mark.status.missed != call.serial:
                await self._ledger.report_failure(incident, call.serial, str(error))
            if given_up or mark.status.missed != call.serial:
                state = record_delivery(incident, mark.status, call, now) if given_up else mark.status
                missed = state.model_copy(update={"missed": call.serial})
                self._ledger.buffer(incident, Mark(call.serial if given_up else mark.serial, missed))
        return given_up

    async def _store(self, message: _Message) -> list[Incident]:
        """Persist the delivery state of the message's Incidents, and return them updated."""
        stored: list[Incident] = []
        for batch in _split_batches(message.notifications):
            stored += await asyncio.gather(*(self._ledger.store(incident) for incident, _ in batch))
        return stored


def _split_batches[T](items: Sequence[T]) -> Iterator[Sequence[T]]:
    return (items[start : start + _MAX_CONCURRENCY] for start in range(0, len(items), _MAX_CONCURRENCY))
