"""A limited number of attempts per outage, even if it spans several Incidents."""

from datetime import timedelta

from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, PastAttempt, allow, deny
from incident_commander._fixes.guards.past_attempts import (
    FAILURE_OUTCOMES,
    is_of_earlier_revision,
    list_incident_attempts,
    list_other_attempts,
    target_uids,
    touches,
)
from incident_commander._fixes.guards.permission import is_allowed_again
from incident_commander.api.incident import Attempt
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Limits

_FAILURE_WINDOW = timedelta(days=1)


def check_max_attempts(inputs: GuardInput) -> GuardVerdict:
    """Allow ``spec.limits.maxAttempts`` attempts: this Incident's, plus the last day's failures on this revision.

    The Runbooks and each author of FixProposals have their own count. Without approval, all authors share one.
    """
    limit = (inputs.policy.spec.limits if inputs.policy is not None else Limits()).max_attempts
    earlier = [past.attempt for past in list_other_attempts(inputs) if _is_carried_over(inputs, past)]
    own = [attempt for attempt in list_incident_attempts(inputs) if not attempt.has_lapsed]
    author, authors = _get_author(inputs.plan), list(map(_get_author, (*own, *earlier)))
    is_shared = author is not None and not inputs.is_reviewed_proposal
    made = sum(map(bool, authors)) if is_shared else authors.count(author)
    if made < limit:
        return allow("AttemptsLeft", f"attempt {made + 1} of {limit}")
    if author:
        subject = "proposers have" if is_shared else f"{author} has"
        message = f"{subject} made {made} of {limit} attempts on this outage (spec.limits.maxAttempts)"
        return deny("AttemptsExhausted", f"{message}; raise the limit, or hand the outage over to another user")
    return deny(
        "AttemptsExhausted",
        f"{made} of {limit} attempts were made (spec.limits.maxAttempts); manual action is required",
    )


def _get_author(fix: Attempt | Plan) -> str | None:
    return fix.fix_proposal.author if fix.fix_proposal else None


def _is_carried_over(inputs: GuardInput, past: PastAttempt) -> bool:
    """Return True if another Incident recently failed to fix the same revision of the target."""
    return (
        past.incident_uid != inputs.incident.metadata.uid
        and past.attempt.outcome in FAILURE_OUTCOMES
        and not past.attempt.is_lifted
        and inputs.now - past.attempt.started_at < _FAILURE_WINDOW
        and touches(past.attempt, target_uids(inputs))
        and not is_of_earlier_revision(past, inputs.target)
        and not is_allowed_again(inputs, past)
    )
