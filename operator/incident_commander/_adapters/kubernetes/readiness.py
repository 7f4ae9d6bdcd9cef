"""The readiness check: the API server is reachable and serves the Incident CRD."""

import asyncio
from datetime import datetime, timedelta

from incident_commander._core.ports import Clock, Cluster
from incident_commander.api.kinds import INCIDENT
from incident_commander.errors import ClusterError

ANSWER_SECONDS = 2.0
"""Shorter than the probe timeout, so that the probe receives the failure reason."""
_CACHE_TTL = timedelta(seconds=2)
MISSING = "the Incident CRD is not installed; run: incident-commander crds apply"


class Readiness:
    """An on-demand readiness check whose result is cached for two seconds."""

    def __init__(self, cluster: Cluster, clock: Clock) -> None:
        self._cluster = cluster
        self._clock = clock
        self._lock = asyncio.Lock()
        self._cached: tuple[datetime, str] | None = None

    async def find_problem(self) -> str:
        """Return why the process is not ready, or an empty string if it is."""
        async with self._lock:
            now = self._clock.now()
            if self._cached is None or now - self._cached[0] > _CACHE_TTL:
                self._cached = (now, await self._check())
            return self._cached[1]

    async def _check(self) -> str:
        """Return an error message if the API server is unavailable or lacks the Incident CRD, else an empty string."""
        try:
            async with asyncio.timeout(ANSWER_SECONDS):
                installed = await self._cluster.offers(INCIDENT, fresh=True)
        except TimeoutError:
            return f"the API server did not respond within {ANSWER_SECONDS:g} s"
        except ClusterError as error:
            return f"the API server is unavailable: {error}"
        return "" if installed else MISSING
