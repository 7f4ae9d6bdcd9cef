"""The Incident resource: alerts, target, agent statements, decisions and changes.

The gateway and users write ``.spec``, the coordinator ``.status``, the executor ``.status.execution``, and each agent
its own two annotations. Admission policies enforce this.
"""

import enum
from collections.abc import Callable
from datetime import datetime
from typing import Annotated, Literal

from pydantic import Field

from incident_commander.api.attention import Attention, FinalCheck
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.delegation import Delegation, RollbackReport
from incident_commander.api.effect import FixEffect, ServiceMeasure, WorkloadState
from incident_commander.api.explanation import Explanation
from incident_commander.api.failure import CurrentFailure
from incident_commander.api.feedback import Feedback, FollowUp
from incident_commander.api.fix_proposal import FixVerdict
from incident_commander.api.gitops import Delivery, GitSource, Pause, Preparation, PullRequestRecord, PullRequestState
from incident_commander.api.impact import Impact
from incident_commander.api.interruption import Interruption, InterruptionState
from incident_commander.api.investigation import Investigation
from incident_commander.api.jobs import JobRun, PlannedJob
from incident_commander.api.late_detection import LateDetection
from incident_commander.api.markers import Key, Rule, Whole
from incident_commander.api.meta import (
    Condition,
    Generation,
    LongText,
    Message,
    Model,
    ObjectMeta,
    ShortText,
    TargetRef,
    Text,
    Timestamp,
)
from incident_commander.api.names import ANNOTATION_HELM_ROLLBACK, API_VERSION, LABEL_RESTORED
from incident_commander.api.notes import MAX_NOTES, Closure, Note
from incident_commander.api.paging import PageState, Problem, RelatedIncident
from incident_commander.api.pattern import MemorySearch
from incident_commander.api.plan import (
    ACTION_TRAITS,
    MAX_STEPS,
    ActionName,
    FieldValue,
    FixProposalRef,
    Operation,
    Plan,
    Verb,
    is_custom_action,
)
from incident_commander.api.prediction import PredictedSeries
from incident_commander.api.reasons import CertificateReason, Reason
from incident_commander.api.reverts import MAX_FAILED_REVERTS, FailedRevert
from incident_commander.api.role import Role
from incident_commander.api.severe_harm import SevereHarm
from incident_commander.api.statement import (
    MAX_REJECTED_PLANS,
    MAX_RULE_MATCHES,
    Assessment,
    Decision,
    Forecast,
    Hypothesis,
    RejectedPlan,
    RuleMatch,
    Severity,
)

EnvelopeText = Annotated[str, Field(max_length=65536)]
"""A DSSE envelope as JSON text."""


class AlertStatus(enum.StrEnum):
    """Alert status as reported by Alertmanager."""

    FIRING = "firing"
    RESOLVED = "resolved"


class Alert(Model):
    """An Alertmanager alert."""

    fingerprint: ShortText
    """Alertmanager's fingerprint of the label set."""
    status: AlertStatus
    labels: Annotated[dict[str, Text], Field(max_length=64)] = {}
    """Labels of the alert."""
    annotations: Annotated[dict[str, Text], Field(max_length=32)] = {}
    """Annotations of the alert."""
    starts_at: Timestamp
    """Time the alert started firing."""
    ends_at: Timestamp | None = None
    """Time the alert resolved."""
    generator_url: Annotated[Text, Field(alias="generatorURL")] = ""
    """Link to the rule's graph."""

    @property
    def name(self) -> str:
        """The ``alertname`` label."""
        return self.labels.get("alertname", "")


class Permission(Model):
    """An API request that a user is authorised to make."""

    verb: Annotated[str, Field(max_length=16)]
    """API verb, such as patch."""
    group: ShortText = ""
    """API group. Empty for the core group."""
    resource: ShortText
    """Resource in the plural, such as networkpolicies."""
    namespace: ShortText = ""
    """Namespace of the object."""
    name: ShortText = ""
    """Name of the object. Empty for create."""

    def __str__(self) -> str:
        """Format the request, as in ``delete services/web in namespace shop``."""
        resource = f"{self.resource}.{self.group}".rstrip(".")
        return f"{self.verb} {resource}/{self.name}".rstrip("/") + f" in namespace {self.namespace}"


class Approval(Model):
    """A user's decision on a plan (kubectl incident approve or reject)."""

    plan_digest: Annotated[str, Field(pattern="^sha256:[0-9a-f]{64}$")]
    """Digest of the plan, from status.plan.digest."""
    decision: Annotated[str, Field(pattern="^(Approve|Reject)$")]
    """Approve or Reject."""
    approver: ShortText
    """Name of the deciding user. Must match the authenticated user."""
    reason: Text = ""
    """Reason for the decision, for the audit trail."""
    permissions: Annotated[list[Permission], Field(max_length=MAX_STEPS)] | None = None
    """Writes that the approver could make directly, for a plan that requires this. Admission verifies each one."""


class UndoRequest(Model):
    """A user's request to undo an executed plan (kubectl incident undo)."""

    plan_digest: Annotated[str, Field(pattern="^sha256:[0-9a-f]{64}$")]
    """Digest of the plan to undo, or of the preview if partOf is set."""
    requester: ShortText
    """Name of the requesting user. Must match the authenticated user."""
    reason: Text = ""
    """Reason for the request, for the audit trail."""
    lift: bool | None = None
    """Ends a verified temporary fix without counting it as a failure. Any other fix is undone as usual."""
    permissions: Annotated[list[Permission], Field(max_length=MAX_STEPS)] | None = None
    """The undoPermission of each executed step that has one. Admission verifies that the requester holds them."""
    part_of: Annotated[str, Field(pattern="^(sha256:[0-9a-f]{64})?$")] | None = None
    """Digest of the plan to undo partly (kubectl incident undo --partial). Fields that were edited since stay."""


