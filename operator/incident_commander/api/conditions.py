"""Conditions: set one without moving ``lastTransitionTime`` when its status stays the same."""

import enum
from collections.abc import Sequence
from datetime import datetime

from incident_commander.api.meta import Condition


class ConditionType(enum.StrEnum):
    """One per stage; ``kubectl wait --for=condition=...`` works with each."""

    DIAGNOSED = "Diagnosed"
    PLANNED = "Planned"
    CONSENSUS_REACHED = "ConsensusReached"
    APPROVED = "Approved"
    EXECUTED = "Executed"
    VERIFIED = "Verified"
    RESOLVED = "Resolved"
    CLAIMED = "Claimed"
    """Whether a user has claimed the Incident. Not a stage."""
    RECOVERED = "Recovered"
    """Whether users are served again after a fix. It precedes Verified, and is withdrawn on a relapse."""


class PolicyConditionType(enum.StrEnum):
    """Policy conditions: Accepted (valid), Effective (a RemediationPolicy can allow an action) and Delivering (a
    NotificationPolicy's messages are delivered).
    """

    ACCEPTED = "Accepted"
    EFFECTIVE = "Effective"
    DELIVERING = "Delivering"


def set_condition(
    conditions: Sequence[Condition],
    type_: ConditionType | PolicyConditionType,
    status: bool | None,
    reason: str,
    message: str,
    *,
    generation: int,
    now: datetime,
) -> list[Condition]:
    """Return the list with the condition replaced in place or appended. A ``status`` of None means ``Unknown``."""
    text = "Unknown" if status is None else str(status)
    old = next((c for c in conditions if c.type == type_), None)
    since = old.last_transition_time if old is not None and old.status == text else now
    new = Condition(
        type=type_,
        status=text,
        reason=reason,
        message=message[:1024],
        observed_generation=generation,
        last_transition_time=since,
    )
    if old is None:
        return [*conditions, new]
    return [new if c.type == type_ else c for c in conditions]


def find_condition(conditions: Sequence[Condition], type_: ConditionType | PolicyConditionType) -> Condition | None:
    """Return the condition of the given type, or None."""
    return next((c for c in conditions if c.type == type_), None)
