"""Reasons for conditions, Events and timeline entries, and refusal reasons that code depends on.

Display-only reasons are defined inline with their message (``Refusal``, ``deny``).
"""

from __future__ import annotations

import enum


class Reason(enum.StrEnum):
    """CamelCase reasons for Incident transitions and refusals."""

    RECEIVED = "AlertReceived"
    EFFECT = "EffectOfAnother"
    AWAITING_SHARED_FIX = "AwaitingSharedFix"
    SHARED_FIX = "FixedByOtherIncident"
    CORRELATING = "CorrelatingFailures"
    SHARED_CAUSE = "SharedCause"
    SHARED_CAUSE_GROUPED = "GroupedBySharedCause"
    NO_SHARED_CAUSE = "NoSharedCause"
    QUEUED = "WaitsForItsTurn"
    DIAGNOSED = "CauseFound"
    CAUSE_UNKNOWN = "CauseUnknown"
    DIAGNOSIS_TIMED_OUT = "DiagnosisTimedOut"
    TARGET_DELETED = "TargetDeleted"
    TARGET_REPLACED = "TargetReplaced"
    PLANNED = "PlanReady"
    NO_PLAN = "NoPlanFits"
    PROPOSER_REPLACED = "ProposerReplaced"
    PROPOSAL_TIMED_OUT = "ProposalTimedOut"
    GITOPS_PROPOSAL = "GitOpsProposal"
    READING_REPOSITORY = "ReadingRepository"
    PULL_REQUEST_OPENED = "PullRequestOpened"
    PULL_REQUEST_MERGED = "PullRequestMerged"
    PAUSE_NEEDS_ATTENTION = "PauseNeedsAttention"
    DECLINED = "CandidatesDeclined"
    FREEZE_WINDOW = "FreezeWindow"
    HELD_UP = "HeldUp"
    ESCALATION_PLANNED = "EscalationPlanned"
    ROUND_OPENED = "RoundOpened"
    QUORUM_REACHED = "QuorumReached"
    QUORUM_REJECTED = "QuorumRejected"
    QUORUM_NOT_REACHED = "QuorumNotReached"
    TOO_FEW_AGENTS = "TooFewAgents"
    PLAN_STALE = "PlanStale"
    STATEMENT_REFUSED = "StatementRefused"
    AGENT_QUARANTINED = "AgentQuarantined"
    RECOMMENDED = "Recommended"
    APPROVAL_REQUIRED = "ApprovalRequired"
    APPROVED = "ApprovedByPerson"
    APPROVED_BY_POLICY = "ApprovedByPolicy"
    REJECTED = "RejectedByPerson"
    NOT_APPROVED = "NotApproved"
    APPROVAL_EXPIRED = "ApprovalExpired"
    APPLIED = "PlanApplied"
    NO_OP = "NothingToChange"
    GUARD_REFUSED = "GuardRefused"
    EXECUTION_FAILED = "ExecutionFailed"
    EXECUTION_TIMED_OUT = "ExecutionTimedOut"
    RECOVERED = "ServiceRecovered"
    RELAPSED = "RecoveryWithdrawn"
    VERIFIED = "VerificationPassed"
    VERIFICATION_FAILED = "VerificationFailed"
    VERIFICATION_INCONCLUSIVE = "VerificationInconclusive"
    CAUSE_REMAINS = "CauseRemains"
    ROLLING_BACK = "UndoStarted"
    UNDONE = "Undone"
    LIFTED = "Lifted"
    UNDO_FAILED = "UndoFailed"
    NOT_TAKEN_BACK = "NotTakenBack"
    """The attempt remains applied: the time for an automatic undo has passed and no user has requested one."""
    UNDO_REQUESTED = "UndoRequested"
    REMEDIATED = "Remediated"
    SELF_HEALED = "SelfHealed"
    HEALTHY = "Healthy"
    RISK_PASSED = "RiskPassed"
    FAILURE_CHANGED = "FailureChanged"
    CLAIM_BLOCKS_FIX = "ClaimBlocksFix"
    """A claim that was made for another failure keeps the current one from being fixed."""
    SUPERSEDED = "Superseded"
    ESCALATED = "Escalated"
    CLAIMED = "TakenOver"
    """A user has claimed the Incident. Also the reason of the corresponding guard."""
    RELEASED = "HandedBack"
    DECISION_REFUSED = "DecisionRefused"
    NOT_DELIVERED = "MessageNotDelivered"
    NOT_RECORDED = "AuditEventsNotDelivered"

    # Refusal and guard reasons, recorded in attempts and votes.
    ACTION_DISABLED = "ActionDisabled"
    COOLDOWN = "Cooldown"
    HOURLY_BUDGET_SPENT = "HourlyBudgetSpent"
    RELEASE_GRACE_PERIOD = "ReleaseGracePeriod"
    TARGET_LOCKED = "TargetLocked"
    TOO_MANY_AT_ONCE = "TooManyAtOnce"
    OUTSIDE_CATALOGUE = "OutsideCatalogue"
    RUNBOOK_DIFFERS = "RunbookDiffers"
    CHANGED_SINCE = "ChangedSince"
    PARTLY_APPLIED = "PartlyApplied"
    FOUND_DONE = "FoundDone"
    """After a restart, the step was already applied by an unknown writer. It is never undone."""
    CHANGED_BACK = "ChangedBack"
    """The step was reverted manually before the operator could undo it."""


