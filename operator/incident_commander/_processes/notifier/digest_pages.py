"""Track which Incidents keep a digest's page open."""

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.kube import fields
from incident_commander._processes.notifier.batching import Key
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.errors import NotFound


class DigestPages:
    """An index over ``status.told[destination].digest``, so that a mass recovery lists Incidents only once."""

    def __init__(self, destination: str, cluster: Cluster) -> None:
        self._destination = destination
        self._cluster = cluster
        self._members: dict[str, set[Key]] = {}

    async def is_last_member(self, digest: str, incident: Incident) -> bool:
        """Return True if no other Incident refers to this digest (batched notification). Raises ``ClusterError``."""
        if digest not in self._members:
            await self._rebuild()
        members = self._members.get(digest, set())
        for key in sorted(members - {(incident.metadata.namespace or "", incident.metadata.name)}):
            if await self._read_digest(key) == digest:
                return False
            members.discard(key)
        return True

    async def _rebuild(self) -> None:
        """List all Incidents to rebuild the index of which ones belong to each batched notification."""
        members: dict[str, set[Key]] = {}
        async for page in iter_pages(self._cluster, kinds.INCIDENT):
            for body in page:
                if digest := self._digest_of(body):
                    members.setdefault(digest, set()).add((fields.namespace(body), fields.name(body)))
        self._members = members

    async def _read_digest(self, key: Key) -> str:
        """Fetch an Incident and return the ID of its batched notification; empty if it has none or was deleted."""
        try:
            return self._digest_of(await self._cluster.get(kinds.INCIDENT, *key))
        except NotFound:
            return ""

    def _digest_of(self, body: Object) -> str:
        """Return the ID of the batched notification that reported a raw Incident to this destination, if any."""
        return fields.text(body, "status", "told", self._destination, "digest")
