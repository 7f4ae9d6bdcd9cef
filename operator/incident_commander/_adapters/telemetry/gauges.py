"""Gauges for open Incidents, agents and circuit breakers."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from prometheus_client import CollectorRegistry, Gauge

from incident_commander._adapters.telemetry.instruments import consensus, incidents
from incident_commander._adapters.telemetry.instruments.instrument import OPEN_PHASES


@dataclass(frozen=True, slots=True)
class PhaseStats:
    """The number of open Incidents in a phase, and the longest time spent in it."""

    count: int = 0
    max_seconds: float = 0.0


class IncidentGauges:
    """The coordinator's gauges for open Incidents."""

    def __init__(self, registry: CollectorRegistry) -> None:
        self._open = incidents.OPEN_INCIDENTS.make(registry)
        self._age = incidents.OPEN_INCIDENT_AGE.make(registry)
        self._storms = incidents.OPEN_STORMS.make(registry)

    def show(self, phases: Mapping[str, PhaseStats], storms: int) -> None:
        """Update the gauges, setting omitted phases to zero."""
        for phase in OPEN_PHASES:
            standing = phases.get(phase, PhaseStats())
            self._open.labels(phase).set(standing.count)
            self._age.labels(phase).set(standing.max_seconds)
        self._storms.set(storms)


@dataclass(frozen=True, slots=True)
class AgentState:
    """An agent's state. Unknown times are None."""

    name: str
    role: str
    suspicion: int
    quarantined: bool
    heartbeat: datetime | None
    key_expiry: datetime | None


@dataclass(frozen=True, slots=True)
class Council:
    """The agents and their voting capacity. ``quorum`` is 0 if there are too few members to decide."""

    agents: Sequence[AgentState]
    members: int
    available: int
    quorum: int


class AgentGauges:
    """The coordinator's gauges for agents. Unreadable values are removed to avoid exporting stale data."""

    def __init__(self, registry: CollectorRegistry) -> None:
        self._heartbeat = consensus.AGENT_HEARTBEAT.make(registry)
        self._suspicion = consensus.AGENT_SUSPICION.make(registry)
        self._quarantined = consensus.AGENT_QUARANTINED.make(registry)
        self._key_expiry = consensus.AGENT_KEY_EXPIRY.make(registry)
        self._council = consensus.CONSENSUS_MEMBERS.make(registry)

    def show(self, council: Council | None) -> None:
        """Update the gauges, or clear them if ``council`` is None (API server unavailable)."""
        for gauge in (self._heartbeat, self._suspicion, self._quarantined, self._key_expiry, self._council):
            gauge.clear()
        if council is None:
            return
        for agent in council.agents:
            self._heartbeat.labels(agent.name, agent.role).set(_unix(agent.heartbeat))
            self._suspicion.labels(agent.name, agent.role).set(agent.suspicion)
            self._quarantined.labels(agent.name, agent.role).set(agent.quarantined)
            self._key_expiry.labels(agent.name, agent.role).set(_unix(agent.key_expiry))
        for state, count in (("Counting", council.members), ("Able", council.available), ("Needed", council.quorum)):
            self._council.labels(state).set(count)


class BreakerGauge:
    """The executor's circuit breaker gauges."""

    def __init__(self, registry: CollectorRegistry) -> None:
        self._tripped = incidents.CIRCUIT_BREAKER_STATE.make(registry)
        self._namespaces = incidents.NAMESPACE_BREAKERS.make(registry)

    def show(self, tripped: bool | None, tripped_namespaces: int = 0) -> None:
        """Update the gauges, or clear them if ``tripped`` is None (API server unavailable)."""
        self._tripped.clear()
        self._namespaces.clear()
        if tripped is not None:
            self._namespaces.labels("Tripped").set(tripped_namespaces)
            for state, now in (("Closed", not tripped), ("Tripped", tripped)):
                self._tripped.labels(state).set(now)


class _LeaderGauge:
    """Counts by state. A former leader reports zero, since its counts are stale."""

    def __init__(self, gauge: Gauge, is_leader: Callable[[], bool]) -> None:
        self._gauge = gauge
        self._is_leader = is_leader

    def show(self, state: str, count: int) -> None:
        """Update the count of one state."""
        self._gauge.labels(state).set_function(lambda: count if self._is_leader() else 0)


class PauseGauge(_LeaderGauge):
    """The number of GitOps pauses by state."""

    def __init__(self, registry: CollectorRegistry, is_leader: Callable[[], bool]) -> None:
        super().__init__(incidents.GITOPS_PAUSES.make(registry), is_leader)


class RepositoryGauge(_LeaderGauge):
    """The number of repositories by the state of their credentials."""

    def __init__(self, registry: CollectorRegistry, is_leader: Callable[[], bool]) -> None:
        super().__init__(incidents.GITOPS_REPOSITORIES.make(registry), is_leader)


def _unix(at: datetime | None) -> float:
    """Return the time in Unix seconds, or 0 if it is unset."""
    return at.timestamp() if at is not None else 0.0
