"""A limited number of attempts per hour in each namespace and in the whole cluster."""

from datetime import timedelta

from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander._fixes.guards.past_attempts import list_other_attempts, may_have_written
from incident_commander.api.policy import Limits
from incident_commander.api.reasons import Reason

HOUR = timedelta(hours=1)


def check_hourly_budget(inputs: GuardInput) -> GuardVerdict:
    """Limit attempts with writes in any sliding hour to ``spec.limits.maxPerHour`` and ``maxPerNamespacePerHour``.

    Proposed fixes may use half of each budget, so that they cannot starve the Runbooks.
    """
    limits = inputs.policy.spec.limits if inputs.policy is not None else Limits()
    namespace, since = inputs.incident.metadata.namespace, inputs.now - HOUR
    recent = [p for p in list_other_attempts(inputs) if may_have_written(p.attempt) and p.attempt.started_at > since]
    local = [past for past in recent if past.incident.startswith(f"{namespace}/")]
    budgets = []
    for attempts, limit, field, scope in (
        (recent, limits.max_per_hour, "spec.limits.maxPerHour", "the cluster"),
        (local, limits.namespace_budget, "spec.limits.maxPerNamespacePerHour", f"namespace {namespace}"),
    ):
        budgets.append((attempts, limit, field, f"remediations in {scope}"))
        if inputs.plan.fix_proposal:
            proposed = [past for past in attempts if past.attempt.fix_proposal]
            budgets.append((proposed, (limit + 1) // 2, f"half of {field}", f"proposed fixes in {scope}"))
    spent = [
        (sorted(past.attempt.started_at for past in attempts)[-limit] + HOUR, len(attempts), limit, field, scope)
        for attempts, limit, field, scope in budgets
        if len(attempts) >= limit
    ]
    if not spent:
        return allow("WithinBudget", f"{len(recent)} of {limits.max_per_hour} this hour")
    retry_at, count, limit, field, scope = max(spent, key=lambda budget: budget[0])
    return deny(
        Reason.HOURLY_BUDGET_SPENT,
        f"{count} {scope} in the last hour; the policy allows {limit} ({field}). The next"
        f" one may start at {retry_at:%H:%M:%S} UTC",
        retry_at=retry_at,
    )