class Claim(Model):
    """Set while a user handles the Incident (kubectl incident claim).

    The operator still diagnoses and proposes plans, but makes no changes.
    """

    by: ShortText
    """Name of the claiming user. Must match the authenticated user."""
    at: Timestamp
    """Time of the claim."""


class Snooze(Model):
    """Pauses reminders and escalation steps (kubectl incident snooze). Remediation continues."""

    by: ShortText
    """Name of the requesting user. Must match the authenticated user."""
    until: Timestamp
    """Time at which reminders and escalation resume."""


@Rule(
    "!has(oldSelf.targetRef) || (has(self.targetRef) "
    "&& self.targetRef.kind == oldSelf.targetRef.kind && self.targetRef.name == oldSelf.targetRef.name "
    "&& (has(self.targetRef.__namespace__) ? self.targetRef.__namespace__ : '') "
    "== (has(oldSelf.targetRef.__namespace__) ? oldSelf.targetRef.__namespace__ : ''))",
    "spec.targetRef cannot be changed once it is set: plans and votes depend on it; "
    "create another Incident for another target",
)
@Rule(
    "!has(oldSelf.approval) || (has(self.approval) "
    "&& (self.approval == oldSelf.approval || self.approval.planDigest != oldSelf.approval.planDigest))",
    "spec.approval cannot be changed or removed once this plan is decided; to revert the plan use spec.undo "
    "(kubectl incident undo)",
)
@Rule(
    "!has(oldSelf.undo) || (has(self.undo) "
    "&& (self.undo == oldSelf.undo || self.undo.planDigest != oldSelf.undo.planDigest))",
    "spec.undo cannot be changed or removed once this plan's undo is requested",
)
class IncidentSpec(Model):
    """The alerts, target and user decisions. Written by the gateway and by users."""

    alerts: Annotated[list[Alert], Field(max_length=50), Key("fingerprint"), Whole()] = []
    """The alerts grouped into this Incident.

    Entries are atomic, because tracking field ownership for every label would double the cost of a write.
    """
    omitted_alerts: Annotated[int, Field(ge=0)] = 0
    """Number of further alerts: over the list's limit, truncated by Alertmanager or about a custom fix's Job."""
    severity: Severity = Severity.WARNING
    """Severity, from the alerts' labels."""
    target_ref: Annotated[
        TargetRef | None,
        Whole(),
        Rule(
            "size(self.kind) > 0 && size(self.name) > 0",
            "targetRef needs a kind and a name; leave targetRef out when no alert names a target",
        ),
    ] = None
    """The affected workload, node or volume. If no alert names one, the Incident is diagnosed and escalated."""
    description: LongText = ""
    """Human-readable description of the problem."""
    group_key: Text = ""
    """Alertmanager's group key."""
    predicted: bool = False
    """True if the Incident comes from a forecast and no alert is firing yet."""
    prediction: Annotated[PredictedSeries | None, Whole()] = None
    storm: bool = False
    """True if the Incident represents an alert storm in its namespace."""
    feedback: Annotated[Feedback | None, Whole()] = None
    approval: Annotated[Approval | None, Whole()] = None
    undo: Annotated[UndoRequest | None, Whole()] = None
    claim: Annotated[Claim | None, Whole()] = None
    snooze: Annotated[Snooze | None, Whole()] = None
    closure: Annotated[Closure | None, Whole()] = None
    notes: Annotated[list[Note], Field(max_length=MAX_NOTES)] | None = None
    """Users' notes, oldest first. Only its author may add, change or remove a note."""

    @property
    def is_forecast_only(self) -> bool:
        """Whether the Incident rests on a forecast alone, without any alert."""
        return self.prediction is not None and not self.alerts

    @property
    def target_identity(self) -> str:
        """The target's identity as agents sign it: ``apps/v1 Deployment/shop/web UID``.

        The UID is omitted if unknown. Without a target, the value is ``nothing``.
        """
        ref = self.target_ref
        return " ".join(filter(None, (ref.api_version, str(ref), ref.uid)))[:1024] if ref is not None else "nothing"


class Phase(enum.StrEnum):
    """Current lifecycle phase, for display. Automation should read the conditions."""

    PENDING = "Pending"
    DIAGNOSING = "Diagnosing"
    PLANNING = "Planning"
    VOTING = "Voting"
    AWAITING_APPROVAL = "AwaitingApproval"
    EXECUTING = "Executing"
    AWAITING_MERGE = "AwaitingMerge"
    VERIFYING = "Verifying"
    ROLLING_BACK = "RollingBack"
    RESOLVED = "Resolved"
    ESCALATED = "Escalated"
    CLOSED = "Closed"

    @property
    def terminal(self) -> bool:
        """Whether automatic processing has finished."""
        return self in (Phase.RESOLVED, Phase.ESCALATED, Phase.CLOSED)

    @property
    def awaits_user(self) -> bool:
        """Whether the Incident is open and needs a user's approval or merge."""
        return self in (Phase.AWAITING_APPROVAL, Phase.AWAITING_MERGE)

    @property
    def awaits_fix(self) -> bool:
        """Whether the operator is working without a fix in effect, and has not asked a user for anything."""
        return not (self.terminal or self.awaits_user or self is Phase.VERIFYING)

    @property
    def before_acting(self) -> bool:
        """Whether execution has not started yet."""
        return self in (Phase.PENDING, Phase.DIAGNOSING, Phase.PLANNING, Phase.VOTING, Phase.AWAITING_APPROVAL)


class Outcome(enum.StrEnum):
    """The final result of an Incident."""

    REMEDIATED = "Remediated"
    PREVENTED = "Prevented"
    SELF_HEALED = "SelfHealed"
    RECOMMENDED = "Recommended"
    REJECTED = "Rejected"
    ROLLED_BACK = "RolledBack"
    INCONCLUSIVE = "Inconclusive"
    EXPIRED = "Expired"
    ESCALATED = "Escalated"
    NO_HARM = "NoHarm"


