"""A container cannot bind a port that is already in use in the pod's network namespace."""

import re
from collections.abc import Iterator
from typing import Any

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.symptoms.log_matches import find_last_match
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="port conflicts in a pod",
    causes={Cause.PORT_CONFLICT},
    needs=Needs(logs=True),
)

_IN_USE = get_phrases("AddressInUse")
_PORT = re.compile(r"(?::|[Pp]ort[ =:]{1,2}|\]:|', )(?P<port>\d{2,5})\b")
_TIMESTAMP = re.compile(r"\d{2}:\d{2}:\d{2}(?:[+-]\d{2}:\d{2})?")
_SOCKET = re.compile(r"\bunix[ :]{1,3}/|/[\w.-]{1,100}\.sock(?:et)?\b")


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each container whose port is already in use."""
    reported: set[tuple[str, str]] = set()
    for workload in case.workloads:
        for pod in workload.active_pods:
            for container in pods.containers(pod):
                finding = (
                    None
                    if (workload.ref, container.name) in reported
                    else _check_container(case, workload, pod, container)
                )
                if finding is not None:
                    reported.add((workload.ref, container.name))
                    yield finding


def _check_container(case: Case, workload: Workload, pod: Object, container: pods.Container) -> Finding | None:
    """Return a finding if the container cannot bind its port."""
    bind_error = (
        find_last_match(case, pod, container.name, _IN_USE) if container.restarts or not container.ready else None
    )
    if container.ready and bind_error is None:
        return None  # recovered
    if bind_error is not None and _SOCKET.search(bind_error[1]):
        return None  # a stale Unix socket file, not a port
    port = _parse_port(bind_error[1]) if bind_error is not None else None
    other, path = _find_conflicting_container(pod, container, port)
    if bind_error is None and not (other and container.restarts):
        return None
    confidence = (
        estimate(Basis.CIRCUMSTANTIAL)
        if bind_error is None
        else estimate(Basis.REPORTED, other)
        if other
        else estimate(Basis.OBSERVED)
    )
    evidence = [citing.cite_log(*bind_error)] if bind_error is not None else []
    evidence += [citing.cite_object(pod, part) for part in (path, f"{container.path}.restartCount") if part]
    port_label = f"port {port}" if port is not None else "its port"
    tail = f", which container {other} also uses" if other else ""
    return build_workload_finding(
        Cause.PORT_CONFLICT,
        workload,
        [pod],
        container.name,
        confidence=confidence,
        summary=f"container {container.name} cannot bind {port_label}{tail}",
        evidence=evidence,
        facts={
            "port": str(port) if port is not None else "",
            "otherContainer": other,
            "remedy": "" if other else _unknown_listener_advice(pod, port_label),
        },
    )


def _unknown_listener_advice(pod: Object, port: str) -> str:
    """Return advice on finding the process that holds a port which no other container declares."""
    if fields.flag(pod, "spec", "hostNetwork"):
        node = fields.text(pod, "spec", "nodeName") or "its node"
        return f"Find the process using {port} on {node} (ss -ltnp): with hostNetwork, the pod shares the node's ports."
    return (
        f"Find the process using {port} in the pod. It may be a sidecar that does not declare it, a second instance "
        "of the application, or another of its listeners, such as metrics."
    )


def _parse_port(line: str) -> int | None:
    """Return the last port number in an error line, ignoring timestamps."""
    ports = [int(m["port"]) for m in _PORT.finditer(_TIMESTAMP.sub("", line[:1000]))]
    return ports[-1] if ports else None


def _declared_ports(spec: dict[str, Any]) -> set[int]:
    declared = {n for p in fields.items(spec, "ports") if (n := fields.integer(p, "containerPort")) is not None}
    for variable in fields.items(spec, "env"):
        value = fields.text(variable, "value")
        if "PORT" in fields.text(variable, "name").upper() and value.isascii() and value.isdigit() and len(value) < 6:
            declared.add(int(value))
    return declared


def _find_conflicting_container(pod: Object, container: pods.Container, port: int | None) -> tuple[str, str]:
    """Return the name and ports field path of another container with the same port, or empty strings."""
    specs = fields.items(pod, "spec", "containers")
    declared = next((_declared_ports(s) for s in specs if s.get("name") == container.name), set())
    wanted = {port} if port is not None else declared
    for n, spec in enumerate(specs):
        if spec.get("name") != container.name and wanted & _declared_ports(spec):
            return fields.text(spec, "name"), f"spec.containers[{n}].ports"
    return "", ""
