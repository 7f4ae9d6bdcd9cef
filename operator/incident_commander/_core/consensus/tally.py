"""Vote counting for a round."""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from incident_commander._core.consensus.envelope import read_unverified
from incident_commander._core.consensus.log_readers import explain_missing_readers, mark_unconfirmed
from incident_commander._core.consensus.membership import tolerated_faults
from incident_commander.api.incident import Member, RecordedVote, RoundDecision
from incident_commander.api.plan import Plan
from incident_commander.api.role import LOG_READERS, Role
from incident_commander.api.statement import Decision


@dataclass(frozen=True, slots=True)
class Tally:
    """``decision`` is Certified, Rejected or Open. ``missing``: members that may still vote, by name."""

    decision: RoundDecision
    approvals: int
    rejections: int
    missing: tuple[str, ...]
    message: str
    needs_approval: bool = False
    """Whether these votes would certify the plan if it required a user's approval."""


def tally(
    votes: Sequence[RecordedVote], members: Sequence[Member], quorum: int, required_roles: Sequence[Role] = ()
) -> Tally:
    """Count one vote per non-quarantined member, discarding conflicting votes from the same member.

    The round is Certified once ``quorum`` members approve, including every required role, and Rejected once that is no
    longer possible. The caller handles the round's deadline.
    """
    decisions = _collect_decisions(votes, members)
    approving = [m for m in members if decisions.get(m.agent) is Decision.APPROVE]
    rejections = sum(d is Decision.REJECT for d in decisions.values())
    abstentions = sum(d is Decision.ABSTAIN for d in decisions.values())
    missing = [m for m in members if m.agent not in decisions and not m.quarantined]
    approved_roles = {m.role for m in approving}
    missing_roles = [role for role in required_roles if role not in approved_roles]
    unobtainable_roles = [role for role in missing_roles if role not in {m.role for m in missing}]
    counts = f"{len(approving)} of {len(members)} approve, {rejections} reject, {abstentions} abstain"

    if len(approving) >= quorum and not missing_roles:
        decision, message = RoundDecision.CERTIFIED, f"{counts}; quorum is {quorum}"
    elif len(approving) + len(missing) < quorum:
        decision = RoundDecision.REJECTED
        message = f"{counts}; {len(missing)} may still vote, the quorum of {quorum} cannot be reached"
    elif unobtainable_roles:
        decision = RoundDecision.REJECTED
        message = (
            f"{counts}; missing approval from {', '.join(unobtainable_roles)}, which the policy or the plan requires"
        )
    else:
        decision = RoundDecision.OPEN
        waiting = ", ".join(m.agent for m in missing)
        message = f"{counts}; quorum is {quorum}; waiting for {waiting}"
    return Tally(
        decision=decision,
        approvals=len(approving),
        rejections=rejections,
        missing=tuple(m.agent for m in missing),
        message=message,
    )


def require_log_readers(result: Tally, plan: Plan, votes: Sequence[RecordedVote], members: Sequence[Member]) -> Tally:
    """Keep a Certified round open until enough log readers approve, and reject it once all of them have voted."""
    if result.decision is not RoundDecision.CERTIFIED:
        return result
    decisions = _collect_decisions(votes, members)
    approvals = [read_unverified(vote.envelope) for vote in votes if decisions.get(vote.agent) is Decision.APPROVE]
    if not (problem := explain_missing_readers(plan, approvals, members)):
        return result
    readers = {member.agent for member in members if member.role in LOG_READERS}
    is_refuted = sum(decisions.get(agent) is Decision.REJECT for agent in readers) > tolerated_faults(len(members))
    return replace(
        result,
        decision=RoundDecision.REJECTED if is_refuted or readers.isdisjoint(result.missing) else RoundDecision.OPEN,
        message=f"{result.message}; {problem}",
        needs_approval=not is_refuted and not explain_missing_readers(mark_unconfirmed(plan), approvals, members),
    )


def _collect_decisions(votes: Sequence[RecordedVote], members: Sequence[Member]) -> dict[str, Decision | None]:
    """Return each voting member's decision, or None for a member with conflicting votes."""
    entitled = {m.agent for m in members if not m.quarantined}
    decisions: dict[str, Decision | None] = {}
    for vote in votes:
        if vote.agent not in entitled:
            continue
        if vote.agent in decisions and decisions[vote.agent] is not vote.decision:
            decisions[vote.agent] = None
        else:
            decisions[vote.agent] = vote.decision
    return decisions