class Member(Model):
    """A voter in a round, with its valid keys."""

    agent: ShortText
    """Name of the Agent."""
    role: ShortText
    """Role of the Agent."""
    key_ids: Annotated[list[ShortText], Field(max_length=4)]
    """IDs of the agent's keys that are valid in this round."""
    quarantined: bool = False
    """A quarantined member is included when computing the quorum, but its vote is ignored."""


class RecordedVote(Model):
    """A verified vote and its signed envelope."""

    agent: ShortText
    """Name of the Agent."""
    role: ShortText
    """Role of the Agent."""
    decision: Decision
    """The vote."""
    reason: ShortText
    """CamelCase reason."""
    message: Message = ""
    at: Timestamp
    """Time the vote was signed."""
    envelope: EnvelopeText
    """The signed DSSE envelope as JSON text."""


class Certificate(Model):
    """Proof that a quorum approved the plan; kubectl incident verify checks it offline.

    Verification needs only this and the public keys.
    """

    incident_uid: ShortText
    """UID of the Incident."""
    round: Annotated[int, Field(ge=1, le=16)]
    """Round number."""
    plan_digest: ShortText
    """Digest of the plan that was approved."""
    members: Annotated[list[Member], Field(max_length=64), Key("agent")]
    """All agents eligible to vote in the round."""
    faults: int
    """Number of Byzantine members tolerated (f)."""
    quorum: int
    """Number of approvals required."""
    issued_at: Timestamp
    """Time the certificate was issued."""
    expires_at: Timestamp
    """Expiry of the certificate, which is the earliest expiry of its votes."""
    envelopes: Annotated[list[EnvelopeText], Field(max_length=64)]
    """The approving votes: DSSE envelopes as JSON text."""


class RoundDecision(enum.StrEnum):
    """The result of a round, or Open while voting is in progress."""

    OPEN = "Open"
    CERTIFIED = "Certified"
    REJECTED = "Rejected"
    EXPIRED = "Expired"
    STALE = "Stale"
    """The target changed while the round was open: the plan's digest no longer fits."""
    OUTDATED = "Outdated"
    """The target changed while awaiting approval, or a user claimed the Incident. Exempt from the round limit."""


MAX_ROUNDS = 16
MAX_ATTEMPTS = 8
"""Maximum number of attempts retained. The oldest are dropped first."""


class PastRound(Model):
    """A finished round whose plan was not executed."""

    round: int
    """Round number."""
    plan_digest: ShortText
    """Digest of the plan that was voted on."""
    runbook: ShortText = ""
    """Name of the plan's Runbook."""
    decision: RoundDecision
    """Result of the round."""
    approvals: int
    """Number of approving votes."""
    rejections: int
    """Number of rejecting votes."""
    retriable: bool | None = None
    """True if the next plan may use the same Runbook: the proposer may have been at fault, or voters were silent."""
    unmet_confidence: int | None = None
    """The policy's minConfidence, if the plan was discarded because the diagnosis was below it."""
    message: Message = ""


class Consensus(Model):
    """The current voting round and the history of earlier rounds."""

    round: Annotated[int, Field(ge=0, le=MAX_ROUNDS)] = 0
    """The current round; 0 before the first."""
    plan_digest: ShortText = ""
    """Digest of the plan that is voted on."""
    members: Annotated[list[Member], Field(max_length=64), Key("agent")] = []
    """All agents eligible to vote. Fixed while the round is open."""
    faults: int = 0
    """Number of Byzantine members tolerated (f)."""
    quorum: int = 0
    """Number of matching votes required for a decision."""
    opened_at: Timestamp | None = None
    """When the round was opened."""
    deadline: Timestamp | None = None
    """Time the round expires."""
    decision: RoundDecision = RoundDecision.OPEN
    """State of the round."""
    votes: Annotated[list[RecordedVote], Field(max_length=64), Key("agent")] = []
    """The votes that were verified, with their envelopes."""
    certificate: Certificate | None = None
    certified_plan: Plan | None = None
    """The certificate's plan, if status.plan has been replaced by one that is not yet voted on."""
    history: Annotated[list[PastRound], Field(max_length=MAX_ROUNDS), Key("round")] = []
    """Earlier rounds."""


class ApprovalState(Model):
    """The state of the approval request."""

    required: bool = False
    """Whether the plan requires a user's approval."""
    plan_digest: ShortText = ""
    """Digest of the plan to approve or reject."""
    expires_at: Timestamp | None = None
    """Approval deadline. An expired plan is not executed."""
    applies_at: Timestamp | None = None
    """Only in Incidents of earlier releases: when the plan was to be applied without a response."""
    wait_cancelled: Text | None = None
    """Only in Incidents of earlier releases: why the plan was not applied without a response."""
    decided_by: ShortText = ""
    """The user who approved or rejected the plan."""
    permissions: Annotated[list[Permission], Field(max_length=MAX_STEPS)] | None = None
    """Writes that the approver must be able to make directly. An approval lists them in spec.approval.permissions."""


class StepOutcome(enum.StrEnum):
    """The result of a step. Intended is recorded before the write, while the result is unknown."""

    INTENDED = "Intended"
    APPLIED = "Applied"
    NO_OP = "NoOp"
    REFUSED = "Refused"
    FAILED = "Failed"
    UNDOING = "Undoing"
    UNDONE = "Undone"
    UNDO_FAILED = "UndoFailed"


NOTHING_TO_UNDO = "NothingToUndo"


