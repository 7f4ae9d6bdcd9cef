"""A plan that needs approval has an unexpired approval for its exact digest."""

from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander._fixes.guards.rejections import explain_rejection
from incident_commander._fixes.planning.approval.permissions import explain_unchecked_permission
from incident_commander._fixes.planning.autonomy.decision import (
    explain_stricter_policy,
    judge_write,
)
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason


def check_approval(inputs: GuardInput) -> GuardVerdict:
    """Require a user's unexpired approval of this exact plan, if the policy or the plan calls for one.

    Admission control guarantees that ``spec.approval.approver`` is the user who made the request, and holds
    every permission in ``spec.approval.permissions``.
    """
    if inputs.policy is None:
        return deny("NoPolicy", "no RemediationPolicy matches the target, so the plan cannot be approved")
    write = inputs.build_write()
    reason = _explain_request(inputs.plan) or judge_write(write, inputs.policy) or _explain_stricter_policy(inputs)
    reason = reason or explain_rejection(inputs.plan, inputs.step, write.situation, inputs.history, inputs.now)
    if inputs.policy.spec.mode is Mode.AUTO and reason is None:
        return allow("NotNeeded", "mode Auto")
    approval, state = inputs.incident.spec.approval, inputs.incident.status.approval
    digest = inputs.plan.digest
    if approval is None:
        return deny(Reason.NOT_APPROVED, f"approval is missing: {reason or 'the policy requires it'}")
    if not digest or approval.plan_digest != digest:
        return deny("ApprovalForOtherPlan", f"the approval is for {approval.plan_digest[:19]}…, not for this plan")
    if approval.decision != "Approve":
        return deny("RejectedByPerson", f"{approval.approver} rejected the plan")
    if problem := explain_unchecked_permission(inputs.plan, approval):
        return deny(Reason.NOT_APPROVED, problem)
    if state is None or state.plan_digest != digest or state.expires_at is None:
        return deny("ApprovalNotAsked", "status.approval has no approval request for this plan")
    if inputs.now > state.expires_at:
        return deny(
            "ApprovalExpired", f"the approval expired at {state.expires_at:%H:%M:%S} UTC; the plan will not run"
        )
    return allow("Approved", f"by {approval.approver}")


def _explain_request(plan: Plan) -> str | None:
    """Return why the plan itself asks for approval."""
    if not plan.needs_approval:
        return None
    return plan.approval_reason or "the votes do not show that the plan passed every approval rule"


def _explain_stricter_policy(inputs: GuardInput) -> str | None:
    """Name an affected object whose policy is not in mode Auto, or no longer is."""
    dependants = (dependant.workload for dependant in inputs.impact.direct_dependants)
    policies = [(str(inputs.step.target), inputs.policy), *((reference(w), inputs.policy_for(w)) for w in dependants)]
    return next(filter(None, (explain_stricter_policy(name, policy) for name, policy in policies)), None)
