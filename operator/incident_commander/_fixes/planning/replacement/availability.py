"""Compare a step's disruption with ``minHealthyPercent`` and the PodDisruptionBudgets."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime

from incident_commander._core.consensus.autonomy.record import read_facts
from incident_commander._core.ports import Object
from incident_commander._core.tables.autonomy.facts import Harm
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.policy import get_bounds
from incident_commander._fixes.planning.replacement.order import TAKES_ONE_POD, Disruption, Unknown
from incident_commander.api import kinds
from incident_commander.api.approval_reason import MIN_HEALTHY_SETTING
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.api.policy import RemediationPolicy

_OPERATORS = frozenset({"In", "NotIn", "Exists", "DoesNotExist"})
"""The operators of a ``metav1.LabelSelector``."""


@dataclass(frozen=True, slots=True)
class Shortfall:
    """A limit that a step may violate, with the number of pods that are known to stay ready."""

    message: str
    remaining: int
    retry_at: datetime | None = None
    is_unknown: bool = False
    floor_of: TargetRef | None = None
    """The object whose pods fall below ``minHealthyPercent``, if that is the limit."""
    brief: str = ""
    """The message without the policy's field."""

    def is_floor_of(self, workload: TargetRef) -> bool:
        """Return True if the limit is the workload's ``minHealthyPercent``."""
        return self.floor_of is not None and str(self.floor_of) == str(workload)

    def is_declared_in(self, plan: Plan) -> bool:
        """Return True if the plan requests approval for at least this much disruption, or the pods serve nothing."""
        declared = plan.blast_radius.min_ready_pods if plan.blast_radius is not None else None
        signed = read_facts(plan.signed_autonomy) if plan.signed_autonomy else None
        is_down = signed is not None and signed.harm is Harm.DOWN and self.is_floor_of(plan.object)
        return (plan.needs_approval or is_down) and declared is not None and declared <= self.remaining


def find_floor_shortfall(
    step: Step, disruption: Disruption | Unknown, policy: RemediationPolicy | None
) -> Shortfall | None:
    """Return how the step may take ready pods below the policy's ``minHealthyPercent``, or None."""
    if isinstance(disruption, Unknown):
        return Shortfall(disruption.message, 0, is_unknown=True)
    percent = get_bounds(policy).min_healthy_percent
    floor = -(-disruption.desired * percent // 100)
    if not disruption.falls_below(floor):
        return None
    owner = "the workload" if step.target.kind == "Pod" else step.target
    brief = f"the fix may leave {disruption.remaining} of {disruption.desired} pods of {owner} ready"
    message = f"{brief}, but the policy requires {floor} ({percent} %, {MIN_HEALTHY_SETTING})"
    return Shortfall(message, disruption.remaining, disruption.retry_at, floor_of=step.target, brief=brief)


def find_budget_shortfall(step: Step, disruption: Disruption | Unknown, situation: Situation) -> Shortfall | None:
    """Return how the step may violate a PodDisruptionBudget, or None. Only an eviction is limited for unready pods."""
    if isinstance(disruption, Unknown):
        return Shortfall(disruption.message, 0, is_unknown=True)
    stops_ready_pod = disruption.takes_ready_pods or disruption.falls_below(disruption.desired)
    if not stops_ready_pod and step.action is not ActionName.EVICT_POD:
        return None
    remaining = disruption.remaining
    for budget in list_budgets(situation):
        name = f"PodDisruptionBudget {fields.name(budget)}"
        if fields.integer(budget, "status", "observedGeneration") != fields.integer(budget, "metadata", "generation"):
            return Shortfall(f"the status of {name} is not up to date", remaining, is_unknown=True)
        allowed, healthy, required = (
            fields.integer(budget, "status", key) or 0
            for key in ("disruptionsAllowed", "currentHealthy", "desiredHealthy")
        )
        if step.action not in TAKES_ONE_POD:
            if disruption.falls_below(required):
                message = f"{step.action} may leave {remaining} pods ready; {name} requires {required}"
                return Shortfall(message, remaining, disruption.retry_at)
        elif allowed <= 0 and (
            pods.is_ready(situation.target) or not _can_evict_unready(situation.target, budget, healthy, required)
        ):
            return Shortfall(f"{name} allows no disruption now ({healthy} healthy, {required} required)", remaining)
    return None


def list_budgets(situation: Situation) -> list[Object]:
    """Return the PodDisruptionBudgets that select the target pod, or the target workload's pods."""
    target = situation.target
    labels = fields.strings(fields.mapping(target, "spec", "template") or target, "metadata", "labels")
    budgets = situation.related.get(kinds.POD_DISRUPTION_BUDGET.resource, ())
    return [budget for budget in budgets if _selects_pod(budget, labels, fields.namespace(target))]


def _can_evict_unready(pod: Object, budget: Object, healthy: int, required: int) -> bool:
    if pods.phase(pod) in ("Pending", "Succeeded", "Failed"):
        return True
    if fields.text(budget, "spec", "unhealthyPodEvictionPolicy") == "AlwaysAllow":
        return True
    return healthy >= required > 0


def _selects_pod(budget: Object, labels: Mapping[str, str], namespace: str) -> bool:
    """Return True if the budget selects these labels. An empty selector matches all pods, a missing one none."""
    selector = fields.value(budget, "spec", "selector")
    if fields.namespace(budget) != namespace or not isinstance(selector, dict):
        return False
    # Treat an unknown operator as a match: applying an extra budget is the safer error.
    known = [e for e in fields.items(selector, "matchExpressions") if fields.text(e, "operator") in _OPERATORS]
    return matches_selector(labels, {**selector, "matchExpressions": known})
