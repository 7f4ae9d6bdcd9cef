"""New pods get time to start, and a failing release that costs no capacity gets time to recover."""

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import pods
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.pod_history import (
    find_start,
    has_crashed_recently,
    may_have_served,
    measure_fastest_start,
)
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander._fixes.actions.restore.span import get_span
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander._fixes.planning.approval.proof import has_measured_harm
from incident_commander._fixes.planning.change_steps import FAILURE_LINK
from incident_commander._fixes.planning.deployments import is_added
from incident_commander._fixes.planning.policy import needs_approval
from incident_commander._fixes.planning.replacement.order import TAKES_ONE_POD
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.plan import ActionName
from incident_commander.api.reasons import Reason

_RECOVERY_TIME = timedelta(minutes=5)
"""Added for a rollout that has resumed, so that it can finish and its alerts can resolve."""
_MIN_STARTUP_TIME, _MAX_STARTUP_TIME = timedelta(minutes=5), timedelta(minutes=15)
_STARTUP_FACTOR = 3
"""A crowded node or a cold cache makes a start several times as slow as the fastest replica's."""


def check_release_grace(inputs: GuardInput) -> GuardVerdict:
    """Delay an automatic fix while its pods may still be starting, or a new release has cost no capacity."""
    verdict = _check_release(inputs)
    if verdict.allowed and (until := _find_startup_end(inputs)) is not None and inputs.now < until:
        message = f"{inputs.step.target} may only be slow to start, so it has until {until:%H:%M:%S} UTC to recover"
        return deny(Reason.STARTUP_GRACE_PERIOD, message, retry_at=until)
    return verdict


def _find_startup_end(inputs: GuardInput) -> datetime | None:
    """Return until when a slow start explains the unresponsive pods that the step replaces, if it does."""
    policy, step = inputs.policy, inputs.step
    may_be_starting = inputs.plan.cause is Cause.APP_NOT_ANSWERING or _is_unproven_revert(inputs)
    if not may_be_starting or policy is None or needs_approval(policy.spec.mode, inputs.plan):
        return None
    is_revert = step.restores_revision or _is_unproven_revert(inputs)
    minimum = timedelta(seconds=policy.spec.release_grace_seconds) if is_revert else _MIN_STARTUP_TIME
    replicas = inputs.related.get(kinds.POD.resource, ())
    members = [pod for pod in _list_suspects(inputs) if not (pods.is_terminating(pod) or pods.is_finished(pod))]
    unready = [pod for pod in members if not pods.is_ready(pod)]
    if (
        not minimum
        or any(map(may_have_served, unready))
        or any(c.restarts for p in unready for c in pods.containers(p))
    ):
        return None
    if unready:
        started_at = min(filter(None, map(find_start, unready)), default=None)
        allowed = min(max(minimum, _STARTUP_FACTOR * measure_fastest_start(replicas)), _MAX_STARTUP_TIME)
        return started_at and started_at + allowed
    # The pods have started during the wait, and their alerts have yet to resolve.
    ready_at = max(filter(None, map(readiness_changed_at, members)), default=None)
    held_at = _find_hold_start(inputs)
    return ready_at + _RECOVERY_TIME if ready_at and held_at and ready_at >= held_at else None


def _list_suspects(inputs: GuardInput) -> Sequence[Object]:
    """Return the pods that the step replaces for not responding. Loading a corrected setting is another purpose."""
    step, hypotheses = inputs.step, inputs.incident.status.hypotheses
    if step.action in TAKES_ONE_POD:
        return [] if step.replaces_stuck_pod else [inputs.target]
    is_restart = step.action is ActionName.RESTART_ROLLOUT and not any(
        "changedSinceStart" in h.facts for h in hypotheses
    )
    is_revert = step.restores_revision or (_is_unproven_revert(inputs) and step.changes_pod_template)
    return inputs.related.get(kinds.POD.resource, ()) if is_restart or is_revert else ()


def _is_unproven_revert(inputs: GuardInput) -> bool:
    """Return True for the revert of a change whose failure has no named cause."""
    hypotheses = (h for h in inputs.incident.status.hypotheses if h.cause is Cause.HARMFUL_CHANGE)
    return inputs.plan.cause is Cause.HARMFUL_CHANGE and not any(FAILURE_LINK in h.facts for h in hypotheses)


def _find_hold_start(inputs: GuardInput) -> datetime | None:
    held = find_condition(inputs.incident.status.conditions, ConditionType.CONSENSUS_REACHED)
    return held.last_transition_time if held is not None and held.reason == Reason.HELD_UP else None


def _check_release(inputs: GuardInput) -> GuardVerdict:
    """Delay an automatic rollback until the release is ``spec.releaseGraceSeconds`` old, while all old pods serve."""
    policy = inputs.policy
    is_restore = get_span(inputs.step) and inputs.step.changes_pod_template
    # Another workload of the deployment must not hold back the fix of one that is down.
    is_rollback = (inputs.step.restores_revision or is_restore) and not is_added(inputs.step)
    if not is_rollback or policy is None or needs_approval(policy.spec.mode, inputs.plan):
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
    cause = inputs.plan.cause
    return (
        _find_hold_start(inputs) is not None
        and (cause.record.startup_only or cause is Cause.APP_NOT_ANSWERING)
        and any(map(pods.is_ready, history.release_pods))
        and sum(map(pods.is_ready, history.pods)) >= desired_pods(inputs.target)
    )
