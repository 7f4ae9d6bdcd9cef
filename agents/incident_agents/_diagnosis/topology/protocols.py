"""Infer the protocol of a Service port from passing probes, logs or the port's name."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum

from incident_agents._diagnosis.case import Case
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot import citing
from incident_commander.api.statement import Citation


class Protocol(StrEnum):
    """An application protocol. Values are display names."""

    HTTP = "plain HTTP"
    HTTPS = "HTTPS"
    GRPC = "gRPC"


@dataclass(frozen=True, slots=True)
class PortProtocol:
    """The protocol served on a pod's ``port``.

    ``confirmed`` is False if it was inferred only from a name. ``logs_protocol_errors`` is True if the server logs
    errors about plain HTTP requests.
    """

    protocol: Protocol
    port: int
    citation: Citation
    confirmed: bool = True
    logs_protocol_errors: bool = False


_LISTENS = re.compile(
    r"(?:listen|serving|running|started|bound)[^\n]{0,60}?\bhttps://(?:0\.0\.0\.0|\[::\]|\*|\+|localhost)?:(?P<port>\d+)",
    re.IGNORECASE,
)
_PLAIN = get_phrases("PlainHttp")
_NAMES = {"https": Protocol.HTTPS, "grpc": Protocol.GRPC}
"""``http`` is omitted because ports often have that name regardless of protocol."""


def detect_protocol(case: Case, service: Object, service_port: int | str | None, pod: Object) -> PortProtocol | None:
    """Return the protocol that a ready pod serves on Service port ``service_port`` (number or name), or None."""
    for n, port in enumerate(fields.items(service, "spec", "ports")):
        if service_port is None or service_port not in (port.get("port"), port.get("name")):
            continue
        target = port.get("targetPort") or port.get("port")
        numbers = (_resolve_port(container, target) for container in pods.containers(pod))
        if (number := next(filter(None, numbers), None)) is None:
            return None
        name = (fields.text(port, "appProtocol") or fields.text(port, "name")).lower()
        declared = _NAMES.get(name.partition("-")[0]) if "web" not in name else None
        cited = citing.cite_object(service, f"spec.ports[{n}]")
        return next(
            _observe_protocols(case, pod, number),
            PortProtocol(declared, number, cited, confirmed=False) if declared else None,
        )
    return None


def _resolve_port(container: pods.Container, port: object) -> int | None:
    if isinstance(port, int):
        return port
    matches = (entry for entry in fields.items(container.spec, "ports") if port and entry.get("name") == port)
    return fields.integer(next(matches, None), "containerPort")


def _observe_protocols(case: Case, pod: Object, port: int) -> Iterator[PortProtocol]:
    """Yield the protocols that the pod's probes and "listening on" log lines show for a container port.

    For HTTPS, also record whether the server repeatedly logs that it received plain HTTP.
    """
    observed = list(_infer_from_probes(pod, port))
    for log in (log for log in case.logs(pod) if not log.previous):
        lines = (group.line for group in case.listen(log).iter_containing(("https://",)))
        listening = (line for line in lines if str(port) in _LISTENS.findall(line[:500]))
        observed += [PortProtocol(Protocol.HTTPS, port, citing.cite_log(log, line)) for line in listening]
    for result in observed:
        tls_errors = (
            case.listen(log).find_matching_groups(_PLAIN) for log in case.logs(pod) if result.protocol is Protocol.HTTPS
        )
        yield PortProtocol(
            result.protocol,
            port,
            result.citation,
            logs_protocol_errors=sum(r.count for groups in tls_errors for r in groups) > 1,
        )


def _infer_from_probes(pod: Object, port: int) -> Iterator[PortProtocol]:
    for container in pods.containers(pod):
        for probe in ("readinessProbe", "livenessProbe", "startupProbe"):
            for handler, config in fields.mapping(container.spec, probe).items():
                if handler in ("httpGet", "grpc") and _resolve_port(container, fields.value(config, "port")) == port:
                    secure = fields.text(config, "scheme") == "HTTPS"
                    protocol = Protocol.GRPC if handler == "grpc" else Protocol.HTTPS if secure else Protocol.HTTP
                    yield PortProtocol(protocol, port, citing.cite_object(pod, f"{container.spec_path}.{probe}"))
