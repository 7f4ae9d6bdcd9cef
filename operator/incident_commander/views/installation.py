"""The state of the installation: agents, policies, circuit breakers and processes."""

from __future__ import annotations

from typing import Literal

from incident_commander.api.meta import Condition, Timestamp
from incident_commander.api.outcomes import Tone
from incident_commander.api.policy import RemediationPolicySpec
from incident_commander.views.base import View


class AgentView(View):
    """An agent's liveness and trust status."""

    name: str
    role: str
    state: Literal["Ready", "Unavailable", "Quarantined", "Unknown"]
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
    state: Literal["Healthy", "Degraded", "Failing", "Idle"]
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
