"""A server closes idle connections before the load balancer does, so some requests hit a closed connection.

The only symptom is a few 502s per minute. The load balancer's idle timeout must be the shorter one:
https://docs.aws.amazon.com/elasticloadbalancing/latest/application/load-balancer-troubleshooting.html#http-502-issues
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.log_matches import has_worker_timeouts
from incident_agents._diagnosis.topology.failed_upstreams import cite_failed_requests
from incident_agents._diagnosis.topology.ingresses import iter_backends
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.matcher import Phrases
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_MIN_FAILURES = 3
_KEEP_ALIVE_MARGIN_SECONDS = 5
_CONFIDENCE, _ASSUMED_CONFIDENCE = 88, 72
"""Confidence when the server logs its timeout, and when its default is assumed."""


@dataclass(frozen=True, slots=True)
class _Server:
    """A server type, its default keep-alive timeout and a pattern for its image, command or variable names."""

    name: str
    keep_alive_seconds: int
    pattern: re.Pattern[str]
    remedy: str


_SERVERS = (
    # https://nodejs.org/api/http.html#serverkeepalivetimeout
    _Server(
        "Node.js",
        5,
        re.compile(r"(?:^|[/ ])node(?:js)?(?:[: ]|$)|NODE_(?:ENV|OPTIONS|VERSION)|\bnpm\b|\bnext start\b"),
        Remedy(
            "Set server.keepAliveTimeout of {workload} to {seconds} s ({seconds}000), "
            "above the {frontend}'s {front} s idle "
            "timeout, and set headersTimeout higher still.",
            target="{workload}",
        ),
    ),
    # https://docs.gunicorn.org/en/stable/settings.html#keepalive
    _Server(
        "Gunicorn",
        2,
        re.compile(r"gunicorn"),
        Remedy(
            "Start Gunicorn in {workload} with --keep-alive {seconds}, above the {frontend}'s {front} s idle timeout.",
            target="{workload}",
        ),
    ),
    # https://www.uvicorn.org/settings/#timeouts
    _Server(
        "Uvicorn",
        5,
        re.compile(r"uvicorn|fastapi"),
        Remedy(
            "Start Uvicorn in {workload} with --timeout-keep-alive {seconds}, "
            "above the {frontend}'s {front} s idle timeout.",
            target="{workload}",
        ),
    ),
    # https://github.com/puma/puma/blob/master/lib/puma/const.rb
    _Server(
        "Puma",
        20,
        re.compile(r"\bpuma\b|\brails\b|RAILS_ENV"),
        Remedy(
            "Set persistent_timeout {seconds} in config/puma.rb of {workload}, "
            "above the {frontend}'s {front} s idle timeout.",
            target="{workload}",
        ),
    ),
)
_TIMEOUT_PHRASES = Phrases([r"(?:keep-?_?alive|headers)-?_?time-?_?out\W{1,4}(?P<timeout>\d{1,7})"])
"""Node.js closes a connection on either timeout: https://github.com/nodejs/node/issues/27363"""
_TIMEOUT_PATTERN = re.compile(_TIMEOUT_PHRASES.patterns[0], re.IGNORECASE)
_INGRESS_IDLE_SECONDS = {"alb": 60, "gce": 600, "gce-internal": 600, "nginx": 60, "azure-application-gateway": 20}
"""Default idle timeout for backend connections, by ingress class."""
_ENVOY_IDLE_SECONDS = 3600
"""See https://www.envoyproxy.io/docs/envoy/latest/faq/configuration/timeouts"""
_ERROR_STATUS = {"load balancer": 502, "proxy": 503}
_UPSTREAM_CLOSED = re.compile(r" 503 UC .*(?:in|out)bound\|\d+\|[^|\s]*\|(?P<host>[\w.-]+)")
_IDLE_TIMEOUT = re.compile(r"idle_?timeout\S*\s+(?P<timeout>\d{1,5})\b")


