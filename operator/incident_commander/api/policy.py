"""The RemediationPolicy resource: allowed actions, scope, limits and approval requirements."""

import enum
from typing import Annotated, Literal

from pydantic import Field

from incident_commander.api.markers import Key, Rule
from incident_commander.api.meta import Condition, Generation, Model, ObjectMeta, Percent, ShortText
from incident_commander.api.names import API_VERSION
from incident_commander.api.plan import MAX_PROMQL_CHECKS, ActionName, PromQLCheck
from incident_commander.api.role import Role
from incident_commander.api.statement import Severity


class Mode(enum.StrEnum):
    """Observe only recommends plans; Approve requires a user's approval for each plan; Auto executes them.

    Ordered from most to least restrictive.
    """

    OBSERVE = "Observe"
    APPROVE = "Approve"
    AUTO = "Auto"


class LabelSelector(Model):
    """Labels of the target."""

    match_labels: Annotated[dict[str, ShortText], Field(max_length=16)] = {}
    """Every pair must be present."""


class PolicyMatch(Model):
    """Selects the Incidents that the policy applies to. Empty matches all."""

    namespaces: Annotated[list[ShortText], Field(max_length=64)] = []
    """Shell globs for the target's namespace. The empty string matches cluster-scoped objects."""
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
    """A one-off or recurring period during which no plans are executed."""

    name: ShortText
    """Name of the window, unique in its list."""
    schedule: ShortText | None = None
    """Start of a recurring window, as a five-field cron expression."""
    duration_minutes: Annotated[int, Field(ge=1, le=10080)] | None = None
    """Duration of a recurring window in minutes."""
    timezone: ShortText = "UTC"
    """IANA name of the time zone of schedule."""
    from_: Annotated[TimeText | None, Field(alias="from")] = None
    """Start of a one-off window (RFC 3339)."""
    until: TimeText | None = None
    """End of a one-off window (RFC 3339)."""


def _require_positive_quantity(field: str, example: str) -> Rule:
    """Build the CEL rule that an optional field is a positive Kubernetes quantity."""
    return Rule(
        f"!has(self.{field}) || (isQuantity(self.{field}) && quantity(self.{field}).isGreaterThan(quantity('0')))",
        f"{field} must be a positive Kubernetes quantity, for example {example}",
    )


@_require_positive_quantity("maxMemory", "4Gi")
@_require_positive_quantity("maxCPU", "4 or 500m")
@_require_positive_quantity("maxVolume", "100Gi")
class Limits(Model):
    """Limits on remediation."""

    max_attempts: Annotated[int, Field(ge=1, le=5)] = 2
    """Maximum attempts per Incident, with any outcome, plus the last day's failed ones on the same revision."""
    cooldown_seconds: Annotated[int, Field(ge=0, le=86400)] = 300
    """Minimum time between actions on the same target, in seconds.

    It does not delay a different fix of the same outage that needs approval, or any with `safeFixes.enabled`.
    """
    max_concurrent: Annotated[int, Field(ge=1, le=100)] = 3
    """Maximum concurrent actions in the cluster, excluding those under verification."""
    max_per_hour: Annotated[int, Field(ge=1, le=1000)] = 20
    """Maximum actions per hour in the cluster."""
    max_per_namespace_per_hour: Annotated[int, Field(ge=1, le=1000)] | None = None
    """Maximum actions per hour in one namespace. Defaults to half of maxPerHour, rounded up."""
    min_healthy_percent: Percent = 51
    """Minimum percentage of the target's pods that must stay ready during a restart or deletion."""
    max_replicas: Annotated[int, Field(ge=1, le=10000)] = 20
    """Maximum replica count that a workload may be scaled to."""
    max_memory: ShortText = "4Gi"
    """No container's memory limit is raised beyond this quantity."""
    max_cpu: Annotated[ShortText, Field(alias="maxCPU")] = "4"
    """No container's CPU limit is raised beyond this quantity."""
    max_volume: ShortText | None = None
    """Maximum size that a volume may be expanded to. If unset, expansion is disabled, because it cannot be undone."""
    delete_empty_dir_data: bool = False
    """Allow evicting pods with emptyDir volumes and losing that data, like kubectl drain --delete-emptydir-data.

    Also allows replacing such pods in a StatefulSet without PersistentVolumeClaims.
    """

    @property
    def namespace_budget(self) -> int:
        """The effective value of ``maxPerNamespacePerHour``."""
        return self.max_per_namespace_per_hour or (self.max_per_hour + 1) // 2