class StepRecord(Model):
    """The intent and result of one step, with everything needed to resume or undo it."""

    name: ShortText
    """Name of the step."""
    action: ActionName
    """Name of the action."""
    target: TargetRef
    """The object that is written to."""
    verb: Verb
    """Type of API request."""
    subresource: ShortText | None = None
    """Subresource to write, for example resize."""
    operations: Annotated[list[Operation], Field(max_length=32)] = []
    """The JSON Patch to apply."""
    pre_image: Annotated[list[FieldValue], Field(max_length=32)] = []
    """Values of the changed fields before the write."""
    undo_operations: Annotated[list[Operation], Field(max_length=32)] = []
    """The JSON Patch that undoes the step."""
    undo_possible: bool = False
    """Whether the step can be undone."""
    undo_permission: Permission | None = None
    """The write that a user must be allowed to make directly in order to request the undo."""
    outcome: StepOutcome
    """Result of the step. Intended is recorded before the write, while the result is unknown."""
    reason: ShortText = ""
    """CamelCase reason."""
    message: Message = ""
    intended_at: Timestamp | None = None
    """When the intent was recorded."""
    finished_at: Timestamp | None = None
    """When the outcome was known."""
    observed_resource_version: ShortText = ""
    """resourceVersion that was the precondition of the write."""
    result_generation: Generation | None = None
    """``metadata.generation`` just after the write, used to detect later changes."""
    reverted_by: ShortText | None = None
    """Field manager that reverted this step before the operator did."""
    helm_release: ShortText | None = None
    """The Helm release whose values this step overrides. Its next upgrade may undo the step."""
    helm_may_be_waiting: bool | None = None
    """Only in records of earlier releases: whether Helm had written those values in the previous 15 minutes."""
    leftovers: Annotated[str, Field(max_length=8192)] | None = None
    """The fields of this step that the object's next deployment keeps, and the command that removes them."""
    job: PlannedJob | None = None
    runs: Annotated[list[JobRun], Field(max_length=3)] | None = None
    """The Jobs that were started from the template, in order."""
    delegation: Delegation | None = None

    @property
    def is_custom_fix(self) -> bool:
        """Whether the step is a team's own fix."""
        return is_custom_action(self.action, runs_template=self.job is not None)

    @property
    def is_trigger(self) -> bool:
        """Whether the step sets an annotation that starts a one-off operation."""
        return self.action is ActionName.SET_FIELD and not self.undo_possible

    @property
    def effective_outcome(self) -> StepOutcome:
        """The outcome to show. An undo cannot restore a deleted or evicted pod, so that step stays applied."""
        return StepOutcome.APPLIED if self.reason == NOTHING_TO_UNDO else self.outcome


def attempt_id(round_: int, plan_digest: str) -> str:
    """Return the deterministic ID of a plan's only attempt in a round."""
    return f"{round_}-{plan_digest[7:23]}"


class Attempt(Model):
    """One execution of a certified plan."""

    id: ShortText
    """Unique per Incident UID, round and digest."""
    round: int
    """The round that certified the plan."""
    plan_digest: ShortText
    """Digest of the plan."""
    runbook: ShortText = ""
    """Name of the Runbook."""
    started_at: Timestamp
    """Time the intent was recorded."""
    finished_at: Timestamp | None = None
    """Time the attempt finished."""
    outcome: StepOutcome
    """Result of the attempt."""
    reason: ShortText = ""
    """CamelCase reason."""
    message: Message = ""
    steps: Annotated[list[StepRecord], Field(max_length=MAX_STEPS), Key("name")] = []
    """One record per step."""
    fingerprints: Annotated[list[ShortText], Field(max_length=50)] = []
    """Alert fingerprints at the time of the attempt. Used with the Runbook name to detect remediation loops."""
    delivery: Delivery | None = None
    pull_request: PullRequestRecord | None = None
    pause: Pause | None = None
    request_problem: Text | None = None
    """Why the pull request cannot be opened or read. The executor retries while this is set."""
    patch_problem: Text | None = None
    """Why a mitigation only opened its pull request."""
    before: WorkloadState | None = None
    """The workload's pods just before the fix. Absent if the fix concerns no workload."""
    fix_proposal: FixProposalRef | None = None
    """The FixProposal that the plan came from."""
    write_digest: ShortText | None = None
    """Digest of the plan's writes. It shows whether a later plan repeats them."""
    partial_undo: ShortText | None = None
    """Digest of the preview of the last partial undo that the executor started or refused."""

    @property
    def sole_patch(self) -> StepRecord | None:
        """The only step, if it is a completed, reversible patch without GitOps delivery. It can be undone partly."""
        if len(self.steps) != 1 or self.delivery or self.outcome is StepOutcome.INTENDED:
            return None
        step = self.steps[0]
        return step if step.verb is Verb.PATCH and step.undo_possible and not step.subresource else None

    @property
    def job(self) -> PlannedJob | None:
        """The Job template that the attempt runs, if any."""
        return self.steps[0].job if self.steps else None

    @property
    def runs(self) -> list[JobRun]:
        """The Jobs that were started from the template, in order."""
        return [run for step in self.steps for run in step.runs or ()]

    @property
    def is_delegated(self) -> bool:
        """Whether the approver makes the writes."""
        return any(step.verb is Verb.DELEGATE for step in self.steps)

    @property
    def lent_rollback(self) -> Delegation | None:
        """The write, if the Helm runner makes it with a team's account."""
        return next((s.delegation for s in self.steps[:1] if s.delegation and s.delegation.account), None)

    @property
    def is_mitigation(self) -> bool:
        """Whether the attempt patches the cluster ahead of git."""
        return self.delivery is Delivery.MITIGATE or self.pause is not None

    @property
    def has_drift(self) -> bool:
        """Whether a patch of the attempt is still applied."""
        return any(s.operations and s.outcome in (StepOutcome.APPLIED, StepOutcome.UNDO_FAILED) for s in self.steps)

    @property
    def open_request(self) -> PullRequestRecord | None:
        """The pull request, if it is open."""
        return self.pull_request if self.pull_request and self.pull_request.state is PullRequestState.OPEN else None

    @property
    def active_pause(self) -> Pause | None:
        """The pause, unless it has ended."""
        return self.pause if self.pause is not None and self.pause.ended_at is None else None

    @property
    def is_left_applied(self) -> bool:
        """Whether the attempt is applied, or was left partly applied, so that a user can request its undo."""
        is_kept = self.outcome is StepOutcome.FAILED and self.reason == Reason.NOT_TAKEN_BACK
        return is_kept or self.outcome is StepOutcome.APPLIED

    @property
    def has_lapsed(self) -> bool:
        """Whether the certificate or approval expired before the executor got to the plan, so that it never started."""
        is_expired = self.reason in (CertificateReason.EXPIRED, Reason.APPROVAL_EXPIRED)
        return self.outcome is StepOutcome.REFUSED and not self.steps and is_expired

    @property
    def is_lifted(self) -> bool:
        """Whether the attempt was a temporary fix that worked and was then ended at a user's request."""
        return self.outcome is StepOutcome.UNDONE and self.reason == Reason.LIFTED

    @property
    def is_in_git(self) -> bool:
        """Whether git has the fix or a newer change, so that the GitOps tool would revert an undo."""
        is_merged = self.pull_request is not None and self.pull_request.state is PullRequestState.MERGED
        return is_merged or (self.pause is not None and bool(self.pause.revision))

    @property
    def needs_follow_up(self) -> bool:
        """Whether a pause is in effect, or a pull request is still to be opened, merged or deployed."""
        is_syncing = self.pull_request is not None and self.pull_request.syncing_since is not None
        is_running = self.delivery is not None and self.outcome is StepOutcome.INTENDED
        return is_syncing or is_running or bool(self.open_request or self.request_problem or self.active_pause)

    @property
    def effective_outcome(self) -> StepOutcome:
        """The outcome to show: Applied if the undo had nothing that it could restore."""
        undone = {step.effective_outcome for step in self.steps if step.outcome is StepOutcome.UNDONE}
        return (
            StepOutcome.APPLIED
            if self.outcome is StepOutcome.UNDONE and undone == {StepOutcome.APPLIED}
            else self.outcome
        )


