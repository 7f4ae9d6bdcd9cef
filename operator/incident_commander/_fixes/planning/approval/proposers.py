"""Decide whether a low-risk proposed fix needs approval. Pure."""

from incident_commander._fixes.actions.patch.bounds import list_reductions
from incident_commander._fixes.actions.patch.effects import is_low_risk
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander.api.plan import Plan
from incident_commander.api.policy import RemediationPolicy


def explain_untrusted_proposer(plan: Plan, policy: RemediationPolicy | None) -> str | None:
    """Name the opt-in that a low-risk proposed fix lacks. Any other always needs an approver's permission."""
    if plan.fix_proposal is None or not all(map(is_low_risk, plan.steps)):
        return None
    if plan.fix_proposal.submitted_by:
        return "a fix that is proposed through the MCP server over HTTP always needs approval"
    if policy is not None and plan.fix_proposal.author in (policy.spec.auto_proposers or ()):
        return None
    return "a proposed fix needs approval unless the policy's spec.autoProposers lists its author"


def explain_reduced_capacity(write: Write) -> str | None:
    """Name the capacity that a proposed fix removes. Its harm may appear only at the next peak, after verification."""
    if not (write.plan.is_proposed_fix and is_low_risk(write.step) and write.before and write.after):
        return None
    reduced = ", ".join(list_reductions(write.before, write.after))
    return f"the change lowers {reduced}, which may do harm only after verification" if reduced else None
