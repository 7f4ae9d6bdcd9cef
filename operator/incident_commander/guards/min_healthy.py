"""Enough pods remain ready during a restart or deletion."""

from __future__ import annotations

from incident_commander.api.policy import Limits
from incident_commander.guards.disruption import Unknown, estimate_disruption
from incident_commander.guards.guard import GuardInput, GuardVerdict, allow, deny


def check_min_healthy(inputs: GuardInput) -> GuardVerdict:
    """Require ``spec.limits.minHealthyPercent`` of the desired pods to remain ready.

    A step that takes down no ready pod is always allowed. A rollout waits for ready pods that crashed recently: they
    either crash again or are considered stable after a minute.
    """
    disruption = estimate_disruption(inputs)
    if disruption is None:
        return allow("NotDisruptive")
    if isinstance(disruption, Unknown):
        return deny("HealthUnknown", disruption.message)
    percent = (inputs.policy.spec.limits if inputs.policy is not None else Limits()).min_healthy_percent
    floor = -(-disruption.desired * percent // 100)
    if not disruption.takes_ready_pods or disruption.remaining >= floor:
        return allow("EnoughHealthy", f"at worst {disruption.remaining} of {disruption.desired} pods stay ready")
    return deny(
        "BelowHealthyFloor",
        f"{inputs.step.action} may leave {disruption.remaining} of {disruption.desired} pods of {inputs.step.target} "
        "ready; "
        "the policy"
        f" requires {floor} ({percent} %, spec.limits.minHealthyPercent)",
        retry_at=disruption.retry_at,
    )
