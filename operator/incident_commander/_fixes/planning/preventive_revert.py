"""The revert of a release that is forecast to exhaust a resource, and the restart that is its fallback. Pure."""

from collections.abc import Iterable

from incident_commander._fixes.planning.change_steps import SUSPECTED_CHANGE
from incident_commander._fixes.planning.policy import get_mode
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, Outcome, RoundDecision
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.runbook import Runbook, RunbookStep
from incident_commander.api.statement import Hypothesis

GROWING_RELEASE = "growingRelease"
"""The fact that states why the current release is suspected of the growth."""
APPROVAL_REASON = "a release that has not failed yet is never reverted automatically"
_REVERTS = (ActionName.ROLLBACK_ROLLOUT, ActionName.REVERT_CHANGE)


def is_preventive_revert(plan: Plan | None) -> bool:
    """Return True if the plan takes back a change because of a forecast, directly or through git."""
    if plan is None or plan.cause is not Cause.EXHAUSTION_PREDICTED:
        return False
    return any(step.parameters.get("action", step.action) in _REVERTS for step in plan.steps)


def reverts_forecast_change(steps: Iterable[RunbookStep], hypothesis: Hypothesis) -> bool:
    """Return True if, for a forecast, the steps write only to the objects of a change."""
    targets = {step.on for step in steps if step.action is not ActionName.ESCALATE}
    return hypothesis.cause is Cause.EXHAUSTION_PREDICTED and targets == {"Change"}


def lacks_release(steps: Iterable[RunbookStep], hypothesis: Hypothesis) -> bool:
    """Return True if the steps revert a change, and the forecast suspects none."""
    return reverts_forecast_change(steps, hypothesis) and SUSPECTED_CHANGE not in hypothesis.facts


def prefer_due_restart(
    plans: list[tuple[Hypothesis, Runbook, Plan]], incident: Incident, policy: RemediationPolicy | None
) -> None:
    """Promote a restart over the revert if it needs no approval, or if the revert was offered without effect.

    A restart is a candidate only when little time is left.
    """
    if not plans or not is_preventive_revert(revert := plans[0][2]):
        return
    rounds = incident.status.current_rounds
    has_expired = any(past.runbook == revert.runbook and past.decision is RoundDecision.EXPIRED for past in rounds)
    was_recommended = any(entry.outcome is Outcome.RECOMMENDED for entry in incident.status.timeline)
    is_unlikely = has_expired or was_recommended or revert.proposal_only
    for index, (_, _, plan) in enumerate(plans):
        is_automatic = get_mode(policy) is Mode.AUTO and not plan.needs_approval and not plan.proposal_only
        if plan.steps[0].action is ActionName.RESTART_ROLLOUT and (is_automatic or is_unlikely):
            plans.insert(0, plans.pop(index))
            return
