"""The coordinator's writes to the status subresource. Each raises ``ClusterError``."""

from incident_commander._core.ports.cluster import Cluster, Object, PatchType
from incident_commander.api.incident import Incident
from incident_commander.api.kinds import INCIDENT, Kind
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR


async def write_status(
    cluster: Cluster, kind: Kind, namespace: str | None, name: str, status: Object | None, **preconditions: object
) -> Object:
    """Merge fields into an object's status. A precondition is a ``uid`` or ``resourceVersion`` that must match."""
    body = {"metadata": preconditions, "status": status} if preconditions else {"status": status}
    manager = FIELD_MANAGER_COORDINATOR
    return await cluster.patch(
        kind, namespace, name, body, patch_type=PatchType.MERGE, subresource="status", field_manager=manager
    )


async def write_incident_status(
    cluster: Cluster, incident: Incident, status: Object | None, *, if_unchanged: bool = False
) -> Object:
    """Merge fields into an Incident's status. With ``if_unchanged``, any write since its read is a ``Conflict``."""
    meta = incident.metadata
    preconditions = {"resourceVersion": meta.resource_version} if if_unchanged else {}
    return await write_status(cluster, INCIDENT, meta.namespace, meta.name, status, **preconditions)
