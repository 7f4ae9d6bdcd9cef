"""The port for the recorded history of object changes."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Protocol, runtime_checkable

from incident_commander.api.kinds import Kind
from incident_commander.ports.cluster import Object

ObjectName = tuple[str, str | None, str]
"""An object's ``Kind.resource``, namespace and name."""


@dataclass(frozen=True, slots=True)
class Version:
    """An object's state from ``at`` until its next version, or its deletion at that time.

    ``by`` is the field manager that wrote it, or empty if unknown.
    """

    kind: Kind
    namespace: str | None
    name: str
    uid: str
    at: datetime
    by: str
    content: Object | None
    """The redacted desired state (``evidence.content``). None if the object was deleted or not stored."""
    digest: str
    """The content's digest, or empty after deletion. It excludes secrets, because short ones could be guessed."""
    redacted: bool = False
    """Whether anything was redacted. Such a version can be displayed but not restored."""
    created: bool = False
    """Whether this is the object's first version. Otherwise an earlier one existed, even if unrecorded."""
    confirmed: bool = True
    """Whether all journals agree on this version. Actions restore only confirmed versions."""
    undone_for: str = ""
    """The user whose undo request produced this version. Taken from past attempts, not from the journals."""


class ChangeHistory(Protocol):
    """The retained object versions of the last few hours. Methods may raise ``ClusterError``."""

    async def versions(self, kind: Kind, namespace: str | None, name: str) -> Sequence[Version]:
        """Return an object's versions, newest first, up to the point where the journals disagree.

        The result is empty if the object did not change or the journals disagree on its current state.
        """
        ...

    async def since(self, namespace: str | None, moment: datetime) -> Sequence[Version]:
        """Return the versions after ``moment``, newest first, plus each changed object's preceding version.

        A ``namespace`` of None means all namespaces. Cluster-scoped objects are always included.
        """
        ...

    async def findings(self, moment: datetime) -> Sequence[str]:
        """Return user-facing messages about unavailable journals and gaps in the history since ``moment``."""
        ...


@runtime_checkable
class SelectiveHistory(Protocol):
    """A change history that can skip objects without parsing their versions."""

    async def read_except(
        self, namespace: str | None, moment: datetime, skipped: Collection[ObjectName]
    ) -> Sequence[Version]:
        """Return the result of ``ChangeHistory.since`` without the ``skipped`` objects."""
        ...


async def read_versions_except(
    history: ChangeHistory, namespace: str | None, moment: datetime, skipped: Collection[ObjectName]
) -> Sequence[Version]:
    """Return the result of ``history.since`` without the ``skipped`` objects."""
    if skipped and isinstance(history, SelectiveHistory):
        return await history.read_except(namespace, moment, skipped)
    return [v for v in await history.since(namespace, moment) if (v.kind.resource, v.namespace, v.name) not in skipped]
