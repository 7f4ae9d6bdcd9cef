"""PodDisruptionBudgets are respected, also where the API server would not enforce them."""

from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.guards.disruption import estimate_disruption
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander._fixes.planning.replacement.availability import find_budget_shortfall, list_budgets
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName


def check_disruption_budgets(inputs: GuardInput) -> GuardVerdict:
    """Deny a step that would violate a PodDisruptionBudget, unless the plan requests approval for that.

    Replacing a pod that is not ready spends no budget. An eviction always follows the rules of the eviction API
    (Kubernetes docs, "API-initiated Eviction"). Retries work as in guard ``min-healthy``.
    """
    disruption, situation = estimate_disruption(inputs), Situation(inputs.target, inputs.related)
    if disruption is None:
        return allow("NotDisruptive")
    if kinds.POD_DISRUPTION_BUDGET.resource not in inputs.related:
        return deny("DisruptionBudgetsUnknown", "the PodDisruptionBudgets of the namespace could not be read")
    budgets, is_eviction = list_budgets(situation), inputs.step.action is ActionName.EVICT_POD
    if len(budgets) > 1 and is_eviction:
        names = ", ".join(sorted(map(fields.name, budgets)))
        return deny("SeveralDisruptionBudgets", f"cannot evict a pod that several PodDisruptionBudgets select: {names}")
    shortfall = find_budget_shortfall(inputs.step, disruption, situation)
    if shortfall is None:
        return allow("WithinBudgets", f"{len(budgets)} PodDisruptionBudgets apply")
    if shortfall.is_declared_in(inputs.plan) and not is_eviction:
        return allow("SubjectToApproval", shortfall.message)
    if shortfall.is_unknown:
        return deny("DisruptionBudgetsUnknown", shortfall.message)
    return deny("DisruptionBudgetSpent", shortfall.message, retry_at=shortfall.retry_at)
