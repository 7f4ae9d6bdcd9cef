"""The RemediationPolicy resource: allowed actions, scope, limits and approval requirements."""

import enum
from typing import Annotated, Any, Literal

from pydantic import Field, model_validator

from incident_commander.api.markers import Key, Rule
from incident_commander.api.meta import Condition, Generation, Model, ObjectMeta, Percent, ShortText
from incident_commander.api.names import API_VERSION
from incident_commander.api.plan import MAX_PROMQL_CHECKS, ActionName, PromQLCheck
from incident_commander.api.removed_settings import is_auto_withheld
from incident_commander.api.role import Role
from incident_commander.api.statement import Severity


class Mode(enum.StrEnum):
    """Observe only recommends plans; Approve requires a user's approval for each plan; Auto executes them.

    Ordered from most to least restrictive.
    """

    OBSERVE = "Observe"
    APPROVE = "Approve"
    AUTO = "Auto"


_SUPERVISED_ACTIONS = (ActionName.RUN_JOB, ActionName.DELETE_JOB)
"""A Job's work and logs cannot be restored."""
DEFAULT_ACTIONS = (
    ActionName.ROLLBACK_ROLLOUT,
    ActionName.ABORT_ROLLOUT,
    ActionName.REVERT_CHANGE,
    ActionName.SET_ENV,
    ActionName.RESTART_ROLLOUT,
    ActionName.EVICT_POD,
    ActionName.DELETE_POD,
    ActionName.SET_RESOURCES,
    ActionName.SCALE_WORKLOAD,
    ActionName.PATCH_HPA,
    ActionName.SUSPEND_JOB,
    ActionName.PATCH_OBJECT,
    ActionName.REVERT_AS_APPROVER,
    ActionName.ROLLBACK_HELM_RELEASE,
    *_SUPERVISED_ACTIONS,
)
"""They change no node or volume, block no traffic and stop no schedule."""


def list_default_actions(mode: str) -> list[ActionName]:
    """Return the actions of a policy that lists none."""
    return [action for action in DEFAULT_ACTIONS if mode != Mode.AUTO or action not in _SUPERVISED_ACTIONS]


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

    It does not delay a different fix of the same outage.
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


class GitOps(enum.StrEnum):
    """How to treat a target that a GitOps controller would revert. Ordered from most to least restrictive."""

    PROPOSE = "Propose"
    PULL_REQUEST = "PullRequest"
    MITIGATE = "Mitigate"
    PATCH = "Patch"


class Detection(enum.StrEnum):
    """The source of Incidents. Watch lets the detector report failing pods, harmful releases and changes, and queue
    workers that fall behind. Alerts turns the detector off, so that only an alert rule or a user opens an Incident.
    """

    ALERTS = "Alerts"
    WATCH = "Watch"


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
    "!has(self.mode) || self.mode == 'Observe' || !has(self.actions) || size(self.actions) > 0",
    "an empty spec.actions allows no fix: leave it out for the mode's default actions, list the actions that this "
    "policy allows, or use mode Observe",
)
class RemediationPolicySpec(Model):
    """Allowed actions, scope, limits and approval requirements.

    The most restrictive matching policy wins. If none matches, the mode is Observe.
    """

    mode: Mode = Mode.OBSERVE
    match: PolicyMatch = PolicyMatch()
    actions: Annotated[list[ActionName], Field(max_length=32)] = []
    """Allowed actions. The default is those that change a workload or its configuration, but no node, volume,
    traffic or schedule. Under mode Auto, it also omits RunJob and DeleteJob.
    """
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
    prevention: Mode = Mode.APPROVE
    """Mode for plans that act on a forecast, before anything has failed. The stricter of this and mode applies."""
    min_confidence: Percent = 0
    """Minimum diagnosis confidence for any action, in percent. The built-in thresholds always apply as well."""
    limits: Limits = Limits()
    freeze_windows: Annotated[list[FreezeWindow], Field(max_length=16), Key("name")] = []
    """Periods during which no plans are executed."""
    verification: VerificationPolicy = VerificationPolicy()
    approval: ApprovalPolicy = ApprovalPolicy()
    consensus: ConsensusPolicy = ConsensusPolicy()
    git_ops: GitOps = Field(default_factory=lambda: GitOps.PROPOSE)  # The API server must store no default.
    """How to fix a target that Argo CD or Flux would revert. The default is Mitigate in mode Auto, or else Propose.

    Propose only recommends the plan. PullRequest opens a pull request. Mitigate pauses reconciliation, patches the
    cluster, and opens a pull request if the repository is configured. Patch applies the plan anyway. Replacing pods and
    aborting a Rollout cause no drift, so they run directly with every value.
    """
    network_policies: NetworkPolicies = NetworkPolicies.UNKNOWN
    detection: Detection = Detection.WATCH
    release_grace_seconds: Annotated[int, Field(ge=0, le=900)] = 180
    """Seconds after a release during which mode Auto does not roll it back, as long as all old pods still serve.

    Lost capacity or measured harm ends the wait. 0 disables it.
    """
    namespace_groups: Annotated[list[NamespaceGroup] | None, Field(max_length=32), Key("name")] = None
    """Groups of namespaces that may see each other's health, changes and queue metrics. The groups of all policies
    apply, whatever their match. Add them to an existing policy, because a new one also restricts what it matches.
    """

    @model_validator(mode="before")
    @classmethod
    def _complete(cls, spec: Any) -> Any:
        """Add the mode's defaults, and lower the mode of a policy whose removed settings allowed less."""
        if not isinstance(spec, dict):
            return spec
        mode = spec.get("mode", Mode.OBSERVE)
        completed = {"actions": list_default_actions(mode), **spec}
        if mode == Mode.AUTO and spec.keys().isdisjoint(("gitOps", "git_ops")):
            completed["gitOps"] = GitOps.MITIGATE
        return completed | {"mode": Mode.APPROVE} if is_auto_withheld(spec) else completed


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
