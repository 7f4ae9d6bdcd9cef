"""Compare a workload after a fix with its state before the fix. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander.api._effect import FixEffect, WorkloadState
from incident_commander.api.incident import Attempt, Check
from incident_commander.api.plan import ActionName
from incident_commander.evidence._symptoms.recovery import Course
from incident_commander.evidence._workloads.rollouts import desired_pods
from incident_commander.evidence.config_state import readiness_changed_at
from incident_commander.evidence.evidence import build_target_ref
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.kube.owners import Objects, list_pods
from incident_commander.evidence.kube.pod_history import has_crashed_recently, is_flapping
from incident_commander.evidence.kube.revisions import is_in_newest_revision, list_revisions
from incident_commander.ports import Object
from incident_commander.verification._symptom import SYMPTOM_RECOVERED
from incident_commander.verification.bystanders import BYSTANDERS_HEALTHY
from incident_commander.verification.observation import Observation

MEASURED_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "Rollout")
_NOT_STARTED = "NotStarted"
"""The failure of a revision whose pods cannot be created, scheduled or given their volumes."""
_SETTLE_TIME = timedelta(minutes=1)
_CRASH_LOOKBACK = timedelta(minutes=10)
"""The kubelet considers a crash loop over once a container has run this long."""


def measure_state(workload: Object, objects: Objects, now: datetime, since: datetime | None = None) -> WorkloadState:
    """Count the workload's serving pods, and find why its newest revision fails. Restarts count from ``since``."""
    live = [pod for pod in list_pods(workload, objects) if not pods.is_terminating(pod) and not pods.is_finished(pod)]
    history = list_revisions(workload, objects)
    updated = {fields.name(pod): pod for pod in live if is_in_newest_revision(pod, workload, history) is not False}
    serving = {fields.name(pod) for pod in live if pods.is_ready(pod) and not has_crashed_recently(pod, now)}
    unsettled = {name for name, pod in updated.items() if now - (readiness_changed_at(pod) or now) < _SETTLE_TIME}
    is_serving = not serving.isdisjoint(updated)
    reasons = [
        problem.reason
        for name, pod in updated.items()
        for problem in pods.find_container_problems(pod)
        if not (problem.reason == "NotReady" and is_serving and name in unsettled)
    ]
    restarted = (pod for pod in updated.values() if pods.count_restarts_since(pod, since or now - _CRASH_LOOKBACK))
    if sum(container.restarts for pod in restarted for container in pods.containers(pod)) > (1 if is_serving else 0):
        reasons.append("Restarting")
    if reasons:  # A pod that has only just become ready may be about to crash like its peers.
        serving -= unsettled
    elif not is_serving and desired_pods(workload):
        reasons.append(_NOT_STARTED)
    return WorkloadState(
        workload=build_target_ref(workload),
        desired=desired_pods(workload),
        serving=len(serving),
        updated_serving=len(serving.intersection(updated)),
        flapping=sum(is_flapping(pod, now) for pod in live),
        failure=next(iter(reasons), "")[:64],
    )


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
        worked = before.updated_serving + (before.flapping if after.failure == _NOT_STARTED else 0)
        if not after.updated_serving and after.serving + after.flapping < min(worked, after.desired):
            return True
    has_lost_pods = after.serving < min(before.serving, after.desired)
    return bool(after.failure) and not before.failure and (has_lost_pods or not after.updated_serving)


def _is_resize(attempt: Attempt) -> bool:
    return any(step.action is ActionName.SET_RESOURCES for step in attempt.steps)
