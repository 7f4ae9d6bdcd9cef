"""Detect Istio sidecars, and ports on which Istio's protocol detection fails."""

import re

from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields

SIDECAR = "istio-proxy"
_SERVER_FIRST = {
    "mysql": re.compile(r"mysql|mariadb|percona|proxysql|maxscale|vtgate"),
    "mongo": re.compile(r"mongo"),
    "tcp": re.compile(r"postfix|exim|smtp|mailhog|dovecot"),
}
"""Image patterns of server-first protocols, keyed by the protocol that the port should declare."""
_PROTOCOL_PREFIX = re.compile(r"(?:tcp|mysql|mongo|tls|https)(?:-|$)", re.IGNORECASE)
_WELL_KNOWN_PORTS = {25, 53, 3306, 27017}
"""Ports always treated as TCP (``wellKnownPorts`` in istio/istio, ``pkg/config/kube/conversion.go``)."""


def has_istio_sidecar(workload: Workload) -> bool:
    """Return True if the workload's pod has an Istio sidecar, as a regular or native sidecar container."""
    return any(
        fields.text(container, "name") == SIDECAR
        for pod in workload.active_pods[:1]
        for part in ("containers", "initContainers")
        for container in fields.items(pod, "spec", part)
    )


def find_undeclared_protocol(backend: Workload, service: Object, number: int | None) -> tuple[int, str] | None:
    """Return (port, protocol to declare) if a server-first Service port declares no protocol.

    Istio detects the protocol from the client's first bytes, so the connection hangs if the server must send first:
    https://istio.io/latest/docs/ops/configuration/traffic-management/protocol-selection/
    """
    kind = next((kind for kind, pattern in _SERVER_FIRST.items() if pattern.search(backend.image)), "")
    ports = fields.items(service, "spec", "ports")
    for port in ports if kind else ():
        port_number = fields.integer(port, "port")
        if (
            port_number is not None
            and port_number not in _WELL_KNOWN_PORTS
            and (len(ports) == 1 or port_number == number)
        ):
            declared = fields.text(port, "appProtocol") or _PROTOCOL_PREFIX.match(fields.text(port, "name"))
            return None if declared else (port_number, kind)
    return None
