"""Incident: the alerts, the target, and everything that was said, decided and done about them.

``.spec`` is written by the gateway and people, ``.status`` by the coordinator, ``.status.execution`` by the
executor, and each agent writes its own two annotations. Admission policies keep it so.
"""

from __future__ import annotations

import enum
from datetime import datetime
from typing import Annotated, Literal

from pydantic import Field

from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.explanation import Explanation
from incident_commander.api.impact import Impact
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
from incident_commander.api.names import API_VERSION, LABEL_RESTORED
from incident_commander.api.paging import PageState, Problem
from incident_commander.api.plan import MAX_STEPS, ActionName, FieldValue, Operation, Plan, Verb
from incident_commander.api.statement import (
    MAX_REJECTED_PLANS,
    Assessment,
    Decision,
    Forecast,
    Hypothesis,
    RejectedPlan,
    Severity,
)

EnvelopeText = Annotated[str, Field(max_length=65536)]
"""A DSSE envelope as JSON text."""


class AlertStatus(enum.StrEnum):
    """As Alertmanager writes it."""

    FIRING = "firing"
    RESOLVED = "resolved"


class Alert(Model):
    """One alert of Alertmanager."""

    fingerprint: ShortText
    """Alertmanager's fingerprint of the label set."""
    status: AlertStatus
    labels: Annotated[dict[str, Text], Field(max_length=64)] = {}
    """Labels of the alert."""
    annotations: Annotated[dict[str, Text], Field(max_length=32)] = {}
    """Annotations of the alert."""
    starts_at: Timestamp
    """When it began to fire."""
    ends_at: Timestamp | None = None
    """When it was resolved."""
    generator_url: Annotated[Text, Field(alias="generatorURL")] = ""
    """Link to the rule's graph."""

    @property
    def name(self) -> str:
        """The ``alertname`` label."""
        return self.labels.get("alertname", "")


class Approval(Model):
    """A person's decision about one plan (kubectl incident approve, or reject)."""

    plan_digest: Annotated[str, Field(pattern="^sha256:[0-9a-f]{64}$")]
    """Digest of the plan that is decided about: status.plan.digest."""
    decision: Annotated[str, Field(pattern="^(Approve|Reject)$")]
    """Approve or Reject."""
    approver: ShortText
    """User name of who decides. Admission refuses any other than the one who asks."""
    reason: Text = ""
    """Why, for the record."""


class UndoRequest(Model):
    """A person's wish to take back what was done (kubectl incident undo)."""

    plan_digest: Annotated[str, Field(pattern="^sha256:[0-9a-f]{64}$")]
    """Digest of the plan whose effect is to be taken back."""
    requester: ShortText
    """User name of who asks. Admission refuses any other."""
    reason: Text = ""
    """Why, for the record."""


class Claim(Model):
    """A person works on it, and the operator looks on: it goes on to diagnose and to propose, and changes nothing
    (kubectl incident claim).
    """

    by: ShortText
    """User name of who took it over. Admission refuses any other than the one who asks."""
    at: Timestamp
    """When."""


class Snooze(Model):
    """Reminders and steps of escalation wait (kubectl incident snooze). Nothing else does."""

    by: ShortText
    """User name of who asked for it. Admission refuses any other than the one who asks."""
    until: Timestamp
    """When they go on."""


