"""The worst-case number of ready pods during a step."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander.actions import rollouts
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName
from incident_commander.evidence import fields, pods
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.owners import find_owner
from incident_commander.guards.guard import GuardInput
from incident_commander.ports import Object

_ROLLOUT_ACTIONS = frozenset(
    {ActionName.RESTART_ROLLOUT, ActionName.ROLLBACK_ROLLOUT, ActionName.SET_RESOURCES, ActionName.SET_ENV}
)
TAKES_ONE_POD = frozenset({ActionName.DELETE_POD, ActionName.EVICT_POD, ActionName.ISOLATE_POD})
"""Actions that take the target pod out of service. DrainNode uses a separate step for each eviction."""
DISRUPTIVE = _ROLLOUT_ACTIONS | TAKES_ONE_POD | {ActionName.SCALE_WORKLOAD}
_MIN_STABLE_UPTIME = timedelta(minutes=1)
"""How long a container must run after a crash to be considered stable."""
_RETRY_INTERVAL = timedelta(seconds=5)


@dataclass(frozen=True, slots=True)
class Disruption:
    """``ready`` of ``desired`` pods are ready now; at worst ``remaining`` of them stay so."""

    ready: int
    desired: int
    remaining: int
    retry_at: datetime | None = None
    """When to retry, if all the affected pods may be ready only between crashes."""

    @property
    def takes_ready_pods(self) -> bool:
        """Whether the step may take down a ready pod."""
        return self.remaining < self.ready


@dataclass(frozen=True, slots=True)
class Unknown:
    """A disruption that cannot be estimated. ``message`` names the missing data."""

    message: str


def estimate_disruption(inputs: GuardInput) -> Disruption | Unknown | None:
    """Estimate the step's worst-case disruption, or return None if it takes no pod down."""
    target, action = inputs.target, inputs.step.action
    kind = fields.text(target, "kind")
    if action not in DISRUPTIVE or (action is ActionName.SET_RESOURCES and kind == "Pod"):
        return None
    if action in TAKES_ONE_POD:
        return _estimate_pod_removal(inputs)
    if fields.integer(target, "status", "observedGeneration") is None:
        return Unknown(f"{reference(target)} has no status yet")
    desired, ready = rollouts.desired_pods(target), rollouts.ready_pods(target)
    if action is ActionName.SCALE_WORKLOAD:
        replicas = next((op.value for op in inputs.step.operations if op.path == "/spec/replicas"), None)
        if replicas is None or not replicas.isdigit():
            return Unknown("the step does not specify a replica count")
        return Disruption(ready, desired, min(ready, int(replicas)))
    left = min(ready, max(0, desired - rollouts.max_unavailable(target)))
    return Disruption(
        ready, desired, left, inputs.now + _RETRY_INTERVAL if _is_readiness_transient(inputs, left) else None
    )


def _is_readiness_transient(inputs: GuardInput, left: int) -> bool:
    """Return True if some pods crashed recently and at most ``left`` of the others are ready."""
    active = [pod for pod in inputs.related.get(kinds.POD.resource, ()) if not pods.is_terminating(pod)]
    steady = [pod for pod in active if not _has_crashed_recently(pod, inputs.now)]
    return len(steady) < len(active) and sum(map(pods.is_ready, steady)) <= left


def _has_crashed_recently(pod: Object, now: datetime) -> bool:
    """Return True if a container crashed recently. The owner's status lags and may still count the pod as ready."""
    return any(
        at is not None and now - at < _MIN_STABLE_UPTIME
        for container in pods.containers(pod)
        if container.restarts
        for at in (
            fields.moment(container.status, "state", "running", "startedAt"),
            fields.moment(container.status, "state", "terminated", "finishedAt"),
            fields.moment(container.status, "lastState", "terminated", "finishedAt"),
        )
    )


def _estimate_pod_removal(inputs: GuardInput) -> Disruption | Unknown:
    """Count the controller's ready pods before and after the target pod is removed."""
    pod, siblings = inputs.target, inputs.related.get(kinds.POD.resource)
    if siblings is None:
        return Unknown(f"the other pods of the controller of {reference(pod)} could not be read")
    serving = [p for p in siblings if pods.is_ready(p) and not pods.is_terminating(p)]
    owner = find_owner(pod, inputs.related)
    active = [p for p in siblings if not pods.is_finished(p) and not pods.is_terminating(p)]
    desired = rollouts.desired_pods(owner) if owner is not None else len(active)
    left = [p for p in serving if fields.name(p) != fields.name(pod)]
    return Disruption(len(serving), max(desired, 1), len(left))
