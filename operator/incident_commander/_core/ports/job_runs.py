"""The port for the Jobs that ran in a namespace, including deleted ones."""

from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime
from typing import NamedTuple, Protocol, runtime_checkable

from incident_commander._core.ports.change_history import ChangeHistory
from incident_commander._core.ports.revision_records import RevisionRecords, read_revision_records
from incident_commander.errors import Forbidden


class JobRun(NamedTuple):
    """One run of a Job, with only what ties it to a workload. The fields are stored in this order."""

    name: str
    started_at: datetime
    ended_at: datetime | None
    images: tuple[str, ...]
    labels: tuple[str, ...]
    """Its application and release, as ``app=NAME`` and ``release=NAME``."""
    connections: tuple[str, ...]
    """Digests of the ConfigMaps, Secrets, claims and hosts through which it may reach data."""
    hook: str = ""
    """The value of Helm's or Argo CD's hook annotation."""


class JobHistory(NamedTuple):
    """The recorded Jobs of one namespace."""

    runs: Sequence[JobRun] = ()
    complete_since: datetime | None = None
    """The time since which no Job was missed. None if no journal is watching Jobs."""


class WorkloadRecords(NamedTuple):
    """What the journals observed about one workload and the Jobs beside it."""

    revisions: RevisionRecords
    jobs: JobHistory = JobHistory()


@runtime_checkable
class JobSource(Protocol):
    """A change history that also records Jobs."""

    async def read_workload(self, uid: str, namespace: str) -> WorkloadRecords:
        """Return a workload's revision records and its namespace's Jobs, with one read of each journal."""
        ...


async def read_workload_records(history: ChangeHistory | None, uid: str, namespace: str) -> WorkloadRecords:
    """Return the workload's records; empty without access to a journal. May raise ``ClusterError``."""
    if not isinstance(history, JobSource):
        return WorkloadRecords((await read_revision_records(history, [uid])).get(uid, {}))
    with suppress(Forbidden):
        return await history.read_workload(uid, namespace)
    return WorkloadRecords({})
