"""Acting on a forecast is enabled for the step's target and for the workloads that it affects."""

from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander._fixes.planning.policy import get_mode, needs_approval
from incident_commander._fixes.planning.prevention import allows_prevention, is_preventive, may_be_automatic
from incident_commander._fixes.planning.preventive_revert import APPROVAL_REASON, is_preventive_revert
from incident_commander.api.policy import Mode


def check_prevention_enabled(inputs: GuardInput) -> GuardVerdict:
    """Deny a step that acts on a forecast, unless ``spec.prevention`` allows it for every affected workload.

    Also deny one that would skip the approval that this setting requires.
    """
    if not is_preventive(inputs.incident, inputs.plan):
        return allow("NotPreventive")
    dependants = (inputs.policy_for(dependant.workload) for dependant in inputs.impact.direct_dependants)
    for policy in (inputs.policy, *filter(None, dependants)):
        name = f"RemediationPolicy {policy.metadata.name}" if policy else "the default policy"
        if policy is None or not allows_prevention(policy):
            return deny("PreventionDisabled", f"{name} does not allow acting on a forecast; set spec.prevention")
        requires_approval = policy.spec.prevention is Mode.APPROVE or not may_be_automatic(inputs.incident)
        if requires_approval and not needs_approval(get_mode(inputs.policy), inputs.plan):
            return deny("PreventionNeedsApproval", f"{name} requires an approval that the plan does not request")
    if is_preventive_revert(inputs.plan) and not needs_approval(get_mode(inputs.policy), inputs.plan):
        return deny("PreventionNeedsApproval", f"the plan requests no approval, and {APPROVAL_REASON}")
    return allow("PreventionEnabled")
