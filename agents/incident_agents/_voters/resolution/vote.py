"""The vote on whether a plan still matches the proposal. Pure."""

from collections.abc import Mapping

from incident_agents._voters.agent import Ballot, Case
from incident_agents._voters.rulebook import Rulebook
from incident_commander._core.consensus.digest import with_digest
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.gitops.plans import attach_change
from incident_commander._fixes.guards.guard import GuardVerdict
from incident_commander._fixes.planning.policy import get_bounds
from incident_commander._fixes.planning.recompute import confirm_step
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason, VoteReason
from incident_commander.api.role import Role
from incident_commander.api.statement import Decision, Proposal
from incident_commander.errors import Refusal

_PASSTHROUGH_REASONS = frozenset({Reason.PLAN_STALE, Reason.TARGET_REPLACED, Reason.NO_OP, Reason.OUTSIDE_CATALOGUE})


def vote_on_proposal(case: Case, plan: Plan, rulebook: Rulebook, role: Role) -> Ballot:
    """Vote as ``role`` on the current proposer's signed proposal."""
    proposer = case.incident.status.proposing_role
    proposal = case.proposal() if proposer is role else case.find_proposal(proposer)
    return vote(plan, proposal, rulebook.situations, get_bounds(rulebook.policy), rulebook.certain(plan))


def vote(
    plan: Plan,
    proposal: Proposal | None,
    situations: Mapping[str, Situation],
    bounds: Bounds,
    forbidden: GuardVerdict | None = None,
) -> Ballot:
    """Approve a plan that is in the current ``proposal`` and that the live objects still yield.

    ``situations`` is keyed by ``str(TargetRef)`` and omits targets that do not exist. ``forbidden`` is a current guard
    denial, whose reason becomes the vote's.
    """
    proposed = [attach_change(own, plan.repository_change) for own in proposal.plans] if proposal else []
    proposed = [  # The coordinator adds the reasons for approval that other voters or other Incidents raised.
        with_digest(own.model_copy(update={"approval_reason": plan.approval_reason, "autonomy": plan.autonomy}))
        if plan.needs_approval and (plan.approval_reason or "").startswith(own.approval_reason or "")
        else own
        for own in proposed
    ]
    if all(plan.digest != own.digest for own in proposed):
        message = "the plan is not in the proposer's signed proposal"
        return Ballot(Decision.REJECT, VoteReason.NOT_PROPOSED, message)
    for step in plan.steps:
        situation = situations.get(str(step.target))
        if situation is None:
            message = f"step {step.name}: {step.target} does not exist any more"
            return Ballot(Decision.REJECT, VoteReason.TARGET_NOT_FOUND, message)
        try:
            confirm_step(plan, step, situation, bounds)
        except Refusal as refusal:
            reason = refusal.reason if refusal.reason in _PASSTHROUGH_REASONS else VoteReason.NO_LONGER_POSSIBLE
            return Ballot(Decision.REJECT, reason, f"step {step.name}: {refusal}")
    if forbidden is not None:
        return Ballot(Decision.REJECT, forbidden.reason, f"a guard now blocks the plan: {forbidden.message}")
    return Ballot(Decision.APPROVE, VoteReason.PLAN_UNCHANGED, "the current objects yield the same steps")
