"""Decide whether a policy trusts a FixProposal's author. Pure."""

from __future__ import annotations

from incident_commander.actions._patch.effects import is_low_risk
from incident_commander.api.plan import Plan
from incident_commander.api.policy import RemediationPolicy


def explain_untrusted_proposer(plan: Plan, policy: RemediationPolicy | None) -> str | None:
    """Name the opt-in that a low-risk proposed fix lacks. Any other always needs an approver's permission."""
    if plan.fix_proposal is None or not all(map(is_low_risk, plan.steps)):
        return None
    if policy is not None and plan.fix_proposal.author in (policy.spec.auto_proposers or ()):
        return None
    return "a proposed fix needs approval unless the policy's spec.autoProposers lists its author"
