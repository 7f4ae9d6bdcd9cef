"""A plan: typed steps with the exact writes, their pre-image, and how to undo and to measure them.

The same shape is used in a signed proposal, in ``status.plan`` and under the certificate. Values of any
JSON type are carried as canonical JSON text, so that a structural schema needs no untyped fields and
no float is ever stored.
"""

import enum
from dataclasses import dataclass
from typing import Annotated

from pydantic import Field

from incident_commander.api.autonomy import UNDECLARED_CODE, UNSHARED_LOGS_CODE, Autonomy, AutonomyDecision
from incident_commander.api.blast_radius import BlastRadius
from incident_commander.api.causes import Cause
from incident_commander.api.delegation import Delegation
from incident_commander.api.gitops import Delivery, PlannedChange
from incident_commander.api.jobs import PlannedJob
from incident_commander.api.markers import Key, Rule
from incident_commander.api.meta import LongText, Message, Model, ShortText, TargetRef, Text, Timestamp

MAX_PLANNING_ROUNDS = 3
"""The rounds without a quorum after which an Incident is escalated."""
MAX_STEPS = 28
"""Maximum steps in a plan: four from the Runbook, plus one per pod of a drained node."""

MAX_PROMQL_CHECKS = 8
MAX_UNREVERTED = 16
MANUAL_UNDO_NOTE = "never undone automatically, even if verification fails"


class ActionName(enum.StrEnum):
    """The action catalogue. No other action can be executed."""

    RESTART_ROLLOUT = "RestartRollout"
    ROLLBACK_ROLLOUT = "RollbackRollout"
    SCALE_WORKLOAD = "ScaleWorkload"
    SET_RESOURCES = "SetResources"
    PATCH_HPA = "PatchHPA"
    DELETE_POD = "DeletePod"
    CORDON_NODE = "CordonNode"
    UNCORDON_NODE = "UncordonNode"
    SUSPEND_CRON_JOB = "SuspendCronJob"
    SUSPEND_JOB = "SuspendJob"
    EVICT_POD = "EvictPod"
    DRAIN_NODE = "DrainNode"
    ISOLATE_POD = "IsolatePod"
    SET_ENV = "SetEnv"
    EXPAND_VOLUME = "ExpandVolume"
    DELETE_JOB = "DeleteJob"
    RUN_JOB = "RunJob"
    LIMIT_TRAFFIC = "LimitTraffic"
    REVERT_CHANGE = "RevertChange"
    ABORT_ROLLOUT = "AbortRollout"
    SET_FIELD = "SetField"
    PATCH_OBJECT = "PatchObject"
    GITOPS_PROPOSAL = "GitOpsProposal"
    ESCALATE = "Escalate"
    REVERT_AS_APPROVER = "RevertAsApprover"
    ROLLBACK_HELM_RELEASE = "RollbackHelmRelease"


STANDING_ACTIONS = (
    ActionName.RESTART_ROLLOUT,
    ActionName.ROLLBACK_ROLLOUT,
    ActionName.ABORT_ROLLOUT,
    ActionName.SCALE_WORKLOAD,
    ActionName.SET_RESOURCES,
    ActionName.PATCH_HPA,
    ActionName.SET_ENV,
    ActionName.DELETE_POD,
    ActionName.EVICT_POD,
    ActionName.PATCH_OBJECT,
)
"""The actions that need no diagnosis: their effect can be measured, and they have an undo or only replace pods."""
POD_REPLACEMENTS = frozenset({ActionName.RESTART_ROLLOUT, ActionName.DELETE_POD, ActionName.EVICT_POD})
DELEGATED_ACTIONS = frozenset({ActionName.REVERT_AS_APPROVER, ActionName.ROLLBACK_HELM_RELEASE})
"""The actions that the approver carries out. They are planned only where a policy lists them."""
EXECUTOR_ACTIONS = tuple(action for action in ActionName if action not in DELEGATED_ACTIONS)


@dataclass(frozen=True, slots=True)
class _ActionTraits:
    """The description of an action, which is not part of a signed plan. ``{}`` stands for an object's name."""

    infinitive: str
    past: str
    object: str = "{}"
    is_sizing: bool = False
    """Whether it sets a size. The values then fit in a headline, and another size is no different fix."""
    subcommand: str = ""
    """The kubectl subcommand that makes the same change, given only the object."""
    undo: str = ""
    """The effect of an undo, if the restored fields do not show it."""
    follow_up: str = ""
    """The instruction that ends a temporary fix."""
    is_liftable: bool = False
    """Whether the step's undo operations carry out ``follow_up``."""
    is_proposable: bool = False
    """Whether a FixProposal may name it. Others leave the namespace, drop traffic, lack an undo or need a diagnosis."""
    may_stop_work: bool = False
    """Whether it can silence a symptom by stopping the work that fails."""


