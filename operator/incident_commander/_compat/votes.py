"""Deprecated vote reasons and guard results."""

from __future__ import annotations

import enum
from dataclasses import dataclass
from datetime import datetime

from incident_commander._fixes.guards.guard import GuardVerdict
from incident_commander.api.policy import Mode, RemediationPolicy


class CommunicationReason(enum.StrEnum):
    """Reason codes of the communication agent's votes."""

    ALLOWED_NOW = "AllowedNow"
    APPROVAL_WILL_BE_ASKED = "ApprovalWillBeAsked"
    RECOMMENDATION_ONLY = "RecommendationOnly"
    POLICY_UNREADABLE = "PolicyUnreadable"


class DetectionReason(enum.StrEnum):
    """Reason codes of the detection agent's votes."""

    SYMPTOM_PRESENT = "SymptomPresent"
    SYMPTOM_FLAPPING = "SymptomFlapping"
    SYMPTOM_GONE = "SymptomGone"
    SYMPTOM_UNKNOWN = "SymptomUnknown"
    SYMPTOM_PREDICTED = "SymptomPredicted"


class PredictionReason(enum.StrEnum):
    """Reason codes of the prediction agent's votes."""

    WAITING_IS_WORSE = "WaitingIsWorse"
    WAITING_IS_BETTER = "WaitingIsBetter"
    NO_ROOM = "NoRoom"
    ROOM_UNKNOWN = "RoomUnknown"
    LIMIT_STILL_TOO_LOW = "LimitStillTooLow"
    GAIN_TOO_SHORT = "GainTooShort"
    NOTHING_TO_COMPARE = "NothingToCompare"


class ResolutionReason(enum.StrEnum):
    """Reason codes of the resolution agent's votes."""

    PLAN_UNCHANGED = "PlanUnchanged"
    PLAN_STALE = "PlanStale"
    NOT_PROPOSED = "NotProposed"
    TARGET_REPLACED = "TargetReplaced"
    TARGET_NOT_FOUND = "TargetNotFound"
    NOTHING_TO_CHANGE = "NothingToChange"
    NO_LONGER_POSSIBLE = "NoLongerPossible"
    OUTSIDE_CATALOGUE = "OutsideCatalogue"


class VerificationReason(enum.StrEnum):
    """Reason codes of the verification agent's votes."""

    DRY_RUN_PASSED = "DryRunPassed"
    DRY_RUN_REFUSED = "DryRunRefused"
    DRY_RUN_UNKNOWN = "DryRunUnknown"
    TARGET_CHANGED = "TargetChanged"
    NOT_UNDOABLE = "NotUndoable"
    NOT_MEASURABLE = "NotMeasurable"


class Why(enum.StrEnum):
    """Reason codes of the diagnosis agent's votes."""

    ASKS_PEOPLE = "AsksPeople"
    CAUSE_UNKNOWN = "CauseUnknown"
    TARGET_GONE = "TargetGone"
    OBJECT_REPLACED = "ObjectReplaced"
    ACTS_ELSEWHERE = "ActsElsewhere"
    ACTS_ON_TOP_CAUSE = "ActsOnTopCause"
    ACTS_ON_SYMPTOM = "ActsOnSymptom"
    CAUSE_NOT_SUPPORTED = "CauseNotSupported"


@dataclass(frozen=True, slots=True)
class Objection:
    """A guard's denial, and when it expires."""

    guard: str
    reason: str
    message: str
    until: datetime | None = None


@dataclass(frozen=True, slots=True)
class Rules:
    """The policy that applies to a target, or why it cannot be read."""

    policy: RemediationPolicy | None
    unreadable: str = ""

    @property
    def mode(self) -> Mode:
        """The effective mode; Observe without a readable policy."""
        return self.policy.spec.mode if self.policy is not None and not self.unreadable else Mode.OBSERVE


class Judged(GuardVerdict):
    """A ``GuardVerdict`` whose first argument is the guard's name."""

    def __init__(self, guard: str, allowed: bool, reason: str, message: str, retry_at: datetime | None) -> None:
        super().__init__(allowed=allowed, reason=reason, message=message, retry_at=retry_at, guard=guard)
