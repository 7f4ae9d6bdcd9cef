"""A change history wrapper that keeps an agent's concurrent readers from each downloading the journals."""

import asyncio
from collections.abc import Callable, Collection, Mapping, Sequence
from datetime import datetime

from incident_commander._core.ports import ChangeHistory, Version
from incident_commander._core.ports.change_history import ObjectName, read_matching_versions, read_versions_except
from incident_commander._core.ports.job_runs import WorkloadRecords, read_workload_records
from incident_commander._core.ports.revision_records import RevisionRecords, read_revision_records
from incident_commander.api.kinds import Kind


class SerialHistory:
    """A ``ChangeHistory`` that runs one call at a time, so that later calls find the first one's download cached."""

    def __init__(self, history: ChangeHistory) -> None:
        self._history = history
        self._lock = asyncio.Lock()

    async def versions(self, kind: Kind, namespace: str | None, name: str) -> Sequence[Version]:
        """See ``ports.ChangeHistory``."""
        async with self._lock:
            return await self._history.versions(kind, namespace, name)

    async def since(self, namespace: str | None, moment: datetime) -> Sequence[Version]:
        """See ``ports.ChangeHistory``."""
        async with self._lock:
            return await self._history.since(namespace, moment)

    async def read_except(
        self, namespace: str | None, moment: datetime, skipped: Collection[ObjectName]
    ) -> Sequence[Version]:
        """See ``SelectiveHistory``."""
        async with self._lock:
            return await read_versions_except(self._history, namespace, moment, skipped)

    async def read_matching(self, moment: datetime, wanted: Callable[[ObjectName], bool]) -> Sequence[Version]:
        """See ``SearchableHistory``."""
        async with self._lock:
            return await read_matching_versions(self._history, moment, wanted)

    async def findings(self, moment: datetime) -> Sequence[str]:
        """See ``ports.ChangeHistory``."""
        async with self._lock:
            return await self._history.findings(moment)

    async def read_workload(self, uid: str, namespace: str) -> WorkloadRecords:
        """See ``JobSource``."""
        async with self._lock:
            return await read_workload_records(self._history, uid, namespace)

    async def read_revisions(self, uids: Collection[str]) -> Mapping[str, RevisionRecords]:
        """See ``RevisionSource``."""
        async with self._lock:
            return await read_revision_records(self._history, uids)
