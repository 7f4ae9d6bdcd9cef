"""An optional capability of a ``Forge``: check, without writing, whether a pull request could be opened."""

from dataclasses import dataclass, field
from datetime import datetime
from typing import Protocol, runtime_checkable


@dataclass(slots=True)
class Access:
    """``denials`` are missing permissions and ``violations`` are push rules, each with the setting to change."""

    denials: list[str] = field(default_factory=list)
    violations: list[str] = field(default_factory=list)
    unverified: list[str] = field(default_factory=list)
    expires_at: datetime | None = None


@runtime_checkable
class AccessInspector(Protocol):
    """Raises ``ForgeUnavailable`` or ``ForgeRefused`` if the repository is unreadable."""

    async def inspect_access(self, branch: str, base: str, message: str) -> Access:
        """Check the credentials, and the rules for a commit on a new branch. An empty ``base`` is the default one."""
        ...

    def count_requests(self) -> int:
        """Return the number of requests sent with these credentials so far."""
        ...
