"""Updates of ``status.execution``.

The Incident's resourceVersion is a precondition, which detects a second executor or a coordinator timeout.
"""

from incident_commander._core.ports import Cluster, PatchType
from incident_commander._facts.redaction.outbound import redact
from incident_commander.api import kinds
from incident_commander.api.incident import Execution, Incident
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.errors import Conflict

STORE_TRIES = 10


async def store(cluster: Cluster, incident: Incident, execution: Execution) -> Incident:
    """Store the execution record and return the updated Incident.

    Raises ``Conflict`` when the Incident changed since it was read, and other ``ClusterError``.
    """
    owned = execution.model_copy(update={"source": None, "preparation": None})  # Another worker writes these.
    body = {
        "metadata": {"resourceVersion": incident.metadata.resource_version},
        "status": {"execution": {"waitingUntil": None, **redact(owned.to_json())}},
    }
    stored = await cluster.patch(
        kinds.INCIDENT,
        incident.metadata.namespace,
        incident.metadata.name,
        body,
        patch_type=PatchType.MERGE,
        subresource="status",
        field_manager=FIELD_MANAGER_EXECUTOR,
    )
    return Incident.model_validate(stored)


async def store_outcome(cluster: Cluster, incident: Incident, execution: Execution) -> Incident:
    """Store the outcome of a completed write, retrying if other parts of the Incident have changed.

    Raises ``Conflict`` if another executor has updated the attempts: the new leader's record takes precedence.
    """
    for _ in range(STORE_TRIES):
        try:
            return await store(cluster, incident, execution)
        except Conflict:
            current = Incident.model_validate(
                await cluster.get(kinds.INCIDENT, incident.metadata.namespace, incident.metadata.name)
            )
            if current.status.execution.attempts != incident.status.execution.attempts:
                raise
            incident = current
    raise Conflict(f"could not store the outcome in Incident {incident.key} after {STORE_TRIES} write conflicts")
