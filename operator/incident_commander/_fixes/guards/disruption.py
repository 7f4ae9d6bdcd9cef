"""The worst-case number of ready pods during a step."""

from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.guards.guard import GuardInput
from incident_commander._fixes.planning.replacement.order import Disruption, Unknown, predict_disruption


def estimate_disruption(inputs: GuardInput) -> Disruption | Unknown | None:
    """Estimate the step's worst-case disruption, or return None if it takes no pod down."""
    return predict_disruption(inputs.plan, inputs.step, Situation(inputs.target, inputs.related), inputs.now)