_UNCORDON, _RESUME = "uncordon {} once it is repaired", "resume {} once it is fixed"

ACTION_TRAITS = {
    ActionName.RESTART_ROLLOUT: _ActionTraits(
        "restart",
        "restarted",
        subcommand="rollout restart",
        undo="the previous pods cannot be restored",
        is_proposable=True,
    ),
    ActionName.ROLLBACK_ROLLOUT: _ActionTraits(
        "roll", "rolled", "{} back", subcommand="rollout undo", is_proposable=True
    ),
    ActionName.SCALE_WORKLOAD: _ActionTraits("scale", "scaled", is_sizing=True, is_proposable=True),
    ActionName.SET_RESOURCES: _ActionTraits("resize", "resized", is_sizing=True, is_proposable=True),
    ActionName.PATCH_HPA: _ActionTraits("change", "changed", is_sizing=True, is_proposable=True),
    ActionName.EXPAND_VOLUME: _ActionTraits("expand", "expanded", is_sizing=True),
    ActionName.DELETE_POD: _ActionTraits("delete", "deleted", subcommand="delete", is_proposable=True),
    ActionName.DELETE_JOB: _ActionTraits("delete", "deleted", subcommand="delete"),
    ActionName.CORDON_NODE: _ActionTraits(
        "cordon", "cordoned", subcommand="cordon", follow_up=_UNCORDON, is_liftable=True
    ),
    ActionName.UNCORDON_NODE: _ActionTraits("uncordon", "uncordoned", subcommand="uncordon"),
    ActionName.DRAIN_NODE: _ActionTraits("drain", "drained", subcommand="drain", follow_up=_UNCORDON, is_liftable=True),
    ActionName.SUSPEND_CRON_JOB: _ActionTraits(
        "suspend", "suspended", follow_up=_RESUME, is_liftable=True, is_proposable=True, may_stop_work=True
    ),
    ActionName.SUSPEND_JOB: _ActionTraits(
        "suspend", "suspended", follow_up=_RESUME, is_liftable=True, is_proposable=True, may_stop_work=True
    ),
    ActionName.ABORT_ROLLOUT: _ActionTraits(
        "abort",
        "aborted",
        "the canary of {}",
        follow_up="revert or fix the release of {}, which stays Degraded until then",
        is_proposable=True,
    ),
    ActionName.EVICT_POD: _ActionTraits("evict", "evicted", is_proposable=True),
    ActionName.ISOLATE_POD: _ActionTraits("isolate", "isolated", follow_up="delete {} after debugging it"),
    ActionName.SET_ENV: _ActionTraits(
        "set", "set", "environment variables in {}", is_proposable=True, may_stop_work=True
    ),
    ActionName.RUN_JOB: _ActionTraits("run", "ran", "a Job from {}", is_proposable=True),
    ActionName.LIMIT_TRAFFIC: _ActionTraits(
        "block",
        "blocked",
        "a client from reaching {}",
        follow_up="lift the block ({}) when it is safe",
        is_liftable=True,
    ),
    ActionName.REVERT_CHANGE: _ActionTraits("revert", "reverted", "an edit to {}"),
    ActionName.SET_FIELD: _ActionTraits("set", "set", "a field of {}", is_proposable=True),
    ActionName.PATCH_OBJECT: _ActionTraits("patch", "patched", may_stop_work=True),
    ActionName.GITOPS_PROPOSAL: _ActionTraits("change", "changed", "{} in git"),
    ActionName.ESCALATE: _ActionTraits("escalate", "escalated"),
    ActionName.REVERT_AS_APPROVER: _ActionTraits("revert", "reverted", "a change that affects {}"),
    ActionName.ROLLBACK_HELM_RELEASE: _ActionTraits(
        "roll back", "started to roll back", "the Helm release of {}", is_proposable=True
    ),
}


class Verb(enum.StrEnum):
    """The type of API request that the executor makes.

    Create and Delete address the whole object with the empty JSON Pointer (RFC 6901): ``add ""`` creates the object in
    ``value``, and ``remove ""`` deletes the target.
    """

    PATCH = "Patch"
    CREATE = "Create"
    """Creates another object on behalf of the target."""
    DELETE = "Delete"
    EVICT = "Evict"
    """Deletes a pod through the Eviction API, which enforces PodDisruptionBudgets."""
    NONE = "None"
    """Writes nothing and escalates instead."""
    DELEGATE = "Delegate"
    """The approver makes the write, and the executor only observes it."""


