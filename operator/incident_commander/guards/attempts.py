"""A limited number of attempts per Incident."""

from __future__ import annotations

from incident_commander.api.policy import Limits
from incident_commander.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.guards.past_attempts import list_incident_attempts


def check_max_attempts(inputs: GuardInput) -> GuardVerdict:
    """Allow ``spec.limits.maxAttempts`` attempts per Incident, including no-op, refused and inconclusive ones."""
    limit = (inputs.policy.spec.limits if inputs.policy is not None else Limits()).max_attempts
    made = len(list_incident_attempts(inputs))
    if made < limit:
        return allow("AttemptsLeft", f"attempt {made + 1} of {limit}")
    return deny(
        "AttemptsExhausted",
        f"{made} of {limit} attempts were made (spec.limits.maxAttempts); manual action is required",
    )
