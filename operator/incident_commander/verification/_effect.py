"""Compare a workload after a fix with its state before the fix. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from incident_commander.api._effect import FixEffect, WorkloadState
from incident_commander.api.incident import Attempt, Check
from incident_commander.api.plan import ActionName
from incident_commander.evidence._service.pods import NOT_STARTED
from incident_commander.evidence._symptoms.recovery import Course
from incident_commander.verification._symptom import SYMPTOM_RECOVERED
from incident_commander.verification.bystanders import BYSTANDERS_HEALTHY
from incident_commander.verification.observation import Observation


def assess_effect(attempt: Attempt, after: WorkloadState | None, checks: Sequence[Check]) -> FixEffect:
    """Return the effect of a fix on its dependants, the measured symptom and the pods, in that order.

    Without both states, nothing shows that the fix itself made the service worse.
    """
    before, course = attempt.before, next((check.reason for check in checks if check.name == SYMPTOM_RECOVERED), None)
    if BYSTANDERS_HEALTHY in Observation(tuple(checks)).failing:
        return FixEffect.WORSE
    if course in (Course.RECOVERED, Course.BETTER):
        return FixEffect.BETTER
    if before is None or after is None:
        return FixEffect.UNCHANGED
    # More capacity does not make a symptom worse, but the load that called for it may still be growing.
    adds_capacity = after.desired > before.desired or _is_resize(attempt)
    if _has_broken_pods(attempt, before, after) or (course == Course.WORSE and before.is_healthy and not adds_capacity):
        return FixEffect.WORSE
    has_stopped_failing = bool(before.failure) and not after.failure and after.serving > 0
    has_more_pods = after.serving > before.serving and not before.is_healthy
    return FixEffect.BETTER if has_stopped_failing or has_more_pods else FixEffect.UNCHANGED


def _has_broken_pods(attempt: Attempt, before: WorkloadState, after: WorkloadState) -> bool:
    """Return True if pods fail because of the fix.

    A revision that was already failing is no baseline for another one, whose pods may only be waiting for a
    dependency. It is one for the same revision with other resources, which may not fit on any node.
    """
    if _is_resize(attempt):
        worked = before.updated_serving + (before.flapping if after.failure == NOT_STARTED else 0)
        if not after.updated_serving and after.serving + after.flapping < min(worked, after.desired):
            return True
    has_lost_pods = after.serving < min(before.serving, after.desired)
    return bool(after.failure) and not before.failure and (has_lost_pods or not after.updated_serving)


def _is_resize(attempt: Attempt) -> bool:
    return any(step.action is ActionName.SET_RESOURCES for step in attempt.steps)
