"""Inspect pods: container specs paired with their statuses, readiness and failures."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.cache import cached_per_version

_DO_NOT_DISRUPT = {
    "cluster-autoscaler.kubernetes.io/safe-to-evict": "false",
    "karpenter.sh/do-not-disrupt": "true",
    "karpenter.sh/do-not-evict": "true",
}
"""https://github.com/kubernetes/autoscaler/blob/master/cluster-autoscaler/FAQ.md, https://karpenter.sh/docs/concepts/disruption/"""
_STARTING = frozenset({"", "ContainerCreating", "PodInitializing"})


@dataclass(frozen=True, slots=True)
class Container:
    """A container of a pod. ``path`` and ``spec_path`` locate its status and spec, for citations."""

    name: str
    init: bool
    spec: dict[str, Any]
    status: dict[str, Any]
    path: str
    spec_path: str

    @property
    def waiting(self) -> str:
        """Reason for waiting, or the empty string."""
        return fields.text(self.status, "state", "waiting", "reason")

    @property
    def waiting_message(self) -> str:
        """The kubelet's message about waiting."""
        return fields.text(self.status, "state", "waiting", "message")

    @property
    def running(self) -> bool:
        """Whether the container is running."""
        return isinstance(fields.value(self.status, "state", "running"), dict)

    @property
    def ready(self) -> bool:
        """Whether the container is ready."""
        return fields.flag(self.status, "ready") is True

    @property
    def restarts(self) -> int:
        """``restartCount``."""
        return fields.integer(self.status, "restartCount") or 0

    def termination(self) -> tuple[str, dict[str, Any]] | None:
        """Return the field path and state of the container's latest termination, or None."""
        for state in ("state", "lastState"):
            terminated = fields.mapping(self.status, state, "terminated")
            if terminated:
                return f"{self.path}.{state}.terminated", terminated
        return None


@dataclass(frozen=True, slots=True)
class ContainerProblem:
    """A failing or unready container, with the reason from its status."""

    pod: str
    container: str
    init: bool
    reason: str
    message: str
    restarts: int
    exit_code: int | None


def containers(pod: Object) -> Iterator[Container]:
    """Yield a pod's containers, init containers first. The status is empty if not yet reported."""
    return iter(_list_containers(pod))


@cached_per_version
def _list_containers(pod: Object) -> tuple[Container, ...]:
    return tuple(_pair_containers(pod))


def _pair_containers(pod: Object) -> Iterator[Container]:
    pod_spec, pod_status = fields.mapping(pod, "spec"), fields.mapping(pod, "status")
    for specs, statuses, init in (
        ("initContainers", "initContainerStatuses", True),
        ("containers", "containerStatuses", False),
    ):
        if specs not in pod_spec and statuses not in pod_status:
            continue
        by_name: dict[str, list[tuple[Object, str]]] = {}  # The containers of a pasted table share one placeholder.
        for n, status in enumerate(_read_list(pod, "status", statuses)):
            if isinstance(status, dict):
                by_name.setdefault(fields.text(status, "name"), []).append((status, f"status.{statuses}[{n}]"))
        for n, spec in enumerate(_read_list(pod, "spec", specs)):
            if isinstance(spec, dict):
                unpaired = by_name.get(fields.text(spec, "name"))
                status, path = unpaired.pop(0) if unpaired else ({}, f"status.{statuses}")
                yield Container(fields.text(spec, "name"), init, spec, status, path, f"spec.{specs}[{n}]")
        for name, unpaired in by_name.items():
            yield from (Container(name, init, {}, status, path, f"spec.{specs}") for status, path in unpaired[:1])