class Risk(enum.StrEnum):
    """Risk level: Low is undoable and local, High interrupts service or cannot be undone."""

    LOW = "Low"
    MEDIUM = "Medium"
    HIGH = "High"


class Op(enum.StrEnum):
    """JSON Patch operations in use (RFC 6902)."""

    ADD = "add"
    REPLACE = "replace"
    REMOVE = "remove"


class Operation(Model):
    """One JSON Patch operation."""

    op: Op
    """Operation of RFC 6902."""
    path: Text
    """JSON Pointer (RFC 6901)."""
    value: Annotated[str, Field(max_length=32768)] | None = None
    """Canonical JSON text; left out for remove."""


class FieldValue(Model):
    """The value of a field before the write."""

    path: Text
    """JSON Pointer (RFC 6901)."""
    value: Annotated[str, Field(max_length=32768)] | None = None
    """Canonical JSON text; left out when the field was absent."""


class Undo(Model):
    """How to undo the step."""

    possible: bool
    """Whether the step can be undone."""
    reason: Text = ""
    """Why the step cannot be undone."""
    operations: Annotated[list[Operation], Field(max_length=32)] = []
    """JSON Patch that restores the pre-image."""


def is_custom_action(action: ActionName, *, runs_template: bool) -> bool:
    """Return True for a team's own fix, whose effects the operator cannot know."""
    return runs_template or action is ActionName.SET_FIELD


class Step(Model):
    """A fully specified write to one object."""

    name: ShortText
    """Name of the runbook's step."""
    action: ActionName
    """Name of the action."""
    target: TargetRef
    """The one object that is written to."""
    parameters: Annotated[dict[str, ShortText], Field(max_length=16)] = {}
    """Parameters of the action."""
    verb: Verb
    """Type of API request. None writes nothing and escalates instead."""
    subresource: ShortText | None = None
    """Subresource to write, for example resize."""
    operations: Annotated[list[Operation], Field(max_length=32)] = []
    """The JSON Patch to apply."""
    pre_image: Annotated[list[FieldValue], Field(max_length=32)] = []
    """Values of the affected fields before the write."""
    undo: Undo
    risk: Risk
    """Low is undoable and local, High interrupts service or cannot be undone."""
    summary: Message = ""
    job: PlannedJob | None = None
    delegation: Delegation | None = None

    @property
    def is_custom_fix(self) -> bool:
        """Whether the step is a team's own fix."""
        return is_custom_action(self.action, runs_template=self.job is not None)

    @property
    def changes_pod_template(self) -> bool:
        """Whether the step writes a workload's pod template."""
        is_edit = self.verb in (Verb.PATCH, Verb.DELEGATE)
        return is_edit and any(op.path.startswith("/spec/template") for op in self.operations)

    @property
    def restores_revision(self) -> bool:
        """Whether the step returns a workload to an earlier revision, or to that revision's environment."""
        restores_variables = self.action is ActionName.SET_ENV and "value" not in self.parameters
        rollbacks = (ActionName.ROLLBACK_ROLLOUT, ActionName.ABORT_ROLLOUT, ActionName.ROLLBACK_HELM_RELEASE)
        return restores_variables or self.action in rollbacks

    @property
    def sets_field(self) -> bool:
        """Whether the step is SetField, or a GitOps proposal of it."""
        return ActionName.SET_FIELD in (self.action, self.parameters.get("action"))

    @property
    def is_patch(self) -> bool:
        """Whether the step is PatchObject, or a GitOps proposal of it."""
        return ActionName.PATCH_OBJECT in (self.action, self.parameters.get("action"))

    @property
    def patches_image(self) -> bool:
        """Whether the step is a patch that gives a workload's container another image."""
        return self.is_patch and self.changes_pod_template and any(op.path.endswith("/image") for op in self.operations)

    @property
    def is_trigger(self) -> bool:
        """Whether the step sets an annotation that starts a one-off operation. Its operator may remove it again."""
        return self.action is ActionName.SET_FIELD and "trigger" in self.parameters

    @property
    def interrupts_job(self) -> bool:
        """Whether the step suspends a Job without requiring that it is safe to restart, or proposes that in git."""
        is_suspension = ActionName.SUSPEND_JOB in (self.action, self.parameters.get("action"))
        return is_suspension and self.parameters.get("evenIfUnsafe") == "true"

    @property
    def has_manual_undo(self) -> bool:
        """Whether only a user may undo the step, as when it fences a database or interrupts a Job."""
        is_declared = self.sets_field and self.parameters.get("undo") == "Manual"
        return is_declared or self.interrupts_job or self.verb is Verb.DELEGATE

    @property
    def replaces_stuck_pod(self) -> bool:
        """Whether the planner added the step to deliver the fix to a failing pod. The executor may skip it."""
        return self.action is ActionName.DELETE_POD and self.name == name_replacement_step(self.target)


