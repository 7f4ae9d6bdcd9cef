"""The visitor's identity and clients. Their requests take no simulated time, so a paused demo stays paused."""

import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime

from starlette.requests import HTTPConnection

from incident_commander._core.ports import Query, Series
from incident_commander._fixes.guards.stops import BREAKER_CONFIG_MAP
from incident_commander._processes.console.identity.origin import check_origin
from incident_commander._processes.console.rest.backend import Caller
from incident_commander._processes.console.rest.models import AuthMode
from incident_commander._processes.gateway.settings import is_loopback
from incident_commander.api.kinds import CONFIG_MAP, INCIDENT
from incident_commander.errors import Forbidden
from incident_rehearsal._simulator.clock import VirtualClock
from incident_rehearsal._simulator.cluster import RehearsedCluster
from incident_rehearsal._simulator.faults import Call
from incident_rehearsal._simulator.prometheus.server import RehearsedMetrics
from incident_rehearsal._simulator.world import World

VISITOR = "visitor@example.com"
READ_ONLY_NAMESPACE = "payments"


class VisitorCluster(RehearsedCluster):
    """A client that may read everything, stop fixes, and write Incidents outside the read-only namespace."""

    def __init__(self, world: World) -> None:
        super().__init__(world.api, world.kubelet, world.audit, world.faults, random.Random(0), VISITOR)

    def _send_request[T](self, call: Call, handle: Callable[[], T]) -> T:
        """Enforce the demo user's permissions and run the request without latency, faults or auditing."""
        is_stop = (call.resource, call.name) == (CONFIG_MAP.resource, BREAKER_CONFIG_MAP)
        if (
            call.writes
            and not is_stop
            and (call.resource != INCIDENT.resource or call.namespace == READ_ONLY_NAMESPACE)
        ):
            raise Forbidden(f'User "{VISITOR}" cannot {call.verb} {call.resource} in the namespace "{call.namespace}"')
        return handle()


@dataclass(frozen=True, slots=True)
class VisitorMetrics:
    """A ``Metrics`` that queries whichever of several consecutive worlds was running at the requested time."""

    list_worlds: Callable[[], Sequence[World]]

    async def query(self, query: Query, at: datetime) -> list[Series]:
        """Run an instant query."""
        return await self._select_source(at).query(query, at)

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        """Run a range query."""
        return await self._select_source(start).query_range(query, start, end, step_seconds)

    def _select_source(self, start: datetime) -> RehearsedMetrics:
        """Return a Prometheus client for the oldest simulation that reaches ``start``, or else for the current one.

        The client has its own clock, so that query latency does not advance the simulation.
        """
        worlds = self.list_worlds()
        world = next((world for world in worlds if start <= world.clock.now()), worlds[-1])
        return RehearsedMetrics(world.prometheus, VirtualClock(), world.faults, VISITOR)


@dataclass(frozen=True, slots=True)
class VisitorAccess:
    """An ``Access`` without login, in which every caller is the visitor."""

    get_world: Callable[[], World]
    listen_host: str
    mode: AuthMode = "demo"

    async def authenticate(self, connection: HTTPConnection) -> Caller:
        """Return the visitor. Raises ``ApiError`` for a request from another site's page."""
        # The demo has no credentials to protect, so plain HTTP is allowed beyond loopback.
        scheme = "https" if connection.headers.get("origin", "").startswith("https:") else "http"
        url = f"{scheme}://{connection.headers.get('host', '')}"
        check_origin(connection, url, loopback_only=is_loopback(self.listen_host))
        return Caller(VISITOR, VisitorCluster(self.get_world()), key=VISITOR)

    async def is_allowed(self, caller: Caller, verb: str, namespace: str | None) -> bool:
        """Return True for reads, and for writes outside the read-only namespace."""
        return verb in ("get", "list", "watch") or namespace not in (None, READ_ONLY_NAMESPACE)
