"""Advice for correcting a misconfigured probe."""

from dataclasses import dataclass
from typing import Any

from incident_agents._diagnosis.analysers.running.probe_redirects import Redirect
from incident_agents._diagnosis.symptoms.probe_details import FailingProbe, get_handler, get_probe_type
from incident_commander._facts.kube import fields


@dataclass(frozen=True, slots=True)
class Endpoint:
    """The known differences between the application's endpoint and the one that its probe expects."""

    listening_port: int | None = None
    declared_ports: tuple[int, ...] = ()
    scheme: str = ""
    redirect: Redirect | None = None


def suggest_probe_fix(failing: FailingProbe, problem: str, endpoint: Endpoint) -> str:
    """Return advice for the ``problem`` fact. Empty if the probe is correct."""
    name = failing.container.name
    probe_label, probed_port = f"the {failing.probe} probe of container {name}", port_text(failing.spec)
    if problem == "Port" and (port := endpoint.listening_port) is not None:
        return (
            f"Use port {port} instead of {probed_port} in the {failing.probe} probe, containerPort and the "
            f"Service's targetPort, or configure container {name} to listen on {probed_port} again."
        )
    if problem == "Port" and (ports := ", ".join(map(str, endpoint.declared_ports))):
        return f"Point {probe_label} at port {ports} instead of {probed_port}."
    if problem == "Timing" and failing.timeout_only:
        return f"Raise timeoutSeconds of {probe_label} (now {failing.timeout}), or make the health check faster."
    if problem == "Timing":
        return (
            f"Give the container more time to start: add a startupProbe, or raise initialDelaySeconds of {probe_label}."
        )
    if endpoint.redirect is not None:
        path = fields.text(get_handler(failing.spec), "path")[:60] or "/"
        alternative = (
            "send X-Forwarded-Proto: https (httpGet.httpHeaders)"
            if endpoint.redirect.is_to_https
            else "use a path without one"
        )
        return f"Exempt {path} from the application's redirect, or make {probe_label} {alternative}."
    if problem == "Protocol" and endpoint.scheme:
        return f"Set scheme: {endpoint.scheme} in httpGet of {probe_label}."
    if problem == "Protocol":
        return f"Change {probe_label} to the protocol that port {probed_port} serves: httpGet, grpc or tcpSocket."
    if problem == "Path" and get_probe_type(failing.spec) == "httpGet":
        path = fields.text(get_handler(failing.spec), "path")[:80] or "the current path"
        return f"Point {probe_label} at a path that returns 200 without authentication, instead of {path}."
    return f"Change {probe_label} to a command that exists in the image." if problem == "Path" else ""


def port_text(spec: dict[str, Any]) -> str:
    """Return the probe's port number or name as written in its spec."""
    port = get_handler(spec).get("port")
    return str(port)[:64] if isinstance(port, (int, str)) and not isinstance(port, bool) else ""
