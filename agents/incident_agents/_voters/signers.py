"""The Agent resources, which list the keys accepted for signatures."""

import structlog
from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster
from incident_commander._core.ports.cache import LoadingCache
from incident_commander.api.agent import Agent
from incident_commander.api.kinds import AGENT

_CACHE_TTL_SECONDS = 10.0
"""Old and new keys overlap during rotation, so a slightly stale list is safe."""

_log = structlog.get_logger(__name__)


class Roster:
    """A ten-second cache of all Agent resources. Several runners may share it."""

    def __init__(self, cluster: Cluster, clock: Clock) -> None:
        self._cluster = cluster
        self._cache: LoadingCache[None, list[Agent]] = LoadingCache(clock, 1, lambda _: _CACHE_TTL_SECONDS)

    async def agents(self) -> list[Agent]:
        """Return all Agents that can be parsed. May raise ``ClusterError``."""
        return await self._cache.get(None, self._read)

    async def _read(self) -> list[Agent]:
        return [a for item in await self._cluster.list(AGENT) if (a := _parse(item)) is not None]


def _parse(item: dict[str, object]) -> Agent | None:
    try:
        return Agent.model_validate(item)
    except ValidationError as error:
        _log.warning("Cannot parse Agent", error=str(error))
        return None
