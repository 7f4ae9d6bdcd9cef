"""RemediationPolicy: what may be done, where, by which actions, how often, and who must agree."""

from __future__ import annotations

import enum
from typing import Annotated, Literal

from pydantic import Field

from incident_commander.api.markers import Key, Rule
from incident_commander.api.meta import Condition, Generation, Model, ObjectMeta, Percent, ShortText
from incident_commander.api.names import API_VERSION
from incident_commander.api.plan import ActionName, PromQLCheck
from incident_commander.api.role import Role
from incident_commander.api.statement import Severity


class Mode(enum.StrEnum):
    """Observe recommends only; Approve asks a person for each plan; Auto acts.

    From the most to the least restrictive.
    """

    OBSERVE = "Observe"
    APPROVE = "Approve"
    AUTO = "Auto"


class LabelSelector(Model):
    """Labels of the target."""

    match_labels: Annotated[dict[str, ShortText], Field(max_length=16)] = {}
    """Every pair must be present."""


class PolicyMatch(Model):
    """Which Incidents the policy is about. Empty matches everything."""

    namespaces: Annotated[list[ShortText], Field(max_length=64)] = []
    """Shell globs over the target's namespace; the empty string stands for cluster-level objects."""
    selector: LabelSelector = LabelSelector()
    severities: Annotated[list[Severity], Field(max_length=3)] = []
    """Severities of the Incident."""
    kinds: Annotated[list[ShortText], Field(max_length=16)] = []
    """Kinds of the target."""


TimeText = Annotated[ShortText, Field(json_schema_extra={"format": "date-time"})]
"""RFC 3339, checked by the API server and kept as it was written."""


@Rule(
    "(has(self.schedule) || has(self.durationMinutes)) != (has(self.from) || has(self.until))",
    "a freeze window has either schedule and durationMinutes (recurring), or from and until (once): "
    "write one of the two forms",
)
@Rule(
    "has(self.schedule) == has(self.durationMinutes)",
    "a recurring freeze window needs both schedule and durationMinutes",
)
@Rule("has(self.from) == has(self.until)", "a freeze window of one time span needs both from and until")
@Rule("!has(self.from) || !has(self.until) || self.from < self.until", "until must be later than from")
@Rule(
    "!has(self.schedule) || self.schedule.matches('^[0-9A-Za-z*?,/#-]+( +[0-9A-Za-z*?,/#-]+){4}$')",
    "schedule must be five-field cron (minute hour day-of-month month day-of-week), for example 0 22 * * 5",
)
class FreezeWindow(Model):
    """A time at which nothing is done: one time span, or a recurring one."""

    name: ShortText
    """Name of the window, unique in its list."""
    schedule: ShortText | None = None
    """Recurring: five-field cron at which the window begins."""
    duration_minutes: Annotated[int, Field(ge=1, le=10080)] | None = None
    """Recurring: how long it lasts, in minutes."""
    timezone: ShortText = "UTC"
    """IANA name of the time zone of schedule."""
    from_: Annotated[TimeText | None, Field(alias="from")] = None
    """Once: begin (RFC 3339)."""
    until: TimeText | None = None
    """Once: end (RFC 3339)."""


def _positive(field: str, example: str) -> Rule:
    return Rule(
        f"!has(self.{field}) || (isQuantity(self.{field}) && quantity(self.{field}).isGreaterThan(quantity('0')))",
        f"{field} must be a positive Kubernetes quantity, for example {example}",
    )


@_positive("maxMemory", "4Gi")
@_positive("maxCPU", "4 or 500m")
@_positive("maxVolume", "100Gi")
class Limits(Model):
    """Bounds on what may be done."""

    max_attempts: Annotated[int, Field(ge=1, le=5)] = 2
    """Per Incident; attempts that did nothing or were inconclusive count."""
    cooldown_seconds: Annotated[int, Field(ge=0, le=86400)] = 300
    """Between two actions on one target."""
    max_concurrent: Annotated[int, Field(ge=1, le=100)] = 3
    """Actions carried out at once in the cluster. What is only being measured does not count."""
    max_per_hour: Annotated[int, Field(ge=1, le=1000)] = 20
    """Actions per hour in the cluster."""
    min_healthy_percent: Percent = 51
    """Restarting or deleting never leaves fewer ready pods of the target than this."""
    max_replicas: Annotated[int, Field(ge=1, le=10000)] = 20
    """No workload is scaled beyond this."""
    max_memory: ShortText = "4Gi"
    """No container's memory limit is raised beyond this quantity."""
    max_cpu: Annotated[ShortText, Field(alias="maxCPU")] = "4"
    """No container's CPU limit is raised beyond this quantity."""
    max_volume: ShortText | None = None
    """No volume is grown beyond this quantity. Without it none is grown at all, for a volume never shrinks again."""
    delete_empty_dir_data: bool = False
    """Pods with emptyDir volumes may be evicted, and what is in these is lost (as --delete-emptydir-data of kubectl
    drain). So may those of a StatefulSet without claims be replaced.
    """


