"""Read a workload's state, for the coordinator and the executor."""

from __future__ import annotations

from datetime import datetime

from incident_commander.api._effect import WorkloadState
from incident_commander.api.meta import TargetRef
from incident_commander.errors import NotFound
from incident_commander.evidence.situation import read_situation
from incident_commander.ports import Cluster
from incident_commander.verification._effect import measure_state


async def read_state(
    cluster: Cluster, workload: TargetRef, now: datetime, since: datetime | None = None
) -> WorkloadState | None:
    """Read the workload's state, or return None if it was deleted. Raises ``ClusterError``."""
    try:
        situation = await read_situation(cluster, workload, with_callers=False)
    except NotFound:
        return None
    return measure_state(situation.target, situation.related, now, since)
