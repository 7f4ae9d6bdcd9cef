"""PodDisruptionBudgets are respected, also where the API server would not enforce them."""

from __future__ import annotations

from collections.abc import Mapping

from incident_commander.api import kinds
from incident_commander.api.plan import ActionName
from incident_commander.evidence import fields, pods
from incident_commander.evidence.selectors import matches_selector
from incident_commander.guards.disruption import TAKES_ONE_POD, Disruption, Unknown, disruption_of
from incident_commander.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.ports import Object

_OPERATORS = frozenset({"In", "NotIn", "Exists", "DoesNotExist"})
"""Of a ``metav1.LabelSelector``."""


def within_disruption_budgets(given: GuardInput) -> GuardVerdict:
    """A deleted pod is judged as the eviction API would judge it (source: Kubernetes "API-initiated Eviction").

    A rollout may not take ready pods below ``status.desiredHealthy``. One that takes none is allowed. It waits
    only as for guard ``min-healthy``.
    """
    found = disruption_of(given)
    if found is None:
        return allow("NotDisruptive")
    budgets = given.related.get(kinds.POD_DISRUPTION_BUDGET.resource)
    if budgets is None:
        return deny("DisruptionBudgetsUnknown", "the PodDisruptionBudgets of the namespace could not be read")
    if isinstance(found, Unknown):
        return deny("HealthUnknown", found.message)
    labels = _pod_labels(given)
    applying = [b for b in budgets if _applies(b, labels, fields.namespace(given.target))]
    if len(applying) > 1 and given.step.action is ActionName.EVICT_POD:
        names = ", ".join(sorted(fields.name(b) for b in applying))
        return deny("SeveralDisruptionBudgets", f"the API server evicts no pod that several budgets select: {names}")
    for budget in applying:
        verdict = _judge(given, budget, found)
        if verdict is not None:
            return verdict
    return allow("WithinBudgets", f"{len(applying)} PodDisruptionBudgets apply")


def _judge(given: GuardInput, budget: Object, found: Disruption) -> GuardVerdict | None:
    """A denial, or None."""
    name = f"PodDisruptionBudget {fields.name(budget)}"
    if fields.integer(budget, "status", "observedGeneration") != fields.integer(budget, "metadata", "generation"):
        return deny("DisruptionBudgetsUnknown", f"the status of {name} is not up to date")
    allowed = fields.integer(budget, "status", "disruptionsAllowed") or 0
    healthy = fields.integer(budget, "status", "currentHealthy") or 0
    wanted = fields.integer(budget, "status", "desiredHealthy") or 0
    if given.step.action not in TAKES_ONE_POD:
        if found.takes_ready_pods and found.left < wanted:
            return deny(
                "DisruptionBudgetSpent",
                f"{given.step.action} may leave {found.left} pods ready; {name} wants {wanted}",
                retry_at=found.retry_at,
            )
        return None
    if not pods.ready(given.target) and _unready_may_go(given.target, budget, healthy, wanted):
        return None
    if allowed > 0:
        return None
    return deny("DisruptionBudgetSpent", f"{name} allows no disruption now ({healthy} healthy, {wanted} wanted)")


def _unready_may_go(pod: Object, budget: Object, healthy: int, wanted: int) -> bool:
    if pods.phase(pod) in ("Pending", "Succeeded", "Failed"):
        return True
    if fields.text(budget, "spec", "unhealthyPodEvictionPolicy") == "AlwaysAllow":
        return True
    return healthy >= wanted > 0


def _pod_labels(given: GuardInput) -> Mapping[str, str]:
    path = () if fields.text(given.target, "kind") == "Pod" else ("spec", "template")
    return fields.strings(given.target, *path, "metadata", "labels")


def _applies(budget: Object, labels: Mapping[str, str], namespace: str) -> bool:
    """policy/v1: an empty selector selects every pod of the namespace, an absent one none."""
    selector = fields.value(budget, "spec", "selector")
    if fields.namespace(budget) != namespace or not isinstance(selector, dict):
        return False
    # An operator that is not known counts as a match: rather one budget too many.
    known = [e for e in fields.items(selector, "matchExpressions") if fields.text(e, "operator") in _OPERATORS]
    return matches_selector(labels, {**selector, "matchExpressions": known})
