"""The port for the recorded history of object changes."""

import copy
import enum
import hashlib
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Protocol, runtime_checkable

import jsonpointer

from incident_commander._core.ports.cluster import Object
from incident_commander.api.kinds import SECRET, Kind

ObjectName = tuple[str, str | None, str]
"""An object's ``Kind.resource``, namespace and name."""


class ObjectNames(frozenset[ObjectName]):
    """A ``wanted`` predicate that lists its objects, so that a history need not search other namespaces for them."""

    def __call__(self, name: ObjectName) -> bool:
        """Return True for one of the objects."""
        return name in self


class Unavailable(enum.StrEnum):
    """The reason that a version cannot be restored."""

    GAP = "Gap"
    EVICTED = "Evicted"
    RATE_LIMIT = "RateLimit"
    OVERSIZED = "Oversized"
    UNCONFIRMED = "Unconfirmed"
    SECRET = "Secret"
    NOT_RECORDED = "NotRecorded"
    WITHHELD = "Withheld"

    @property
    def explanation(self) -> str:
        """The reason as a clause for users."""
        return _EXPLANATIONS[self]


_EXPLANATIONS = {
    Unavailable.GAP: "the object changed while the change journals were not watching",
    Unavailable.EVICTED: "the change journal was full and evicted the previous version",
    Unavailable.RATE_LIMIT: "the object exceeded the change journal's limit of 20 changes an hour",
    Unavailable.OVERSIZED: "the object exceeds the change journal's limit of 64 KiB",
    Unavailable.UNCONFIRMED: "the two change journals do not agree on it",
    Unavailable.SECRET: "Secret values are never read",
    Unavailable.NOT_RECORDED: "the change journals have not recorded that version",
    Unavailable.WITHHELD: "its content is shown only to users who can read the object",
}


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
    """The redacted desired state (``kube.content``). None if the object was deleted or not stored."""
    digest: str
    """The content's digest, or empty after deletion. It excludes secrets, because short ones could be guessed."""
    redacted: bool = False
    """Whether anything was redacted. The redacted fields cannot be restored."""
    created: bool = False
    """Whether this is the object's first version. Otherwise an earlier one existed, even if unrecorded."""
    confirmed: bool = True
    """Whether all journals agree on this version. Actions restore only confirmed versions."""
    undone_for: str = ""
    """The user whose undo request produced this version. Taken from past attempts, not from the journals."""
    previous: str = ""
    """The fingerprint of the manifest that was recorded before this one, even under another UID."""
    order: int = 0
    """The position among the object's versions of the same second."""
    gap: Unavailable | None = None
    """The reason that versions directly before this one are missing."""
    reached_rate_limit: bool = False
    """Whether later changes in the same hour may be unrecorded."""
    changed_redactions: tuple[str, ...] | None = None
    """JSON pointers of the redacted fields whose hidden text differs from the previous manifest. None if unknown."""
    bound_to: tuple[str, ...] = ()
    """The subjects of a Role or ClusterRole. Most agents cannot read the bindings that name them."""
    withheld: str = ""
    """The original's fingerprint, if the content was removed for a reader that may not see it."""
    pinned: tuple[str, ...] = ()
    """JSON pointers of the addresses and node ports that a Service's manifest set."""
    email_fields: Mapping[str, str] = field(default_factory=dict, repr=False, compare=False)
    """By JSON pointer, the original of each field in which only e-mail addresses are redacted, if they are stored.

    Only a restore reads them. They are not part of the digest, so the setting changes no ID.
    """
    edited_at: datetime | None = None
    """The time of the last change to anything but the replica count, if that may be earlier than ``at``."""
    listed_at: datetime | None = None
    """When a journal that had not been watching found this version. It was written between ``at`` and then."""
    only_scalings: bool = False
    """Whether the gap before this version, or this unconfirmed version, changed nothing but the replica count.

    A reader derives it from both journals.
    """

    @property
    def restorable_content(self) -> Object | None:
        """The content with its stored e-mail addresses. Use it only to compute a write."""
        return self.content and self.restore_emails(self.content)

    def restore_emails(self, content: Object) -> Object:
        """Return the version's content, in which other redacted fields may be filled in, with its e-mail addresses."""
        result = copy.deepcopy(content) if self.email_fields else content
        for path, text in self.email_fields.items():
            if isinstance(jsonpointer.resolve_pointer(result, path, None), str):
                jsonpointer.set_pointer(result, path, text)
        return result

    @property
    def is_deletion(self) -> bool:
        """Whether this records the object's deletion."""
        return self.content is None and not self.digest

    @property
    def fingerprint(self) -> str:
        """Eight hex digits that identify the object and its content. Times are left out: the journals' may differ."""
        identity = f"{self.kind.resource}/{self.namespace or ''}/{self.name}/{self.uid}/{self.digest}"
        return self.withheld or hashlib.sha256(identity.encode(errors="replace")).hexdigest()[:8]

    @property
    def missing_content(self) -> Unavailable | None:
        """The reason that an existing object has no content."""
        if self.kind == SECRET:
            return Unavailable.SECRET
        if self.content is not None or self.is_deletion:
            return None
        if self.withheld:
            return Unavailable.WITHHELD
        return Unavailable.EVICTED if self.gap is Unavailable.EVICTED else Unavailable.OVERSIZED


class ChangeHistory(Protocol):
    """The retained object versions of the last few hours. Methods may raise ``ClusterError``."""

    async def versions(self, kind: Kind, namespace: str | None, name: str) -> Sequence[Version]:
        """Return an object's versions, newest first, up to the point where the journals disagree.

        The history continues across deletions and UIDs, and ends where a limit may have discarded an edit.
        Scalings that only one journal has are omitted.
        The result is empty if the object did not change or the journals disagree on its current state.
        """
        ...

    async def since(self, namespace: str | None, moment: datetime) -> Sequence[Version]:
        """Return the versions after ``moment``, newest first, plus each changed object's preceding version.

        A ``namespace`` of None means all namespaces. Cluster-scoped objects are included, except other Namespaces.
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


@runtime_checkable
class SearchableHistory(Protocol):
    """A change history that can read objects of several namespaces in one pass."""

    async def read_matching(self, moment: datetime, wanted: Callable[[ObjectName], bool]) -> Sequence[Version]:
        """Return the result of ``ChangeHistory.since`` for the ``wanted`` objects."""
        ...


async def read_matching_versions(
    history: ChangeHistory, moment: datetime, wanted: Callable[[ObjectName], bool]
) -> Sequence[Version]:
    """Return the recent versions of the ``wanted`` objects, or none if the history cannot search for them."""
    return await history.read_matching(moment, wanted) if isinstance(history, SearchableHistory) else ()


async def read_versions_except(
    history: ChangeHistory, namespace: str | None, moment: datetime, skipped: Collection[ObjectName]
) -> Sequence[Version]:
    """Return the result of ``history.since`` without the ``skipped`` objects."""
    if skipped and isinstance(history, SelectiveHistory):
        return await history.read_except(namespace, moment, skipped)
    return [v for v in await history.since(namespace, moment) if (v.kind.resource, v.namespace, v.name) not in skipped]