@Rule(
    "!has(self.windowSeconds) || !has(self.settleSeconds) || self.settleSeconds < self.windowSeconds",
    "settleSeconds must be smaller than windowSeconds, or nothing would be measured",
)
class VerificationPolicy(Model):
    """Overrides for the Runbook's verification settings. Omitted fields keep the Runbook's values."""

    window_seconds: Annotated[int, Field(ge=5, le=7200)] | None = None
    """Length of the verification window in seconds."""
    settle_seconds: Annotated[int, Field(ge=0, le=3600)] | None = None
    """Grace period after the write, in seconds."""
    poll_seconds: Annotated[int, Field(ge=1, le=600)] | None = None
    """Interval between checks in seconds."""
    promql: Annotated[list[PromQLCheck], Field(max_length=MAX_PROMQL_CHECKS), Key("name")] = []
    """PromQL checks that must pass in addition to the Runbook's."""


class ApprovalPolicy(Model):
    """Settings for approval requests."""

    expires_after_seconds: Annotated[int, Field(ge=30, le=86400)] = 900
    """Seconds until an approval request expires. An expired plan is not executed."""
    for_measured_harm: bool = False
    """Requires approval in mode Auto for a rollback or revert that rests on measured errors or latency. Rollbacks of
    failing pods stay automatic.
    """


@Rule(
    "!has(self.minQuorum) || self.minQuorum >= 3",
    "spec.consensus may only be stricter than the default: minQuorum is at least 3, the smallest legal quorum "
    "(of 4 agents), and at most 64; leave it out for the default. "
    "The executor takes the higher of minQuorum and the default for the number of agents",
)
class ConsensusPolicy(Model):
    """Voting requirements, which may only be stricter than the defaults."""

    min_quorum: Annotated[int, Field(ge=1, le=64)] | None = None
    """The quorum is the higher of this value and the default, (n+f+1)/2 rounded up.

    The default depends on the number of agents, so validation only enforces the lowest possible quorum, 3.
    """
    required_roles: Annotated[list[Role], Field(max_length=6)] = []
    """Roles that must be among the approvers."""
    round_seconds: Annotated[int, Field(ge=5, le=600)] = 60
    """How long a round is open, in seconds."""
    max_rounds: Annotated[int, Field(ge=1, le=5)] = 3
    """Number of rounds without a quorum after which the Incident is escalated."""


class GitOps(enum.StrEnum):
    """How to treat a target that a GitOps controller would revert. Propose only recommends the plan. PullRequest opens
    a pull request. Mitigate first pauses reconciliation and patches the cluster. Patch applies the plan anyway.
    Replacing pods and aborting a Rollout cause no drift, so they run directly with every value.

    Ordered from most to least restrictive.
    """

    PROPOSE = "Propose"
    PULL_REQUEST = "PullRequest"
    MITIGATE = "Mitigate"
    PATCH = "Patch"


class UserEdits(enum.StrEnum):
    """How mode Auto treats a plan that reverts or counteracts a user's valid edit, such as a scale-down or a lowered
    limit. RequireApproval waits for approval; Override executes the plan automatically.
    """

    REQUIRE_APPROVAL = "RequireApproval"
    OVERRIDE = "Override"


class Detection(enum.StrEnum):
    """The source of Incidents. Alerts waits for an alert rule. Watch also lets the detector report an unambiguous
    failure from the cluster's state, which requires the chart value detector.enabled.
    """

    ALERTS = "Alerts"
    WATCH = "Watch"


class ReleaseAnalysis(enum.StrEnum):
    """Whether to judge each rollout and ConfigMap edit from request metrics. Report records the verdict as an Event.
    Enabled also opens an Incident for a regression. Both require the chart value detector.releaseAnalysis.
    With detector.changeAnalysis, this applies to every recorded change.
    """

    DISABLED = "Disabled"
    REPORT = "Report"
    ENABLED = "Enabled"


class WorkerPolicy(Model):
    """Opt-ins for queue workers. Without them, a backlog alert is diagnosed and its fix is offered for approval."""

    detection: bool = False
    """Lets the detector open an Incident when a worker's consumption falls and its backlog grows. Requires the chart
    value detector.releaseAnalysis.
    """
    automatic_fixes: bool = False
    """Lets mode Auto fix a worker whose failure shows only in its queue. All other approval rules still apply."""


class SafeFixes(Model):
    """Lets mode Auto decide from the measured harm and the risk of the write, instead of asking for every edit."""

    enabled: bool = False
    """Applies a fix without approval if the harm is serious, the cause fits and the way back is known to be safe. Also
    lets a user approve a rollback over a migration, and an owner declare a version compatible.
    """
    wait_seconds: Annotated[int, Field(ge=60, le=86400)] = 300
    """Seconds from the delivery of a page until a safe fix that rests only on timing is applied without a response.
    It is never applied if this is not less than approval.expiresAfterSeconds.
    """


class NetworkPolicies(enum.StrEnum):
    """Whether the network plugin enforces NetworkPolicies, which cannot be detected through the API.

    LimitTraffic requires Enforced, because its NetworkPolicy would otherwise have no effect.
    """

    UNKNOWN = "Unknown"
    ENFORCED = "Enforced"