def name_replacement_step(pod: TargetRef) -> str:
    """Return the name of the step that replaces a stuck pod."""
    return f"replace Pod/{pod.name[-240:]}"


class PromQLCheck(Model):
    """A PromQL check that must pass. An empty result is Inconclusive."""

    name: ShortText
    """Name of the check, unique in its list."""
    query: Annotated[str, Field(min_length=1, max_length=1024)]
    """PromQL expression, evaluated as an instant query."""
    operator: Annotated[str, Field(pattern="^(<|<=|>|>=|==|!=)$")]
    """Every sample must satisfy: value OPERATOR threshold."""
    threshold: Annotated[str, Field(pattern=r"^-?[0-9]+(\.[0-9]+)?$")]
    """Decimal number as text (no floats are stored)."""


@Rule(
    "!has(self.settleSeconds) || !has(self.windowSeconds) || self.settleSeconds < self.windowSeconds",
    "settleSeconds must be smaller than windowSeconds, or nothing would be measured",
)
@Rule(
    "!has(self.pollSeconds) || !has(self.windowSeconds) || self.pollSeconds <= self.windowSeconds",
    "pollSeconds must not be greater than windowSeconds, or nothing would be measured",
)
class VerificationPlan(Model):
    """How the fix is verified."""

    window_seconds: Annotated[int, Field(ge=5, le=7200)] = 300
    """Length of the verification window in seconds."""
    settle_seconds: Annotated[int, Field(ge=0, le=3600)] = 30
    """Grace period after the write, in seconds. Verification reaches no verdict during this time."""
    poll_seconds: Annotated[int, Field(ge=1, le=600)] = 15
    """Interval between checks in seconds."""
    workload_healthy: bool = True
    """The workload must be healthy."""
    alert_resolved: bool = True
    """The alert must have stopped firing."""
    promql: Annotated[list[PromQLCheck], Field(max_length=MAX_PROMQL_CHECKS), Key("name")] = []
    """Additional PromQL checks that must pass. An empty result is Inconclusive, never Pass."""


class MatchedSymptom(Model):
    """The firing alert and the PromQL preconditions that the Runbook matched."""

    alert: ShortText
    """Name of the alert."""
    labels: Annotated[dict[str, ShortText], Field(max_length=16)] = {}
    """The alert's labels that the Runbook uses."""
    scope: Annotated[dict[str, ShortText], Field(max_length=1)] = {}
    """The namespace label that is added to every selector."""
    promql: Annotated[list[PromQLCheck], Field(max_length=4)] = []
    """The preconditions, as they are sent to Prometheus."""

    @property
    def description(self) -> str:
        """A one-line statement of the measurement, which claims no cause."""
        checks = (f"{check.name} {check.operator} {check.threshold}" for check in self.promql)
        return " and ".join((f"{self.alert} is firing", *checks))


class FixProposalRef(Model):
    """A FixProposal in the Incident's namespace."""

    name: ShortText
    """Name of the FixProposal."""
    uid: ShortText
    """Its UID, which identifies its immutable steps."""
    author: ShortText
    """The user who submitted it."""
    reason: Text
    """The author's reason, redacted. It is untrusted text."""
    submitted_by: ShortText | None = None
    """The MCP server, if it submitted the fix for the author."""


