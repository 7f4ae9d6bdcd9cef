"""One destination's delivery state, stored in the status of each Incident."""

import contextlib
from dataclasses import dataclass

from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster, Object, PatchType
from incident_commander._reporting.history.events import build_event
from incident_commander._reporting.history.timeline import last_serial
from incident_commander.api import kinds
from incident_commander.api.incident import DestinationStatus, Incident
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR
from incident_commander.api.reasons import Reason
from incident_commander.errors import ClusterError, Conflict, NotFound


@dataclass(frozen=True, slots=True)
class Mark:
    """A delivery cursor: the last timeline entry handled, and the destination's thread and page state."""

    serial: int
    status: DestinationStatus


class Ledger:
    """The writer of a destination's cursors. A cursor that fails to persist is retried on the next reconcile."""

    def __init__(self, destination: str, cluster: Cluster, clock: Clock) -> None:
        self._destination = destination
        self._cluster = cluster
        self._clock = clock
        self._unstored: dict[str, tuple[str, Mark]] = {}
        """Cursors not yet persisted, each with its Incident's UID. The key is the name, which outlives a deletion."""

    async def read(self, namespace: str, name: str) -> Incident | None:
        """Read an Incident and persist its pending cursor; return None if it is gone. Raises ``ClusterError``."""
        try:
            incident = Incident.model_validate(await self._cluster.get(kinds.INCIDENT, namespace, name))
        except NotFound, ValidationError:
            self._unstored.pop(f"{namespace}/{name}", None)
            return None
        return await self.store(incident)

    def mark(self, incident: Incident) -> Mark:
        """Return this destination's delivery cursor: the last timeline serial handled and the delivery state."""
        status = incident.status
        return Mark(status.delivered.get(self._destination, 0), status.told.get(self._destination, DestinationStatus()))

    def buffer(self, incident: Incident, mark: Mark) -> None:
        """Buffer an Incident's delivery cursor until the next ``store``. The serial never moves backwards."""
        serial = max(mark.serial, self.mark(incident).serial)
        self._unstored[incident.key] = incident.metadata.uid, Mark(serial, mark.status)

    async def store(self, incident: Incident) -> Incident:
        """Persist the buffered cursor, and return the updated Incident. Raises ``ClusterError``."""
        uid, mark = self._unstored.get(incident.key, ("", None))
        if mark is None or uid != incident.metadata.uid:
            self._unstored.pop(incident.key, None)
            return incident
        state = {"missed": None, "digest": None, **mark.status.to_json()}
        with contextlib.suppress(NotFound):
            await self._patch(
                incident, {"delivered": {self._destination: mark.serial}, "told": {self._destination: state}}
            )
        self._unstored.pop(incident.key, None)
        status = incident.status
        update = {
            "delivered": status.delivered | {self._destination: mark.serial},
            "told": status.told | {self._destination: mark.status},
        }
        return incident.model_copy(update={"status": status.model_copy(update=update)})

    async def settle(self, incident: Incident) -> None:
        """Advance the cursor to the end of the timeline when nothing is left to send. Raises ``ClusterError``."""
        last = last_serial(incident.status.timeline)
        if self.mark(incident).serial < last:
            with contextlib.suppress(Conflict, NotFound):  # A concurrent change triggers another reconcile.
                await self._patch(incident, {"delivered": {self._destination: last}}, unchanged=True)

    async def report_failure(self, incident: Incident, serial: int, problem: str) -> None:
        """Post a best-effort Event about a failed delivery. The status also records the failure."""
        message = f"delivery to destination {self._destination} failed: {problem}"
        key, now = f"{serial}/{self._destination}", self._clock.now()
        body = build_event(incident, Reason.NOT_DELIVERED, message, key=key, now=now, warning=True)
        with contextlib.suppress(ClusterError):
            await self._cluster.create(
                kinds.EVENT, incident.metadata.namespace, body, field_manager=FIELD_MANAGER_COORDINATOR
            )

    async def _patch(self, incident: Incident, status: Object, *, unchanged: bool = False) -> None:
        """Merge-patch the Incident's status. With ``unchanged``, fail if the Incident changed since it was read."""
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
