"""Time to settle between two actions on one target."""

from __future__ import annotations

from datetime import timedelta

from incident_commander.api.incident import StepOutcome
from incident_commander.api.policy import Limits
from incident_commander.api.reasons import Reason
from incident_commander.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.guards.past_attempts import (
    last_activity_time,
    list_other_attempts,
    may_have_written,
    target_uids,
    touches,
)


def check_cooldown(inputs: GuardInput) -> GuardVerdict:
    """Require ``spec.limits.cooldownSeconds`` to have passed since any Incident last wrote to the object.

    No cooldown follows an undone proposed fix, and an approved one need not wait after any completed undo.
    """
    limits = inputs.policy.spec.limits if inputs.policy is not None else Limits()
    uids = target_uids(inputs)
    times = [
        last_activity_time(p.attempt)
        for p in list_other_attempts(inputs)
        if touches(p.attempt, uids)
        and may_have_written(p.attempt)
        and not (p.attempt.outcome is StepOutcome.UNDONE and (p.attempt.fix_proposal or inputs.is_reviewed_proposal))
    ]
    if not times:
        return allow("NoEarlierAction")
    ready = max(times) + timedelta(seconds=limits.cooldown_seconds)
    if inputs.now >= ready:
        return allow("CooledDown")
    return deny(
        Reason.COOLDOWN,
        f"{inputs.step.target} was acted on at {max(times):%H:%M:%S}; the next action waits until {ready:%H:%M:%S} UTC"
        f" ({limits.cooldown_seconds} s, spec.limits.cooldownSeconds)",
        retry_at=ready,
    )
