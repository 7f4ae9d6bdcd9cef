"""Brings one destination its messages, at least once: what it has is stored in the Incident, what it lacks follows."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from types import MappingProxyType
from typing import TypeVar

import structlog

from incident_commander.api.incident import Incident
from incident_commander.api.notification_policy import FOR_PEOPLE
from incident_commander.api.paging import PageState
from incident_commander.errors import NotDelivered
from incident_commander.notifier.crowd import Crowd
from incident_commander.notifier.digest_pages import DigestPages
from incident_commander.notifier.last_change import last_changes
from incident_commander.notifier.ledger import Ledger, Mark
from incident_commander.notifier.messages import digest_of, digest_recovery, notice_of
from incident_commander.notifier.patience import PATIENCE, Patience
from incident_commander.notifier.schedule import Call, Rules, calls, digest_to_leave, record_delivery, wants_follow_up
from incident_commander.ports import ChangeHistory, Clock, Cluster, Destination, Notice, Telemetry

_LONGEST_THREAD = 256
_NOT_READY_SECONDS = 1.0
_AT_ONCE = 8
"""Incidents that are read or written at the same time for one digest."""

_Any = TypeVar("_Any")

_log = structlog.get_logger("incident_commander.notifier")


@dataclass(frozen=True, slots=True)
class _Message:
    """What goes to the destination, and what it is told with it."""

    notice: Notice
    key: str
    about: tuple[tuple[Incident, Call], ...]

    @property
    def since(self) -> datetime:
        """When it was to be sent."""
        return min(call.since for _, call in self.about)

    @property
    def resolves_page(self) -> bool:
        """Return True if dropping the message would leave a page open."""
        return len(self.about) == 1 and self.about[0][1].effect is PageState.RESOLVED


class Delivery:
    """Reconciles one Incident at a time, in a queue of its own: nobody but messages waits for a slow receiver.

    After a crash between sending and recording it gets the same message again, with the same key. ``rules`` answers
    None while they are not known.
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
    ) -> None:
        self._name = name
        self._destination = destination
        self._clock = clock
        self._telemetry = telemetry
        self._rules = rules
        self._links = links
        self._history = history
        self._ledger = Ledger(name, cluster, clock)
        self._crowd = Crowd()
        self._digest_pages = DigestPages(name, cluster)
        self._digest_lock = asyncio.Lock()
        self._patience = Patience()

    @property
    def problem(self) -> str:
        """Why its messages do not arrive; empty while they do."""
        return self._patience.problem

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Send what the destination lacks, in order; answers in how many seconds to look again.

        Raises ``ClusterError``.
        """
        if rest := self._patience.rest(self._clock.now()):
            return rest.total_seconds()
        if (rules := self._rules()) is None:
            return _NOT_READY_SECONDS
        incident = await self._ledger.read(namespace, name)
        if incident is None:
            return None
        try:
            incident = await self._leave_digest(rules, incident)
        except NotDelivered as error:
            self._patience.failed(str(error), error.retry_after, self._clock.now())
            return self._patience.rest(self._clock.now()).total_seconds()
        while pending := calls(rules, incident, self._name, now := self._clock.now()):
            call = next((call for call in pending if call.at <= now), None)
            if call is None:
                return (min(call.at for call in pending) - now).total_seconds()
            digest = call.digest if self._can_digest(incident) else None
            gathered = self._crowd.wait((namespace, name), digest, now)
            if gathered is not None:
                return gathered.total_seconds() if gathered else await self._send_together(rules, now)
            message = await self._message(incident, call)
            over = await self._over(message)
            (incident,) = await self._store(message)
            if not over:
                return self._again(message)
        await self._ledger.settle(incident)
        return None

    def _can_digest(self, incident: Incident) -> bool:
        """Return False if the Incident has its own page or thread, which only its own messages can update."""
        told = self._ledger.mark(incident).told
        has_page = told.page.is_open and told.page is not PageState.DIGESTED if told.page else told.at is not None
        return not told.thread and not has_page

    async def _leave_digest(self, rules: Rules, incident: Incident) -> Incident:
        """Resolve a digest's page with its last Incident. Raises ``NotDelivered`` if that should be retried."""
        if (digest := digest_to_leave(incident, self._name)) is None:
            return incident
        async with self._digest_lock:
            follow_up = wants_follow_up(rules, incident, self._name)
            if follow_up and await self._digest_pages.is_last_member(digest, incident):
                await self._resolve_digest(digest)
            mark = self._ledger.mark(incident)
            self._ledger.remember(incident, Mark(mark.serial, mark.told.model_copy(update={"digest": None})))
            return await self._ledger.store(incident)

    async def _resolve_digest(self, digest: str) -> None:
        try:
            await self._destination.send(digest_recovery(digest, self._clock.now()), f"{digest}/resolved", "")
        except NotDelivered as error:
            self._telemetry.notified("Failed")
            _log.error("Cannot resolve a digest's page", destination=self._name, problem=str(error))
            if not error.final:
                raise
        else:
            self._patience.worked()
            self._telemetry.notified("Sent")

    async def _message(self, incident: Incident, call: Call) -> _Message:
        key = f"{incident.metadata.uid}/{call.serial}{call.key_suffix}"
        history = self._history if call.event in FOR_PEOPLE else None
        changed = await last_changes(history, incident) if history is not None else ()
        notice = notice_of(incident, call.serial, call.event, self._clock.now(), self._links, changed)
        return _Message(notice, key, ((incident, call),))

    async def _send_together(self, rules: Rules, now: datetime) -> float:
        """One message for all that waited; answers in how many seconds to look again."""
        waited = self._crowd.take()
        try:
            message = await self._digest(rules, now, waited)
            if message is None:
                return 0.0
            over = await self._over(message)
            await self._store(message)
            return 0.0 if over else self._again(message)
        finally:
            self._crowd.done(waited)

    async def _digest(self, rules: Rules, now: datetime, waited: Sequence[tuple[str, str]]) -> _Message | None:
        """None where nothing is left to tell."""
        found: list[tuple[Incident, Call]] = []
        for some in _batches(waited):
            for incident in await asyncio.gather(*(self._ledger.read(*key) for key in some)):
                due = [c for c in calls(rules, incident, self._name, now) if c.at <= now] if incident else []
                found += [(incident, due[-1])] if incident and due and self._can_digest(incident) else []
        if len(found) < 2:
            return await self._message(*found[0]) if found else None
        notice = digest_of([(incident, call.serial, call.event) for incident, call in found], now)
        paged = [self._ledger.mark(incident).told.digest for incident, c in found if c.effect is PageState.TRIGGERED]
        # A digest that adds no Incident repeats an open page: a new page would have no member to resolve it.
        page = paged[0] if paged and all(paged) else None
        key = notice.uid + max(call.key_suffix for _, call in found)
        return _Message(replace(notice, uid=page or notice.uid), key, tuple(found))

    def _again(self, message: _Message) -> float:
        """In how many seconds to try a message again."""
        now = self._clock.now()
        return self._patience.again(now if message.resolves_page else message.since, now).total_seconds()

    async def _over(self, message: _Message) -> bool:
        """Try to send it; whether it is sent, or given up."""
        notice, alone = message.notice, len(message.about) == 1
        about = {"incident": f"{notice.namespace}/{notice.name}", "notice": notice.event, "destination": self._name}
        known = self._ledger.mark(message.about[0][0]).told.thread if alone else ""
        try:
            thread = await self._destination.send(notice, message.key, known)
        except NotDelivered as error:
            return await self._failed(message, error, about)
        self._patience.worked()
        now = self._clock.now()
        self._telemetry.notified("Sent")
        self._telemetry.delivered(self._name, (now - message.since).total_seconds())
        _log.info("A message was sent", **about)
        for incident, call in message.about:
            told = record_delivery(incident, self._ledger.mark(incident).told, call, now)
            if alone and len(thread) <= _LONGEST_THREAD:
                told = told.model_copy(update={"thread": thread})
            elif not alone and call.effect is PageState.TRIGGERED:
                told = told.model_copy(update={"page": PageState.DIGESTED, "digest": told.digest or notice.uid})
            self._ledger.remember(incident, Mark(call.serial, told))
        return True

    async def _failed(self, message: _Message, error: NotDelivered, about: dict[str, str]) -> bool:
        now = self._clock.now()
        given_up = error.final or (now - message.since > PATIENCE and not message.resolves_page)
        if error.final:
            self._patience.problem = str(error)
        if not (error.final or self._patience.failed(str(error), error.retry_after, now) or given_up):
            return False
        self._telemetry.notified("Failed" if error.final or not given_up else "Dropped")
        self._telemetry.undelivered(self._name)
        _log.error("A message could not be sent", problem=str(error), given_up=given_up, **about)
        for incident, call in message.about:
            mark = self._ledger.mark(incident)
            if mark.told.missed != call.serial:
                await self._ledger.complain(incident, call.serial, str(error))
            if given_up or mark.told.missed != call.serial:
                told = record_delivery(incident, mark.told, call, now) if given_up else mark.told
                missed = told.model_copy(update={"missed": call.serial})
                self._ledger.remember(incident, Mark(call.serial if given_up else mark.serial, missed))
        return given_up

    async def _store(self, message: _Message) -> list[Incident]:
        """What came of it."""
        stored: list[Incident] = []
        for some in _batches(message.about):
            stored += await asyncio.gather(*(self._ledger.store(incident) for incident, _ in some))
        return stored


def _batches(of: Sequence[_Any]) -> Iterator[Sequence[_Any]]:
    return (of[start : start + _AT_ONCE] for start in range(0, len(of), _AT_ONCE))