class GuardResult(Model):
    """The latest result of one guard."""

    guard: ShortText
    """Name of the guard."""
    allowed: bool
    """Whether the guard allowed the plan."""
    reason: ShortText
    """CamelCase reason."""
    message: Text = ""
    """The guard's finding and the next step."""


class Execution(Model):
    """The changes made to the cluster. Written only by the executor."""

    attempts: Annotated[list[Attempt], Field(max_length=MAX_ATTEMPTS), Key("id")] = []
    """All execution attempts, including those that were refused or changed nothing."""
    guards: Annotated[list[GuardResult], Field(max_length=32), Key("guard")] = []
    """The latest guard results. Guards that passed without a message are omitted."""
    waiting_until: Timestamp | None = None
    """Time until which a time-based guard (cooldown, budget, freeze window) defers execution."""
    source: GitSource | None = None
    preparation: Preparation | None = None

    def list_attempts(self, plan: Plan) -> list[Attempt]:
        """Return the plan's attempts, oldest first."""
        return [attempt for attempt in self.attempts if attempt.plan_digest == plan.digest]


class CheckResult(enum.StrEnum):
    """Three-valued verification. Missing data is Inconclusive, never Pass."""

    PASS = "Pass"
    FAIL = "Fail"
    INCONCLUSIVE = "Inconclusive"


class Check(Model):
    """The latest result of one check."""

    name: ShortText
    """Name of the check."""
    result: CheckResult
    """Result of the check. Missing data is Inconclusive, never Pass."""
    message: Text = ""
    """Details of the result."""
    reason: ShortText | None = None
    """CamelCase reason, if the check has one."""


class Verification(Model):
    """Verification of the latest attempt."""

    attempt_id: ShortText = ""
    """ID of the attempt being verified."""
    started_at: Timestamp | None = None
    """Time verification started."""
    deadline: Timestamp | None = None
    """End of the verification window."""
    well_since: Timestamp | None = None
    """Time the workload became healthy after the change. Omitted unless it stayed healthy for 90 seconds."""
    outlasted_at: Timestamp | None = None
    """Time fresh measurements showed that requests still fail with the fix in effect. Omitted once they recover."""
    result: CheckResult | None = None
    """Overall result. Omitted while verification is in progress."""
    checks: Annotated[list[Check], Field(max_length=16)] = []
    """The latest result of each check."""
    message: Message = ""
    conclusion: Text | None = None
    """Why a fix that did not pass was undone or kept, without advice. It is only displayed."""
    undo_checked: CheckResult | None = None
    """Whether the undo was seen to have restored the pre-image."""
    effect: FixEffect | None = None
    before: ServiceMeasure | None = None
    """How the workload and its callers served in the minute before the fix."""
    after: ServiceMeasure | None = None
    """How they served in the minute before the result."""
    migration: Text | None = None
    """Evidence that the fix's image migrated data, or why that cannot be ruled out. It prevents an automatic undo."""
    is_after_merge: bool | None = None
    """True if the merged pull request is verified because the attempt's patch was not enough."""

    @property
    def check_id(self) -> str:
        """Identifies the follow-up diagnosis that this verification needs."""
        return f"{self.attempt_id}-merged" if self.is_after_merge else self.attempt_id


