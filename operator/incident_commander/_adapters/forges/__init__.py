"""Adapters for git hosting services, one file per API."""

from collections.abc import Sequence
from pathlib import Path

from incident_commander._adapters.forges.base import RestForge
from incident_commander._adapters.forges.client import Client
from incident_commander._adapters.forges.gitea import Gitea
from incident_commander._adapters.forges.github import GitHub
from incident_commander._adapters.forges.gitlab import GitLab
from incident_commander._core.ports import Clock
from incident_commander._core.ports.forge import Forge
from incident_commander._fixes.gitops.repositories import Provider, Repository, find_repository

_ADAPTERS: dict[Provider, type[RestForge]] = {Provider.GITHUB: GitHub, Provider.GITLAB: GitLab, Provider.GITEA: Gitea}


class HttpForges:
    """Implements ``ports.forge.Forges``. ``credentials_dir`` has one directory for each mounted Secret."""

    def __init__(self, repositories: Sequence[Repository], credentials_dir: Path, clock: Clock) -> None:
        self._repositories = repositories
        # A rate limit applies to the credentials, so repositories that share them share one client.
        self._clients = {r.credentials: Client(credentials_dir / r.credentials, clock) for r in repositories}
        self._forges = [_ADAPTERS[r.provider](r, self._clients[r.credentials]) for r in repositories]

    def connect(self, namespace: str, url: str) -> Forge:
        """Return the repository if the namespace may use it. Raises ``Refusal`` (``RepositoryNotAllowed``)."""
        return self._forges[self._repositories.index(find_repository(self._repositories, namespace, url))]

    async def close(self) -> None:
        """Close all connections."""
        for client in self._clients.values():
            await client.close()
