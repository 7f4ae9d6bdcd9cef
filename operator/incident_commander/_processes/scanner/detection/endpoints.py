"""Services that lost all their endpoints. Pure."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import Objects, Ownership
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.pod_history import may_have_served
from incident_commander._processes.scanner.detection.symptoms import (
    RETRY_HOLD,
    TRANSIENT_HOLD,
    Symptom,
    list_symptoms,
    may_await_dependency,
)
from incident_commander._processes.scanner.detection.workloads import Workload
from incident_commander.api import kinds
from incident_commander.api.detection import DetectedFailure

_MAX_EXIT_LAG = timedelta(seconds=5)
_MIN_RESTARTS = 2


@dataclass(frozen=True, slots=True)
class Serving:
    """A Service's selector and the name of the workload behind it, when it last had a ready pod."""

    selector: Mapping[str, str]
    workload: str


def list_serving(objects: Objects, workloads: Sequence[Workload]) -> dict[str, Serving]:
    """Return the Services that have a ready pod, by UID."""
    owners = {fields.name(pod): fields.name(workload.object) for workload in workloads for pod in workload.pods}
    ownership, serving = Ownership(objects), {}
    namespace = next(map(fields.namespace, ownership.list_objects(kinds.POD)), "")
    for service in objects.get(kinds.SERVICE.resource, ()):
        selector = _get_selector(service)
        if pod := next(filter(pods.is_ready, ownership.selected(namespace, selector)), None):
            serving[fields.text(service, "metadata", "uid")] = Serving(selector, owners.get(fields.name(pod), ""))
    return serving


def expects_endpoints(service: Object, before: Serving | None, workloads: Sequence[Workload]) -> bool:
    """Return False if the Service has no selector, or its current and former backends are scaled to zero or deleted."""
    former = before.workload if before else None
    backends = [w.object for w in workloads if w.is_behind(service) or fields.name(w.object) == former]
    is_unknown = before is None and not backends
    return bool(_get_selector(service)) and (is_unknown or any(map(desired_pods, backends)))


def find_endpoint_loss(
    service: Object, before: Serving, objects: Objects, workloads: Sequence[Workload]
) -> Symptom | None:
    """Return the symptom of a Service without a ready pod, unless its pods were removed or are starting."""
    selector = _get_selector(service)
    backend = next((workload for workload in workloads if fields.name(workload.object) == before.workload), None)
    if not selector or backend is None:
        return None
    selected = Ownership(objects).selected(fields.namespace(backend.object), selector)
    selected = [pod for pod in selected if not pods.is_finished(pod)]
    if not selected and not (backend.is_refused and backend.is_behind(service)):
        if not backend.serving or not backend.is_healthy or any(workload.is_behind(service) for workload in workloads):
            return None
        # A database failover moves a role label from one pod to another.
        hold = TRANSIENT_HOLD if selector == before.selector else RETRY_HOLD
        return Symptom(DetectedFailure.NO_ENDPOINTS, service, "its selector no longer matches any pod", hold)
    if fields.flag(service, "spec", "publishNotReadyAddresses"):
        return None
    replacements = [pod for pod in selected if not (_has_stopped_serving(pod) or pods.is_terminating(pod))]
    if not all(_reports_error(pod, backend) for pod in replacements) or (
        not replacements and any(map(pods.is_terminating, selected))
    ):
        return None
    if (replacements or not selected) and list_symptoms(backend, workloads):
        return None  # A more specific alert reports it.
    lost_at = max((readiness_changed_at(pod) or backend.now for pod in selected), default=backend.now)
    if backend.serving or may_await_dependency(backend, workloads, lost_at, backend.now):
        return None
    message = f"no pod is ready, so Service {fields.name(service)} has no endpoints"
    revision = backend.find_revision(selected)
    return Symptom(DetectedFailure.NO_ENDPOINTS, backend.object, message, TRANSIENT_HOLD, backend.pods, revision)


def _reports_error(pod: Object, backend: Workload) -> bool:
    """Return True if a pod that never served keeps exiting or cannot be started.

    An unschedulable pod qualifies only during a rollout, because a drain may be waiting for a new node.
    """
    if fields.condition(pod, "PodScheduled").get("reason") == "Unschedulable":
        created, released_at = fields.created(pod), backend.released_at
        is_recent = created is not None and released_at is not None and abs(created - released_at) <= TRANSIENT_HOLD
        return is_recent and not backend.is_rolled_out
    problems = pods.find_container_problems(pod)
    return any(
        (p.restarts >= _MIN_RESTARTS and not may_have_served(pod)) or (p.reason != "NotReady" and p.exit_code is None)
        for p in problems
    ) or any(c.init and c.running and not c.ready and c.restarts >= _MIN_RESTARTS for c in pods.containers(pod))


def _has_stopped_serving(pod: Object) -> bool:
    """Return True if a formerly ready pod fails its probe or keeps exiting, rather than starting or losing its node.

    The containers on a lost node keep their last status, which is ready.
    """
    lost_at = readiness_changed_at(pod)
    if lost_at is None or pods.is_terminating(pod) or pods.phase(pod) != "Running" or not may_have_served(pod):
        return False
    for container in pods.containers(pod):
        started = fields.moment(container.status, "state", "running", "startedAt")
        last_run = fields.moment(container.status, "lastState", "terminated", "startedAt")
        is_first_restart = started and started + _MAX_EXIT_LAG >= lost_at and not (last_run and last_run >= lost_at)
        awaits_startup_probe = started and container.status.get("started") is False
        if not (container.ready or is_first_restart or awaits_startup_probe):
            return True
    return False


def _get_selector(service: Object) -> Mapping[str, str]:
    is_alias = fields.text(service, "spec", "type") == "ExternalName"
    return {} if is_alias else fields.strings(service, "spec", "selector")
