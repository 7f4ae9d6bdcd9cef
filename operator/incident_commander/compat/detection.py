"""Deprecated functions that found failing workloads."""

from __future__ import annotations

from collections.abc import AsyncIterator, Collection, Sequence
from datetime import datetime

from incident_commander.api.onset import FailureMode
from incident_commander.coordinator.unready_workloads import read_failed_workloads
from incident_commander.ports import Cluster
from incident_commander.scanner.detection.symptoms import Symptom, list_symptoms
from incident_commander.scanner.detection.workloads import Workload


def find_symptom(workload: Workload, workloads: Sequence[Workload]) -> Symptom | None:
    """Return a workload's most urgent symptom."""
    return next(iter(list_symptoms(workload, workloads)), None)


async def read_unready_workloads(
    cluster: Cluster, own_namespace: str | None, excluded: Collection[str]
) -> AsyncIterator[tuple[str, datetime]]:
    """Yield each workload that lost all its ready pods without crashing, with the time."""
    async for workload, mode, began in read_failed_workloads(cluster, own_namespace, excluded):
        if mode is FailureMode.UNREADY:
            yield workload, began