def all_containers(spec: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return the container specs in a pod spec, init containers last."""
    return fields.items(spec, "containers") + fields.items(spec, "initContainers")


def container(pod: Object, name: str) -> Container | None:
    """Return the container with this name, or None."""
    return next((c for c in containers(pod) if c.name == name), None)


def is_terminating(pod: Object) -> bool:
    """Return True if the pod is being deleted."""
    return bool(fields.text(pod, "metadata", "deletionTimestamp"))


_STUCK_TERMINATING_AFTER = timedelta(minutes=10)


def is_stuck_terminating(pod: Object, now: datetime) -> bool:
    """Return True if the pod is stuck in Terminating long after its grace period."""
    until = fields.moment(pod, "metadata", "deletionTimestamp")
    return until is not None and now - until > _STUCK_TERMINATING_AFTER


def phase(pod: Object) -> str:
    """Return ``status.phase``."""
    return fields.text(pod, "status", "phase")


def is_ready(pod: Object) -> bool:
    """Return True if the pod is Ready and not being deleted.

    Falls back to container readiness if a recording omitted the Ready condition.
    """
    return _is_ready(pod)


@cached_per_version
def _is_ready(pod: Object) -> bool:
    if is_terminating(pod):
        return False
    if status := fields.text(fields.condition(pod, "Ready"), "status"):
        return status == "True"
    serving = [c for c in containers(pod) if not c.init and c.status]
    return phase(pod) == "Running" and bool(serving) and all(c.ready for c in serving)


def exposes_port(pod: Object, port: object) -> bool:
    """Return True if a container or running sidecar declares or is probed on the port, by number or name."""
    return any(
        port in (fields.value(entry, key) for entry in _ports(c.spec) for key in ("containerPort", "name", "port"))
        for c in containers(pod)
        if c.running or not c.init
    )


def _ports(container: dict[str, Any]) -> Iterator[Object]:
    """Yield a container's declared ports and its probe handlers, which also name ports."""
    yield from fields.items(container, "ports")
    for probe in ("readinessProbe", "livenessProbe", "startupProbe"):
        for handler in ("httpGet", "tcpSocket", "grpc"):
            yield fields.mapping(container, probe, handler)


def is_finished(pod: Object) -> bool:
    """Return True if the pod has succeeded or failed."""
    return phase(pod) in ("Succeeded", "Failed")


def find_container_problems(pod: Object) -> list[ContainerProblem]:
    """Return a problem for each container that is waiting on an error, has failed, or is running but unready."""
    return list(_list_problems(pod))


@cached_per_version
def _list_problems(pod: Object) -> tuple[ContainerProblem, ...]:
    if phase(pod) == "Succeeded":
        return ()
    return tuple(
        ContainerProblem(fields.name(pod), c.name, c.init, reason, message, c.restarts, code)
        for c in containers(pod)
        if (problem := _detect_problem(c)) is not None
        for reason, message, code in [problem]
    )


def is_overprovisioning_placeholder(pod: Object) -> bool:
    """Return True for an overprovisioning placeholder: a Pending pod with negative priority.

    https://kubernetes.io/docs/tasks/administer-cluster/node-overprovisioning/
    """
    return phase(pod) == "Pending" and (fields.integer(pod, "spec", "priority") or 0) < 0


def has_container_error(pod: Object) -> bool:
    """Return True if a container crashes or cannot start. A pod that is merely unready may still be starting."""
    return any(problem.restarts or problem.reason != "NotReady" for problem in find_container_problems(pod))


def was_oom_killed(pod: Object) -> bool:
    """Return True if a container's current or last state is OOMKilled."""
    return any(
        fields.text(c.status, state, "terminated", "reason") == "OOMKilled"
        for c in containers(pod)
        for state in ("state", "lastState")
    )


def was_lost(termination: Object) -> bool:
    """Return True if the runtime or the kubelet lost the container, as in a reboot, and made up its exit code."""
    return fields.text(termination, "reason") in ("Unknown", "ContainerStatusUnknown")


def count_restarts_since(pod: Object, since: datetime) -> int:
    """Count the containers that terminated at or after ``since`` and were restarted."""
    count = 0
    for c in containers(pod):
        ended = fields.moment(c.status, "lastState", "terminated", "finishedAt")
        if ended is not None and ended >= since and c.restarts:
            count += 1
    return count


def _detect_problem(c: Container) -> tuple[str, str, int | None] | None:
    """Return the reason, message and exit code of a failing or unready container, or None."""
    termination = c.termination()
    code = fields.integer(termination[1], "exitCode") if termination is not None else None
    if c.waiting not in _STARTING:
        return c.waiting, c.waiting_message, code
    terminated = fields.mapping(c.status, "state", "terminated")
    if terminated and code != 0:
        return fields.text(terminated, "reason") or "Error", fields.text(terminated, "message"), code
    sidecar = fields.text(c.spec, "restartPolicy") == "Always"
    if c.running and not c.ready and (not c.init or sidecar):
        return "NotReady", "running but not ready", code
    return None


def _read_list(obj: Object, *path: str) -> list[Any]:
    items = fields.value(obj, *path)
    return items if isinstance(items, list) else []


def is_marked_do_not_disrupt(pod: Object) -> bool:
    """Return True if a pod or pod template has an annotation that forbids voluntary eviction."""
    return bool(_DO_NOT_DISRUPT.items() & fields.strings(pod, "metadata", "annotations").items())


def get_revision_hash(pod: Object) -> str:
    """Return the hash of the template that the pod was created from, or an empty string."""
    labels = ("pod-template-hash", "controller-revision-hash", "rollouts-pod-template-hash")
    return next(filter(None, (fields.text(pod, "metadata", "labels", label) for label in labels)), "")
