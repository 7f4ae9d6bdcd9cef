"""Delivery of a finished Incident's report to its notification thread."""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Any

import structlog
from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster, File, PatchType, TakesFiles
from incident_commander._processes.notifier.backoff import DeliveryBackoff
from incident_commander._processes.notifier.messages import build_notice
from incident_commander._processes.notifier.pages import REMINDER
from incident_commander._processes.notifier.schedule import Rules, list_pending_notifications
from incident_commander.api import kinds
from incident_commander.api.incident import DestinationStatus, Incident, Phase
from incident_commander.api.meta import format_time
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR
from incident_commander.errors import NotDelivered, NotFound

REPORT = "Report"
_MAX_REPORT_AGE = timedelta(days=2)
"""No report is sent for an Incident that ended longer ago than this."""
_NOT_READY_SECONDS = 1.0

_log = structlog.get_logger(__name__)


class Reporting:
    """The report reconciler of one destination. It has its own queue, so reports never delay notifications.

    ``write`` renders the file. A crash between sending and recording causes a duplicate.
    """

    def __init__(
        self,
        name: str,
        destination: TakesFiles,
        *,
        cluster: Cluster,
        clock: Clock,
        rules: Callable[[], Rules | None],
        write: Callable[[Incident], Awaitable[File]],
    ) -> None:
        self._name = name
        self._destination = destination
        self._cluster = cluster
        self._clock = clock
        self._rules = rules
        self._write = write
        self._backoff = DeliveryBackoff()
        self._refusal = ""
        self._pending_report: tuple[str, File] | None = None
        """The UID and rendered report of the pending attachment, cached across retries."""

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Attach the report if it is due, and return the requeue delay in seconds. Raises ``ClusterError``."""
        now = self._clock.now()
        if delay := self._backoff.rest(now):
            return delay.total_seconds()
        if (rules := self._rules()) is None:
            return _NOT_READY_SECONDS
        try:
            incident = Incident.model_validate(await self._cluster.get(kinds.INCIDENT, namespace, name))
        except NotFound, ValidationError:
            return None
        if not is_report_due(rules, incident, self._name, now):
            return None
        # Send the closing notification before the report.
        if pending := [
            call.at for call in list_pending_notifications(rules, incident, self._name, now) if call.event != REMINDER
        ]:
            return max((min(pending) - now).total_seconds(), _NOT_READY_SECONDS)
        thread = incident.status.told[self._name].thread
        entry = next(entry for entry in reversed(incident.status.timeline) if entry.phase is not None)
        notice = build_notice(incident, entry.serial or 0, REPORT, now)
        notice = replace(notice, wanted="See the attached report for details.", evidence=(), decisions=())
        try:
            if self._pending_report is None or self._pending_report[0] != notice.uid:
                self._pending_report = notice.uid, await self._write(incident)
            await self._destination.attach(self._pending_report[1], notice, f"{notice.uid}/report", thread)
        except NotDelivered as error:
            if not error.final:
                now = self._clock.now()
                if self._backoff.failed(str(error), error.retry_after, now):
                    _log.warning("Cannot attach a report; will retry", destination=self._name, problem=str(error))
                return self._backoff.rest(now).total_seconds()
            if self._refusal != str(error):  # Log a missing permission once, not for every Incident.
                self._refusal = str(error)
                _log.warning("A report could not be attached", destination=self._name, problem=self._refusal)
        else:
            self._backoff.reset()
            _log.info("A report was attached", destination=self._name, incident=incident.key)
        self._pending_report = None
        await self._store(incident)
        return None

    async def _store(self, incident: Incident) -> None:
        """Record in the Incident's status that its report is no longer due at this destination."""
        meta = incident.metadata
        state = {self._name: {"reported": format_time(self._clock.now())}}
        await self._cluster.patch(
            kinds.INCIDENT,
            meta.namespace,
            meta.name,
            {"status": {"told": state}},
            patch_type=PatchType.MERGE,
            subresource="status",
            field_manager=FIELD_MANAGER_COORDINATOR,
        )


def is_report_due(rules: Rules, incident: Incident, destination: str, now: datetime) -> bool:
    """Return True if a report is due: the destination has a thread for the Incident and no policy disables it."""
    status = incident.status
    state, ended = status.told.get(destination, DestinationStatus()), status.finished_at
    if not state.thread or state.reported is not None or not status.phase.terminal or status.impact is None:
        return False
    if ended is None or now - ended > _MAX_REPORT_AGE:
        return False
    routes = [
        route
        for policy in rules.select_policies(incident)
        for route in policy.spec.notify
        if route.destination == destination
    ]
    return all(route.report for route in routes)


def report_interest(destination: str) -> Callable[[Mapping[str, Any]], object]:
    """Return a watch filter for finished Incidents that have a thread at the destination but no report yet."""
    terminal_phases = [phase.value for phase in Phase if phase.terminal]

    def waiting(body: Mapping[str, Any]) -> object:
        """Return True if the raw Incident's report has yet to be attached to its thread, otherwise None."""
        status = body.get("status") or {}
        state = (status.get("told") or {}).get(destination) or {}
        due = (
            status.get("phase") in terminal_phases
            and status.get("impact")
            and state.get("thread")
            and not state.get("reported")
        )
        return True if due else None

    return waiting
