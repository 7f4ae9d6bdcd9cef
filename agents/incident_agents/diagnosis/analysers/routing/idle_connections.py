"""A server closes idle connections before the load balancer in front does, and a request now and then meets its end.

All is well but for a few 502 each minute. Who is in front must give up first:
https://docs.aws.amazon.com/elasticloadbalancing/latest/application/load-balancer-troubleshooting.html#http-502-issues
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.log_matches import ends_late_workers
from incident_agents.diagnosis.topology.failed_upstreams import undelivered
from incident_agents.diagnosis.topology.ingresses import backends
from incident_agents.diagnosis.topology.stores import behind_service
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.logs.matcher import Phrases

_OFTEN = 3
_SURE, _LIKELY = 88, 72
"""Its log says how long it waits; its kind is known to wait so long."""


@dataclass(frozen=True, slots=True)
class _Server:
    """``waits``: seconds that it keeps an idle connection, if nobody sets it. ``tells``: in image, command or names of
    variables.
    """

    name: str
    waits: int
    tells: re.Pattern[str]
    remedy: str


_SERVERS = (
    # https://nodejs.org/api/http.html#serverkeepalivetimeout
    _Server(
        "Node.js",
        5,
        re.compile(r"(?:^|[/ ])node(?:js)?(?:[: ]|$)|NODE_(?:ENV|OPTIONS|VERSION)|\bnpm\b|\bnext start\b"),
        Remedy(
            "Set server.keepAliveTimeout of {workload} to 65 s (65000), above the {front} s of the "
            "{frontend}, and headersTimeout above that.",
            target="{workload}",
        ),
    ),
    # https://docs.gunicorn.org/en/stable/settings.html#keepalive
    _Server(
        "Gunicorn",
        2,
        re.compile(r"gunicorn"),
        Remedy(
            "Start Gunicorn in {workload} with --keep-alive 65, above the {front} s of the {frontend}.",
            target="{workload}",
        ),
    ),
    # https://www.uvicorn.org/settings/#timeouts
    _Server(
        "Uvicorn",
        5,
        re.compile(r"uvicorn|fastapi"),
        Remedy(
            "Start Uvicorn in {workload} with --timeout-keep-alive 65, above the {front} s of the {frontend}.",
            target="{workload}",
        ),
    ),
    # https://github.com/puma/puma/blob/master/lib/puma/const.rb
    _Server(
        "Puma",
        20,
        re.compile(r"\bpuma\b|\brails\b|RAILS_ENV"),
        Remedy(
            "Set persistent_timeout 65 in config/puma.rb of {workload}, above the {front} s of the {frontend}.",
            target="{workload}",
        ),
    ),
)
_TOLD = Phrases([r"(?:keep-?_?alive|headers)-?_?time-?_?out\W{1,4}(?P<told>\d{1,7})"])
"""Node.js ends a connection by either: https://github.com/nodejs/node/issues/27363"""
_EACH = re.compile(_TOLD.patterns[0], re.IGNORECASE)
_FRONTS = {"alb": 60, "gce": 600, "gce-internal": 600, "nginx": 60, "azure-application-gateway": 20}
"""Seconds for which entrances keep an idle connection to a pod, by the class of their Ingress."""
_ENVOY = 3600
"""Seconds: https://www.envoyproxy.io/docs/envoy/latest/faq/configuration/timeouts"""
_ENDS = {"load balancer": 502, "proxy": 503}
_CLOSED = re.compile(r" 503 UC .*(?:in|out)bound\|\d+\|[^|\s]*\|(?P<host>[\w.-]+)")
_IDLE = re.compile(r"idle_?timeout\S*\s+(?P<told>\d{1,5})\b")


def closed_early(case: Case) -> Iterator[Finding]:
    """One finding for each workload whose ready pods some requests do not reach."""
    for ingress in case.evidence.of(kinds.INGRESS):
        marks = fields.strings(ingress, "metadata", "annotations")
        front = _FRONTS.get(
            fields.text(ingress, "spec", "ingressClassName") or marks.get("kubernetes.io/ingress.class", "")
        )
        for _, named in backends(ingress) if front is not None else ():
            service = case.find(kinds.SERVICE, fields.namespace(ingress), fields.text(named, "name"))
            behind = behind_service(case, service) if service is not None else None
            if behind is not None and front is not None:
                yield from _judge(case, behind, front, _undelivered(case, behind), "load balancer")
    for ref, lost in _cut_off(case).items():
        yield from _judge(case, case.by_ref[ref], _ENVOY, lost, "proxy")


