"""The failures of a workload that routine operation does not produce. Pure.

Anything doubtful is left to the alert rules.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.healthy_runs import estimate_healthy_run
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.kube.rollouts import desired_pods, is_generation_observed
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.pod_history import may_have_served
from incident_commander._processes.scanner.detection.workloads import Workload
from incident_commander.api import kinds
from incident_commander.api.detection import DetectedFailure
from incident_commander.api.onset import MIN_HEALTHY_RUN, sum_backoff_seconds

RETRY_HOLD = timedelta(seconds=20)
"""Outlasts the kubelet's first retry, and objects that are applied out of order."""
TRANSIENT_HOLD = timedelta(seconds=60)
"""For failures that often pass, such as a registry timeout or a Secret that a controller has yet to write."""
_MIN_EXITS = 3
"""The kubelet restarts a container at once after the first exit, and 10 s after the second."""
_MAX_RELEASE_AGE = timedelta(minutes=30)
_MAX_EXIT_AGE = timedelta(minutes=6)
"""Longer than the kubelet's maximum backoff."""
_MAX_DEPENDENCY_WAIT = timedelta(minutes=10)
_ENDPOINT_DELAY = timedelta(seconds=5)
_PULL_ERRORS = ("ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull")
_CREATION_ERRORS = ("CreateContainerConfigError", "CreateContainerError")
_NO_SUCH_IMAGE = re.compile(r"not found|manifest unknown|invalid reference|is not present", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class Symptom:
    """A failure of ``target`` that is reported once it has lasted for ``hold``."""

    name: DetectedFailure
    target: Object
    message: str
    hold: timedelta = timedelta()
    pods: Sequence[Object] = ()
    revision: str = ""
    """The name of the failing ReplicaSet or ControllerRevision."""


def list_symptoms(workload: Workload, workloads: Sequence[Workload]) -> list[Symptom]:
    """Return a workload's repeated OOM kills and the failures of its new revision, the most urgent first.

    ``workloads`` share its namespace.
    """
    if not desired_pods(workload.object):
        return []
    build = partial(Symptom, target=workload.object, pods=workload.pods)
    symptoms = [
        build(
            DetectedFailure.OOM_KILLS,
            message=f"container {container.name} keeps running out of memory",
            revision=workload.find_revision([pod]),
        )
        for pod in workload.pods
        for container in pods.containers(pod)
        if _keeps_running_out_of_memory(container, workload.now)
    ]
    if has_unproven_release(workload):
        symptoms += [
            build(name, message=message, hold=hold, revision=workload.revisions[0].name)
            for name, message, hold in _find_release_failures(workload, workloads)
        ]
    return sorted(symptoms, key=lambda symptom: symptom.hold)


def may_await_dependency(
    workload: Workload, workloads: Sequence[Workload], failing_since: datetime, tried_at: datetime
) -> bool:
    """Return True if another pod of the namespace was starting at ``tried_at``, or another workload went down first.

    A recent Job, such as a migration, is treated as starting until it finishes.
    """
    now = workload.now
    down = [other for other in workloads if other is not workload and not _was_serving(other, tried_at)]
    if any(other.is_removing_pods for other in down) or _follows_scale_to_zero(workload, down, failing_since):
        return True
    own = {fields.name(pod) for pod in workload.owned[kinds.POD.resource]}
    down_pods = {fields.name(pod) for other in down for pod in other.pods}

    def is_awaited(pod: Object) -> bool:
        created, owner = fields.created(pod) or now, find_controller(pod)
        changed = readiness_changed_at(pod) or created
        is_new, is_down = now - created < _MAX_DEPENDENCY_WAIT, fields.name(pod) in down_pods
        if owner is not None and owner.kind == "Job" and not pods.is_finished(pod):
            return is_new
        if pods.is_finished(pod) or pods.is_ready(pod):
            return is_down or (is_new and changed > tried_at)
        is_starting = not (may_have_served(pod) or pods.has_container_error(pod))
        return now - changed < _MAX_DEPENDENCY_WAIT and (is_starting or (is_down and changed < failing_since))

    return any(is_awaited(pod) for pod in workload.namespace_pods if fields.name(pod) not in own)


def _was_serving(workload: Workload, at: datetime) -> bool:
    ready = filter(pods.is_ready, workload.pods)
    return any((readiness_changed_at(pod) or workload.now) + _ENDPOINT_DELAY <= at for pod in ready)


def _follows_scale_to_zero(workload: Workload, others: Sequence[Workload], failing_since: datetime) -> bool:
    """Return True if a Service's backend is scaled to zero, unless the workload has long been healthy without it."""
    stopped_at = max(filter(None, (other.stopped_at for other in others)), default=None)
    if stopped_at is None:
        return False
    # The failure can be older than the pods' Ready conditions: pods are replaced, or ready between crashes.
    onsets = [run.end for pod in workload.pods if not pods.is_ready(pod) and (run := estimate_healthy_run(pod))]
    if (available := fields.condition(workload.object, "Available")).get("status") == "False":
        onsets.append(fields.moment(available, "lastTransitionTime") or failing_since)
    return min([failing_since, *onsets]) - stopped_at < _MAX_DEPENDENCY_WAIT


def _keeps_running_out_of_memory(container: pods.Container, now: datetime) -> bool:
    """Return True if all recorded exits of a crash-looping container are OOM kills, the last after a short run."""
    last, previous = _get_repeated_exit(container, now), fields.mapping(container.status, "lastState", "terminated")
    run = (fields.moment(last, "finishedAt") or now) - (fields.moment(last, "startedAt") or now)
    return last.get("reason") == previous.get("reason") == "OOMKilled" and run < _MAX_EXIT_AGE


def has_unproven_release(workload: Workload) -> bool:
    """Return True if a recent revision is being rolled out and none of its pods serves."""
    obj, released_at = workload.object, workload.released_at
    if released_at is None or workload.now - released_at > _MAX_RELEASE_AGE:
        return False
    if fields.flag(obj, "spec", "paused") or fields.flag(obj, "status", "abort"):
        return False
    is_observed = obj["kind"] == "Rollout" or is_generation_observed(obj)
    return is_observed and {*map(fields.name, workload.serving)}.isdisjoint(map(fields.name, workload.new_pods))


def _find_release_failures(
    workload: Workload, workloads: Sequence[Workload]
) -> Iterator[tuple[DetectedFailure, str, timedelta]]:
    """Yield the name, description and hold time of each failure of the newest revision."""
    if (hold := _get_refusal_hold(workload)) is not None:
        yield DetectedFailure.POD_CREATION, "the pods of the new revision cannot be created", hold
    # If old pods fail too, the release is not the only suspect.
    are_old_pods_serving = len(workload.serving) + len(workload.new_pods) == len(workload.pods)
    for pod in filter(lambda pod: is_part_of_rollout(pod, workload), workload.new_pods):
        for container in pods.containers(pod):
            subject = f"container {container.name} of the new revision"
            if container.waiting in _PULL_ERRORS:
                hold = RETRY_HOLD if _NO_SUCH_IMAGE.search(container.waiting_message) else TRANSIENT_HOLD
                yield DetectedFailure.IMAGE_PULL, f"{subject} cannot pull its image", hold
            elif container.waiting in _CREATION_ERRORS:
                yield DetectedFailure.POD_CREATION, f"{subject} cannot be created", TRANSIENT_HOLD
            elif are_old_pods_serving and _crashes_at_startup(container, pod, workload, workloads):
                yield DetectedFailure.CRASH_LOOP, f"{subject} keeps crashing", timedelta()


def is_part_of_rollout(pod: Object, workload: Workload) -> bool:
    """Return False for a pod that replaced another one after the rollout had completed, as in a node drain."""
    obj, created = workload.object, fields.created(pod) or workload.now
    if workload.is_rolled_out:
        return created <= (workload.completed_at or created)
    is_current = fields.text(obj, "status", "currentRevision") == workload.revisions[0].name
    if obj["kind"] == "DaemonSet" or is_current or workload.completed_at is not None:
        return created - (workload.released_at or created) <= MIN_HEALTHY_RUN
    return True


def _get_refusal_hold(workload: Workload) -> timedelta | None:
    """Return the hold time if the controller creates no pod of the new revision, otherwise None."""
    if workload.new_pods or workload.is_removing_pods:  # A terminating pod still uses quota.
        return None
    if fields.condition(workload.revisions[0].source, "ReplicaFailure").get("status") == "True":
        return RETRY_HOLD
    # StatefulSets and DaemonSets report a refusal only in Events.
    return TRANSIENT_HOLD if len(workload.serving) == len(workload.pods) < desired_pods(workload.object) else None


def _crashes_at_startup(
    container: pods.Container, pod: Object, workload: Workload, workloads: Sequence[Workload]
) -> bool:
    """Return True if a container has kept exiting since its pod was created, with no dependency to wait for."""
    if container.init and container.spec.get("restartPolicy") != "Always":
        return False  # An init container may wait by exiting until its check passes.
    if _keeps_running_out_of_memory(container, workload.now):
        return False  # Reported as OOM kills.
    last, created = _get_repeated_exit(container, workload.now), fields.created(pod)
    finished = fields.moment(last, "finishedAt")
    if finished is None or created is None:
        return False
    started = fields.moment(last, "startedAt")
    started = started if started and started >= created else finished  # A StartError has the start time 1970.
    looping = container.restarts * (finished - started) + timedelta(seconds=sum_backoff_seconds(container.restarts))
    ran_healthily = may_have_served(pod) and finished - created - looping >= MIN_HEALTHY_RUN
    return not ran_healthily and not may_await_dependency(workload, workloads, created, started)


def _get_repeated_exit(container: pods.Container, now: datetime) -> Object:
    """Return the latest termination of a container that is down after repeated recent exits; otherwise empty."""
    previous_at = fields.moment(container.status, "lastState", "terminated", "finishedAt")
    _, last = container.termination() or ("", {})
    is_recent = previous_at is not None and now - previous_at < _MAX_EXIT_AGE
    return last if is_recent and not container.running and container.restarts + 1 >= _MIN_EXITS else {}
