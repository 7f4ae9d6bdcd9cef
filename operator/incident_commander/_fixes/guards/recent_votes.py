"""A write that has waited starts only on recent votes."""

from datetime import timedelta

from incident_commander._core.consensus.autonomy.recency import MAX_VOTE_AGE, needs_recent_votes
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.api.reasons import Reason

_RETRY_INTERVAL = timedelta(seconds=5)


def check_recent_votes(inputs: GuardInput) -> GuardVerdict:
    """Delay a revert or a pod replacement until the agents have voted on it again.

    This applies if the votes are more than 90 seconds old when the plan starts.
    """
    if inputs.voted_at is None or not needs_recent_votes(inputs.plan) or inputs.now - inputs.voted_at <= MAX_VOTE_AGE:
        return allow("VotesRecent")
    message = f"the votes are from {inputs.voted_at:%H:%M:%S} UTC, so the agents must check the plan again"
    return deny(Reason.VOTES_OUTDATED, message, retry_at=inputs.now + _RETRY_INTERVAL)