@Rule(
    "!has(oldSelf.targetRef) || (has(self.targetRef) "
    "&& self.targetRef.kind == oldSelf.targetRef.kind && self.targetRef.name == oldSelf.targetRef.name "
    "&& (has(self.targetRef.__namespace__) ? self.targetRef.__namespace__ : '') "
    "== (has(oldSelf.targetRef.__namespace__) ? oldSelf.targetRef.__namespace__ : ''))",
    "spec.targetRef cannot be changed once it is set: plans and votes rest on it; "
    "create another Incident for another target",
)
@Rule(
    "!has(oldSelf.approval) || (has(self.approval) "
    "&& (self.approval == oldSelf.approval || self.approval.planDigest != oldSelf.approval.planDigest))",
    "spec.approval cannot be changed or removed once this plan is decided about; "
    "to take back what was done use spec.undo (kubectl incident undo)",
)
@Rule(
    "!has(oldSelf.undo) || (has(self.undo) "
    "&& (self.undo == oldSelf.undo || self.undo.planDigest != oldSelf.undo.planDigest))",
    "spec.undo cannot be changed or removed once this plan's undo is asked for",
)
class IncidentSpec(Model):
    """What happened, to what. Written by the gateway and by people."""

    alerts: Annotated[list[Alert], Field(max_length=50), Key("fingerprint"), Whole()] = []
    """The alerts that this Incident is about.

    Whole, since a record of who wrote each label of fifty alerts would double what a write costs.
    """
    omitted_alerts: Annotated[int, Field(ge=0)] = 0
    """Alerts that belong here and are only counted: beyond the list's bound, or truncated by Alertmanager."""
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
    """The workload, node or volume that it is about. Left out when no alert names one: then the Incident is diagnosed
    and escalated.
    """
    description: LongText = ""
    """For people."""
    group_key: Text = ""
    """Alertmanager's group key."""
    predicted: bool = False
    """Nothing fires yet: a forecast says that it will."""
    storm: bool = False
    """Stands for an alert storm of the namespace."""
    approval: Annotated[Approval | None, Whole()] = None
    undo: Annotated[UndoRequest | None, Whole()] = None
    claim: Annotated[Claim | None, Whole()] = None
    snooze: Annotated[Snooze | None, Whole()] = None

    @property
    def about(self) -> str:
        """The target with what tells it from others of its name, as agents sign it: ``apps/v1 Deployment/shop/web u``.

        An incarnation that is not known has no UID; ``nothing`` is no target at all.
        """
        ref = self.target_ref
        return " ".join(filter(None, (ref.api_version, str(ref), ref.uid)))[:1024] if ref is not None else "nothing"


class Phase(enum.StrEnum):
    """Where the Incident stands. For people; machines read the conditions."""

    PENDING = "Pending"
    DIAGNOSING = "Diagnosing"
    PLANNING = "Planning"
    VOTING = "Voting"
    AWAITING_APPROVAL = "AwaitingApproval"
    EXECUTING = "Executing"
    VERIFYING = "Verifying"
    ROLLING_BACK = "RollingBack"
    RESOLVED = "Resolved"
    ESCALATED = "Escalated"
    CLOSED = "Closed"

    @property
    def terminal(self) -> bool:
        """Whether nothing more will be done by itself."""
        return self in (Phase.RESOLVED, Phase.ESCALATED, Phase.CLOSED)

    @property
    def before_acting(self) -> bool:
        """Whether no fix is being carried out yet."""
        return self in (Phase.PENDING, Phase.DIAGNOSING, Phase.PLANNING, Phase.VOTING, Phase.AWAITING_APPROVAL)


class Outcome(enum.StrEnum):
    """How it ended."""

    REMEDIATED = "Remediated"
    PREVENTED = "Prevented"
    SELF_HEALED = "SelfHealed"
    RECOMMENDED = "Recommended"
    REJECTED = "Rejected"
    ROLLED_BACK = "RolledBack"
    INCONCLUSIVE = "Inconclusive"
    EXPIRED = "Expired"
    ESCALATED = "Escalated"


class Member(Model):
    """A voter of a round, with the keys that count in it."""

    agent: ShortText
    """Name of the Agent."""
    role: ShortText
    """Its role."""
    key_ids: Annotated[list[ShortText], Field(max_length=4)]
    """Its keys that count in this round."""
    quarantined: bool = False
    """A quarantined member counts in n, and its vote does not count."""


class RecordedVote(Model):
    """A vote that was verified, with the envelope that proves it."""

    agent: ShortText
    """Name of the Agent."""
    role: ShortText
    """Its role."""
    decision: Decision
    """The vote."""
    reason: ShortText
    """CamelCase reason."""
    message: Message = ""
    at: Timestamp
    """When it was signed."""
    envelope: EnvelopeText
    """DSSE envelope as JSON text: the proof."""


class Certificate(Model):
    """The proof of the quorum; kubectl incident verify checks it offline.

    It holds everything needed for that, but the public keys.
    """

    incident_uid: ShortText
    """UID of the Incident."""
    round: Annotated[int, Field(ge=1, le=16)]
    """The round."""
    plan_digest: ShortText
    """Digest of the plan that was approved."""
    members: Annotated[list[Member], Field(max_length=64), Key("agent")]
    """Everybody who could vote in the round."""
    faults: int
    """f: how many Byzantine members are tolerated."""
    quorum: int
    """Votes that were needed."""
    issued_at: Timestamp
    """When it was drawn up."""
    expires_at: Timestamp
    """Not valid from then on: the earliest end of its votes."""
    envelopes: Annotated[list[EnvelopeText], Field(max_length=64)]
    """The approving votes: DSSE envelopes as JSON text."""


