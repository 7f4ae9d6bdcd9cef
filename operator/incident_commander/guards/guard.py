"""What a guard is given and what it answers. The chain is evaluated in order, all of it is recorded."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime

from incident_commander.api.incident import Attempt, Claim, GuardResult, Incident
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.api.policy import RemediationPolicy
from incident_commander.evidence import fields
from incident_commander.planning.blast_radius import StepImpact
from incident_commander.planning.policy import select_policy
from incident_commander.ports import Object, Version


@dataclass(frozen=True, slots=True)
class PastAttempt:
    """An attempt of any Incident of the cluster, for locks, cool-downs, budgets and loops."""

    incident_uid: str
    incident: str
    terminal: bool
    attempt: Attempt
    undone_by: str = ""
    """The person at whose request it was taken back, or who did so by hand."""
    before: tuple[str, ...] = ()
    """Digests of the fields that it changed, as they were before (``guards/undone_by_person.py``)."""


@dataclass(frozen=True, slots=True)
class TakenOver:
    """An Incident that somebody has taken over, and the UIDs and references of the objects that it is about."""

    incident_uid: str
    incident: str
    claim: Claim
    about: frozenset[str]


@dataclass(frozen=True, slots=True)
class Breaker:
    """A circuit breaker. It is only ever reset manually."""

    tripped: bool = False
    reason: str = ""
    reset_at: datetime | None = None
    namespaces: Mapping[str, Breaker] = field(default_factory=dict)
    """On the cluster-wide breaker: the breaker of each namespace that has ever tripped."""


@dataclass(frozen=True, slots=True)
class GuardInput:
    """Everything a guard may look at, read from the API server just before the write."""

    now: datetime
    incident: Incident
    plan: Plan
    step: Step
    target: Object
    policy: RemediationPolicy | None
    """The most restrictive policy that matches; None means Observe."""
    namespace: Object | None = None
    related: Mapping[str, Sequence[Object]] = field(default_factory=dict)
    """Pods of the target, PodDisruptionBudgets of the namespace, ... by ``Kind.resource``."""
    history: Sequence[PastAttempt] = ()
    taken_over: Sequence[TakenOver] = ()
    """By people, of any Incident of the cluster."""
    breaker: Breaker = Breaker()
    operator_namespace: str = "incident-commander"
    disabled_actions: Collection[ActionName] = ()
    """Actions that this installation does not enable."""
    undoing: bool = False
    """Taking back our own change: attempts, cool-down, budget and freeze windows do not hold it up."""
    versions: Sequence[Version] | None = None
    """The target's versions from the change journals, newest first; None if they are unavailable."""
    impact: StepImpact = field(default_factory=StepImpact)
    """The step's blast radius, computed from the same reads."""
    policies: Sequence[RemediationPolicy] = ()
    """All policies of the cluster, for the step's dependants."""

    def policy_for(self, obj: Object) -> RemediationPolicy | None:
        """Return the effective policy of another object in the blast radius."""
        return select_policy(
            self.policies,
            namespace=fields.namespace(obj),
            labels=fields.strings(obj, "metadata", "labels"),
            severity=self.incident.spec.severity,
            target_kind=fields.text(obj, "kind"),
        )


@dataclass(frozen=True, slots=True)
class GuardVerdict:
    """``reason`` is a CamelCase constant; ``message`` says what was found and what to do."""

    allowed: bool
    reason: str
    message: str = ""
    retry_at: datetime | None = None
    """When waiting alone may change the verdict."""
    guard: str = ""
    """Whose it is, as the chain names it."""

    def to_result(self) -> GuardResult:
        """As ``status.execution.guards`` records it."""
        return GuardResult(guard=self.guard, allowed=self.allowed, reason=self.reason, message=self.message[:1024])


def allow(reason: str, message: str = "") -> GuardVerdict:
    """The guard has nothing against it."""
    return GuardVerdict(allowed=True, reason=reason, message=message)


def deny(reason: str, message: str, *, retry_at: datetime | None = None, guard: str = "") -> GuardVerdict:
    """Not now (``retry_at``), or not at all."""
    return GuardVerdict(allowed=False, reason=reason, message=message, retry_at=retry_at, guard=guard)


Guard = Callable[[GuardInput], GuardVerdict]
