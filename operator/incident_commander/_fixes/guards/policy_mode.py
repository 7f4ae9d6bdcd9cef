"""A policy in Approve or Auto mode allows the action."""

from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.api.policy import Mode


def check_policy(inputs: GuardInput) -> GuardVerdict:
    """Require a policy in Approve or Auto mode that lists the action. Without a policy, fixes are only recommended."""
    policy, action = inputs.policy, inputs.step.action
    if policy is None:
        return deny("NoPolicy", f"no RemediationPolicy matches {inputs.step.target}, so it is only observed")
    name = f"RemediationPolicy {policy.metadata.name}"
    if policy.spec.mode is Mode.OBSERVE:
        return deny("ObserveMode", f"{name} is in mode Observe: plans are recommended, not executed")
    if action not in policy.spec.actions:
        allowed = ", ".join(policy.spec.actions) or "none"
        return deny("ActionNotAllowed", f"{name} does not allow {action} (spec.actions: {allowed})")
    return allow("PolicyAllows", f"{name}, mode {policy.spec.mode}")