class StatementReason(enum.StrEnum):
    """Values of ``InvalidStatement.reason``. The first six concern the unauthenticated envelope."""

    TOO_LARGE = "EnvelopeTooLarge"
    MALFORMED_ENVELOPE = "MalformedEnvelope"
    WRONG_PAYLOAD_TYPE = "WrongPayloadType"
    SIGNATURE_COUNT = "NotExactlyOneSignature"
    UNKNOWN_KEY = "UnknownKey"
    BAD_SIGNATURE = "BadSignature"
    AMBIGUOUS_KEY = "AmbiguousKey"
    """The signer is ambiguous: two Agents list the same key, or a name appears twice."""
    NOT_CANONICAL = "NotCanonicalJSON"
    MALFORMED_STATEMENT = "MalformedStatement"
    WRONG_AGENT = "WrongAgent"
    WRONG_ROLE = "WrongRole"
    KEY_NOT_VALID = "KeyNotValid"
    FROM_THE_FUTURE = "IssuedInTheFuture"
    EXPIRED = "Expired"
    VALID_TOO_LONG = "ValidTooLong"
    NOT_A_VOTE = "NotAVote"
    FOREIGN_INCIDENT = "ForeignIncident"
    FOREIGN_ROUND = "ForeignRound"
    FOREIGN_PLAN = "ForeignPlan"
    QUARANTINED = "AgentQuarantined"


class CertificateReason(enum.StrEnum):
    """Values of ``InvalidCertificate.reason``."""

    FOREIGN_INCIDENT = "ForeignIncident"
    FOREIGN_PLAN = "ForeignPlan"
    """The plan that is shown is not the plan that was certified: its recomputed digest differs."""
    TOO_FEW_AGENTS = "TooFewAgents"
    DUPLICATE_AGENT = "DuplicateAgent"
    MEMBERSHIP = "MembershipMismatch"
    FAULTS = "WrongFaults"
    QUORUM_TOO_LOW = "QuorumTooLow"
    FROM_THE_FUTURE = "IssuedInTheFuture"
    EXPIRED = "Expired"
    WRONG_EXPIRY = "WrongExpiry"
    BAD_ENVELOPE = "BadEnvelope"
    """An envelope is not a valid vote for this round."""
    NOT_AN_APPROVAL = "NotAnApproval"
    DUPLICATE_VOTE = "DuplicateVote"
    QUORUM_NOT_REACHED = "QuorumNotReached"
    REQUIRED_ROLE_MISSING = "RequiredRoleMissing"
    LOG_READERS_MISSING = "LogReadersMissing"


