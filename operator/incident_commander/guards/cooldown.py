"""Time to settle between two actions on one target."""

from __future__ import annotations

from datetime import timedelta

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


def check_cooldown(given: GuardInput) -> GuardVerdict:
    """Require ``spec.limits.cooldownSeconds`` to have passed since any Incident last wrote to the object."""
    limits = given.policy.spec.limits if given.policy is not None else Limits()
    uids = target_uids(given)
    times = [
        last_activity_time(p.attempt)
        for p in list_other_attempts(given)
        if touches(p.attempt, uids) and may_have_written(p.attempt)
    ]
    if not times:
        return allow("NoEarlierAction")
    ready = max(times) + timedelta(seconds=limits.cooldown_seconds)
    if given.now >= ready:
        return allow("CooledDown")
    return deny(
        Reason.COOLDOWN,
        f"{given.step.target} was acted on at {max(times):%H:%M:%S}; the next action waits until {ready:%H:%M:%S} UTC"
        f" ({limits.cooldown_seconds} s, spec.limits.cooldownSeconds)",
        retry_at=ready,
    )
