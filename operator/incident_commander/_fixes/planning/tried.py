"""Plans and Runbooks that were already tried and must not be proposed or accepted again. Pure."""

from collections import Counter
from collections.abc import Iterable, Sequence

from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander.api.delegation import NEEDS_APPROVAL
from incident_commander.api.fix_proposal import FixProposalStatus, FixVerdict
from incident_commander.api.incident import Attempt, PastRound, RoundDecision, StepOutcome
from incident_commander.api.plan import ActionName, Step
from incident_commander.api.reasons import Reason, VoteReason
from incident_commander.errors import Refusal

MAX_EXPIRED_ROUNDS = 2
"""Number of expired rounds after which a Runbook is skipped.

One expired round may only mean that agents were restarting. A second suggests that the plan itself is the cause.
"""


OUT_OF_DATE = frozenset(
    {
        Reason.PLAN_STALE,
        Reason.CHANGED_SINCE,
        Reason.RUNBOOK_DIFFERS,
        Reason.CLAIMED,
        Reason.NOT_APPROVED,
        NEEDS_APPROVAL,
    }
)
"""Executor refusals after which the same Runbook may be planned again."""

FAILED_READS = frozenset(
    {VoteReason.DRY_RUN_UNKNOWN, VoteReason.OBJECT_UNKNOWN, VoteReason.SYMPTOM_UNKNOWN, VoteReason.NOT_MEASURABLE}
)
"""Votes that a failed read can cause. A round that only they decide expires, so that it is repeated."""
_UNJUDGED = {
    *FAILED_READS,
    Reason.PROPOSAL_TIMED_OUT,
    Reason.QUORUM_NOT_REACHED,
    Reason.EXECUTION_TIMED_OUT,
    Reason.FAILURE_CHANGED,
    Reason.RESTORED,
    "ProposalExpired",
}


def is_unjudged(status: FixProposalStatus) -> bool:
    """Return True if a proposed fix ended without a judgement, so that proposing it again is no repeat.

    A recorded intent to write gives another verdict than Refused.
    """
    return status.verdict is FixVerdict.REFUSED and status.reason in _UNJUDGED


def list_final_rounds(history: Sequence[PastRound]) -> list[PastRound]:
    """Return the rounds whose plan must not be proposed again. Stale and outdated plans may be retried."""
    expired_rounds = Counter(p.runbook for p in history if p.decision is RoundDecision.EXPIRED and not p.retriable)

    def final(past: PastRound) -> bool:
        """Return True if this round rules out its plan. An expired round does so only after repeated expiries."""
        if past.decision is RoundDecision.EXPIRED:
            return expired_rounds[past.runbook] >= MAX_EXPIRED_ROUNDS
        return past.decision not in (RoundDecision.STALE, RoundDecision.OUTDATED)

    return [past for past in history if final(past) and not past.retriable]


def tried_runbooks(history: Sequence[PastRound], attempts: Iterable[Attempt]) -> set[str]:
    """Return the names of the Runbooks whose plan was rejected, expired repeatedly or was executed."""
    executed = (a for a in attempts if a.outcome is not StepOutcome.REFUSED or a.reason not in OUT_OF_DATE)
    names = {past.runbook for past in list_final_rounds(history)} | {a.runbook for a in executed if not a.has_lapsed}
    return names - {""}


def require_first_increase(step: Step, attempts: Iterable[Attempt]) -> None:
    """Raise ``Refusal`` if a relative parameter would add to a write that the same Incident has made and not undone."""
    action = CATALOGUE[ActionName(step.parameters.get("action", step.action))]
    if step.parameters.keys().isdisjoint(action.takes.relative.values()):
        return
    for attempt in (a for a in attempts if a.effective_outcome not in (StepOutcome.INTENDED, StepOutcome.UNDONE)):
        if any(
            (done.action, str(done.target)) == (action.name, str(step.target))
            and done.outcome in (StepOutcome.APPLIED, StepOutcome.FAILED)
            for done in attempt.steps
        ):
            raise Refusal(
                "AlreadyIncreased",
                f"round {attempt.round} already ran {action.name} on {step.target}, and increases are not compounded; "
                "propose an absolute value if more is needed",
            )
