"""Require approval for a plan whose replacement of pods is not known to be safe."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from incident_commander.actions.action import Situation
from incident_commander.api.plan import Plan, Verb
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Hypothesis
from incident_commander.planning.blast_radius import compute_blast_radius, compute_impact, explain_pending_config
from incident_commander.planning.data import explain_data_loss, explain_unknown_migration
from incident_commander.planning.replacement.availability import Shortfall, find_budget_shortfall, find_floor_shortfall
from incident_commander.planning.replacement.downgrades import explain_downgrade
from incident_commander.planning.replacement.order import predict_disruption


def check_replacement(
    plan: Plan,
    runbook: Runbook,
    hypothesis: Hypothesis,
    situations: Mapping[str, Situation],
    policy: RemediationPolicy | None,
) -> tuple[Plan, list[str]]:
    """Return the plan with its blast radius, and the reasons why the replaced pods make it need approval."""
    radius = compute_blast_radius(plan, situations)
    if radius is None:
        return plan, []
    # The guards wait for a temporary shortfall to clear.
    shortfalls = [shortfall for shortfall in _find_shortfalls(plan, situations, policy) if shortfall.retry_at is None]
    fewest = min((shortfall.remaining for shortfall in shortfalls), default=None)
    plan = plan.model_copy(update={"blast_radius": radius.model_copy(update={"min_ready_pods": fewest})})
    impacts = (compute_impact(plan, s, situations[str(s.target)]) for s in plan.steps if s.verb is not Verb.NONE)
    reasons = [
        *(shortfall.message for shortfall in shortfalls),
        explain_unknown_migration(plan, hypothesis),
        *(explain_downgrade(s, situations[str(s.target)]) for s in plan.steps if s.verb is not Verb.NONE),
        explain_data_loss(plan, policy),
        explain_pending_config(radius, runbook, hypothesis),
        *(difference for impact in impacts for difference in impact.differences),
    ]
    return plan, list(dict.fromkeys(filter(None, reasons)))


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
