"""Detect pod failures after a change that are clear enough to stop waiting for recovery."""

from __future__ import annotations

from datetime import datetime, timedelta

from incident_commander.api import kinds
from incident_commander.evidence.health.state import describe
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.kube.owners import Objects, list_pods, owns
from incident_commander.evidence.kube.pod_history import has_lost_readiness
from incident_commander.evidence.kube.pods import ContainerProblem
from incident_commander.evidence.kube.revisions import is_in_newest_revision, list_revisions
from incident_commander.ports import Object

FAILURE_GRACE_PERIOD = timedelta(seconds=90)
_MIN_RESTARTS = 2
"""This many restarts rule out a container that merely started before its dependencies."""
_MAX_STALL = timedelta(minutes=5)
"""Long enough for a dependency's failover or a new node."""
MAX_RECORDING_DELAY = timedelta(seconds=10)
"""A change can create pods this long before it is recorded as applied."""


def describe_persistent_failures(obj: Object, objects: Objects, since: datetime, now: datetime) -> str:
    """Describe the failures of new pods that are past the grace period; empty if there are none.

    Pods from before the change are ignored, because they may be in backoff and not have retried yet.
    """
    history = list_revisions(obj, objects)
    live = (pod for pod in list_pods(obj, objects) if not pods.is_terminating(pod))
    updated = [pod for pod in live if is_in_newest_revision(pod, obj, history) is not False]
    if fields.text(obj, "kind") == kinds.CRON_JOB.kind:  # A Job keeps the template with which it was created.
        jobs = [job for job in objects.get(kinds.JOB.resource, ()) if (fields.created(job) or since) >= since]
        updated = [pod for pod in updated if any(owns(job, pod) for job in jobs)]
    stalled = [_is_stalled(pod, since, now) for pod in updated if not pods.is_finished(pod)]
    if stalled and all(stalled):
        return f"every updated pod has been unready or unschedulable for {_MAX_STALL.total_seconds():.0f} s"
    problems = tuple(
        problem
        for pod in updated
        if _is_new(pod, since, now)
        for problem in pods.find_container_problems(pod)
        if _is_persistent(problem)
    )
    return f"{describe(problems)}, for more than {FAILURE_GRACE_PERIOD.total_seconds():.0f} s" if problems else ""


def describe_blocked_rollout(obj: Object, objects: Objects, since: datetime, now: datetime) -> str:
    """Describe the old pods that block a StatefulSet rollout; empty if there are none.

    With OrderedReady pod management, no pod is replaced while one is unready:
    https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#forced-rollback
    """
    if fields.text(obj, "kind") != "StatefulSet" or fields.text(obj, "spec", "podManagementPolicy") == "Parallel":
        return ""
    members, history = list_pods(obj, objects), list_revisions(obj, objects)
    if now - since < FAILURE_GRACE_PERIOD or any(
        pods.is_terminating(pod) or is_in_newest_revision(pod, obj, history) is not False for pod in members
    ):
        return ""
    problems = tuple(
        problem for pod in members for problem in pods.find_container_problems(pod) if _is_persistent(problem)
    )
    return f"the rollout is blocked until the failing pods are deleted: {describe(problems)}" if problems else ""


def _is_new(pod: Object, since: datetime, now: datetime) -> bool:
    """Return True for a pod created since the change and older than the failure grace period."""
    created = fields.created(pod)
    return created is not None and since - MAX_RECORDING_DELAY <= created <= now - FAILURE_GRACE_PERIOD


def _is_stalled(pod: Object, since: datetime, now: datetime) -> bool:
    """Return True if the pod lost readiness or found no node after the change, and has stayed so."""
    scheduled = fields.condition(pod, "PodScheduled")
    if scheduled.get("reason") == "Unschedulable":
        stalled_at = fields.created(pod)
    elif any(has_lost_readiness(pod, container) for container in pods.containers(pod)):
        stalled_at = fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime")
    else:
        return False
    return stalled_at is not None and since - MAX_RECORDING_DELAY <= stalled_at <= now - _MAX_STALL


def _is_persistent(problem: ContainerProblem) -> bool:
    """Return True if the container crashed repeatedly or never started."""
    return problem.reason != "NotReady" and (problem.exit_code is None or problem.restarts >= _MIN_RESTARTS)