class RoundDecision(enum.StrEnum):
    """How a round ended; Open while it has not."""

    OPEN = "Open"
    CERTIFIED = "Certified"
    REJECTED = "Rejected"
    EXPIRED = "Expired"
    STALE = "Stale"
    """The target changed while the round was open: the plan's digest no longer fits."""
    OUTDATED = "Outdated"
    """The target changed while a person was waited for, or somebody took the Incident over.

    Nobody's failure: it uses up no round.
    """


MOST_ROUNDS = 16
MOST_ATTEMPTS = 8
"""Attempts that are kept; the oldest make room."""


class PastRound(Model):
    """A round that ended without being carried out."""

    round: int
    """The round."""
    plan_digest: ShortText
    """Digest of the plan that was voted on."""
    runbook: ShortText = ""
    """Name of its Runbook."""
    decision: RoundDecision
    """How it ended."""
    approvals: int
    """Votes for it."""
    rejections: int
    """Votes against it."""
    message: Message = ""


class Consensus(Model):
    """The current round of votes, and the ones before."""

    round: Annotated[int, Field(ge=0, le=MOST_ROUNDS)] = 0
    """The current round; 0 before the first."""
    plan_digest: ShortText = ""
    """Digest of the plan that is voted on."""
    members: Annotated[list[Member], Field(max_length=64), Key("agent")] = []
    """Everybody who can vote in this round; fixed while it is open."""
    faults: int = 0
    """f: how many Byzantine members are tolerated."""
    quorum: int = 0
    """Equal votes that decide."""
    opened_at: Timestamp | None = None
    """When the round was opened."""
    deadline: Timestamp | None = None
    """When it expires."""
    decision: RoundDecision = RoundDecision.OPEN
    """How the round stands."""
    votes: Annotated[list[RecordedVote], Field(max_length=64), Key("agent")] = []
    """The votes that were verified, with their envelopes."""
    certificate: Certificate | None = None
    history: Annotated[list[PastRound], Field(max_length=MOST_ROUNDS), Key("round")] = []
    """The rounds before."""


class ApprovalState(Model):
    """What is awaited from a person, or what was decided."""

    required: bool = False
    """A person must approve."""
    plan_digest: ShortText = ""
    """The plan to decide about."""
    expires_at: Timestamp | None = None
    """Without a decision until then, nothing is done."""
    decided_by: ShortText = ""
    """Who decided."""


class StepOutcome(enum.StrEnum):
    """What became of one step. Intended means: recorded before the write, outcome not yet known."""

    INTENDED = "Intended"
    APPLIED = "Applied"
    NO_OP = "NoOp"
    REFUSED = "Refused"
    FAILED = "Failed"
    UNDOING = "Undoing"
    UNDONE = "Undone"
    UNDO_FAILED = "UndoFailed"


class StepRecord(Model):
    """One step of an attempt: intent before, outcome after. Enough to resume or to undo by itself."""

    name: ShortText
    """Name of the step."""
    action: ActionName
    """Entry of the catalogue."""
    target: TargetRef
    """The object that is written to."""
    verb: Verb
    """What is asked of the API server."""
    subresource: ShortText | None = None
    """For example resize."""
    operations: Annotated[list[Operation], Field(max_length=32)] = []
    """JSON Patch that is carried out."""
    pre_image: Annotated[list[FieldValue], Field(max_length=32)] = []
    """Values of the changed fields before."""
    undo_operations: Annotated[list[Operation], Field(max_length=32)] = []
    """JSON Patch that takes it back."""
    undo_possible: bool = False
    """Whether it can be taken back."""
    outcome: StepOutcome
    """Intended: recorded before the write, outcome not yet known."""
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
    """``metadata.generation`` right after the write: tells our own change from a later one."""
    reverted_by: ShortText | None = None
    """Field manager that reverted this step before the operator did."""
    helm_release: ShortText | None = None
    """The Helm release whose values this step overrides. Its next upgrade may undo the step."""


def attempt_id(round_: int, plan_digest: str) -> str:
    """Of the one attempt that a plan has in its round: the same for whoever makes or checks it."""
    return f"{round_}-{plan_digest[7:23]}"


