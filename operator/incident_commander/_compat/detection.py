"""The deprecated search for unready workloads."""

from __future__ import annotations

from collections.abc import AsyncIterator, Collection
from datetime import datetime

from incident_commander._compat.relations import read_failed_workloads
from incident_commander._core.ports import Cluster
from incident_commander.api.onset import FailureMode


async def read_unready_workloads(
    cluster: Cluster, own_namespace: str | None, excluded: Collection[str]
) -> AsyncIterator[tuple[str, datetime]]:
    """Yield each workload that lost all its ready pods without crashing, with the time."""
    async for workload, mode, began in read_failed_workloads(cluster, own_namespace, excluded):
        if mode is FailureMode.UNREADY:
            yield workload, began
