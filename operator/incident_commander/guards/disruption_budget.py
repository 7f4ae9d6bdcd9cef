"""PodDisruptionBudgets are respected, also where the API server would not enforce them."""

from __future__ import annotations

from collections.abc import Mapping

from incident_commander.api import kinds
from incident_commander.api.plan import ActionName
from incident_commander.evidence import fields, pods
from incident_commander.evidence.selectors import matches_selector
from incident_commander.guards.disruption import TAKES_ONE_POD, Disruption, Unknown, estimate_disruption
from incident_commander.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.ports import Object

_OPERATORS = frozenset({"In", "NotIn", "Exists", "DoesNotExist"})
"""The operators of a ``metav1.LabelSelector``."""


def check_disruption_budgets(inputs: GuardInput) -> GuardVerdict:
    """Deny a step that would violate a PodDisruptionBudget.

    A pod deletion follows the rules of the eviction API (Kubernetes docs, "API-initiated Eviction"). A rollout may not
    reduce the ready pods below ``status.desiredHealthy``, and is allowed if it takes none down. Retries work as in
    guard ``min-healthy``.
    """
    disruption = estimate_disruption(inputs)
    if disruption is None:
        return allow("NotDisruptive")
    is_eviction = inputs.step.action is ActionName.EVICT_POD
    if isinstance(disruption, Disruption) and not disruption.takes_ready_pods and not is_eviction:
        return allow("WithinBudgets", "no ready pod goes down")
    budgets = inputs.related.get(kinds.POD_DISRUPTION_BUDGET.resource)
    if budgets is None:
        return deny("DisruptionBudgetsUnknown", "the PodDisruptionBudgets of the namespace could not be read")
    if isinstance(disruption, Unknown):
        return deny("HealthUnknown", disruption.message)
    labels = _get_pod_labels(inputs)
    matching = [b for b in budgets if _selects_pod(b, labels, fields.namespace(inputs.target))]
    if len(matching) > 1 and is_eviction:
        names = ", ".join(sorted(fields.name(b) for b in matching))
        return deny("SeveralDisruptionBudgets", f"cannot evict a pod that several PodDisruptionBudgets select: {names}")
    for budget in matching:
        verdict = _check_budget(inputs, budget, disruption)
        if verdict is not None:
            return verdict
    return allow("WithinBudgets", f"{len(matching)} PodDisruptionBudgets apply")


def _check_budget(inputs: GuardInput, budget: Object, disruption: Disruption) -> GuardVerdict | None:
    """Return a denial if the step violates this budget, otherwise None."""
    name = f"PodDisruptionBudget {fields.name(budget)}"
    if fields.integer(budget, "status", "observedGeneration") != fields.integer(budget, "metadata", "generation"):
        return deny("DisruptionBudgetsUnknown", f"the status of {name} is not up to date")
    allowed = fields.integer(budget, "status", "disruptionsAllowed") or 0
    healthy = fields.integer(budget, "status", "currentHealthy") or 0
    required = fields.integer(budget, "status", "desiredHealthy") or 0
    if inputs.step.action not in TAKES_ONE_POD:
        if disruption.takes_ready_pods and disruption.remaining < required:
            return deny(
                "DisruptionBudgetSpent",
                f"{inputs.step.action} may leave {disruption.remaining} pods ready; {name} requires {required}",
                retry_at=disruption.retry_at,
            )
        return None
    if not pods.is_ready(inputs.target) and _can_evict_unready(inputs.target, budget, healthy, required):
        return None
    if allowed > 0:
        return None
    return deny("DisruptionBudgetSpent", f"{name} allows no disruption now ({healthy} healthy, {required} required)")


def _can_evict_unready(pod: Object, budget: Object, healthy: int, required: int) -> bool:
    if pods.phase(pod) in ("Pending", "Succeeded", "Failed"):
        return True
    if fields.text(budget, "spec", "unhealthyPodEvictionPolicy") == "AlwaysAllow":
        return True
    return healthy >= required > 0


def _get_pod_labels(inputs: GuardInput) -> Mapping[str, str]:
    path = () if fields.text(inputs.target, "kind") == "Pod" else ("spec", "template")
    return fields.strings(inputs.target, *path, "metadata", "labels")


def _selects_pod(budget: Object, labels: Mapping[str, str], namespace: str) -> bool:
    """Return True if the budget selects these labels. An empty selector matches all pods, a missing one none."""
    selector = fields.value(budget, "spec", "selector")
    if fields.namespace(budget) != namespace or not isinstance(selector, dict):
        return False
    # Treat an unknown operator as a match: applying an extra budget is the safer error.
    known = [e for e in fields.items(selector, "matchExpressions") if fields.text(e, "operator") in _OPERATORS]
    return matches_selector(labels, {**selector, "matchExpressions": known})