def find_keep_alive_mismatches(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload that drops requests because its keep-alive timeout is too short."""
    for ingress in case.evidence.list_objects(kinds.INGRESS):
        annotation_map = fields.strings(ingress, "metadata", "annotations")
        idle_timeout = _INGRESS_IDLE_SECONDS.get(
            fields.text(ingress, "spec", "ingressClassName") or annotation_map.get("kubernetes.io/ingress.class", "")
        )
        for _, service_ref in iter_backends(ingress) if idle_timeout is not None else ():
            service = case.find(kinds.SERVICE, fields.namespace(ingress), fields.text(service_ref, "name"))
            backend = find_service_backend(case, service) if service is not None else None
            if backend is not None and idle_timeout is not None:
                yield from _compare_timeouts(
                    case, backend, idle_timeout, _cite_undelivered_requests(case, backend), "load balancer"
                )
    for ref, failures in _collect_upstream_resets(case).items():
        yield from _compare_timeouts(case, case.by_ref[ref], _ENVOY_IDLE_SECONDS, failures, "proxy")


def _collect_upstream_resets(case: Case) -> dict[str, list[Citation]]:
    """Group sidecar log lines about terminated upstream connections by the workload that closed them."""
    by_workload: dict[str, list[Citation]] = {}
    for workload in case.workloads:
        for indexed_log in case.listen_to(workload):
            for line_group in indexed_log.iter_containing((" uc ",)):
                match = _UPSTREAM_CLOSED.search(line_group.line)
                host = match["host"].split(".") if match is not None else []
                service = case.find(kinds.SERVICE, host[1], host[0]) if len(host) > 1 else None
                backend = find_service_backend(case, service) if service is not None else None
                if backend is not None:
                    lines = (indexed_log.log.lines[index] for index in line_group.indexes)
                    by_workload.setdefault(backend.ref, []).extend(
                        citing.cite_log(indexed_log.log, line) for line in lines
                    )
    return by_workload


def _cite_undelivered_requests(case: Case, backend: Workload) -> list[Citation]:
    """Cite ingress log lines for requests that did not reach the workload's pods."""
    ports = {
        number
        for pod in backend.ready[:1]
        for container in fields.items(pod, "spec", "containers")
        for port in fields.items(container, "ports")
        if (number := fields.integer(port, "containerPort")) is not None
    }
    return [citation for pod in backend.ready for port in ports for citation in cite_failed_requests(case, pod, port)]


def _compare_timeouts(
    case: Case, backend: Workload, idle_timeout: int, failures: list[Citation], frontend: str
) -> Iterator[Finding]:
    """Yield a finding if requests fail and the backend closes idle connections before its proxy does."""
    if not backend.ready or case.list_unhealthy_pods(backend) or has_worker_timeouts(case, backend):
        return
    if len(failures) < _MIN_FAILURES or any("refused" in citation.value for citation in failures):
        return
    idle_timeout = _read_pasted_idle_timeout(case) or idle_timeout
    logged = _read_logged_timeout(case, backend)
    server = _identify_server(backend)
    keep_alive = logged[0] if logged is not None else server.keep_alive_seconds if server is not None else idle_timeout
    if keep_alive >= idle_timeout:
        return
    name = server.name if server is not None else "its server"
    remedy = (
        server.remedy
        if server is not None
        else "Set the keep-alive timeout of {workload} to {seconds} s, above the {frontend}'s {front} s idle timeout."
    )
    yield build_workload_finding(
        Cause.RESOURCE_LIMIT_REACHED,
        backend,
        confidence=_CONFIDENCE if logged is not None else _ASSUMED_CONFIDENCE,
        summary=(
            f"{backend.ref} closes idle connections after {keep_alive:g} s ({name}), but the {frontend} keeps them "
            f"for {idle_timeout} s: requests sent on a connection that has just closed fail with "
            f"{_ERROR_STATUS[frontend]}"
        ),
        evidence=(*([logged[1]] if logged is not None else []), *failures[-3:]),
        facts={
            "resource": "idleTime",
            "remedy": remedy.format(
                workload=backend.short_ref,
                front=idle_timeout,
                frontend=frontend,
                seconds=idle_timeout + _KEEP_ALIVE_MARGIN_SECONDS,
            ),
            "avoid": "adding replicas or restarting: new pods have the same timeout",
        },
    )


def _identify_server(backend: Workload) -> _Server | None:
    """Identify the HTTP server software from the pod template's images, commands and variables."""
    template = fields.mapping(backend.object, "spec", "template", "spec")
    descriptions = [
        " ".join(
            (
                fields.text(container, "image"),
                *fields.get_strings(container, "command"),
                *fields.get_strings(container, "args"),
                *(fields.text(variable, "name") for variable in fields.items(container, "env")),
            )
        )
        for container in fields.items(template, "containers")
    ]
    return next((server for server in _SERVERS if any(server.pattern.search(text) for text in descriptions)), None)


def _read_logged_timeout(case: Case, backend: Workload) -> tuple[float, Citation] | None:
    """Return the shortest timeout that the server logs, in seconds. Values from 1000 are read as milliseconds."""
    timeouts = [
        (number / 1000 if number >= 1000 else number, citing.cite_log(indexed_log.log, line_group.line))
        for indexed_log in case.listen_to(backend)
        for line_group in indexed_log.find_matching_groups(_TIMEOUT_PHRASES)
        for match in _TIMEOUT_PATTERN.finditer(line_group.line)
        if (number := int(match["timeout"]))
    ]
    return min(timeouts, key=lambda pair: pair[0], default=None)


def _read_pasted_idle_timeout(case: Case) -> int:
    """Return the load balancer's idle timeout from pasted notes, or 0 if there is none."""
    matches = (_IDLE_TIMEOUT.search(line) for note in case.evidence.notes for line in note.lines if "idle" in line)
    return next((int(match["timeout"]) for match in matches if match is not None), 0)
