"""The port for what was observed about each revision of a workload."""

from collections.abc import Collection, Mapping
from contextlib import suppress
from enum import IntFlag
from typing import Protocol, runtime_checkable

from incident_commander._core.ports.change_history import ChangeHistory
from incident_commander.errors import Forbidden


class Observed(IntFlag):
    """The observations about one pod template. The values are stored."""

    NOTHING = 0
    SERVED = 1
    """All replicas ran it and stayed ready, or served enough requests."""
    FAILED = 2
    """Its pods failed while none of them served, and they have not recovered since."""
    MIGRATED = 4
    ROLLED_BACK = 8
    """The workload returned to something older, and the template has not been applied again."""
    WITHDRAWN = 16
    """The rollback came from a user or a deployment tool, not from the operator."""
    DECLARED_ASK = 32
    DECLARED_NEVER = 64
    """The workload had this rollback declaration while it ran the template."""


RECORDED_BARRIERS = Observed.DECLARED_ASK | Observed.DECLARED_NEVER

RevisionRecords = Mapping[str, Observed]
"""One workload's observations by template digest, and those about health also by ``identify_content``."""


@runtime_checkable
class RevisionSource(Protocol):
    """A change history that also records revisions."""

    async def read_revisions(self, uids: Collection[str]) -> Mapping[str, RevisionRecords]:
        """Return the observations on which all journals agree, by workload UID."""
        ...


async def read_revision_records(history: ChangeHistory | None, uids: Collection[str]) -> Mapping[str, RevisionRecords]:
    """Return the workloads' records by UID; empty without access to a journal. May raise ``ClusterError``."""
    if uids and isinstance(history, RevisionSource):
        with suppress(Forbidden):
            return await history.read_revisions(uids)
    return {}
