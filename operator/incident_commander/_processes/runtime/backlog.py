"""Background listing of Resolved and Closed Incidents that are not yet archived.

There can be thousands after an upgrade or restore. Listing them before the watch could take so long that its
resourceVersion expires, forcing a relist while new Incidents go unnoticed.
"""

import asyncio
from collections.abc import Callable, Mapping
from typing import Any

import structlog

from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._core.ports.cluster import PAGE
from incident_commander._facts.kube import fields
from incident_commander.api.incident import Phase
from incident_commander.api.kinds import INCIDENT
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.errors import ClusterError

PHASES = (Phase.RESOLVED, Phase.CLOSED)
"""Escalated is excluded, because claims on those Incidents must be known before any fix runs."""
PAUSE_SECONDS, AGAIN_SECONDS = 0.25, 10.0
"""The delay between pages, and the delay after a failure."""

_log = structlog.get_logger(__name__)


class Backlog:
    """A reader that passes each backlog Incident to ``deliver``, unless the watch has delivered it, possibly newer."""

    def __init__(self, cluster: KubernetesCluster, deliver: Callable[[Mapping[str, Any]], None]) -> None:
        self._cluster = cluster
        self._deliver = deliver
        self._watched_uids: set[str] = set()
        self._task: asyncio.Task[None] | None = None

    def begin(self) -> None:
        """Start listing finished Incidents in the background.

        Call this after the main list has its resourceVersion, so that no Incident is missed.
        """
        self.end()
        self._task = asyncio.create_task(self._list_finished_incidents(), name="backlog")

    def end(self) -> None:
        """Stop the background listing of finished Incidents."""
        if self._task is not None:
            self._task.cancel()
        self._watched_uids.clear()

    def mark_delivered(self, body: Mapping[str, Any]) -> None:
        """Record that the watch has delivered this Incident."""
        if self._task is not None and not self._task.done():
            self._watched_uids.add(fields.text(body, "metadata", "uid"))

    async def _list_finished_incidents(self) -> None:
        """List finished Incidents one phase at a time, retrying after API errors."""
        for phase in PHASES:
            while True:
                try:
                    await self._read_phase(phase)
                    break
                except ClusterError as error:
                    _log.warning("Cannot list finished Incidents; retrying", error=str(error))
                    await asyncio.sleep(AGAIN_SECONDS)

    async def _read_phase(self, phase: Phase) -> None:
        """Deliver the unarchived Incidents in a phase that the watch has not seen, pausing between pages."""
        async for page in self._cluster.pages(INCIDENT, labels=NOT_ARCHIVED, fields=f"status.phase={phase}", size=PAGE):
            for body in page:
                if fields.text(body, "metadata", "uid") not in self._watched_uids:
                    self._deliver(body)
            if len(page) >= PAGE:
                await asyncio.sleep(PAUSE_SECONDS)