class Plan(Model):
    """A candidate remediation."""

    digest: Annotated[str, Field(pattern="^(sha256:[0-9a-f]{64})?$")] = ""
    """SHA-256 of the canonical JSON of all other fields except summary and unreverted."""
    incident_uid: ShortText = ""
    """UID of the Incident that the plan is for."""
    issued_at: Timestamp
    """Time the plan was created. An input to the actions, so that steps can be recomputed exactly."""
    runbook: ShortText
    """Name of the source Runbook."""
    cause: Cause
    """The cause that the plan addresses. Unknown if the Runbook matched only a symptom."""
    symptom: MatchedSymptom | None = None
    fix_proposal: FixProposalRef | None = None
    """The FixProposal that the steps come from, instead of a Runbook."""
    object: TargetRef
    """The object that the runbook was applied to."""
    steps: Annotated[list[Step], Field(min_length=1, max_length=MAX_STEPS)]
    """The writes, in order."""
    verification: VerificationPlan = VerificationPlan()
    risk: Risk
    """The highest risk of its steps."""
    proposal_only: bool = False
    """True for a GitOps-managed target: the plan is recommended but never executed."""
    proposal_reason: Text = ""
    """Why the plan is only a proposal."""
    approval_reason: Text | None = None
    """Why the plan needs approval even in mode Auto, for display. autonomy.decision decides."""
    autonomy: Autonomy | None = None
    reverts_invalid_edit: bool | None = None
    """True if the plan reverts a demonstrably invalid edit, which an automatic undo must not restore."""
    blast_radius: BlastRadius | None = None
    delivery: Delivery | None = None
    repository_change: PlannedChange | None = None
    unreverted: Annotated[list[ShortText], Field(max_length=MAX_UNREVERTED)] | None = None
    """The objects and fields that the reverted deployment also changed, and that stay. Not included in the digest."""
    summary: LongText = ""
    """Human-readable summary. Not included in the digest."""

    @property
    def job(self) -> PlannedJob | None:
        """The Job template that the plan runs, if any."""
        return next((step.job for step in self.steps if step.job), None)

    @property
    def has_manual_undo(self) -> bool:
        """Whether a step forbids the automatic undo."""
        return any(step.has_manual_undo for step in self.steps)

    @property
    def is_delegated(self) -> bool:
        """Whether the approver or a lent account makes the writes."""
        return any(step.verb is Verb.DELEGATE for step in self.steps)

    @property
    def is_written_by_approver(self) -> bool:
        """Whether only ``kubectl incident approve`` can make the writes."""
        return any(step.delegation and not step.delegation.account for step in self.steps)

    @property
    def signed_autonomy(self) -> Autonomy | None:
        """The autonomy table's answer, if the votes cover it."""
        return self.autonomy if self.autonomy is not None and self.autonomy.is_signed else None

    @property
    def needs_approval(self) -> bool:
        """Whether even mode Auto asks before it writes. Only a signed answer of the autonomy table spares that."""
        autonomy = self.signed_autonomy
        return not self.only_asks and (autonomy is None or autonomy.decision is not AutonomyDecision.APPLY)

    @property
    def is_signed_request(self) -> bool:
        """Whether the voters signed a plan that only an approval executes.

        ``needs_approval`` is also true for plans that an earlier release executed without one. Before that release
        signed the table's answer, it signed the reason.
        """
        if (autonomy := self.signed_autonomy) is None:
            return self.approval_reason is not None
        return autonomy.decision not in (AutonomyDecision.APPLY, AutonomyDecision.ASK_THEN_APPLY)

    @property
    def lacks_only_declaration(self) -> bool:
        """Whether mode Auto would apply the plan if the owner had declared the deployment safe to roll back."""
        return self.autonomy is not None and self.autonomy.rule == UNDECLARED_CODE

    @property
    def rests_on_logs(self) -> bool:
        """Whether the plan needs approval because only the diagnosis agent can check its evidence."""
        concerns = self.autonomy.concerns if self.autonomy else ()
        return self.needs_approval and any(concern.code == UNSHARED_LOGS_CODE for concern in concerns)

    @property
    def is_only_reported(self) -> bool:
        """Whether the harm is too mild for its request to page."""
        return self.autonomy is not None and self.autonomy.decision is AutonomyDecision.REPORT

    @property
    def is_symptom_only(self) -> bool:
        """Whether the plan is justified by a measured symptom instead of a diagnosis."""
        return self.symptom is not None and self.cause is Cause.UNKNOWN

    @property
    def is_standing_fix(self) -> bool:
        """Whether a Runbook applies catalogue actions to a symptom, without a diagnosis."""
        return self.is_symptom_only and any(not (s.is_custom_fix or s.verb is Verb.NONE) for s in self.steps)

    @property
    def is_proposed_fix(self) -> bool:
        """Whether the plan comes from a FixProposal or a standing Runbook, so that only its effect can justify it."""
        return self.fix_proposal is not None or self.is_standing_fix

    @property
    def only_asks(self) -> bool:
        """Whether the plan only escalates and changes nothing."""
        return all(step.action is ActionName.ESCALATE for step in self.steps)