class PolicyReason(enum.StrEnum):
    """Reasons for a RemediationPolicy's Accepted and Effective conditions."""

    ACCEPTED = "Accepted"
    NOT_UNDERSTOOD = "NotUnderstood"
    INVALID_VALUE = "InvalidValue"
    ACTS = "Acts"
    OBSERVE_ONLY = "ObserveOnly"
    ACTIONS_DISABLED = "ActionsDisabled"
    NEVER_MATCHES = "NeverMatches"
    OVERRIDDEN = "Overridden"
    QUORUM_UNREACHABLE = "QuorumUnreachable"


class NotificationReason(enum.StrEnum):
    """Reasons for a NotificationPolicy's conditions."""

    ACCEPTED = "Accepted"
    INVALID_VALUE = "InvalidValue"
    NOT_UNDERSTOOD = "NotUnderstood"
    ARRIVING = "MessagesArrive"
    FAILING = "MessagesFail"


class VoteReason(enum.StrEnum):
    """Reasons for an agent's vote."""

    # Objections that any agent can raise.
    CAUSE_UNKNOWN = "CauseUnknown"
    CAUSE_NOT_SUPPORTED = "CauseNotSupported"
    HEALTHY_BYSTANDER = "HealthyBystander"
    OBJECT_UNKNOWN = "ObjectUnknown"
    OTHER_PLAN = "OtherPlan"
    PLAN_STALE = "PlanStale"
    APPROVAL_NEEDED = "ApprovalNeeded"

    # Detection agent.
    SYMPTOM_PRESENT = "SymptomPresent"
    SYMPTOM_FLAPPING = "SymptomFlapping"
    SYMPTOM_GONE = "SymptomGone"
    SYMPTOM_UNKNOWN = "SymptomUnknown"
    SYMPTOM_PREDICTED = "SymptomPredicted"

    # Diagnosis agent.
    ASKS_PEOPLE = "AsksPeople"
    TARGET_GONE = "TargetGone"
    OBJECT_REPLACED = "ObjectReplaced"
    ACTS_ELSEWHERE = "ActsElsewhere"
    ACTS_ON_TOP_CAUSE = "ActsOnTopCause"
    ACTS_ON_SYMPTOM = "ActsOnSymptom"

    # Resolution agent, which may also use a refusal's reason.
    PLAN_UNCHANGED = "PlanUnchanged"
    NOT_PROPOSED = "NotProposed"
    TARGET_NOT_FOUND = "TargetNotFound"
    NO_LONGER_POSSIBLE = "NoLongerPossible"

    # Prediction agent.
    WAITING_IS_WORSE = "WaitingIsWorse"
    WAITING_IS_BETTER = "WaitingIsBetter"
    NO_ROOM = "NoRoom"
    ROOM_UNKNOWN = "RoomUnknown"
    LIMIT_STILL_TOO_LOW = "LimitStillTooLow"
    GAIN_TOO_SHORT = "GainTooShort"
    NOTHING_TO_COMPARE = "NothingToCompare"

    # Verification agent.
    DRY_RUN_PASSED = "DryRunPassed"
    DRY_RUN_REFUSED = "DryRunRefused"
    DRY_RUN_UNKNOWN = "DryRunUnknown"
    TARGET_CHANGED = "TargetChanged"
    NOT_UNDOABLE = "NotUndoable"
    NOT_MEASURABLE = "NotMeasurable"

    # Communication agent. Its rejections use the guard's reason.
    ALLOWED_NOW = "AllowedNow"
    APPROVAL_WILL_BE_ASKED = "ApprovalWillBeAsked"
    RECOMMENDATION_ONLY = "RecommendationOnly"
