"""One attempt at a time on one target."""

from datetime import timedelta

from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander._fixes.guards.past_attempts import is_in_progress, list_other_attempts, target_uids, touches
from incident_commander.api.reasons import Reason

RETRY_INTERVAL = timedelta(seconds=30)


def check_target_lock(inputs: GuardInput) -> GuardVerdict:
    """Deny a write while another open Incident is changing or verifying the same object."""
    incident_uid, uids = inputs.incident.metadata.uid, target_uids(inputs)
    holder = next(
        (
            p
            for p in list_other_attempts(inputs)
            if p.incident_uid != incident_uid and is_in_progress(p) and touches(p.attempt, uids)
        ),
        None,
    )
    if holder is None:
        return allow("Unlocked")
    return deny(
        Reason.TARGET_LOCKED,
        f"Incident {holder.incident} has attempt {holder.attempt.id} in progress on {inputs.step.target}",
        retry_at=inputs.now + RETRY_INTERVAL,
    )
