"""Record how many pods a plan leaves ready, so that an approval covers that shortfall. Pure."""

from collections.abc import Iterator, Mapping

from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.blast_radius import compute_blast_radius
from incident_commander._fixes.planning.replacement.availability import (
    Shortfall,
    find_budget_shortfall,
    find_floor_shortfall,
)
from incident_commander._fixes.planning.replacement.order import predict_disruption
from incident_commander.api.plan import Plan, Verb
from incident_commander.api.policy import RemediationPolicy


def add_blast_radius(plan: Plan, situations: Mapping[str, Situation], policy: RemediationPolicy | None) -> Plan:
    """Return the plan with its blast radius."""
    if (radius := compute_blast_radius(plan, situations)) is None:
        return plan
    fewest = min((shortfall.remaining for shortfall in list_shortfalls(plan, situations, policy)), default=None)
    return plan.model_copy(update={"blast_radius": radius.model_copy(update={"min_ready_pods": fewest})})


def list_shortfalls(
    plan: Plan, situations: Mapping[str, Situation], policy: RemediationPolicy | None
) -> list[Shortfall]:
    """Return the lasting shortfalls of ready pods. The guards wait for a temporary one to clear."""
    return [shortfall for shortfall in _find_shortfalls(plan, situations, policy) if shortfall.retry_at is None]


def _find_shortfalls(
    plan: Plan, situations: Mapping[str, Situation], policy: RemediationPolicy | None
) -> Iterator[Shortfall]:
    for step in (step for step in plan.steps if step.verb is not Verb.NONE):
        situation = situations[str(step.target)]
        if disruption := predict_disruption(plan, step, situation, plan.issued_at):
            floor = find_floor_shortfall(step, disruption, policy)
            # No approval can make the API server exceed a budget for an eviction.
            budget = find_budget_shortfall(step, disruption, situation) if step.verb is not Verb.EVICT else None
            yield from filter(None, (floor, budget))