class TimelineEntry(Model):
    """An event in the Incident's timeline."""

    at: Timestamp
    """Time of the event."""
    actor: ShortText
    """Source of the event: the coordinator, the executor, an agent or a user."""
    reason: ShortText
    """CamelCase reason."""
    message: Text = ""
    """Description of the event."""
    serial: Annotated[int, Field(ge=1)] | None = None
    """Sequence number, starting at 1. Stays the same when other entries are dropped from a full timeline."""
    previous_digest: ShortText | None = None
    """SHA-256 of the previous entry's canonical JSON."""
    phase: Phase | None = None
    """The new phase. Set on the last entry of a status update that changes the phase."""
    outcome: Outcome | None = None
    """The outcome, if this entry finished the Incident."""


class FixRun(Model):
    """The Incident's latest FixProposal: the state that it interrupted, and its result."""

    name: ShortText
    """Name of the FixProposal."""
    uid: ShortText
    """UID of the FixProposal."""
    after_round: int
    """The last voting round before it."""
    interrupted: TimelineEntry | None = None
    """The outcome or approval request to return to. Absent if the Incident was opened for the fix."""
    earlier_plan: Plan | None = None
    """The plan of that outcome."""
    paged_at: Timestamp | None = None
    """Start of the open page's escalation timers, which a proposed fix does not reset."""
    is_withdrawn: bool | None = None
    """True once an undo was started at the author's request."""
    verdict: FixVerdict | None = None
    reason: ShortText = ""
    """CamelCase reason for the verdict."""
    message: Message = ""


class Cascade(Model):
    """The root Incident that caused this one, and that this one waits or waited for."""

    incident: ShortText
    """Namespace/name of the root Incident."""
    since: Timestamp
    """When the wait began."""
    message: Text = ""
    """The dependency chain between the two targets."""


class DestinationStatus(Model):
    """Delivery state for one notification destination, in addition to ``delivered``."""

    at: Timestamp | None = None
    """Time of the last delivered message."""
    thread: Annotated[str, Field(max_length=256)] = ""
    """Thread ID returned by the destination, used for follow-up messages."""
    missed: int | None = None
    """Serial number of a timeline entry that could not be delivered, if any."""
    reported: Timestamp | None = None
    """Time the destination accepted or rejected the report."""
    requested: int | None = None
    """Only in Incidents of earlier releases: the serial number of the last delivered approval request."""
    advice_at: Timestamp | None = None
    """Time of the last investigation whose advice was sent."""
    insights_at: Timestamp | None = None
    """Time of the newest model output or memory search that the destination accepted or rejected."""
    recovery_at: Timestamp | None = None
    """Time of the newest change of the condition Recovered that the destination accepted or rejected."""
    page: PageState | None = None
    severity: Severity | None = None
    """Severity of its last page."""
    digest: ShortText | None = None
    """ID of the digest whose page stays open for this Incident."""


class AuditSinkStatus(Model):
    """Delivery progress for one audit sink."""

    number: Annotated[int, Field(ge=0)] = 0
    """Number of the last delivered event."""
    digest: ShortText = ""
    """Digest of the last delivered event, which the next event references."""
    serial: Annotated[int, Field(ge=0)] = 0
    """Serial number of the last delivered timeline entry."""
    state: ShortText = ""
    """Digest of the final Incident snapshot. Empty until the snapshot is delivered."""
    at: Timestamp | None = None
    """Time the final snapshot was delivered."""


