"""Time to settle between two actions on one target."""

from datetime import timedelta

from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, PastAttempt, allow, deny
from incident_commander._fixes.guards.loop import compute_write_digest
from incident_commander._fixes.guards.past_attempts import (
    is_of_earlier_revision,
    last_activity_time,
    list_other_attempts,
    may_have_written,
    target_uids,
    touches,
)
from incident_commander.api.incident import StepOutcome
from incident_commander.api.plan import ACTION_TRAITS
from incident_commander.api.policy import Limits
from incident_commander.api.reasons import Reason

_RESIZES = {action for action, traits in ACTION_TRAITS.items() if traits.is_sizing}


def check_cooldown(inputs: GuardInput) -> GuardVerdict:
    """Require ``spec.limits.cooldownSeconds`` to have passed since any Incident last wrote to the object.

    No cooldown follows an undone proposed fix, and an approved one need not wait after any completed undo. Nor does
    one delay a different fix of the same outage.
    """
    limits = inputs.policy.spec.limits if inputs.policy is not None else Limits()
    uids = target_uids(inputs)
    times = [
        last_activity_time(p.attempt)
        for p in list_other_attempts(inputs)
        if touches(p.attempt, uids)
        and may_have_written(p.attempt)
        and not (p.attempt.outcome is StepOutcome.UNDONE and (p.attempt.fix_proposal or inputs.is_reviewed_proposal))
        and not _is_next_step(inputs, p)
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


def _is_next_step(inputs: GuardInput, past: PastAttempt) -> bool:
    """Return True if the plan may follow the attempt at once. A further resize is a repetition, whatever its size."""
    plan, attempt = inputs.plan, past.attempt
    is_unfixed = past.incident_uid == inputs.incident.metadata.uid or past.is_escalated
    is_resized_again = _RESIZES & {step.action for step in plan.steps} & {step.action for step in attempt.steps}
    is_different = attempt.write_digest not in (None, compute_write_digest(plan)) and not is_resized_again
    return is_different and is_unfixed and not is_of_earlier_revision(past, inputs.target)
