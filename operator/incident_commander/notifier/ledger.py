"""What one destination has been told, as the Incidents store it."""

from __future__ import annotations

import contextlib
from dataclasses import dataclass

from pydantic import ValidationError

from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Told
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR
from incident_commander.api.reasons import Reason
from incident_commander.errors import ClusterError, Conflict, NotFound
from incident_commander.history.events import event
from incident_commander.history.timeline import last_serial
from incident_commander.ports import Clock, Cluster, Object, PatchType


@dataclass(frozen=True, slots=True)
class Mark:
    """Up to which entry of the timeline it has the story, and what it knows since."""

    serial: int
    told: Told


class Ledger:
    """Nobody else writes these marks. What could not be stored is remembered, and stored with the next look."""

    def __init__(self, destination: str, cluster: Cluster, clock: Clock) -> None:
        self._destination = destination
        self._cluster = cluster
        self._clock = clock
        self._unstored: dict[str, Mark] = {}
        """By the Incident's UID."""

    async def read(self, namespace: str, name: str) -> Incident | None:
        """The Incident with the marks as they are; None where there is none. Raises ``ClusterError``."""
        try:
            incident = Incident.model_validate(await self._cluster.get(kinds.INCIDENT, namespace, name))
        except (NotFound, ValidationError):
            return None
        return await self.store(incident)

    def mark(self, incident: Incident) -> Mark:
        """What is stored."""
        status = incident.status
        return Mark(status.delivered.get(self._destination, 0), status.told.get(self._destination, Told()))

    def remember(self, incident: Incident, mark: Mark) -> None:
        """Note what is to be stored."""
        serial = max(mark.serial, self.mark(incident).serial)
        self._unstored[incident.metadata.uid] = Mark(serial, mark.told)

    async def store(self, incident: Incident) -> Incident:
        """Store what was noted; answers the Incident with it. Raises ``ClusterError``."""
        mark = self._unstored.get(incident.metadata.uid)
        if mark is None:
            return incident
        told = {"missed": None, "digest": None, **mark.told.to_json()}
        with contextlib.suppress(NotFound):
            await self._patch(
                incident, {"delivered": {self._destination: mark.serial}, "told": {self._destination: told}}
            )
        self._unstored.pop(incident.metadata.uid, None)
        status = incident.status
        marks = {
            "delivered": status.delivered | {self._destination: mark.serial},
            "told": status.told | {self._destination: mark.told},
        }
        return incident.model_copy(update={"status": status.model_copy(update=marks)})

    async def settle(self, incident: Incident) -> None:
        """Nothing of it is left for that destination. Raises ``ClusterError``."""
        last = last_serial(incident.status.timeline)
        if self.mark(incident).serial < last:
            with contextlib.suppress(Conflict, NotFound):  # whatever has happened meanwhile is looked at anyway
                await self._patch(incident, {"delivered": {self._destination: last}}, unchanged=True)

    async def complain(self, incident: Incident, serial: int, problem: str) -> None:
        """Post an Event that it could not be told of that entry. A courtesy: its status says so, too."""
        message = f"destination {self._destination} was not told: {problem}"
        key, now = f"{serial}/{self._destination}", self._clock.now()
        body = event(incident, Reason.NOT_DELIVERED, message, key=key, now=now, warning=True)
        with contextlib.suppress(ClusterError):
            await self._cluster.create(
                kinds.EVENT, incident.metadata.namespace, body, field_manager=FIELD_MANAGER_COORDINATOR
            )

    async def _patch(self, incident: Incident, status: Object, *, unchanged: bool = False) -> None:
        meta = incident.metadata
        precondition = {"metadata": {"resourceVersion": meta.resource_version}} if unchanged else {}
        await self._cluster.patch(
            kinds.INCIDENT,
            meta.namespace,
            meta.name,
            {**precondition, "status": status},
            patch_type=PatchType.MERGE,
            subresource="status",
            field_manager=FIELD_MANAGER_COORDINATOR,
        )
