"""Enough pods remain ready during a restart or deletion."""

from incident_commander._fixes.guards.disruption import estimate_disruption
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander._fixes.planning.replacement.availability import find_floor_shortfall
from incident_commander._fixes.planning.replacement.order import Unknown


def check_min_healthy(inputs: GuardInput) -> GuardVerdict:
    """Require ``spec.limits.minHealthyPercent`` of the desired pods to remain ready, or a request for approval.

    A step that takes down no ready pod is always allowed. A rollout waits for ready pods that crashed recently: they
    either crash again or are considered stable after a minute.
    """
    disruption = estimate_disruption(inputs)
    if disruption is None:
        return allow("NotDisruptive")
    shortfall = find_floor_shortfall(inputs.step, disruption, inputs.policy)
    if shortfall is not None and shortfall.is_declared_in(inputs.plan):
        return allow("SubjectToApproval", shortfall.message)
    if isinstance(disruption, Unknown):
        return deny("HealthUnknown", disruption.message)
    if shortfall is not None:
        return deny("BelowHealthyFloor", shortfall.message, retry_at=shortfall.retry_at)
    return allow("EnoughHealthy", f"at worst {disruption.remaining} of {disruption.desired} pods stay ready")
