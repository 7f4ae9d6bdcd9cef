"""The Helm program."""

from typing import Protocol

from incident_commander._core.ports import Object


class Helm(Protocol):
    """One release, with one user's credentials. Every method raises ``HelmFailed``."""

    namespace: str
    release: str

    async def list_revisions(self) -> list[int]:
        """Return the numbers of the revisions, newest first."""

    async def read_record(self, revision: int = 0) -> Object:
        """Return a revision as Helm has decoded it, by default the last one. It contains the values of Secrets."""

    async def roll_back(self, revision: int, *, is_server_side: bool) -> None:
        """Run ``helm rollback``, which waits for hooks but not for pods."""
