"""Deprecated helpers of the diagnosis engine."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal

from incident_agents._diagnosis.analysers.routing import gateway_limits
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.engine import rank_findings, run_diagnosis
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_agents._diagnosis.symptoms.probe_details import FailingProbe, listening_ports
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.resources import compute_request
from incident_commander._facts.snapshot.evidence import Evidence, Log
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.kinds import Kind

_MAX_LINES, _INTERRUPTED_CONFIDENCE = 40, 78
_SHUTDOWN = re.compile(r"SIGTERM|signal 15|shutting down|terminated", re.IGNORECASE)
_PROGRESS = re.compile(r"\b(?P<done>\d{1,9}) ?(?:/|of) ?(?P<all>\d{1,9})\b|(?<![\d.])(?P<percent>\d{1,2}) ?%")


@dataclass(frozen=True, slots=True)
class Asking:
    """An analyser's topic, causes and required evidence."""

    topic: str
    causes: frozenset[Cause]
    kinds: tuple[Kind, ...] = ()
    logs: bool = False
    measures: tuple[Measure, ...] = ()
    each: bool = False
    queries: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Row:
    """The object and the facts of one cause."""

    object: str
    facts: tuple[str, ...]


def free(node: Object, here: Sequence[Object], resource: str) -> Decimal | None:
    """Return the node's allocatable amount of a resource minus the requests of the pods in ``here``."""
    allocatable = fields.mapping(node, "status", "allocatable") or fields.mapping(node, "status", "capacity")
    if not allocatable:
        return None
    if resource == "pods":
        max_pods = fields.quantity(allocatable, "pods")
        return max_pods - len(here) if max_pods is not None else None
    return (fields.quantity(allocatable, resource) or Decimal(0)) - sum(
        (compute_request(p, resource) for p in here), Decimal(0)
    )


def of_ref(case: Case, ref: str) -> Workload | None:
    """Return the workload with this reference."""
    return next((w for w in case.workloads if w.ref == ref), None)


def _shows_shutdown(log: Log) -> bool:
    return any(_SHUTDOWN.search(line[:500]) for line in log.lines[-3:])


def interrupted(case: Case, failing: FailingProbe) -> int:
    """Return the confidence that the probe killed a container that was still starting."""
    if fields.mapping(failing.container.spec, "startupProbe") and failing.probe != "startup":
        return 0
    logs = [log for log in case.logs(failing.pod, failing.container.name) if log.previous or _shows_shutdown(log)]
    if not logs or listening_ports(case, failing.pod, failing.container.name):
        return 0
    matches = [m for line in logs[-1].lines[-_MAX_LINES:] for m in _PROGRESS.finditer(line[:500])]
    progress = [
        int(m["done"]) / int(m["all"]) if m["all"] else int(m["percent"]) / 100 for m in matches if m["all"] != "0"
    ]
    return (
        _INTERRUPTED_CONFIDENCE
        if len(progress) > 1 and progress == sorted(progress) and progress[0] < progress[-1] < 1
        else 0
    )


def find_gateway_faults(case: Case, gateway: Workload) -> Iterator[Finding]:
    """Yield the findings of the ``gateway_limits`` analyser about one gateway."""
    return (finding for finding in gateway_limits.analyse(case) if gateway.ref in finding.affected)


def alive(workload: Workload) -> bool:
    """Return True if the workload has a ready pod."""
    return any(pods.is_ready(p) for p in workload.active_pods)


def within(text: str) -> str:
    """Replace the Markdown table of causes in the text with the current one."""
    return re.sub(r"\| cause \| object \| facts \|\n(?:\|[^\n]*\n)*", lambda _: table() + "\n", text)


def table() -> str:
    """Return a Markdown table of each cause's object and facts."""
    lines = ["| cause | object | facts |", "|---|---|---|"]
    for cause in Cause:
        facts = " ".join(f"`{fact}`" for fact in cause.record.facts.split())
        lines.append(f"| {cause} | {cause.record.object} | {facts or 'none'} |")
    return "\n".join(lines)


def weigh(evidence: Evidence, incident: Incident | None, now: datetime) -> list[Finding]:
    """Return all findings, the most confident first."""
    workup = run_diagnosis(evidence, incident, now)
    return rank_findings(workup.case, workup.by_analyser)


def is_background_noise(case: Case, workload: Workload, before: float, recent: float) -> bool:
    """Return True if the error rate has not doubled and no alert is firing for the workload.

    ``before`` and ``recent`` are occurrences per hour.
    """
    return recent < 2 * before and all(w is not workload for _, w in find_workload_alerts(case))
