"""Pods that only their logs or events tell of, in the state that those speak of."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime

from incident_commander.adapters.bundle.pasted.probed import failing_probe
from incident_commander.adapters.bundle.pasted.times import stamp
from incident_commander.api import kinds
from incident_commander.evidence import fields
from incident_commander.evidence.logs.heads import Kind, head_of
from incident_commander.evidence.logs.levels import Level
from incident_commander.ports import LogPlace, Object
from incident_commander.ports.recording import UNNAMED

_LAST = 200
"""Lines of a last record, at most: a long stack trace."""
_IMAGE = re.compile(r'(?:Failed to pull|Back-off pulling) image "(?P<image>[^"]+)"')
_CONTAINER = re.compile(r"failed container (?P<name>[\w-]+) in pod|spec\.\w+\{(?P<field>[^}]+)\}")
_ERROR = "Error: "
_PULLED = ("ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName")
_NOT_RUN = re.compile(r"failed to (?:start|create) container|OCI runtime|runc create|shim task")
_WAITING = {
    "FailedMount": "ContainerCreating",
    "FailedAttachVolume": "ContainerCreating",
    "FailedCreatePodSandBox": "ContainerCreating",
}


def of_logs(logs: Mapping[LogPlace, Sequence[str]], at: datetime) -> Iterator[Object]:
    """A pod for each.

    A program whose last record is a panic or an exception that nobody caught has ended, and is started again.
    """
    by_pod: dict[tuple[str, str], dict[str, Object]] = {}
    for place, lines in logs.items():
        statuses = by_pod.setdefault((place.namespace, place.pod), {})
        if _ended(lines):
            last = {"terminated": {"reason": "Error", "finishedAt": stamp(at)}}
            again = {"waiting": {"reason": "CrashLoopBackOff"}}
            statuses[place.container] = {"name": place.container, "state": again, "lastState": last}
        else:
            statuses.setdefault(place.container, {"name": place.container})
    for (namespace, name), of_containers in by_pod.items():
        sick = any("state" in one for one in of_containers.values())
        status: Object = {"phase": "Running", "conditions": [{"type": "Ready", "status": "False"}]} if sick else {}
        yield _pod(namespace, name, {**status, "containerStatuses": list(of_containers.values())})


def of_events(events: Iterable[Object]) -> Iterator[Object]:
    """As the newest event that speaks of a trouble leaves them, unless they were started since."""
    about: dict[tuple[str, str], list[Object]] = {}
    for event in sorted(events, key=lambda one: fields.text(one, "lastTimestamp"), reverse=True):
        involved = fields.mapping(event, "involvedObject")
        if involved.get("kind") == kinds.POD.kind:
            about.setdefault((fields.text(involved, "namespace"), fields.text(involved, "name")), []).append(event)
    for (namespace, name), newest_first in about.items():
        for event in newest_first:
            if event["reason"] == "Started" and event["count"] == 1:
                break
            if (status := _status(event)) is not None:
                _add_end(status, newest_first)
                yield _pod(namespace, name, status)
                break
        else:
            if (container := failing_probe(newest_first)) is not None:
                unready = {"type": "Ready", "status": "False"}
                yield _pod(
                    namespace, name, {"phase": "Running", "conditions": [unready], "containerStatuses": [container]}
                )


def _add_end(status: Object, events: Iterable[Object]) -> None:
    """Of a container that is started again and again: the runtime's words, where it could not be started."""
    messages = (fields.text(event, "message") for event in events if event["reason"] == "Failed")
    said = next((message.removeprefix(_ERROR) for message in messages if _NOT_RUN.search(message)), None)
    for one in fields.items(status, "containerStatuses"):
        if said is not None and fields.text(one, "state", "waiting", "reason") == "CrashLoopBackOff":
            one["lastState"] = {"terminated": {"reason": "StartError", "exitCode": 128, "message": said}}


def _status(event: Object) -> Object | None:
    reason, message = fields.text(event, "reason"), fields.text(event, "message")
    if reason in ("FailedScheduling", "NotTriggerScaleUp"):
        unscheduled = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}
        said = {"message": message} if reason == "FailedScheduling" else {}
        return {"phase": "Pending", "conditions": [unscheduled | said]}
    if reason == "Evicted" and not message.startswith("Evicted pod"):  # so says Karpenter, whose pods are deleted
        return {"phase": "Failed", "reason": reason, "message": message}
    named = _CONTAINER.search(f"{message} {fields.text(event, 'involvedObject', 'fieldPath')}")
    container: Object = {"name": (named["name"] or named["field"]) if named is not None else UNNAMED, "ready": False}
    image = _IMAGE.search(message)
    why = "CrashLoopBackOff" if reason == "BackOff" else _WAITING.get(reason) or _refused(reason, message)
    if image is not None:
        container |= {"image": image["image"], "state": {"waiting": {"reason": "ImagePullBackOff", "message": message}}}
    elif why is not None:
        said = {"message": message.removeprefix(_ERROR)} if reason == "Failed" else {}
        container |= {"state": {"waiting": {"reason": why, **said}}}
    else:
        return None
    phase = "Running" if image is None and reason == "BackOff" else "Pending"
    scheduled = {"type": "PodScheduled", "status": "True"}
    return {"phase": phase, "conditions": [scheduled], "containerStatuses": [container]}


def _refused(reason: str, message: str) -> str | None:
    """Why a container waits that the kubelet could not make, or not start: it says so in an event ``Failed``.

    https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/kuberuntime/kuberuntime_container.go
    """
    if reason != "Failed" or not message.startswith(_ERROR) or message.removeprefix(_ERROR) in _PULLED:
        return None
    return "RunContainerError" if _NOT_RUN.search(message) else "CreateContainerConfigError"


def _pod(namespace: str, name: str, status: Object) -> Object:
    statuses = fields.items(status, "containerStatuses")
    told = ("name", "image", "readinessProbe", "livenessProbe", "startupProbe")
    containers = [{key: one[key] for key in told if key in one} for one in statuses]
    metadata = {"name": name, "namespace": namespace}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": metadata,
        "spec": {"containers": containers},
        "status": status,
    }


def _ended(lines: Sequence[str]) -> bool:
    for line in reversed(lines[-_LAST:]):
        head = head_of(line.encode("utf-8", "replace"))
        if head.panics or head.kind is Kind.THROWN or head.level is Level.FATAL:
            return True
        if head.kind is Kind.START:
            return False
    return False
