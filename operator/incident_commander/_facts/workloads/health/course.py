"""Classify the progress of a workload that is still unhealthy after a change."""

import enum
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.workloads.health.state import WorkloadHealth

_STALL_TIMEOUT = timedelta(minutes=5)
"""A rollout that has created no pod for this long is stalled."""


class RolloutProgress(enum.Enum):
    """Rollout progress. Kinds without rollouts are ``FAILING`` whenever they are unhealthy."""

    FAILING = enum.auto()
    """A container is failing."""
    WAITING = enum.auto()
    """No container is failing, but pods are missing or not ready."""
    ADVANCING = enum.auto()
    """The rollout is progressing and new pods are becoming ready."""
    BLOCKED = enum.auto()
    """Old pods prevent the change from taking effect."""
    RESTARTED = enum.auto()
    """All pods are ready, but a container has terminated since the change."""
    UNTESTED = enum.auto()
    """None of the failing pods has started with the change."""


def assess_rollout_progress(
    health: WorkloadHealth, obj: Object, objects: Objects, since: datetime, now: datetime
) -> RolloutProgress:
    """Return whether the rollout of a workload changed at ``since`` is advancing, waiting, failing or restarted."""
    if health.rollout_complete is None or health.failed:
        return RolloutProgress.FAILING
    if health.rollout_complete and not health.problems:
        return RolloutProgress.RESTARTED
    created = [(at, pod) for pod in list_pods(obj, objects) if (at := fields.created(pod)) is not None and at >= since]
    new = [pod for _, pod in created]
    if (
        any(map(pods.is_ready, new))
        and now - max(at for at, _ in created) < _STALL_TIMEOUT
        and not any(map(_has_failed, new))
    ):
        return RolloutProgress.ADVANCING
    return (
        RolloutProgress.WAITING
        if all(problem.reason == "NotReady" for problem in health.problems)
        else RolloutProgress.FAILING
    )


def _has_failed(pod: Object) -> bool:
    """Return True if a container of the pod has restarted or has a problem other than being unready."""
    restarted = any(container.restarts for container in pods.containers(pod))
    return restarted or any(problem.reason != "NotReady" for problem in pods.find_container_problems(pod))
