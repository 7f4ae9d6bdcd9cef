"""Compare a workload after a fix with its state before the fix. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from incident_commander.api._effect import FixEffect, WorkloadState
from incident_commander.api.incident import Attempt, Check, CheckResult
from incident_commander.api.plan import ActionName
from incident_commander.evidence._service.comparison import Trend, compare_pods
from incident_commander.evidence._service.pods import NOT_STARTED
from incident_commander.evidence._symptoms.recovery import Course
from incident_commander.verification._service.harm import SERVICE_NOT_WORSE, ServiceReason
from incident_commander.verification._service.served import USERS_SERVED, ServedReason
from incident_commander.verification._symptom import SYMPTOM_RECOVERED
from incident_commander.verification.bystanders import BYSTANDERS_HEALTHY
from incident_commander.verification.observation import WORKLOAD_HEALTHY, Observation


def assess_effect(attempt: Attempt, after: WorkloadState | None, checks: Sequence[Check]) -> FixEffect:
    """Return the effect of a fix on requests and dependants, the measured symptom and the pods, in that order."""
    observation, before = Observation(tuple(checks)), attempt.before
    course, service = observation.reason(SYMPTOM_RECOVERED), observation.reason(SERVICE_NOT_WORSE)
    served = observation.reason(USERS_SERVED)
    if observation.failing & {SERVICE_NOT_WORSE, BYSTANDERS_HEALTHY} or served == ServedReason.NO_LONGER_SERVED:
        return FixEffect.WORSE
    # Better pods or series then only mean that the symptom is hidden, or that the old pods have recovered.
    if served == ServedReason.NOT_SERVED or _has_never_served(attempt, after):
        is_worse = before is not None and after is not None and compare_pods(before, after) is Trend.WORSE
        return FixEffect.WORSE if is_worse else FixEffect.UNCHANGED
    if course in (Course.RECOVERED, Course.BETTER):
        return FixEffect.BETTER
    pods = Trend.UNKNOWN
    if before is not None and after is not None:
        pods = compare_pods(before, after)
        # More capacity does not make a symptom worse, but the load that called for it may still be growing.
        has_other_cause = adds_capacity(attempt, after) or service in (ServiceReason.DEGRADED, ServiceReason.UNSETTLED)
        # Any rollout replaces a hung pod, so more ready pods do not excuse a proposed fix that serves requests worse.
        was_serving = before.is_healthy or (attempt.fix_proposal is not None and before.updated_serving > 0)
        has_grown = course == Course.WORSE and was_serving and not has_other_cause
        if pods is Trend.WORSE or has_grown or (_is_resize(attempt) and _has_lost_pods(before, after)):
            return FixEffect.WORSE
        still_crashes = before.seconds_until_crash and after.seconds_until_crash
        if attempt.fix_proposal and still_crashes and service != ServiceReason.BETTER:
            return FixEffect.UNCHANGED  # The number of ready pods only shows where they are in the cycle.
    is_improving = pods is Trend.BETTER or any(check.reason == Course.BETTER for check in checks)
    return FixEffect.BETTER if is_improving else FixEffect.UNCHANGED


def describe_missing_data(checks: Sequence[Check]) -> str:
    """Return what could not be measured, unless failing pods already show that the fix did not work."""
    unknown = (c.message for c in checks if c.result is CheckResult.INCONCLUSIVE and c.name != BYSTANDERS_HEALTHY)
    return "" if WORKLOAD_HEALTHY in Observation(tuple(checks)).failing else next(unknown, "")


def adds_capacity(attempt: Attempt, after: WorkloadState) -> bool:
    """Return True if the workload has more or larger pods since the fix."""
    return _is_resize(attempt) or (attempt.before is not None and after.desired > attempt.before.desired)


def _has_never_served(attempt: Attempt, after: WorkloadState | None) -> bool:
    """Return True if a FixProposal only changed the pod template, and the pods that serve all have an older one."""
    if attempt.fix_proposal is None or after is None or not after.failure or not after.serving:
        return False
    return not after.updated_serving and all(
        str(step.target) == str(after.workload) and all(op.path.startswith("/spec/template") for op in step.operations)
        for step in attempt.steps
    )


def _has_lost_pods(before: WorkloadState, after: WorkloadState) -> bool:
    """Compare a failing revision with the same revision with other resources, which may not fit on any node.

    Pods that started and then failed do fit, and an undo would only add the original failure to theirs.
    """
    worked = before.updated_serving + before.flapping
    return after.failure == NOT_STARTED and after.serving + after.flapping < min(worked, after.desired)


def _is_resize(attempt: Attempt) -> bool:
    return any(
        step.action is ActionName.SET_RESOURCES
        or (step.action is ActionName.PATCH_OBJECT and all("/resources" in op.path for op in step.operations))
        for step in attempt.steps
    )
