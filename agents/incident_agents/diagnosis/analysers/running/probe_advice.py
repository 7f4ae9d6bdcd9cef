"""How a probe is changed that asks the wrong thing, or too early."""

from __future__ import annotations

import re
from typing import Any

from incident_agents.diagnosis.analysers.running.probe_details import Failing, handler, kind_of
from incident_agents.diagnosis.analysers.running.probe_redirects import REDIRECTED, TO_HTTPS
from incident_commander.evidence import fields

# Parts of the probe summaries that select a correction.
LISTENS_ON = "but the application listens on"
DECLARED_PORTS = "the container and its Service use"
HTTPS_TO_PLAIN_PORT = "speaks HTTPS to a port that serves plain HTTP"
HTTP_TO_TLS_PORT = "speaks plain HTTP to a port that takes TLS, and is answered with 400"

_LISTENED = re.compile(rf"{re.escape(LISTENS_ON)} (\d+)$")
_USED = re.compile(rf"\({re.escape(DECLARED_PORTS)} ([\d, ]+)\)")


def correction(failing: Failing, problem: str, words: str) -> str:
    """``problem`` as the fact says it, and ``words`` as the summary does; empty where the probe is right."""
    name = failing.container.name
    of, asked = f"the {failing.probe} probe of container {name}", port_text(failing.spec)
    if problem == "Port" and (port := _LISTENED.search(words)) is not None:
        return (
            f"Let the {failing.probe} probe ask port {port[1]} instead of {asked}, as well as containerPort and the "
            f"Service's targetPort; or have container {name} listen on {asked} again."
        )
    if problem == "Port" and (port := _USED.search(words)) is not None:
        return f"Let {of} ask port {port[1]} instead of {asked}."
    if problem == "Timing" and failing.timeout_only:
        return f"Raise timeoutSeconds of {of} (now {failing.timeout}), or make what it asks for cheaper."
    if problem == "Timing":
        return f"Give the container time to start: a startupProbe, or a longer initialDelaySeconds of {of}."
    if REDIRECTED in words:
        path = fields.text(handler(failing.spec), "path")[:60] or "/"
        header = (
            "send X-Forwarded-Proto: https (httpGet.httpHeaders)" if TO_HTTPS in words else "ask a path that has none"
        )
        return f"Exempt {path} from the application's redirect, or let {of} {header}."
    if problem == "Protocol" and HTTPS_TO_PLAIN_PORT in words:
        return f"Set scheme: HTTP in httpGet of {of}."
    if problem == "Protocol" and HTTP_TO_TLS_PORT in words:
        return f"Set scheme: HTTPS in httpGet of {of}."
    if problem == "Protocol":
        return f"Let {of} ask port {asked} in the protocol that it speaks: httpGet, grpc or tcpSocket."
    if problem == "Path" and kind_of(failing.spec) == "httpGet":
        path = fields.text(handler(failing.spec), "path")[:80] or "the one that it asks now"
        return f"Let {of} ask a path that answers 200 without a login, instead of {path}."
    return f"Let {of} run a command that its image has." if problem == "Path" else ""


def port_text(spec: dict[str, Any]) -> str:
    """The port that a probe asks, as it is written there."""
    port = handler(spec).get("port")
    return str(port)[:64] if isinstance(port, (int, str)) and not isinstance(port, bool) else ""
