"""A limited number of attempts per hour in the whole cluster."""

from __future__ import annotations

from datetime import timedelta

from incident_commander.api.policy import Limits
from incident_commander.api.reasons import Reason
from incident_commander.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.guards.past_attempts import list_other_attempts, may_have_written

HOUR = timedelta(hours=1)


def check_hourly_budget(inputs: GuardInput) -> GuardVerdict:
    """Allow at most ``spec.limits.maxPerHour`` attempts with writes in any sliding hour, across the cluster."""
    limit = (inputs.policy.spec.limits if inputs.policy is not None else Limits()).max_per_hour
    since = inputs.now - HOUR
    times = sorted(
        p.attempt.started_at
        for p in list_other_attempts(inputs)
        if may_have_written(p.attempt) and p.attempt.started_at > since
    )
    if len(times) < limit:
        return allow("WithinBudget", f"{len(times)} of {limit} this hour")
    retry_at = times[len(times) - limit] + HOUR
    return deny(
        Reason.HOURLY_BUDGET_SPENT,
        f"{len(times)} remediations in the last hour; the policy allows {limit} (spec.limits.maxPerHour). The next one"
        f" may start at {retry_at:%H:%M:%S} UTC",
        retry_at=retry_at,
    )