class IncidentStatus(Model):
    """Diagnosis, decisions and results. The executor writes execution; the coordinator writes all other fields."""

    observed_generation: Generation = 0
    """The metadata.generation that this status reflects."""
    phase: Phase = Phase.PENDING
    outcome: Outcome | None = None
    """Final result. Omitted while the Incident is open."""
    message: Text = ""
    """One-sentence summary of the current state."""
    started_at: Timestamp | None = None
    """Time the coordinator started processing the Incident."""
    finished_at: Timestamp | None = None
    """Time the Incident finished."""
    deadline: Timestamp | None = None
    """Time at which the current phase times out."""
    conditions: Annotated[list[Condition], Field(max_length=16), Key("type")] = []
    """Diagnosed, Planned, ConsensusReached, Approved, Executed, Verified, Resolved; and Claimed and Recovered."""
    target: ShortText = ""
    """``Kind/name``, for the Target column."""
    action: ShortText = ""
    """For the Action column: the first step's action of the current plan."""
    votes: ShortText = ""
    """For the Votes column: ``approvals/members``."""
    cause: ShortText = ""
    """For the Cause column: the first hypothesis."""
    confidence: int | None = None
    """For the Confidence column: 0-100."""
    alert: ShortText = ""
    """For the Alert column: name of the first alert."""
    handled_alerts: Annotated[int, Field(ge=0)] | None = None
    """Length of spec.alerts when the Incident ended unresolved or began to wait. Further alerts can reopen it."""
    fix_proposal: FixProposalRef | None = None
    """The FixProposal that the agents are asked to plan, instead of the Runbooks."""
    fix_run: FixRun | None = None
    cascade: Cascade | None = None
    related: RelatedIncident | None = None
    proposals_enabled: bool | None = None
    """True if the installation accepted FixProposals at the time of the diagnosis. It is only displayed."""
    root_uid: ShortText | None = None
    """UID of the Incident of a dependency that failed at the same time. It reveals no name from another namespace."""
    coincidence: Text | None = None
    """Set with the reason SharedCause if only the timing links the other failures, and this one has its own errors."""
    assessment: Assessment | None = None
    """The detection agent's assessment."""
    hypotheses: Annotated[list[Hypothesis], Field(max_length=8)] = []
    """The diagnosis agent's hypotheses, most likely first, updated with the result of a revert."""
    gaps: Annotated[list[Text], Field(max_length=16)] = []
    """Evidence that could not be read."""
    rule_matches: Annotated[list[RuleMatch], Field(max_length=MAX_RULE_MATCHES)] | None = None
    """Advice from the namespace's DiagnosisRules. It is only displayed."""
    outage: ShortText | None = None
    """For a prediction: the Incident that an alert later opened for the same target."""
    hit_rate: ShortText | None = None
    """For a prediction: the namespace's record for the same resource, as hits/decided."""
    forecast: Forecast | None = None
    """The prediction agent's forecast."""
    story: LongText = ""
    """The communication agent's human-readable summary."""
    mode: ShortText = ""
    """Mode of the policy in force: Observe, Approve or Auto."""
    policy: ShortText = ""
    """Name of the RemediationPolicy in force; empty when none matches, which means Observe."""
    planning_serial: Annotated[int, Field(ge=0)] = 0
    """Incremented each time new plans are requested."""
    proposer: Role | None = None
    """Role of the agent that proposes plans. Absent until the resolution agent is replaced."""
    doubts: Annotated[list[ShortText], Field(max_length=32)] = []
    """``Cause/runbook`` pairs that failed more often than they helped.

    Other Runbooks are tried first for that cause.
    """
    doubted: Annotated[list[ShortText], Field(max_length=32)] = []
    """The Runbooks in ``doubts`` that apply to a cause of this Incident."""
    plan: Plan | None = None
    """The current plan: under vote, awaiting approval or executed."""
    rejected_plans: Annotated[list[RejectedPlan], Field(max_length=MAX_REJECTED_PLANS)] | None = None
    """Runbooks that matched the cause but were rejected in the latest planning round."""
    claimed_by: ShortText | None = None
    """User whose claim the coordinator has acknowledged."""
    consensus: Consensus = Consensus()
    approval: ApprovalState | None = None
    execution: Execution = Execution()
    verification: Verification | None = None
    failed_reverts: Annotated[list[FailedRevert], Field(max_length=MAX_FAILED_REVERTS)] | None = None
    """The reverts that did not help, including those of earlier Incidents about the same failure."""
    timeline: Annotated[list[TimelineEntry], Field(max_length=64)] = []
    """Events in chronological order."""
    impact: Impact | None = None
    follow_up: FollowUp | None = None
    explanation: Explanation | None = None
    investigation: Investigation | None = None
    investigation_due_at: Timestamp | None = None
    """When the automatic investigation of an escalated Incident should have ended. It is only displayed."""
    memory: MemorySearch | None = None
    problem: Problem | None = None
    failure: CurrentFailure | None = None
    interruption: Interruption | None = None
    attention: Attention | None = None
    final_check: FinalCheck | None = None
    escalate_severe_harm: bool | None = None
    """Only in Incidents of earlier releases: whether severe harm could make the Incident Critical."""
    severe_harm: SevereHarm | None = None
    late_detection: LateDetection | None = None
    delivered: Annotated[dict[str, int], Field(max_length=16)] = {}
    """Per notification destination, the timeline serial number up to which delivery is complete."""
    told: Annotated[dict[str, DestinationStatus], Field(max_length=16)] = {}
    """Per notification destination, the last delivery time, thread and page state."""
    recorded: Annotated[dict[str, AuditSinkStatus], Field(max_length=4)] = {}
    """Delivery progress per audit sink."""

    @property
    def recovery(self) -> Condition | None:
        """The condition Recovered, if it is true."""
        condition = find_condition(self.conditions, ConditionType.RECOVERED)
        return condition if condition is not None and condition.status == "True" else None

    @property
    def current_interruption(self) -> Interruption | None:
        """The interruption, unless another phase has been announced since its escalation."""
        announced = next((entry.serial for entry in reversed(self.timeline) if entry.phase), None)
        return self.interruption if self.interruption and self.interruption.serial == announced else None

    @property
    def pending_interruption(self) -> Interruption | None:
        """The interruption of an escalated Incident that may still resume."""
        current = self.current_interruption if self.phase is Phase.ESCALATED else None
        return current if current and current.state is InterruptionState.WAITING else None

    @property
    def is_resuming(self) -> bool:
        """Whether the Incident has resumed, and its escalation is still the last that on-call was notified of."""
        return (current := self.current_interruption) is not None and current.state is InterruptionState.RESUMED

    def get_page_time(self, entry: TimelineEntry) -> datetime:
        """Return when users were first paged for the entry's failure, if proposed fixes followed; else its own time."""
        paged_at = self.fix_run.paged_at if self.fix_run else None
        restarts = (Reason.FAILURE_CHANGED, Reason.APPROVED, Reason.REJECTED, Reason.VERIFIED)
        if paged_at is None or any(e.reason in restarts and paged_at < e.at <= entry.at for e in self.timeline):
            return entry.at
        return min(paged_at, entry.at)

    @property
    def proposing_role(self) -> Role:
        """The role from which plans are requested."""
        return self.proposer or Role.RESOLUTION

    @property
    def earlier_rounds(self) -> int:
        """The number of voting rounds about earlier failures."""
        return (self.failure.after_round or 0) if self.failure else 0

    @property
    def current_attempts(self) -> list[Attempt]:
        """The attempts to fix the current failure."""
        return [attempt for attempt in self.execution.attempts if attempt.round > self.earlier_rounds]

    def has_request_expired(self, attempt: Attempt) -> bool:
        """Return True if the attempt is a proposed fix whose pull request was not merged in time."""
        run, fix = self.fix_run, attempt.fix_proposal
        return run is not None and fix is not None and run.uid == fix.uid and run.reason == Reason.APPROVAL_EXPIRED

    @property
    def current_rounds(self) -> list[PastRound]:
        """The finished rounds about the current failure."""
        return [past for past in self.consensus.history if past.round > self.earlier_rounds]