@Rule(
    "!has(self.windowSeconds) || !has(self.settleSeconds) || self.settleSeconds < self.windowSeconds",
    "settleSeconds must be smaller than windowSeconds, or nothing would be measured",
)
class VerificationPolicy(Model):
    """Overrides of the runbook's verification; what is left out stays as the runbook says."""

    window_seconds: Annotated[int, Field(ge=5, le=7200)] | None = None
    """For how long success is measured, in seconds."""
    settle_seconds: Annotated[int, Field(ge=0, le=3600)] | None = None
    """Not judged during this time after the write, in seconds."""
    poll_seconds: Annotated[int, Field(ge=1, le=600)] | None = None
    """How often it is measured, in seconds."""
    promql: Annotated[list[PromQLCheck], Field(max_length=8), Key("name")] = []
    """Queries that must hold as well, beside those of the runbook."""


class ApprovalPolicy(Model):
    """How long a person has to approve."""

    expires_after_seconds: Annotated[int, Field(ge=30, le=86400)] = 900
    """Without a decision after so many seconds nothing is done."""


@Rule(
    "!has(self.minQuorum) || self.minQuorum >= 3",
    "spec.consensus may only be stricter than the default: minQuorum is at least 3, the smallest legal quorum "
    "(of 4 agents), and at most 64; leave it out for the default. "
    "The executor takes the higher of minQuorum and the default for the number of agents",
)
class ConsensusPolicy(Model):
    """May only be stricter than the default."""

    min_quorum: Annotated[int, Field(ge=1, le=64)] | None = None
    """The quorum is the higher of this and the default (n+f+1)/2, rounded up. The default depends on the number of
    agents, so that only the smallest legal one, 3, can be held against it here.
    """
    required_roles: Annotated[list[Role], Field(max_length=6)] = []
    """Roles that must be among the approvers."""
    round_seconds: Annotated[int, Field(ge=5, le=600)] = 60
    """How long a round is open, in seconds."""
    max_rounds: Annotated[int, Field(ge=1, le=5)] = 3
    """After so many rounds without a quorum people are asked."""


class GitOps(enum.StrEnum):
    """What to do with a target that a GitOps controller would revert: show the plan to people, or patch all
    the same.
    """

    PROPOSE = "Propose"
    PATCH = "Patch"


class UserEdits(enum.StrEnum):
    """How mode Auto treats a plan that reverts or counteracts a user's valid edit, such as a scale-down or a lowered
    limit. RequireApproval waits for approval; Override executes the plan automatically.
    """

    REQUIRE_APPROVAL = "RequireApproval"
    OVERRIDE = "Override"


class NetworkPolicies(enum.StrEnum):
    """Whether the network plugin enforces NetworkPolicies, which no API tells. LimitTraffic needs Enforced: elsewhere
    its NetworkPolicy would be stored and do nothing.
    """

    UNKNOWN = "Unknown"
    ENFORCED = "Enforced"


@Rule(
    "!has(self.mode) || self.mode == 'Observe' || (has(self.actions) && size(self.actions) > 0)",
    "mode Approve or Auto needs spec.actions: list the actions that this policy allows, "
    "for example [RestartRollout]; or use mode Observe",
)
class RemediationPolicySpec(Model):
    """What may be done, where, by which actions, how often, and who must agree. The most restrictive policy that
    matches wins; none means Observe.
    """

    mode: Mode = Mode.OBSERVE
    match: PolicyMatch = PolicyMatch()
    actions: Annotated[list[ActionName], Field(max_length=32)] = []
    """Allowed actions; empty allows none but Escalate."""
    min_confidence: Percent = 0
    """How sure a diagnosis must be before anything is done, in percent. The operator's own bars hold in any case."""
    limits: Limits = Limits()
    freeze_windows: Annotated[list[FreezeWindow], Field(max_length=16), Key("name")] = []
    """Times at which nothing is done."""
    verification: VerificationPolicy = VerificationPolicy()
    approval: ApprovalPolicy = ApprovalPolicy()
    consensus: ConsensusPolicy = ConsensusPolicy()
    git_ops: GitOps = GitOps.PROPOSE
    user_edits: UserEdits = UserEdits.REQUIRE_APPROVAL
    network_policies: NetworkPolicies = NetworkPolicies.UNKNOWN


class RemediationPolicyStatus(Model):
    """Whether the policy is understood."""

    observed_generation: Generation = 0
    """metadata.generation that status is about."""
    conditions: Annotated[list[Condition], Field(max_length=8), Key("type")] = []
    """Accepted and Effective."""


class RemediationPolicy(Model):
    """What may be done, where, by which actions, how often, and who must agree."""

    api_version: Literal["incidentcommander.io/v1alpha1"] = API_VERSION
    kind: Literal["RemediationPolicy"] = "RemediationPolicy"
    metadata: ObjectMeta = ObjectMeta()
    spec: RemediationPolicySpec = RemediationPolicySpec()
    status: RemediationPolicyStatus = RemediationPolicyStatus()
