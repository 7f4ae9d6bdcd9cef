"""Users' ratings of diagnoses and their responses to recommendations, for the scorecard."""

import enum

from incident_commander.api.meta import Message, Model, ShortText, Timestamp


class FeedbackVerdict(enum.StrEnum):
    """Whether the diagnosis named the real cause."""

    RIGHT = "Right"
    WRONG = "Wrong"


class Feedback(Model):
    """A user's rating of the diagnosis (kubectl incident feedback). It never affects remediation."""

    by: ShortText
    """Name of the rating user. Must match the authenticated user."""
    at: Timestamp
    """Time of the rating."""
    verdict: FeedbackVerdict
    diagnosed: ShortText
    """The rated status.cause. The rating is ignored if the cause changes."""
    real_cause: ShortText = ""
    """The real cause, as free text."""


class FollowUpResult(enum.StrEnum):
    """The way in which the problem ended."""

    SAME_CHANGE = "SameChange"
    DIFFERENT_CHANGE = "DifferentChange"
    RECOVERED_UNAIDED = "RecoveredUnaided"
    UNKNOWN = "Unknown"


class FollowUp(Model):
    """The outcome of a certified plan that was not executed, according to the change journal."""

    result: FollowUpResult
    changed_at: Timestamp | None = None
    """Time of the users' change."""
    message: Message = ""