class Attempt(Model):
    """One certified plan being carried out."""

    id: ShortText
    """Unique per Incident UID, round and digest."""
    round: int
    """Round that certified it."""
    plan_digest: ShortText
    """Digest of the plan."""
    runbook: ShortText = ""
    """Name of the Runbook."""
    started_at: Timestamp
    """When its intent was recorded."""
    finished_at: Timestamp | None = None
    """When it ended."""
    outcome: StepOutcome
    """What became of it."""
    reason: ShortText = ""
    """CamelCase reason."""
    message: Message = ""
    steps: Annotated[list[StepRecord], Field(max_length=MAX_STEPS), Key("name")] = []
    """One record per step."""
    fingerprints: Annotated[list[ShortText], Field(max_length=50)] = []
    """Alert fingerprints at the time: the loop detector's key together with the runbook."""


class GuardResult(Model):
    """What one guard said at the last check."""

    guard: ShortText
    """Name of the guard."""
    allowed: bool
    """What it said."""
    reason: ShortText
    """CamelCase reason."""
    message: Text = ""
    """What was found and what to do."""


class Execution(Model):
    """What was written to the cluster. Written by the executor only."""

    attempts: Annotated[list[Attempt], Field(max_length=MOST_ATTEMPTS), Key("id")] = []
    """Every certified plan that was taken up, also those that were refused or changed nothing."""
    guards: Annotated[list[GuardResult], Field(max_length=32), Key("guard")] = []
    """What the guards found at the last check. One that said yes and nothing else is left out."""
    waiting_until: Timestamp | None = None
    """A guard that passes with time (cooldown, budget, freeze window) refuses until then."""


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
    """Missing data is Inconclusive, never Pass."""
    message: Text = ""
    """What was found."""
    reason: ShortText | None = None
    """CamelCase reason, if the check has one."""


class Verification(Model):
    """The measurement of the last attempt."""

    attempt_id: ShortText = ""
    """The attempt that is measured."""
    started_at: Timestamp | None = None
    """When the measurement began."""
    deadline: Timestamp | None = None
    """End of the window."""
    well_since: Timestamp | None = None
    """When the workload became healthy after the change; left out where that did not last for 90 seconds."""
    result: CheckResult | None = None
    """The verdict; left out while it is open."""
    checks: Annotated[list[Check], Field(max_length=16)] = []
    """The latest result of each check."""
    message: Message = ""
    undo_checked: CheckResult | None = None
    """Whether the undo was seen to have restored the pre-image."""


class TimelineEntry(Model):
    """One thing that happened; the story in order."""

    at: Timestamp
    """When."""
    actor: ShortText
    """Who: coordinator, executor, an agent or a person."""
    reason: ShortText
    """CamelCase reason."""
    message: Text = ""
    """What happened."""
    serial: Annotated[int, Field(ge=1)] | None = None
    """Counts all entries of the Incident from 1. With its UID it names one for good; a full list drops some."""
    previous_digest: ShortText | None = None
    """SHA-256 of the entry before, as canonical JSON."""
    phase: Phase | None = None
    """The phase that it led to, on the last entry of a write that sets one."""
    outcome: Outcome | None = None
    """How the Incident ended with it."""


class Cascade(Model):
    """The open Incident that this one is an effect of, and waits, or waited, for."""

    incident: ShortText
    """Namespace/name of the root's Incident."""
    since: Timestamp
    """When the wait began."""
    message: Text = ""
    """Why: the chain from one target to the other."""


class Told(Model):
    """What a destination of messages knows of the Incident, beside what ``delivered`` says."""

    at: Timestamp | None = None
    """When it took a message last."""
    thread: Annotated[str, Field(max_length=256)] = ""
    """Where it goes on with the story, as it answered."""
    missed: int | None = None
    """Serial number of the timeline's entry that it could not be told of; left out where it has everything."""
    reported: Timestamp | None = None
    """When it got the report, or refused it."""
    page: PageState | None = None
    severity: Severity | None = None
    """Severity of its last page."""
    digest: ShortText | None = None
    """ID of the digest whose page stays open for this Incident."""


class Recorded(Model):
    """How much of the Incident a sink of audit events has."""

    number: Annotated[int, Field(ge=0)] = 0
    """Number of the last event that it took."""
    digest: ShortText = ""
    """Digest of that event; the next one names it."""
    serial: Annotated[int, Field(ge=0)] = 0
    """Serial number of the timeline's last entry that it has."""
    state: ShortText = ""
    """Digest of the whole Incident as it took it after the end; empty before."""
    at: Timestamp | None = None
    """When it took that."""


