"""A cluster-wide limit on concurrent attempts."""

# The limits of all guards, with their defaults, are in api/policy.py.

from datetime import timedelta

from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, PastAttempt, allow, deny
from incident_commander._fixes.guards.past_attempts import is_being_written, list_other_attempts
from incident_commander.api.gitops import Delivery
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Limits
from incident_commander.api.reasons import Reason

RETRY_INTERVAL = timedelta(seconds=30)


def check_concurrency(inputs: GuardInput) -> GuardVerdict:
    """Allow at most ``spec.limits.maxConcurrent`` concurrent attempts in the cluster, regardless of their policy.

    An attempt under verification or review uses no slot. It only locks its own target (guard ``target-lock``).
    A Job in another namespace can run for an hour, so it delays only other Jobs.
    """
    limit = (inputs.policy.spec.limits if inputs.policy is not None else Limits()).max_concurrent
    uid = inputs.incident.metadata.uid
    direct = (p for p in list_other_attempts(inputs) if p.attempt.delivery is not Delivery.PULL_REQUEST)
    busy = sorted(
        {p.incident for p in direct if is_being_written(p) and p.incident_uid != uid and _competes(p, inputs)}
    )
    if len(busy) < limit:
        return allow("SlotFree", f"{len(busy)} of {limit} slots in use")
    visible = ", ".join([key for key in busy if _is_local(key, inputs)][:3])
    return deny(
        Reason.TOO_MANY_AT_ONCE,
        f"{len(busy)} other fixes are running and the limit is {limit} (spec.limits.maxConcurrent)"
        f"{visible and f': {visible}'}",
        retry_at=inputs.now + RETRY_INTERVAL,
    )


def _competes(past: PastAttempt, inputs: GuardInput) -> bool:
    is_job = any(step.action is ActionName.RUN_JOB for step in past.attempt.steps)
    return not is_job or inputs.step.action is ActionName.RUN_JOB or _is_local(past.incident, inputs)


def _is_local(incident_key: str, inputs: GuardInput) -> bool:
    return incident_key.partition("/")[0] == inputs.incident.metadata.namespace
