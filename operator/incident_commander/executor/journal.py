"""Writes ``status.execution``: with the Incident's resourceVersion as precondition, so that two executors,
or a coordinator that has given up meanwhile, never overlap with ours.
"""

from __future__ import annotations

from incident_commander.api import kinds
from incident_commander.api.incident import Execution, Incident
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.errors import Conflict
from incident_commander.evidence.redaction.outbound import redact
from incident_commander.ports import Cluster, PatchType

STORE_TRIES = 10


async def store(cluster: Cluster, incident: Incident, execution: Execution) -> Incident:
    """Store the record; answers the Incident as it is now.

    Raises ``Conflict`` when the Incident changed since it was read, and other ``ClusterError``.
    """
    body = {
        "metadata": {"resourceVersion": incident.metadata.resource_version},
        "status": {"execution": {"waitingUntil": None, **redact(execution.to_json())}},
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
    """Store what already happened: no concurrent change of the rest of the Incident may lose it.

    Raises ``Conflict`` when another executor wrote its attempts since they were read: after a handover its word counts.
    """
    for _ in range(STORE_TRIES):
        try:
            return await store(cluster, incident, execution)
        except Conflict:
            found = Incident.model_validate(
                await cluster.get(kinds.INCIDENT, incident.metadata.namespace, incident.metadata.name)
            )
            if found.status.execution.attempts != incident.status.execution.attempts:
                raise
            incident = found
    raise Conflict(f"Incident {incident.key} changed {STORE_TRIES} times while an outcome was to be stored")
