"""The input and result types of guards."""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime

from incident_commander._core.ports import Object, Version
from incident_commander._core.ports.revision_records import RevisionRecords
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.guards.stops import StopRecord
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander._fixes.planning.blast_radius import StepImpact
from incident_commander._fixes.planning.policy import select_policy
from incident_commander.api.custom_fields import NO_CUSTOM_FIELDS, CustomFields
from incident_commander.api.incident import Attempt, Claim, GuardResult, Incident
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.api.policy import Mode, RemediationPolicy


@dataclass(frozen=True, slots=True)
class PastAttempt:
    """An attempt of any Incident of the cluster, for locks, cool-downs, budgets and loops."""

    incident_uid: str
    incident: str
    terminal: bool
    attempt: Attempt
    undone_by: str = ""
    """The user who requested the undo or reverted the change manually."""
    before: tuple[str, ...] = ()
    """Digests of the fields that it changed, as they were before (``_fixes/guards/undone_by_person.py``)."""
    revision: str = ""
    """The target's revision digest when the Incident was created; empty if unknown."""
    rejected_by: str = ""
    """The user who rejected the plan. Such a record is Refused and was never executed."""
    was_overwritten: bool = False
    """Whether ``undone_by`` wrote the previous values itself, as a deployment does, instead of requesting an undo."""
    is_escalated: bool = False
    """Whether the Incident was escalated, so that its outage may continue in another."""


@dataclass(frozen=True, slots=True)
class ClaimedIncident:
    """A claimed Incident, with the UIDs and references of its objects."""

    incident_uid: str
    incident: str
    claim: Claim
    objects: frozenset[str]


@dataclass(frozen=True, slots=True)
class Breaker:
    """A circuit breaker. It is only ever reset manually."""

    tripped: bool = False
    reason: str = ""
    reset_at: datetime | None = None
    namespaces: Mapping[str, Breaker] = field(default_factory=dict)
    """On the cluster-wide breaker: the breaker of each namespace that has ever tripped."""
    stops: Sequence[StopRecord] = field(default=(), compare=False)
    """Every stop in effect. ``reason`` is that of the first."""


@dataclass(frozen=True, slots=True)
class GuardInput:
    """The input to every guard, read from the API server just before the write."""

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
    taken_over: Sequence[ClaimedIncident] = ()
    """All claimed Incidents in the cluster."""
    breaker: Breaker = Breaker()
    operator_namespace: str = "incident-commander"
    disabled_actions: Collection[ActionName] = ()
    """Actions that this installation does not enable."""
    versions: Sequence[Version] | None = None
    """The target's versions from the change journals, newest first; None if they are unavailable."""
    impact: StepImpact = field(default_factory=StepImpact)
    """The step's blast radius, computed from the same reads."""
    policies: Sequence[RemediationPolicy] = ()
    """All policies of the cluster, for the step's dependants."""
    revision_records: RevisionRecords = field(default_factory=dict)
    """The change journals' records of the target's revisions."""
    custom_fields: CustomFields = NO_CUSTOM_FIELDS
    reverts_objects: bool = False
    """The chart value ``executor.revertObjects``."""
    situation: Situation | None = None
    """Everything that was read about the target, so that the approval rules see what the planner saw."""
    voted_at: datetime | None = None
    """The time since which a quorum has voted. Set only by the executor, for a plan that has not started."""

    @property
    def is_reviewed_proposal(self) -> bool:
        """Whether the plan is a proposed fix that runs only with a user's approval."""
        is_auto = self.policy is not None and self.policy.spec.mode is Mode.AUTO and not self.plan.needs_approval
        return self.plan.fix_proposal is not None and not is_auto

    def build_write(self) -> Write:
        """Return the step as the approval rules see it."""
        situation = self.situation or Situation(
            self.target,
            self.related,
            versions=self.versions,
            revision_records=self.revision_records,
            namespace=self.namespace,
        )
        return Write(self.plan, self.step, situation, self.now, self.impact)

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
    """A guard's result. ``reason`` is a CamelCase constant; ``message`` gives the problem and the next step."""

    allowed: bool
    reason: str
    message: str = ""
    retry_at: datetime | None = None
    """When to retry a temporary denial."""
    guard: str = ""
    """The guard's name in the chain."""
    summary: str = ""
    """The message without its command, if it has one that a length limit could truncate."""

    def to_result(self) -> GuardResult:
        """Convert the verdict to an entry of ``status.execution.guards``."""
        return GuardResult(guard=self.guard, allowed=self.allowed, reason=self.reason, message=self.message[:1024])


def allow(reason: str, message: str = "") -> GuardVerdict:
    """Return a verdict that allows the step."""
    return GuardVerdict(allowed=True, reason=reason, message=message)


def deny(
    reason: str, message: str, *, retry_at: datetime | None = None, guard: str = "", summary: str = ""
) -> GuardVerdict:
    """Return a verdict that denies the step, temporarily if ``retry_at`` is set."""
    return GuardVerdict(allowed=False, reason=reason, message=message, retry_at=retry_at, guard=guard, summary=summary)


Guard = Callable[[GuardInput], GuardVerdict]