NamespaceName = Annotated[str, Field(max_length=63, pattern="^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")]


class NamespaceGroup(Model):
    """Namespaces whose Incidents may show each other's health, changes and queue metrics.

    Logs, the messages of Events and configuration values stay private.
    """

    name: Annotated[str, Field(min_length=1, max_length=63)]
    """Name of the group, unique in its list."""
    namespaces: Annotated[list[NamespaceName], Field(min_length=2, max_length=32)]
    """Exact names of the members. Globs and selectors are not supported, so that a tenant cannot add itself."""


@Rule(
    "!has(self.mode) || self.mode == 'Observe' || (has(self.actions) && size(self.actions) > 0)",
    "mode Approve or Auto needs spec.actions: list the actions that this policy allows, "
    "for example [RestartRollout]; or use mode Observe",
)
class RemediationPolicySpec(Model):
    """Allowed actions, scope, limits and approval requirements.

    The most restrictive matching policy wins. If none matches, the mode is Observe.
    """

    mode: Mode = Mode.OBSERVE
    match: PolicyMatch = PolicyMatch()
    actions: Annotated[list[ActionName], Field(max_length=32)] = []
    """Allowed actions. If empty, only Escalate is allowed."""
    auto_proposers: Annotated[list[ShortText], Field(max_length=64)] | None = None
    """Users whose low-risk FixProposals mode Auto runs without approval, such as system:serviceaccount:shop:ci."""
    auto_runbooks: (
        Annotated[
            list[Annotated[str, Field(max_length=286, pattern="^[a-z0-9.-]+@[0-9a-f]{32}$")]], Field(max_length=64)
        ]
        | None
    ) = None
    """Runbooks whose custom fixes mode Auto runs without approval, each as NAME@DIGEST from its approval request.
    Editing the Runbook changes the digest.
    """
    prevention: Mode = Mode.OBSERVE
    """Mode for plans that act on a forecast, before anything has failed. The stricter of this and mode applies."""
    min_confidence: Percent = 0
    """Minimum diagnosis confidence for any action, in percent. The built-in thresholds always apply as well."""
    limits: Limits = Limits()
    freeze_windows: Annotated[list[FreezeWindow], Field(max_length=16), Key("name")] = []
    """Periods during which no plans are executed."""
    verification: VerificationPolicy = VerificationPolicy()
    approval: ApprovalPolicy = ApprovalPolicy()
    consensus: ConsensusPolicy = ConsensusPolicy()
    safe_fixes: SafeFixes = SafeFixes()
    git_ops: GitOps = GitOps.PROPOSE
    user_edits: UserEdits = UserEdits.REQUIRE_APPROVAL
    revert_harmful_edits: bool = False
    """Lets mode Auto revert a valid edit whose harm the agents measured. Edits of credentials, database or external
    addresses, access control and maintenance switches, and scaling to zero, still need approval.
    """
    restore_last_working_state: bool = False
    """Lets mode Auto restore a recorded version of an object, for example across several changes or after the object
    was re-created. The harm must be measured, and all other approval rules still apply.
    """
    network_policies: NetworkPolicies = NetworkPolicies.UNKNOWN
    detection: Detection = Detection.ALERTS
    escalate_severe_harm: bool = False
    """Makes an Incident Critical when its workload has no ready pod or most of its requests have begun to fail, so
    that notification routes for Critical apply. RemediationPolicies still match the severity of its alerts.
    """
    release_analysis: ReleaseAnalysis = ReleaseAnalysis.DISABLED
    release_grace_seconds: Annotated[int, Field(ge=0, le=900)] = 180
    """Seconds after a release during which mode Auto does not roll it back, as long as all old pods still serve.

    Lost capacity or measured harm ends the wait. 0 disables it.
    """
    workers: WorkerPolicy = WorkerPolicy()
    namespace_groups: Annotated[list[NamespaceGroup] | None, Field(max_length=32), Key("name")] = None
    """Groups of namespaces that may see each other's health, changes and queue metrics. The groups of all policies
    apply, whatever their match. Add them to an existing policy, because a new one also restricts what it matches.
    """


class RemediationPolicyStatus(Model):
    """Whether the policy is valid and effective."""

    observed_generation: Generation = 0
    """The metadata.generation that this status reflects."""
    conditions: Annotated[list[Condition], Field(max_length=8), Key("type")] = []
    """Accepted and Effective."""


class RemediationPolicy(Model):
    """Controls which remediation actions are allowed, where, how often and with whose approval."""

    api_version: Literal["incidentcommander.io/v1alpha1"] = API_VERSION
    kind: Literal["RemediationPolicy"] = "RemediationPolicy"
    metadata: ObjectMeta = ObjectMeta()
    spec: RemediationPolicySpec = RemediationPolicySpec()
    status: RemediationPolicyStatus = RemediationPolicyStatus()
