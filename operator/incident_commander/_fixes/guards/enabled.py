"""The action is enabled in this installation. Otherwise the executor lacks the RBAC permissions for it."""

from collections.abc import Collection

from incident_commander._fixes.actions.restore.span import needs_approver
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.api.plan import ActionName, Step
from incident_commander.api.reasons import Reason


def check_action_enabled(inputs: GuardInput) -> GuardVerdict:
    """Deny an action that the chart value ``actions`` disables, because the executor has no RBAC permissions for it.

    SetField also needs its field in ``customResourceFields``.
    Undoing a change made while the action was enabled is still allowed.
    """
    problem = explain_disabled_action(inputs.step, inputs.disabled_actions, inputs.reverts_objects)
    is_custom = inputs.step.action is ActionName.SET_FIELD and not problem
    if is_custom and (unlisted := inputs.custom_fields.explain_unlisted(inputs.step.target, inputs.step.parameters)):
        return deny("FieldNotListed", unlisted)
    return deny(Reason.ACTION_DISABLED, problem) if problem else allow("ActionEnabled")


def explain_disabled_action(step: Step, disabled: Collection[ActionName], reverts_objects: bool = False) -> str:
    """Describe the fix and how to enable its action, or return an empty string if it is enabled."""
    if step.action is ActionName.REVERT_CHANGE and needs_approver(step) and not reverts_objects:
        return (
            f"the executor may not revert this change to {step.target}: use kubectl incident revert, or ask an"
            " administrator to set executor.revertObjects=true in the chart's values"
        )
    if step.action is ActionName.ESCALATE or step.action not in disabled:
        return ""
    return f"recommended fix: {step.summary}. {how_to_enable(step.action)}"


def how_to_enable(action: ActionName) -> str:
    """Return instructions for enabling an action."""
    switch = f"actions.{action}=true in the chart's values"
    return f"{action} is not enabled in this installation: ask an administrator to set {switch}"