class IncidentStatus(Model):
    """What was said, decided and done. Written by the coordinator only, but for execution, which the executor alone
    writes.
    """

    observed_generation: Generation = 0
    """metadata.generation that status is about."""
    phase: Phase = Phase.PENDING
    outcome: Outcome | None = None
    """How it ended; left out while it has not."""
    message: Text = ""
    """The latest news in one sentence."""
    started_at: Timestamp | None = None
    """When the coordinator took it up."""
    finished_at: Timestamp | None = None
    """When it ended."""
    deadline: Timestamp | None = None
    """When the current phase is given up."""
    conditions: Annotated[list[Condition], Field(max_length=16), Key("type")] = []
    """Diagnosed, Planned, ConsensusReached, Approved, Executed, Verified, Resolved; and Claimed."""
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
    cascade: Cascade | None = None
    assessment: Assessment | None = None
    """What detection said."""
    hypotheses: Annotated[list[Hypothesis], Field(max_length=8)] = []
    """What diagnosis said, best first."""
    gaps: Annotated[list[Text], Field(max_length=16)] = []
    """What could not be read, and so is not known."""
    forecast: Forecast | None = None
    """What prediction said."""
    story: LongText = ""
    """What communication said: the account for people."""
    mode: ShortText = ""
    """Mode of the policy in force: Observe, Approve or Auto."""
    policy: ShortText = ""
    """Name of the RemediationPolicy in force; empty when none matches, which means Observe."""
    planning_serial: Annotated[int, Field(ge=0)] = 0
    """Raised each time that new plans are asked for."""
    doubts: Annotated[list[ShortText], Field(max_length=32)] = []
    """``Cause/runbook`` for each that failed more often than it helped: against that cause others come first."""
    doubted: Annotated[list[ShortText], Field(max_length=32)] = []
    """The Runbooks of ``doubts`` that are doubted against a cause of this Incident."""
    plan: Plan | None = None
    """The plan that is voted on, awaits approval, or was carried out."""
    rejected_plans: Annotated[list[RejectedPlan], Field(max_length=MAX_REJECTED_PLANS)] | None = None
    """Runbooks that matched the cause but were rejected in the latest planning round."""
    claimed_by: ShortText | None = None
    """User whose claim the coordinator has acknowledged."""
    consensus: Consensus = Consensus()
    approval: ApprovalState | None = None
    execution: Execution = Execution()
    verification: Verification | None = None
    timeline: Annotated[list[TimelineEntry], Field(max_length=64)] = []
    """The story, in order."""
    impact: Impact | None = None
    explanation: Explanation | None = None
    problem: Problem | None = None
    delivered: Annotated[dict[str, int], Field(max_length=16)] = {}
    """By destination of messages, up to which serial number of the timeline it has what it was to get."""
    told: Annotated[dict[str, Told], Field(max_length=16)] = {}
    """By destination of messages, when it took one last, and where it goes on with the story."""
    recorded: Annotated[dict[str, Recorded], Field(max_length=4)] = {}
    """By sink of audit events, how much it has."""


class Incident(Model):
    """What happened, what was said and decided about it, what was done, and whether it helped."""

    api_version: Literal["incidentcommander.io/v1alpha1"] = API_VERSION
    kind: Literal["Incident"] = "Incident"
    metadata: ObjectMeta = ObjectMeta()
    spec: IncidentSpec = IncidentSpec()
    status: IncidentStatus = IncidentStatus()

    @property
    def key(self) -> str:
        """``namespace/name``."""
        return f"{self.metadata.namespace}/{self.metadata.name}"

    @property
    def signed_uid(self) -> str:
        """The UID that votes and certificate name: a restored Incident has another one now."""
        return self.metadata.labels.get(LABEL_RESTORED, self.metadata.uid)

    def outdates(self, generation: int, issued_at: datetime | None = None) -> bool:
        """Return True if a statement predates the current diagnosis, which restarted or waited for a root Incident."""
        begun = find_condition(self.status.conditions, ConditionType.RESOLVED)
        if self.status.phase is not Phase.DIAGNOSING or begun is None:
            return False
        if self.status.cascade is not None and issued_at is not None and issued_at <= self.status.cascade.since:
            return True
        return generation < (begun.observed_generation or 0)

    def undo_asked(self, attempt: Attempt) -> bool:
        """Whether a person asks to take that attempt back. Admission lets nobody else write ``spec.undo``."""
        return self.spec.undo is not None and self.spec.undo.plan_digest == attempt.plan_digest
