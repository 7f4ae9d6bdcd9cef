"""Recognition of event messages quoted in prose.

The kubelet's are in https://github.com/kubernetes/kubernetes/tree/master/pkg/kubelet, those about volumes in
``pkg/volume/util/operationexecutor``.
"""

import re
from collections.abc import Iterable, Iterator
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.events import build_event

_REASONS = {
    "FailedScheduling": r"\d+/\d+ nodes are available: [^\"'`<]+",
    "FailedAttachVolume": r"(?:Multi-Attach error|AttachVolume\.\w+ failed) for volume .+",
    "FailedMount": r"(?:MountVolume\.\w+ failed (?:while expanding volume )?for volume"
    r"|Unable to attach or mount volumes:) .+",
    "FailedMapVolume": r"MapVolume\.\w+ failed for volume .+",
    "VolumeResizeFailed": r"NodeExpandVolume\.\w+ failed for volume .+",
    "Unhealthy": r"(?:Readiness|Liveness|Startup) probe (?:failed|errored)\b.+",
    "FailedCreatePodSandBox": r"(?:Failed (?:to )?create pod sandbox|[Nn]etworkPlugin \w+ failed to set up pod"
    r"|failed to setup network for sandbox)\b.+",
    "Failed": r"Failed to pull image \".+|Error: (?:(?:configmap|secret) \"[^\"]+\" not found|container has runAs.+)",
    "BackOff": r"Back-off pulling image \".+|[Bb]ack-off (?:\S+ )?restarting failed container\b.*",
}
_QUOTED = re.compile("|".join(f"(?P<{reason}>{message})" for reason, message in _REASONS.items()))
_SIGNS = ("nodes are available: ", "volume", " probe ", " sandbox", "etworkPlugin ", "pull", "Error: ", "ack-off ")
_MAX_EVENTS = 20


def is_event_message(line: str) -> bool:
    """Return True if the line quotes the message of a pod's Warning event."""
    return _QUOTED.search(line) is not None


def extract_quoted_events(lines: Iterable[str], pod: str, namespace: str, at: datetime) -> Iterator[Object]:
    """Yield a limited number of distinct Events for the pod from quoted messages."""
    seen: set[str] = set()
    for line in lines:
        match = _QUOTED.search(line) if any(sign in line for sign in _SIGNS) else None
        if match is None or match[0] in seen:
            continue
        seen.add(match[0])
        involved = {"kind": "Pod", "apiVersion": "v1", "name": pod, "namespace": namespace}
        yield build_event("Warning", str(match.lastgroup), match[0].strip(), "", involved, ("", "", "1"), at)
        if len(seen) >= _MAX_EVENTS:
            return
