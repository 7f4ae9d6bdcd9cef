"""Connections to localhost are refused because no container in the pod listens on that address and port."""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.topology.stores import find_service_backend, list_ports
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.transcript import RECENCY_CURRENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api.causes import Cause

_LOCALHOST = re.compile(r"(?:127\.0\.0\.1|localhost|\[::1\]):(?P<port>\d{2,5})\b")
_REFUSED = get_phrases("ConnectionRefused")
_LOCALLY_REACHABLE_HOSTS = ("127.0.0.1", "localhost", "0.0.0.0")
_MIN_ERRORS = 3


def find_localhost_refusals(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload whose connections to localhost are refused."""
    for workload in case.workloads:
        for pod in workload.ready:
            finding = next(
                (result for log in case.logs(pod) if (result := _check_sibling_containers(case, workload, pod, log))),
                None,
            )
            if finding is not None:
                yield finding
                break
        for pod in case.list_unhealthy_pods(workload)[:1]:
            yield from _find_misdirected_call(case, workload, pod)


def _find_misdirected_call(case: Case, workload: Workload, pod: Object) -> Iterator[Finding]:
    """Detect a call to localhost for a port that a Service exposes, a common leftover from local development."""
    served = {
        fields.integer(port, "containerPort")
        for container in pods.containers(pod)
        for port in fields.items(container.spec, "ports")
    }
    for log in case.logs(pod):
        errors = [r for r in case.listen(log).find_matching_groups(_REFUSED) if _LOCALHOST.search(r.line)]
        port = next((int(match["port"]) for r in errors[-1:] if (match := _LOCALHOST.search(r.line)) is not None), None)
        exposing = [s for s in case.services(workload.namespace) if port in list_ports(s)]
        backends = {w.ref for s in exposing if (w := find_service_backend(case, s)) is not None} - {workload.ref}
        if port is None or port in served or len(backends) != 1:
            continue
        name = f"{fields.name(exposing[0])}:{port}"
        yield build_workload_finding(
            Cause.DEPENDENCY_ADDRESS_WRONG,
            workload,
            [pod],
            log.container,
            confidence=86,
            summary=(
                f"{workload.ref} calls port {port} on localhost, where no process listens: Service {name} exposes "
                "that port"
            ),
            evidence=[citing.cite_log(log, errors[-1].line), citing.cite_object(exposing[0], "spec.ports")],
            facts={
                "address": f"localhost:{port}",
                "expected": name,
                "problem": "Host",
                "remedy": (
                    f"Configure the application with Service {name} instead of localhost, which is the pod itself."
                ),
            },
        )
        return


def _check_sibling_containers(case: Case, workload: Workload, pod: Object, client_log: Log) -> Finding | None:
    """Return a finding if a container calls localhost but its sibling listens on another address."""
    indexed_log = case.listen(client_log)
    errors = [
        r
        for r in indexed_log.find_matching_groups(_REFUSED)
        if _LOCALHOST.search(r.line) and indexed_log.recency(r.last) >= RECENCY_CURRENT
    ]
    if sum(line_group.count for line_group in errors) < _MIN_ERRORS:
        return None
    port = next(match["port"] for line_group in errors if (match := _LOCALHOST.search(line_group.line)) is not None)
    for log in case.logs(pod):
        bind_line = (
            _find_other_bind_address(log, port) if log.container != client_log.container and not log.previous else None
        )
        if bind_line is not None:
            return build_workload_finding(
                Cause.APPLICATION_ERROR,
                workload,
                [pod],
                log.container,
                confidence=80,
                summary=(
                    f"container {client_log.container} calls 127.0.0.1:{port}, but {log.container} in the same pod "
                    f"listens only on another address: {bind_line.strip()}"
                ),
                evidence=[citing.cite_log(client_log, errors[-1].line), citing.cite_log(log, bind_line)],
                facts={
                    "remedy": (
                        f"Make {log.container} listen on all interfaces (0.0.0.0) with a flag or variable such as "
                        "--host or HOST. Next.js uses HOSTNAME, which Kubernetes sets to the pod's name."
                    )
                },
            )
    return None


def _find_other_bind_address(log: Log, port: str) -> str | None:
    """Return a log line that shows the port bound to an address other than loopback or 0.0.0.0."""
    for line in log.lines:
        match = re.search(
            rf"(?i)(?:listen|local|network|running|started|serving).{{0,60}}?//(?P<host>[\w.-]+):{port}\b", line
        )
        if match is not None and match["host"] not in _LOCALLY_REACHABLE_HOSTS:
            return line
    return None
