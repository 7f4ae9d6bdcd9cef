"""Read the ServiceProfiles that declare a namespace's dependencies."""

from contextlib import suppress

from incident_commander._core.ports import Cluster, Object
from incident_commander.api import kinds
from incident_commander.errors import Forbidden, NotFound, NotRecorded


async def read_profiles(cluster: Cluster, namespace: str | None) -> list[Object]:
    """Return the namespace's profiles, or none without the CRD or the permission. Raises other ``ClusterError``."""
    with suppress(Forbidden, NotFound, NotRecorded):
        return await cluster.list(kinds.SERVICE_PROFILE, namespace)
    return []
