"""Inference of a container and its probe from probe failure events.

The messages are those of https://github.com/kubernetes/kubernetes/tree/master/pkg/probe, with the address of the pod.
"""

import re
from collections.abc import Sequence

from incident_commander._core.ports import Object
from incident_commander._core.ports.recording import UNNAMED
from incident_commander._facts.kube import fields

_FAILED = re.compile(
    r"(?P<probe>Readiness|Liveness|Startup) probe (?:failed|errored)\b[^:]*: (?P<detail>.*)", re.DOTALL
)
_PROBE_URL = re.compile(r'"(?P<scheme>https?)://[^/":]+(?::(?P<port>\d+))?(?P<path>/[^"]*)?"')
_DIALLED = re.compile(r"dial tcp [^ ]+:(?P<port>\d+)")


def failing_probe(events: Sequence[Object]) -> Object | None:
    """Return the inferred container and state, or None unless all events are probe failures."""
    match = _FAILED.search(fields.text(events[0], "message")) if events else None
    if match is None or any(fields.text(event, "reason") not in ("Unhealthy", "ProbeWarning") for event in events):
        return None
    name = re.search(r"\{(?P<name>[^}]+)\}", fields.text(events[0], "involvedObject", "fieldPath"))
    return {
        "name": name["name"] if name is not None else UNNAMED,
        "ready": False,
        "state": {"running": {}},
        "restartCount": int(match["probe"] != "Readiness"),  # liveness and startup failures cause restarts
        f"{match['probe'].lower()}Probe": _infer_handler(match["detail"]),
    }


def _infer_handler(message: str) -> Object:
    """Infer a probe's ``httpGet``, ``tcpSocket`` or ``exec`` handler from the kubelet's failure message."""
    url, dialled = _PROBE_URL.search(message), _DIALLED.search(message)
    if url is not None:
        port = int(url["port"] or (443 if url["scheme"] == "https" else 80))
        return {"httpGet": {"scheme": url["scheme"].upper(), "port": port, "path": url["path"] or "/"}}
    if dialled is not None:
        return {"tcpSocket": {"port": int(dialled["port"])}}
    return {"httpGet": {}} if message.startswith("HTTP probe failed") else {"exec": {}}
