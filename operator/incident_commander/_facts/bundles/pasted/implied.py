"""Inference of pods and their state from logs and events."""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime

from incident_commander._core.ports import LogRef, Object
from incident_commander._core.ports.recording import UNNAMED
from incident_commander._facts.bundles.pasted.container_names import is_probe_kill
from incident_commander._facts.bundles.pasted.probed import failing_probe
from incident_commander._facts.bundles.pasted.times import format_timestamp
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.heads import Kind, parse_head
from incident_commander._facts.logs.levels import Level
from incident_commander.api import kinds

_MAX_RECORD_LINES = 200
"""Enough to cover a long stack trace."""
_IMAGE = re.compile(r'(?:Failed to pull|Back-off pulling) image "(?P<image>[^"]+)"')
_CONTAINER = re.compile(r"failed container (?P<name>[\w-]+) in pod|spec\.\w+\{(?P<field>[^}]+)\}")
_POSTGRES_SESSION = re.compile(r"\[\d{2,}\].{0,200} FATAL:  ")
"""In PostgreSQL, FATAL ends one child process. The server itself has one of the container's first PIDs."""
_ERROR = "Error: "
_PULL_ERRORS = ("ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName")
_START_ERROR = re.compile(r"failed to (?:start|create) container|OCI runtime|runc create|shim task")
_WAITING = {
    "FailedMount": "ContainerCreating",
    "FailedMapVolume": "ContainerCreating",
    "FailedAttachVolume": "ContainerCreating",
    "FailedCreatePodSandBox": "ContainerCreating",
}


def infer_pods_from_logs(logs: Mapping[LogRef, Sequence[str]], at: datetime) -> Iterator[Object]:
    """Yield a pod for each log source. A log that ends in a panic or uncaught exception implies a crash loop."""
    by_pod: dict[tuple[str, str], dict[str, Object]] = {}
    for source, lines in logs.items():
        statuses = by_pod.setdefault((source.namespace, source.pod), {})
        if _ends_in_crash(lines):
            last = {"terminated": {"reason": "Error", "finishedAt": format_timestamp(at)}}
            waiting = {"waiting": {"reason": "CrashLoopBackOff"}}
            statuses[source.container] = {"name": source.container, "state": waiting, "lastState": last}
        else:
            statuses.setdefault(source.container, {"name": source.container})
    for (namespace, name), containers in by_pod.items():
        crashing = any("state" in container for container in containers.values())
        status: Object = {"phase": "Running", "conditions": [{"type": "Ready", "status": "False"}]} if crashing else {}
        yield _build_pod(namespace, name, {**status, "containerStatuses": list(containers.values())})


def infer_pods_from_events(events: Iterable[Object]) -> Iterator[Object]:
    """Yield pods in the state implied by their newest failure event, unless they started afterwards."""
    by_pod: dict[tuple[str, str], list[Object]] = {}
    for event in sorted(events, key=lambda item: fields.text(item, "lastTimestamp"), reverse=True):
        involved = fields.mapping(event, "involvedObject")
        if involved.get("kind") == kinds.POD.kind:
            by_pod.setdefault((fields.text(involved, "namespace"), fields.text(involved, "name")), []).append(event)
    for (namespace, name), newest_first in by_pod.items():
        for event in newest_first:
            if event["reason"] == "Started" and event["count"] == 1:
                break
            if (status := _infer_status(event)) is not None:
                _add_start_error(status, newest_first)
                yield _build_pod(namespace, name, status)
                break
        else:
            if (container := failing_probe([event for event in newest_first if not is_probe_kill(event)])) is not None:
                unready = {"type": "Ready", "status": "False"}
                yield _build_pod(
                    namespace, name, {"phase": "Running", "conditions": [unready], "containerStatuses": [container]}
                )


def _add_start_error(status: Object, events: Iterable[Object]) -> None:
    """Add the runtime's start error as the last state of crash-looping containers."""
    messages = (fields.text(event, "message") for event in events if event["reason"] == "Failed")
    error = next((message.removeprefix(_ERROR) for message in messages if _START_ERROR.search(message)), None)
    for container in fields.items(status, "containerStatuses"):
        if error is not None and fields.text(container, "state", "waiting", "reason") == "CrashLoopBackOff":
            container["lastState"] = {"terminated": {"reason": "StartError", "exitCode": 128, "message": error}}


def _infer_status(event: Object) -> Object | None:
    """Return the pod status implied by a scheduling, eviction or container failure event, otherwise None."""
    reason, message = fields.text(event, "reason"), fields.text(event, "message")
    if reason in ("FailedScheduling", "NotTriggerScaleUp"):
        unscheduled = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}
        details = {"message": message} if reason == "FailedScheduling" else {}
        return {"phase": "Pending", "conditions": [unscheduled | details]}
    # "Evicted pod" is Karpenter, which deletes the pod
    if reason == "Evicted" and not message.startswith("Evicted pod"):
        return {"phase": "Failed", "reason": reason, "message": message}
    match = _CONTAINER.search(f"{message} {fields.text(event, 'involvedObject', 'fieldPath')}")
    container: Object = {"name": (match["name"] or match["field"]) if match is not None else UNNAMED, "ready": False}
    image = _IMAGE.search(message)
    waiting_reason = (
        "CrashLoopBackOff" if reason == "BackOff" else _WAITING.get(reason) or _infer_waiting_reason(reason, message)
    )
    if image is not None:
        container |= {"image": image["image"], "state": {"waiting": {"reason": "ImagePullBackOff", "message": message}}}
    elif waiting_reason is not None:
        details = {"message": message.removeprefix(_ERROR)} if reason == "Failed" else {}
        container |= {"state": {"waiting": {"reason": waiting_reason, **details}}}
    else:
        return None
    phase = "Running" if image is None and reason == "BackOff" else "Pending"
    scheduled = {"type": "PodScheduled", "status": "True"}
    return {"phase": phase, "conditions": [scheduled], "containerStatuses": [container]}


def _infer_waiting_reason(reason: str, message: str) -> str | None:
    """Return the container's waiting reason for a kubelet ``Failed`` event, if it implies one.

    https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/kuberuntime/kuberuntime_container.go
    """
    if reason != "Failed" or not message.startswith(_ERROR) or message.removeprefix(_ERROR) in _PULL_ERRORS:
        return None
    return "RunContainerError" if _START_ERROR.search(message) else "CreateContainerConfigError"


def _build_pod(namespace: str, name: str, status: Object) -> Object:
    statuses = fields.items(status, "containerStatuses")
    spec_fields = ("name", "image", "readinessProbe", "livenessProbe", "startupProbe")
    containers = [{key: container[key] for key in spec_fields if key in container} for container in statuses]
    metadata = {"name": name, "namespace": namespace}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": metadata,
        "spec": {"containers": containers},
        "status": status,
    }


def _ends_in_crash(lines: Sequence[str]) -> bool:
    for line in reversed(lines[-_MAX_RECORD_LINES:]):
        head = parse_head(line.encode("utf-8", "replace"))
        if head.panics or head.kind is Kind.THROWN or head.level is Level.FATAL:
            return _POSTGRES_SESSION.search(line) is None
        if head.kind is Kind.START:
            return False
    return False
