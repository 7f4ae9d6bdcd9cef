"""The attempt history in the executor's ConfigMap."""

from incident_commander._core.ports import Cluster
from incident_commander._fixes.guards.attempt_record import from_text
from incident_commander._fixes.guards.guard import PastAttempt
from incident_commander.api import kinds
from incident_commander.errors import Forbidden, NotFound

ATTEMPTS_CONFIG_MAP = "incident-commander-attempts"
"""The attempt history, including deleted Incidents, in the operator's namespace (see ``attempt_record``)."""


async def read_stored_attempts(cluster: Cluster, namespace: str) -> list[PastAttempt] | None:
    """Read the attempt history from ``ATTEMPTS_CONFIG_MAP``, or return None if it is unavailable."""
    try:
        data = (await cluster.get(kinds.CONFIG_MAP, namespace, ATTEMPTS_CONFIG_MAP)).get("data") or {}
        return from_text(data["attempts"])
    except NotFound, Forbidden, ValueError, KeyError:
        return None
