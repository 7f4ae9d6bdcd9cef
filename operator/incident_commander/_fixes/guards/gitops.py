"""A change that a GitOps controller would revert is only recommended, not applied."""

from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.ownership import OwnershipKind, causes_drift, find_declared_owner
from incident_commander._fixes.gitops.plans import list_deliveries
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.api.policy import GitOps


def check_gitops(inputs: GuardInput) -> GuardVerdict:
    """Deny a patch that Argo CD, Flux or an owning controller would revert, unless ``spec.gitOps`` allows it."""
    managed, owner = find_declared_owner(inputs.target, inputs.related)
    patch = inputs.policy is not None and inputs.policy.spec.git_ops is GitOps.PATCH
    is_ignored = inputs.step.job or (owner.kind is OwnershipKind.GITOPS and not causes_drift(inputs.step))
    if (is_ignored or inputs.step.is_trigger or inputs.step.delegation) and not inputs.plan.proposal_only:
        return allow("NoDrift")
    if (delivery := inputs.plan.delivery) is not None:
        if delivery not in list_deliveries(inputs.policy) and causes_drift(inputs.step):
            return deny("OwnedByGitOps", f"the policy's spec.gitOps does not allow {delivery} for {inputs.step.target}")
        return allow("ThroughGit", delivery.value)
    if owner.reverts and not patch:
        return deny(
            "OwnedByGitOps",
            f"{reference(managed)} is managed by {owner}, which would revert a patch; change it there, or set"
            " spec.gitOps: Patch in the policy",
        )
    if inputs.plan.proposal_only:
        reason = inputs.plan.proposal_reason or "no reason was recorded"
        return deny("ProposalOnly", f"the plan is only a recommendation and must be applied manually: {reason}")
    return allow("PolicyPatchesGitOps" if owner.reverts else "NotReverted", str(owner) if owner.reverts else "")
