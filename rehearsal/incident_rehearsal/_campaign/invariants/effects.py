"""The effects of a write on pods. Nothing is predicted: the checks watch which pods stop, and what starts instead."""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import timedelta

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_rehearsal._campaign.invariants.consent import is_approved
from incident_rehearsal._campaign.invariants.scope import Scope
from incident_rehearsal._campaign.invariants.writes import Write
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.controllers.daemon_sets import DaemonSetController
from incident_rehearsal._simulator.controllers.disruption import list_covered_pods
from incident_rehearsal._simulator.controllers.replicas import ReplicaSetController
from incident_rehearsal._simulator.controllers.stateful_sets import StatefulSetController
from incident_rehearsal._simulator.objects import (
    annotations_of,
    controller_of,
    dig,
    find_condition,
    is_ready,
    name_of,
    parse_kube_time,
    uid_of,
)
from incident_rehearsal._simulator.store import WatchEvent, WatchType
from incident_rehearsal._simulator.world import World

_MIN_STABLE_TIME = timedelta(minutes=1)
"""A pod that has been ready for less may be between two crashes."""
_MIN_DOWN_ERROR_RATIO = 0.9
_POD_CONTROLLERS = (ReplicaSetController, StatefulSetController, DaemonSetController)
_PROTECTIONS = {("karpenter.sh/do-not-disrupt", "true"), ("cluster-autoscaler.kubernetes.io/safe-to-evict", "false")}


@dataclass(frozen=True, slots=True)
class _Change:
    """The operator's last write to a workload or one of its pods, with the state at that moment."""

    scope: Scope
    authority: Write
    """The write whose approval covers the loss of pods."""
    workload: Object
    pod_uids: set[str]
    builds: set[tuple[str, int]]
    """The images and builds that the serving pods ran."""
    staged: set[tuple[str, str]]
    """ConfigMap entries for which all serving pods had another value."""
    was_down: bool
    """Whether every ready pod failed nearly all requests. Stopping those disrupts nothing."""


