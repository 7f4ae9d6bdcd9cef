"""A workload is scaled to zero, or to fewer members than are asked for, and somebody misses it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from incident_agents.diagnosis.analysers.routing.services import runs_instead
from incident_agents.diagnosis.analysers.running.missing_members import missing_members
from incident_agents.diagnosis.analysers.running.rescaled import rescaled
from incident_agents.diagnosis.analysers.stores.lagging import backlogs
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question
from incident_agents.diagnosis.symptoms.alerts import alerted, of_scraping
from incident_agents.diagnosis.symptoms.callees import feeders
from incident_agents.diagnosis.symptoms.failure_rate import fails_since
from incident_agents.diagnosis.symptoms.last_change import SOON
from incident_agents.diagnosis.symptoms.planned_work import planned_work
from incident_agents.diagnosis.symptoms.presumed_callers import followed_by, presumed_callers
from incident_agents.diagnosis.symptoms.suffering import suffers
from incident_agents.diagnosis.topology import endpoints
from incident_agents.diagnosis.topology.callers import complaints, configured
from incident_agents.diagnosis.topology.calls import calls
from incident_agents.diagnosis.topology.makers import taken_over
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.owners import selects
from incident_commander.evidence.trim import event_time
from incident_commander.ports import Object

QUESTION = Question(
    topic="scaling to zero",
    causes={Cause.SCALED_TO_ZERO, Cause.REPLICAS_CHANGED, Cause.DEPENDENCY_DOWN},
    needs=Needs(kinds=(kinds.DEPLOYMENT,), events=True),
)

_PRESUMED, _LIKELY = 76, 62
_NOBODY_ASKS = 46
"""Scaled to zero for a while, and nobody misses it: many are, on purpose."""


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each Deployment and StatefulSet without wanted replicas."""
    yield from rescaled(case)
    yield from missing_members(case)
    for workload in case.workloads:
        none = (
            workload.kind in ("Deployment", "StatefulSet") and fields.integer(workload.object, "spec", "replicas") == 0
        )
        # Who has taken it over has its reason: pods of its own, or nothing to do. If not, it says so itself.
        if none and workload.ref not in taken_over(case):
            yield _finding(case, workload)


def _finding(case: Case, workload: Workload) -> Finding:
    # Where another version of it runs, it is the Service that was left behind.
    beside = case.services(workload.namespace)
    selecting = [s for s in beside if selects(fields.strings(s, "spec", "selector"), workload.labels)]
    services = [s for s in selecting if not endpoints.ready(case, s) and not runs_instead(case, s)]
    quotes = [(caller, quote) for s in services for caller, quote in complaints(case, s)]
    refs = {reference(s) for s in services}
    callers = [w for w in case.workloads if w is not workload and refs & configured(case, w).keys()]
    events = case.events(workload.object, "ScalingReplicaSet", "SuccessfulDelete")
    # On purpose or not is not to be seen; that others need it is, or that it served until just now and somebody asks.
    missed = bool(services and events) and (bool(case.alerts) or case.evidence.target is not None)
    waiting = {ref: moved for ref, moved in backlogs(case).items() if ref in calls(case).get(workload.ref, ())}
    # Only who calls a Service that has no pods is missing something; its other pods may be another workload's.
    alerts = [a.name for a, about in alerted(case) if about is workload and not of_scraping(a)] if services else []
    needed = bool(waiting or alerts) or (bool(callers) and not _stands(case, workload, callers))
    missing = [w for w, _ in quotes] or [w for w in callers if needed and suffers(case, w)]
    stopped_at = fields.parse_moment(event_time(events[0])) if services and events and not missing else None
    presumed = presumed_callers(case, workload.namespace, stopped_at)
    missing += presumed
    told = {"missedBy": missing[0].short if missing else "", "plannedWork": planned_work(case, workload)}
    starved = _starved(case, workload, events)
    least = _LIKELY if missed or starved else _NOBODY_ASKS
    confidence = 92 if quotes else 84 if needed else _PRESUMED if presumed else least
    who = ", ".join(sorted({w.ref for w, _ in quotes} | {w.ref for w in callers})[:3])
    tail = f"; {who} calls it" if who else followed_by(presumed)
    tail += f"; messages pile up at {', '.join(waiting)}, which it takes them from" if waiting else ""
    tail += f"; {starved.ref}, which shares a store with it, fails since" if starved and not missing else ""
    tail += f"; alert {alerts[0]} fires about it" if alerts else ""
    if any("downscaler" in key for key in fields.strings(workload.object, "metadata", "annotations")):
        tail += "; a downscaler did that, by its hours (annotations downscaler/uptime, downscaler/exclude)"
    for hpa in case.topology.autoscalers(workload.object) if services else ():
        # https://kubernetes.io/docs/tasks/run-application/horizontal-pod-autoscale/#implicit-maintenance-mode-deactivation
        least = fields.integer(hpa, "spec", "minReplicas") or 1
        tail += f"; its HPA does nothing at zero: scale it up, and the HPA takes over, from its minimum of {least}"
    return Finding(
        cause=Cause.SCALED_TO_ZERO,
        object=workload.target,
        confidence=confidence,
        summary=f"{workload.ref} is scaled to zero{tail}",
        evidence=(
            citing.of_object(workload.object, "spec.replicas"),
            *(quote for _, quote in quotes[:3]),
            *(c for s in services[:2] for c in endpoints.cited(case, s)[:1]),
            *(citing.of_event(e) for e in events[:1]),
            *(moved.citation for moved in list(waiting.values())[:1]),
        ),
        facts=workload.facts() | {name: value for name, value in told.items() if value},
        about=frozenset({workload.ref, *(reference(s) for s in services), *(w.ref for w in missing)}),
    )


def _starved(case: Case, worker: Workload, events: Sequence[Object]) -> Workload | None:
    """Nobody calls a worker: who uses the same queue, and has been failing since it was stopped, misses it."""
    at = fields.parse_moment(event_time(events[0])) if events else None
    if at is None:
        return None
    return next((w for w in case.workloads if fails_since(case, w, at, SOON) and worker.ref in feeders(case, w)), None)


def _stands(case: Case, workload: Workload, callers: list[Workload]) -> bool:
    """Whether it has been at zero for longer than events are kept, and none of those who would call it misses it."""
    kept = any(case.is_fresh(e) for e in case.evidence.of(kinds.EVENT) if fields.namespace(e) == workload.namespace)
    silent = all(any(log.lines for pod in w.living for log in case.logs(pod)) for w in callers)
    return kept and silent and not case.events(workload.object)
