"""Polling of agent and circuit breaker state for metrics."""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable, Sequence
from datetime import datetime, timedelta
from functools import partial

import structlog

from incident_commander._adapters.telemetry.gauges import AgentGauges, AgentState, BreakerGauge, Council
from incident_commander._core.consensus.envelope import is_key_valid
from incident_commander._core.consensus.membership import list_members, quorum
from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.guards.breaker import list_tripped_namespaces
from incident_commander._fixes.guards.gather import read_breaker
from incident_commander._fixes.guards.guard import Breaker
from incident_commander._processes.coordinator.gather import read_agents
from incident_commander._processes.runtime.lease import is_lease_active
from incident_commander.api.agent import Agent
from incident_commander.api.kinds import LEASE
from incident_commander.errors import ClusterError, TooFewAgents

POLL_SECONDS = 30.0
_MAX_CLOCK_SKEW = timedelta(seconds=30)
_agents_log = structlog.get_logger(__name__)
_breaker_log = structlog.get_logger(__name__)


async def watch_agents(
    cluster: Cluster, clock: Clock, gauges: AgentGauges, namespace: str, stop: asyncio.Event
) -> None:
    """Update the agent gauges periodically until ``stop`` is set."""

    async def read() -> Council:
        return summarise_agents(await read_agents(cluster), await cluster.list(LEASE, namespace), clock.now())

    await _poll(read, gauges.show, partial(_agents_log.warning, "Cannot read Agents"), stop)


async def list_running_components(cluster: Cluster, clock: Clock, namespace: str) -> list[str]:
    """Return the names of the Leases that their holders renew. Raises ``ClusterError``."""
    leases = await cluster.list(LEASE, namespace)
    return [fields.name(lease) for lease in leases if is_lease_active(lease, clock.now(), _MAX_CLOCK_SKEW)]


async def watch_breaker(cluster: Cluster, gauge: BreakerGauge, namespace: str, stop: asyncio.Event) -> None:
    """Update the circuit breaker gauge periodically until ``stop`` is set."""

    async def read() -> Breaker:
        return (await read_breaker(cluster, namespace))[0]

    def show(breaker: Breaker | None) -> None:
        gauge.show(breaker.tripped if breaker else None, len(list_tripped_namespaces(breaker or Breaker())))

    await _poll(read, show, partial(_breaker_log.warning, "Cannot read the circuit breaker"), stop)


async def _poll[Seen](
    read: Callable[[], Awaitable[Seen]],
    show: Callable[[Seen | None], None],
    warn: Callable[..., None],
    stop: asyncio.Event,
) -> None:
    """Periodically pass the result of ``read`` to ``show``, or None after an error, until ``stop`` is set."""
    while not stop.is_set():
        try:
            show(await read())
        except (ClusterError, ValueError) as error:
            warn(error=str(error))
            show(None)
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(stop.wait(), POLL_SECONDS)


def summarise_agents(agents: Sequence[Agent], leases: Sequence[Object], now: datetime) -> Council:
    """Summarise agent and quorum state. An agent is available if it may vote and its Lease has not expired."""
    leases_by_name = {fields.name(lease): lease for lease in leases}
    members = list_members(agents, now)
    voters = {member.agent for member in members if not member.quarantined}
    available = {name for name in voters if is_lease_active(leases_by_name.get(f"agent-{name}", {}), now)}
    try:
        needed = quorum(len(members))
    except TooFewAgents:
        needed = 0
    states = []
    for agent in sorted(agents, key=lambda a: a.metadata.name):
        expiries = [key.not_after for key in agent.spec.public_keys if is_key_valid(key, now)]
        states.append(
            AgentState(
                name=agent.metadata.name,
                role=agent.spec.role.value,
                suspicion=agent.status.suspicion,
                quarantined=agent.status.quarantine is not None,
                heartbeat=fields.moment(leases_by_name.get(f"agent-{agent.metadata.name}"), "spec", "renewTime"),
                key_expiry=max(expiries, default=None),
            )
        )
    return Council(states, len(members), len(available), needed)
