"""Evaluation of readiness and liveness probes against a container's behaviour."""

from typing import Any

from incident_rehearsal._simulator.behaviour import Behaviour


def resolve_port(port: object, ports: dict[str, int]) -> int | None:
    """Return the number of a probe's port, or None if the container declares no port of that name."""
    return int(str(port)) if str(port).isdecimal() else ports.get(str(port))


def probe_failure(probe: dict[str, Any], behaviour: Behaviour, age: float, ip: str, ports: dict[str, int]) -> str:
    """Return the kubelet's message for a failed probe, or an empty string on success."""
    http = probe.get("httpGet")
    target = http or probe.get("tcpSocket")
    up = age >= behaviour.ready_after and (behaviour.accepts_probes is None or behaviour.accepts_probes())
    if target is None:
        return "" if up else "command exited with 1"
    port = resolve_port(target["port"], ports) or 0
    up = up and (behaviour.port is None or behaviour.port == port)
    url = f'Get "http://{ip}:{port}{http.get("path", "/")}": ' if http else ""
    if not up:
        return f"{url}dial tcp {ip}:{port}: connect: connection refused"
    if behaviour.answer_seconds > float(probe.get("timeoutSeconds", 1)):
        return f"{url}context deadline exceeded (Client.Timeout exceeded while awaiting headers)"
    if http and not 200 <= behaviour.answer_status < 400:
        return f"HTTP probe failed with statuscode: {behaviour.answer_status}"
    return ""