def _cut_off(case: Case) -> dict[str, list[Citation]]:
    """What sidecars say of connections that ended while they were used, by the workload that ended them."""
    found: dict[str, list[Citation]] = {}
    for workload in case.workloads:
        for listened in case.listen_to(workload):
            for remark in listened.holding((" uc ",)):
                said = _CLOSED.search(remark.line)
                host = said["host"].split(".") if said is not None else []
                service = case.find(kinds.SERVICE, host[1], host[0]) if len(host) > 1 else None
                behind = behind_service(case, service) if service is not None else None
                if behind is not None:
                    lines = (listened.log.lines[place] for place in remark.places)
                    found.setdefault(behind.ref, []).extend(citing.of_log(listened.log, line) for line in lines)
    return found


def _undelivered(case: Case, behind: Workload) -> list[Citation]:
    """Requests that did not reach its pods, as the entrance says."""
    ports = {
        number
        for pod in behind.ready[:1]
        for container in fields.items(pod, "spec", "containers")
        for port in fields.items(container, "ports")
        if (number := fields.integer(port, "containerPort")) is not None
    }
    return [cited for pod in behind.ready for port in ports for cited in undelivered(case, pod, port)]


def _judge(case: Case, behind: Workload, front: int, lost: list[Citation], who: str) -> Iterator[Finding]:
    if not behind.ready or case.sick_of(behind) or ends_late_workers(case, behind):
        return
    if len(lost) < _OFTEN or any("refused" in cited.value for cited in lost):
        return
    front = _noted(case) or front
    told = _waits(case, behind)
    server = _server(behind)
    waits = told[0] if told is not None else server.waits if server is not None else front
    if waits >= front:
        return
    name = server.name if server is not None else "its server"
    remedy = (
        server.remedy
        if server is not None
        else "Let {workload} keep idle connections for 65 s, above the {front} s of the {frontend}."
    )
    yield of_workload(
        Cause.RESOURCE_LIMIT_REACHED,
        behind,
        confidence=_SURE if told is not None else _LIKELY,
        summary=f"{behind.ref} closes idle connections after {waits:g} s ({name}), and the {who} in front keeps "
        f"them for {front}: requests that it sends into a connection that is just closed end with {_ENDS[who]}",
        evidence=(*([told[1]] if told is not None else []), *lost[-3:]),
        facts={
            "resource": "idleTime",
            "remedy": remedy.format(workload=behind.short, front=front, frontend=who),
            "avoid": "more replicas or a restart: their connections end as early",
        },
    )


def _server(behind: Workload) -> _Server | None:
    template = fields.mapping(behind.object, "spec", "template", "spec")
    words = [
        " ".join(
            (
                fields.text(container, "image"),
                *fields.words(container, "command"),
                *fields.words(container, "args"),
                *(fields.text(variable, "name") for variable in fields.items(container, "env")),
            )
        )
        for container in fields.items(template, "containers")
    ]
    return next((server for server in _SERVERS if any(server.tells.search(text) for text in words)), None)


def _waits(case: Case, behind: Workload) -> tuple[float, Citation] | None:
    """By its own log; numbers of four digits and more are milliseconds."""
    found = [
        (number / 1000 if number >= 1000 else number, citing.of_log(listened.log, remark.line))
        for listened in case.listen_to(behind)
        for remark in listened.heard(_TOLD)
        for match in _EACH.finditer(remark.line)
        if (number := int(match["told"]))
    ]
    return min(found, key=lambda one: one[0], default=None)


def _noted(case: Case) -> int:
    """What somebody saved of the load balancer's settings."""
    found = (_IDLE.search(line) for note in case.evidence.notes for line in note.lines if "idle" in line)
    return next((int(match["told"]) for match in found if match is not None), 0)
