"""A limited number of attempts per Incident."""

from __future__ import annotations

from incident_commander.api.policy import Limits
from incident_commander.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.guards.past_attempts import list_incident_attempts


def check_max_attempts(given: GuardInput) -> GuardVerdict:
    """Enforce ``spec.limits.maxAttempts``, counting no-op, refused and inconclusive attempts too."""
    limit = (given.policy.spec.limits if given.policy is not None else Limits()).max_attempts
    made = len(list_incident_attempts(given))
    if made < limit:
        return allow("AttemptsLeft", f"attempt {made + 1} of {limit}")
    return deny(
        "AttemptsExhausted",
        f"{made} of {limit} attempts were made (spec.limits.maxAttempts); manual action is required",
    )
