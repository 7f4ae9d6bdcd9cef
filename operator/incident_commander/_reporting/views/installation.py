"""The state of the installation: agents, policies, circuit breakers and processes."""

from datetime import datetime, timedelta
from typing import Literal

from incident_commander._core.consensus.envelope import is_key_valid
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._reporting.views.base import View
from incident_commander.api.agent import Agent
from incident_commander.api.meta import Condition, Timestamp
from incident_commander.api.outcomes import Tone
from incident_commander.api.policy import RemediationPolicySpec

AgentHealth = Literal["Ready", "Unavailable", "Quarantined", "Unknown"]
DependencyHealth = Literal["Healthy", "Degraded", "Failing", "Idle"]


class AgentView(View):
    """An agent's liveness and trust status."""

    name: str
    role: str
    state: AgentHealth
    tone: Tone
    message: str
    heartbeat_at: Timestamp | None
    quarantined_since: Timestamp | None
    suspicion: int
    key_expires_at: Timestamp


class AgentList(View):
    """All agents, in the order in which they publish statements."""

    items: list[AgentView]
    gaps: list[str]


class PolicyView(View):
    """A RemediationPolicy."""

    name: str
    spec: RemediationPolicySpec
    conditions: list[Condition]


class PolicyList(View):
    """All RemediationPolicies."""

    items: list[PolicyView]


class BreakerView(View):
    """The circuit breakers."""

    tripped: bool
    """Whether remediation is stopped in the whole cluster."""
    reason: str
    tripped_namespaces: list[str]


class QueueView(View):
    """A work queue."""

    name: str
    depth: float


class ProcessView(View):
    """The resource usage of one of the operator's processes."""

    name: str
    cpu_cores: float | None
    memory_bytes: float | None


class DependencyView(View):
    """The requests to a notification destination or audit sink in the last hour."""

    name: str
    state: DependencyHealth
    tone: Tone
    succeeded: int
    failed: int


class ModelUsage(DependencyView):
    """The requests to a language model in the last hour, and its cost in the last 24 hours."""

    mean_latency_seconds: float | None
    spent_usd: float
    saved_usd: float


class BudgetView(View):
    """Language model spending against a cap."""

    period: str
    spent_usd: float
    cap_usd: float | None


class InstallationStatus(View):
    """The state of the operator. Parts that could not be read are empty and explained in `gaps`."""

    breaker: BreakerView | None
    queues: list[QueueView]
    processes: list[ProcessView]
    destinations: list[DependencyView]
    sinks: list[DependencyView]
    models: list[ModelUsage]
    budgets: list[BudgetView]
    gaps: list[str]
    orphaned_pauses: list[str] = []
    """Warnings about GitOps pauses whose Incident was deleted."""


def build_agent_view(agent: Agent, lease: Object | None, now: datetime) -> AgentView:
    """Build an agent's view. ``lease`` is empty if the agent has none, and None if Leases cannot be read."""
    state, tone, message = _classify_agent(agent, lease, now)
    return AgentView(
        name=agent.metadata.name,
        role=agent.spec.role,
        state=state,
        tone=tone,
        message=message,
        heartbeat_at=fields.moment(lease, "spec", "renewTime"),
        quarantined_since=agent.status.quarantine.since if agent.status.quarantine else None,
        suspicion=agent.status.suspicion,
        key_expires_at=max(key.not_after for key in agent.spec.public_keys),
    )


def _classify_agent(agent: Agent, lease: Object | None, now: datetime) -> tuple[AgentHealth, Tone, str]:
    """Return an agent's health, display tone and explanation, from its quarantine, signing keys and Lease."""
    if agent.status.quarantine is not None:
        # The quarantine's message and proof describe an Incident that the caller may have no access to.
        return "Quarantined", Tone.BAD, f"Its votes are ignored ({agent.status.quarantine.offence})"
    if not any(is_key_valid(key, now) for key in agent.spec.public_keys):
        return "Unavailable", Tone.BAD, "It has no valid signing key; rotate its key"
    if lease is None:
        return "Unknown", Tone.PLAIN, "Its heartbeat cannot be read"
    spec, renewed_at = fields.mapping(lease, "spec"), fields.moment(lease, "spec", "renewTime")
    lifetime = timedelta(seconds=spec.get("leaseDurationSeconds") or 0)
    if renewed_at is None or not spec.get("holderIdentity") or renewed_at + lifetime < now:
        return "Unavailable", Tone.BAD, "It has no recent heartbeat; check its pod"
    return "Ready", Tone.GOOD, ""