class Incident(Model):
    """A problem in the cluster, with its alerts, diagnosis, remediation and verification."""

    api_version: Literal["incidentcommander.io/v1alpha1"] = API_VERSION
    kind: Literal["Incident"] = "Incident"
    metadata: ObjectMeta = ObjectMeta()
    spec: IncidentSpec = IncidentSpec()
    status: IncidentStatus = IncidentStatus()

    @property
    def key(self) -> str:
        """The Incident's ``namespace/name``."""
        return f"{self.metadata.namespace}/{self.metadata.name}"

    @property
    def severity(self) -> Severity:
        """The severity that users see and notifications follow. RemediationPolicies match ``spec.severity``."""
        return Severity.CRITICAL if self.status.severe_harm else self.spec.severity

    @property
    def undo_command(self) -> str:
        """The command with which a user undoes the last fix."""
        return f"kubectl incident undo {self.metadata.name} -n {self.metadata.namespace}"

    @property
    def signed_uid(self) -> str:
        """The UID in the votes and certificate. For a restored Incident, this is the original UID."""
        return self.metadata.labels.get(LABEL_RESTORED, self.metadata.uid)

    @property
    def current_claim(self) -> Claim | None:
        """The claim, unless it was made for an earlier failure."""
        claim, failure = self.spec.claim, self.status.failure
        return None if claim and failure and claim.at == failure.earlier_claim else claim

    @property
    def current_snooze(self) -> Snooze | None:
        """The snooze, unless it was made for an earlier failure."""
        snooze, failure = self.spec.snooze, self.status.failure
        return None if snooze and failure and snooze.until == failure.earlier_snooze else snooze

    def outdates(self, generation: int, issued_at: datetime | None = None) -> bool:
        """Return True if a statement predates a resumption, or a diagnosis that restarted or waited for a root."""
        resumed_at = self.status.interruption.resumed_at if self.status.interruption else None
        if resumed_at is not None and issued_at is not None and issued_at < resumed_at:
            return True
        condition = find_condition(self.status.conditions, ConditionType.RESOLVED)
        if self.status.phase is not Phase.DIAGNOSING or condition is None:
            return False
        if self.status.cascade is not None and issued_at is not None and issued_at <= self.status.cascade.since:
            return True
        reopened_at = self.status.started_at if self.spec.prediction and self.status.hypotheses else None
        changed_at = self.status.failure.changed_at if self.status.failure else None
        restarts = filter(None, (reopened_at, changed_at, *(a.finished_at for a in self.status.execution.attempts)))
        if issued_at is not None and any(issued_at < at for at in restarts):
            return True  # These restart the diagnosis without changing the generation.
        return generation < (condition.observed_generation or 0)

    def is_liftable(self, attempt: Attempt) -> bool:
        """Return True if the attempt passed verification, and undoing it would end only temporary measures."""
        check = self.status.verification
        is_verified = check is not None and check.attempt_id == attempt.id and check.result is CheckResult.PASS
        return is_verified and {ACTION_TRAITS[s.action].is_liftable for s in attempt.steps if s.undo_possible} == {True}

    def is_lift_requested(self, attempt: Attempt) -> bool:
        """Return True if the requested undo of the attempt is a valid lift."""
        return bool(self.spec.undo and self.spec.undo.lift) and self.undo_asked(attempt) and self.is_liftable(attempt)

    @property
    def undoable_attempts(self) -> list[Attempt]:
        """The attempts, ending with a fix that is still applied if the later ones left no change."""
        return self._cut_attempts(lambda attempt: attempt.is_left_applied)

    @property
    def undo_attempts(self) -> list[Attempt]:
        """The attempts, ending with the one that RollingBack undoes. Only a user's request reaches an earlier one."""

        def is_requested(attempt: Attempt) -> bool:
            is_due = attempt.is_left_applied or attempt.outcome is StepOutcome.UNDOING
            is_latest = (attempt.finished_at or attempt.started_at) > self.status.execution.attempts[-1].started_at
            return self.undo_asked(attempt) and (is_due or is_latest)

        return self._cut_attempts(is_requested)

    def _cut_attempts(self, is_last: Callable[[Attempt], bool]) -> list[Attempt]:
        """Drop the attempts after a matching one, if they left no change and none involves a Job or Git."""
        attempts = self.status.execution.attempts
        for index, attempt in reversed(list(enumerate(attempts))):
            if attempt.job or attempt.delivery:
                break
            if is_last(attempt):
                return attempts[: index + 1]
            if attempt.outcome not in (StepOutcome.UNDONE, StepOutcome.REFUSED, StepOutcome.NO_OP):
                break
        return attempts

    def find_rollback_report(self, attempt: Attempt) -> RollbackReport | None:
        """Return the Helm runner's report on the attempt, if it has made one."""
        try:
            report = RollbackReport.model_validate_json(self.metadata.annotations.get(ANNOTATION_HELM_ROLLBACK, ""))
        except ValueError:
            return None
        return report if report.attempt == attempt.id else None

    def undo_asked(self, attempt: Attempt) -> bool:
        """Return True if an authorised user requested an undo of the attempt.

        Admission lets only users write ``spec.undo``, and checks the permissions that it lists.
        """
        undo = self.spec.undo
        if undo is None or attempt.plan_digest not in (undo.plan_digest, attempt.sole_patch and undo.part_of):
            return False
        return all(step.undo_permission in (None, *(undo.permissions or ())) for step in attempt.steps)

    def is_partial_undo_due(self, attempt: Attempt) -> bool:
        """Return True if a user requested a partial undo of the attempt, and the executor has not finished it.

        Its ``planDigest`` names no plan, so a release without partial undos ignores the request.
        """
        undo = self.spec.undo
        if undo is None or undo.plan_digest == attempt.plan_digest or not self.undo_asked(attempt):
            return False
        is_new = attempt.partial_undo != undo.plan_digest and attempt.has_drift
        return is_new or attempt.outcome is StepOutcome.UNDOING
