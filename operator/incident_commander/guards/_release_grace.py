"""A failing release that costs no capacity gets time to recover, as when it waits for its migration."""

from __future__ import annotations

from datetime import timedelta

from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.reasons import Reason
from incident_commander.evidence._workloads.revisions import RevisionHistory
from incident_commander.evidence._workloads.rollouts import desired_pods
from incident_commander.evidence.kube import pods
from incident_commander.evidence.kube.pod_history import has_crashed_recently
from incident_commander.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.planning._approval.proof import has_measured_harm
from incident_commander.planning.policy import needs_approval

_RECOVERY_TIME = timedelta(minutes=5)
"""Added for a rollout that has resumed, so that it can finish and its alerts can resolve."""


def check_release_grace(inputs: GuardInput) -> GuardVerdict:
    """Delay an automatic rollback until the release is ``spec.releaseGraceSeconds`` old, while all old pods serve."""
    policy = inputs.policy
    if not inputs.step.restores_revision or policy is None or needs_approval(policy.spec.mode, inputs.plan):
        return allow("NoAutomaticRollback")
    history, seconds = RevisionHistory(inputs.target, inputs.related), policy.spec.release_grace_seconds
    if not seconds or (released_at := history.released_at) is None:
        return allow("NoGracePeriod")
    has_resumed = _has_resumed(history, inputs)
    until = released_at + timedelta(seconds=seconds) + (_RECOVERY_TIME if has_resumed else timedelta())
    if inputs.now >= until:
        return allow("GracePeriodExpired")
    is_harmful = any(has_measured_harm(h) for h in inputs.incident.status.hypotheses if h.cause is inputs.plan.cause)
    if is_harmful or not (has_resumed or _is_contained(history, inputs)):
        return allow("ServiceAffected")
    return deny(
        Reason.RELEASE_GRACE_PERIOD,
        f"{inputs.step.target} has lost no capacity, so its release has until {until:%H:%M:%S} UTC to recover"
        " (spec.releaseGraceSeconds)",
        retry_at=until,
    )


def _is_contained(history: RevisionHistory, inputs: GuardInput) -> bool:
    """Return True if old pods provide all replicas and no new pod receives traffic."""
    serving = sum(pods.is_ready(pod) and not has_crashed_recently(pod, inputs.now) for pod in history.pods)
    return 0 < desired_pods(inputs.target) <= serving and not any(map(pods.is_ready, history.release_pods))


def _has_resumed(history: RevisionHistory, inputs: GuardInput) -> bool:
    """Return True if pods that failed to start have become ready during the wait, without a loss of capacity."""
    held, cause = find_condition(inputs.incident.status.conditions, ConditionType.CONSENSUS_REACHED), inputs.plan.cause
    return (
        held is not None
        and held.reason == Reason.HELD_UP
        and (cause.record.startup_only or cause is Cause.APP_NOT_ANSWERING)
        and any(map(pods.is_ready, history.release_pods))
        and sum(map(pods.is_ready, history.pods)) >= desired_pods(inputs.target)
    )