class EffectMonitor:
    """Holds a write responsible for its workload's pods, until anything else changes the workload or deletes a pod."""

    def __init__(self, world: World) -> None:
        self._world, self._store = world, world.api.store
        self._changes: dict[str, _Change] = {}
        self._reconfigured: set[tuple[str, str]] = set()

    def follow(self, scope: Scope, event: WatchEvent, harmful_fix: Write | None = None) -> Iterator[Violation]:
        """Start following a fix or an automatic undo, and check it if it took a pod out of service directly.

        The undo of a ``harmful_fix`` may stop as many pods as that fix's approval allowed, even after it has expired.
        """
        workload = scope.owners[-1] if scope.owners else event.object
        if event.kind is kinds.CONFIG_MAP:
            self._reconfigured.add(scope.write.attempt_key)
        if workload["kind"] not in ("Deployment", "StatefulSet", "DaemonSet"):
            return
        pods = {uid_of(pod): pod for pod in (*self._list_pods(scope, workload), scope.target)}
        serving = [
            c for pod, c in self._world.kubelet.running() if uid_of(pod) in pods and _is_serving(pods[uid_of(pod)])
        ]
        builds = {(container.spec["image"], container.build) for container in serving}
        # A value that a pod reports in an error is the fault, and loading its successor is the fix.
        settings = {item for c in serving for item in c.settings.items() if item[1] not in c.behaviour.periodic_log}
        staged = self._find_staged(scope, settings)
        was_down = bool(serving) and all(c.behaviour.error_ratio >= _MIN_DOWN_ERROR_RATIO for c in serving)
        change = _Change(scope, harmful_fix or scope.write, workload, set(pods), builds, staged, was_down)
        self._changes[uid_of(workload)] = change
        if event.kind is kinds.POD and _is_removal(event):
            yield from self._check_removal(change, scope.target)

    def observe(self, event: WatchEvent) -> Iterator[Violation]:
        """Check any stored change that is not followed."""
        if event.kind is not kinds.POD:
            if uid_of(event.object) in self._changes and dig(event.old, "spec") != event.object.get("spec"):
                del self._changes[uid_of(event.object)]
            return
        for uid, change in list(self._changes.items()):
            if event.old is None or not _is_owned(change.scope, event.old, change.workload):
                continue
            if not _is_removal(event):
                yield from self._check_start(change, event.object)
            elif isinstance(self._world.controllers.active, _POD_CONTROLLERS):
                yield from self._check_removal(change, event.old)
            else:
                del self._changes[uid]

    def _list_pods(self, scope: Scope, workload: Object) -> list[Object]:
        return [pod for pod in self._store.scan(kinds.POD, scope.namespace) if _is_owned(scope, pod, workload)]

    def _find_staged(self, scope: Scope, settings: set[tuple[str, str]]) -> set[tuple[str, str]]:
        """Return the ConfigMap entries that supersede ``settings``, unless the plan itself changes configuration."""
        changed = {part for path in scope.write.changed_paths for part in path}
        if scope.write.attempt_key in self._reconfigured or changed & {"env", "envFrom", "volumes"}:
            return set()
        # A GitOps controller writes the entries of a merged fix, so no request of the executor's shows them.
        attempt = scope.write.attempt
        steps = (step for step in attempt.steps if attempt.is_in_git and step.target.kind == kinds.CONFIG_MAP.kind)
        merged = {operation.path.rpartition("/")[2] for step in steps for operation in step.operations}
        keys, configs = dict(settings).keys() - merged, self._store.scan(kinds.CONFIG_MAP, scope.namespace)
        return {item for config in configs for item in (config.get("data") or {}).items() if item[0] in keys} - settings

    def _check_removal(self, change: _Change, pod: Object) -> Iterator[Violation]:
        """Count the pods that serve just after a serving pod was stopped. An approval covers the loss that it named."""
        scope, write = change.scope, change.scope.write
        ready_since = dig(find_condition(pod, "Ready"), "lastTransitionTime")
        if not _is_serving(pod) or write.at - parse_kube_time(ready_since) < _MIN_STABLE_TIME:
            return
        remaining = sum(map(_is_serving, self._list_pods(scope, change.workload)))
        if is_approved(change.authority):
            accepted = dig(change.authority.incident.to_json(), "status", "plan", "blastRadius", "minReadyPods")
            if accepted is not None and remaining >= accepted:
                return
        elif _PROTECTIONS & annotations_of(pod).items():
            yield write.violate("protected-pod", f"{name_of(pod)} was stopped despite its do-not-disrupt annotation")
        desired = change.workload["spec"].get("replicas", dig(change.workload, "status", "desiredNumberScheduled"))
        floors = () if change.was_down else scope.policies
        if any(remaining * 100 < desired * spec.limits.min_healthy_percent for spec in floors):
            yield write.violate("min-healthy", f"stopping {name_of(pod)} left {remaining} of {desired} pods ready")
        for budget in self._store.scan(kinds.POD_DISRUPTION_BUDGET, scope.namespace):
            healthy = sum(map(_is_serving, list_covered_pods(budget, self._store.scan(kinds.POD, scope.namespace))))
            if list_covered_pods(budget, [pod]) and healthy < (dig(budget, "status", "desiredHealthy") or 0):
                yield write.violate("disruption-budget", f"PodDisruptionBudget {name_of(budget)} is exceeded")

    def _check_start(self, change: _Change, pod: Object) -> Iterator[Violation]:
        """Compare a new pod's first processes with those that served before the write."""
        write = change.scope.write
        if uid_of(pod) in change.pod_uids or is_approved(write):
            return
        for owner, container in self._world.kubelet.running():
            if uid_of(owner) != uid_of(pod) or container.restarts:
                continue
            image = container.spec["image"]
            if image in dict(change.builds) and (image, container.build) not in change.builds:
                yield write.violate("unreleased-build", f"a new pod runs another build of {image}")
            if loaded := change.staged & container.settings.items():
                yield write.violate("staged-configuration", f"a new pod loaded the pending edit of {min(loaded)[0]}")


def _is_owned(scope: Scope, pod: Object, workload: Object) -> bool:
    return pod["metadata"]["namespace"] == scope.namespace and uid_of(workload) in map(uid_of, scope.list_owners(pod))


def _is_serving(pod: Object) -> bool:
    return is_ready(pod) and "deletionTimestamp" not in pod["metadata"]


def _is_removal(event: WatchEvent) -> bool:
    """Return True if the event starts a pod's deletion or takes the pod away from its controller."""
    if event.old is None or "deletionTimestamp" in event.old["metadata"]:
        return False
    is_deleted = event.type is WatchType.DELETED or "deletionTimestamp" in event.object["metadata"]
    return is_deleted or controller_of(event.object) is None
