"""Read the stored Incidents of a namespace."""

from collections.abc import AsyncIterator, Callable

from pydantic import ValidationError

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.cluster import iter_pages
from incident_commander.api.incident import Incident
from incident_commander.api.kinds import INCIDENT
from incident_commander.api.names import NOT_ARCHIVED


async def iter_incidents(
    cluster: Cluster, namespace: str | None, *, where: Callable[[Object], object] = bool
) -> AsyncIterator[Incident]:
    """Yield the valid Incidents that are not archived. ``where`` filters before parsing. Raises ``ClusterError``."""
    async for page in iter_pages(cluster, INCIDENT, NOT_ARCHIVED, namespace):
        for obj in filter(where, page):
            try:
                incident = Incident.model_validate(obj)
            except ValidationError:
                continue
            yield incident
