"""The nearest allowed alternative to a proposed write that the policy does not leave to an approver. Pure."""

from dataclasses import replace

from incident_commander._fixes.actions.delegated.revert import CHANGE, parse_change
from incident_commander._fixes.planning.fix_proposals.steps import ProposedFix
from incident_commander._fixes.planning.planner import Declined
from incident_commander.api.plan import ActionName


def advise_on_delegation(fix: ProposedFix, declined: Declined) -> Declined:
    """Add the command that makes the same write without a plan, if only the policy's list of actions refuses it."""
    first = fix.runbook.spec.steps[0]
    if declined.reason != "ActionNotAllowed":
        return declined
    if first.action is ActionName.ROLLBACK_HELM_RELEASE:
        return replace(declined, message=f"{declined.message}; a user can run helm rollback")
    if first.action is not ActionName.REVERT_AS_APPROVER:
        return declined
    revert = parse_change(first.parameters[CHANGE])
    command = (
        f"kubectl incident revert {' '.join(revert.changes)} -n {revert.object.namespace or fix.targets[0].namespace}"
    )
    problem = f"the executor may not revert {revert.description}, and {declined.message}"
    return replace(declined, message=f"{problem}; a user can run {command}")
