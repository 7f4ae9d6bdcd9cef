"""Reasons of conditions, Events and timeline entries, and those of refusals and guards on which something depends.

A reason that nobody but people reads stands beside its message alone (``Refusal``, ``deny``).
"""

from __future__ import annotations

import enum


class Reason(enum.StrEnum):
    """CamelCase, as Kubernetes writes them."""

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
    PROPOSAL_TIMED_OUT = "ProposalTimedOut"
    GITOPS_PROPOSAL = "GitOpsProposal"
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
    VERIFIED = "VerificationPassed"
    VERIFICATION_FAILED = "VerificationFailed"
    VERIFICATION_INCONCLUSIVE = "VerificationInconclusive"
    CAUSE_REMAINS = "CauseRemains"
    ROLLING_BACK = "UndoStarted"
    UNDONE = "Undone"
    UNDO_FAILED = "UndoFailed"
    NOT_TAKEN_BACK = "NotTakenBack"
    """An attempt that stands: it was to be undone after its time, and no person asks for it."""
    UNDO_REQUESTED = "UndoRequested"
    REMEDIATED = "Remediated"
    SELF_HEALED = "SelfHealed"
    HEALTHY = "Healthy"
    ESCALATED = "Escalated"
    CLAIMED = "TakenOver"
    """A person works on it; also what the executor's guard says then."""
    RELEASED = "HandedBack"
    DECISION_REFUSED = "DecisionRefused"
    NOT_DELIVERED = "MessageNotDelivered"
    NOT_RECORDED = "AuditEventsNotDelivered"

    # Of refusals and guards, as attempts and votes record them.
    ACTION_DISABLED = "ActionDisabled"
    COOLDOWN = "Cooldown"
    HOURLY_BUDGET_SPENT = "HourlyBudgetSpent"
    TARGET_LOCKED = "TargetLocked"
    TOO_MANY_AT_ONCE = "TooManyAtOnce"
    OUTSIDE_CATALOGUE = "OutsideCatalogue"
    RUNBOOK_DIFFERS = "RunbookDiffers"
    CHANGED_SINCE = "ChangedSince"
    PARTLY_APPLIED = "PartlyApplied"
    FOUND_DONE = "FoundDone"
    """A step that was found done after a restart, where nothing shows who did it: it is never taken back."""
    CHANGED_BACK = "ChangedBack"
    """A step that was to be undone, and that somebody had changed back by hand."""


class StatementReason(enum.StrEnum):
    """``InvalidStatement.reason``. The first six are about the envelope, which anybody could have written."""

    TOO_LARGE = "EnvelopeTooLarge"
    MALFORMED_ENVELOPE = "MalformedEnvelope"
    WRONG_PAYLOAD_TYPE = "WrongPayloadType"
    SIGNATURE_COUNT = "NotExactlyOneSignature"
    UNKNOWN_KEY = "UnknownKey"
    BAD_SIGNATURE = "BadSignature"
    AMBIGUOUS_KEY = "AmbiguousKey"
    """Two Agents list one key, or one name stands twice: nobody can say who signed."""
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
    """``InvalidCertificate.reason``."""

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
    """One envelope does not open as a vote of this round; the message names it and says why."""
    NOT_AN_APPROVAL = "NotAnApproval"
    DUPLICATE_VOTE = "DuplicateVote"
    QUORUM_NOT_REACHED = "QuorumNotReached"
    REQUIRED_ROLE_MISSING = "RequiredRoleMissing"


class PolicyReason(enum.StrEnum):
    """Reasons of the two conditions."""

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
    """Of the conditions of a NotificationPolicy."""

    ACCEPTED = "Accepted"
    INVALID_VALUE = "InvalidValue"
    NOT_UNDERSTOOD = "NotUnderstood"
    ARRIVING = "MessagesArrive"
    FAILING = "MessagesFail"


class VoteReason(enum.StrEnum):
    """Why an agent votes as it does."""

    # Of any voter against a plan, whatever its own question says.
    CAUSE_UNKNOWN = "CauseUnknown"
    CAUSE_NOT_SUPPORTED = "CauseNotSupported"
    HEALTHY_BYSTANDER = "HealthyBystander"
    OBJECT_UNKNOWN = "ObjectUnknown"
    OTHER_PLAN = "OtherPlan"
    PLAN_STALE = "PlanStale"

    # Of detection.
    SYMPTOM_PRESENT = "SymptomPresent"
    SYMPTOM_FLAPPING = "SymptomFlapping"
    SYMPTOM_GONE = "SymptomGone"
    SYMPTOM_UNKNOWN = "SymptomUnknown"
    SYMPTOM_PREDICTED = "SymptomPredicted"

    # Of diagnosis.
    ASKS_PEOPLE = "AsksPeople"
    TARGET_GONE = "TargetGone"
    OBJECT_REPLACED = "ObjectReplaced"
    ACTS_ELSEWHERE = "ActsElsewhere"
    ACTS_ON_TOP_CAUSE = "ActsOnTopCause"
    ACTS_ON_SYMPTOM = "ActsOnSymptom"

    # Of resolution, which may also give the reason of a refusal.
    PLAN_UNCHANGED = "PlanUnchanged"
    NOT_PROPOSED = "NotProposed"
    TARGET_NOT_FOUND = "TargetNotFound"
    NO_LONGER_POSSIBLE = "NoLongerPossible"

    # Of prediction.
    WAITING_IS_WORSE = "WaitingIsWorse"
    WAITING_IS_BETTER = "WaitingIsBetter"
    NO_ROOM = "NoRoom"
    ROOM_UNKNOWN = "RoomUnknown"
    LIMIT_STILL_TOO_LOW = "LimitStillTooLow"
    GAIN_TOO_SHORT = "GainTooShort"
    NOTHING_TO_COMPARE = "NothingToCompare"

    # Of verification.
    DRY_RUN_PASSED = "DryRunPassed"
    DRY_RUN_REFUSED = "DryRunRefused"
    DRY_RUN_UNKNOWN = "DryRunUnknown"
    TARGET_CHANGED = "TargetChanged"
    NOT_UNDOABLE = "NotUndoable"
    NOT_MEASURABLE = "NotMeasurable"

    # Of communication; where it says no, the reason is the guard's own.
    ALLOWED_NOW = "AllowedNow"
    APPROVAL_WILL_BE_ASKED = "ApprovalWillBeAsked"
    RECOMMENDATION_ONLY = "RecommendationOnly"
