"""When a plan is left to the approver's credentials. Pure."""

from collections.abc import Collection, Sequence

from incident_commander._fixes.planning.change_steps import FACT_BY_ACTION
from incident_commander.api.plan import DELEGATED_ACTIONS, ActionName, Step, Verb
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.reasons import Reason
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal


def may_delegate(
    runbook: Runbook, hypothesis: Hypothesis, policy: RemediationPolicy | None, refusals: Collection[str]
) -> bool:
    """Return False if the Runbook has an approver's write that the policy does not list, or that is not needed.

    ``refusals`` are the reasons for which better Runbooks were declined. A revert that the executor could make goes to
    the approver only for a lack of permission, so that it does not bypass a guard or return after a rejection.
    """
    actions = {step.action for step in runbook.spec.steps} & DELEGATED_ACTIONS
    if not actions.issubset(policy.spec.actions if policy else ()):
        return False
    is_executors = not hypothesis.facts.keys().isdisjoint(FACT_BY_ACTION.values())
    return not (ActionName.REVERT_AS_APPROVER in actions and is_executors) or Reason.ACTION_DISABLED in refusals


def require_only_delegated(steps: Sequence[Step]) -> None:
    """Raise ``Refusal`` unless one command can write the whole plan, or the executor can."""
    if any(step.verb is Verb.DELEGATE for step in steps) and len({step.action for step in steps}) > 1:
        raise Refusal("MixedWriters", "a step that the approver writes cannot be combined with another action")
