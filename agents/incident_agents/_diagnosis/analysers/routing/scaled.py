"""A workload that others depend on is scaled to zero or to too few replicas."""

from collections.abc import Iterator, Sequence

from incident_agents._diagnosis.analysers.routing.missing_members import detect_missing_members
from incident_agents._diagnosis.analysers.routing.rescaled import find_manual_scalings
from incident_agents._diagnosis.analysers.routing.services import find_active_version
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question
from incident_agents._diagnosis.metrics.backlogs import get_backlogs
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts, is_scrape_alert
from incident_agents._diagnosis.symptoms.callees import find_data_producers
from incident_agents._diagnosis.symptoms.failure_rate import fails_since
from incident_agents._diagnosis.symptoms.impact import is_affected
from incident_agents._diagnosis.symptoms.last_change import MAX_ALERT_LAG
from incident_agents._diagnosis.symptoms.planned_work import describe_maintenance
from incident_agents._diagnosis.symptoms.presumed_callers import describe_presumed_caller, presumed_callers
from incident_agents._diagnosis.topology import endpoints
from incident_agents._diagnosis.topology.callers import find_client_errors, find_configured_services
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.topology.custom_owners import find_replica_controllers
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import selects_template
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="scaling to zero",
    causes={Cause.SCALED_TO_ZERO, Cause.REPLICAS_CHANGED, Cause.DEPENDENCY_DOWN},
    needs=Needs(kinds=(kinds.DEPLOYMENT,), events=True),
)


def analyse(case: Case) -> Iterator[Finding]:
    """Yield findings for harmful replica changes and for each Deployment or StatefulSet with zero replicas."""
    yield from find_manual_scalings(case)
    yield from detect_missing_members(case)
    for workload in case.workloads:
        at_zero = (
            workload.kind in ("Deployment", "StatefulSet") and fields.integer(workload.object, "spec", "replicas") == 0
        )
        # A controller that manages the workload scales it to zero deliberately and reports its own failures.
        if at_zero and workload.ref not in find_replica_controllers(case):
            yield _build_finding(case, workload)


def _build_finding(case: Case, workload: Workload) -> Finding:
    """Build the finding for a workload scaled to zero, scored by whether anything needs it."""
    # If another version is running, the problem is the Service's outdated selector.
    selecting = [s for s in case.services(workload.namespace) if selects_template(s, workload.object)]
    services = [
        s for s in selecting if not endpoints.count_ready_endpoints(case, s) and not find_active_version(case, s)
    ]
    quotes = [(caller, quote) for s in services for caller, quote in find_client_errors(case, s)]
    refs = {reference(s) for s in services}
    callers = [w for w in case.workloads if w is not workload and refs & find_configured_services(case, w).keys()]
    events = case.events(workload.object, "ScalingReplicaSet", "SuccessfulDelete")
    # Intent is not observable. Dependents are, and so is a scale-down shortly before the incident.
    recently_serving = bool(services and events) and (bool(case.alerts) or case.evidence.target is not None)
    queues = {
        ref: backlog
        for ref, backlog in get_backlogs(case).items()
        if ref in build_call_graph(case).get(workload.ref, ())
    }
    # Only Services without endpoints matter, because another workload may back the same Service.
    alerts = (
        [a.name for a, about in find_workload_alerts(case) if about is workload and not is_scrape_alert(a)]
        if services
        else []
    )
    needed = bool(queues or alerts) or (bool(callers) and not _is_long_idle(case, workload, callers))
    affected = [w for w, _ in quotes] or [w for w in callers if needed and is_affected(case, w)]
    stopped_at = fields.parse_moment(event_time(events[0])) if services and events and not affected else None
    presumed = presumed_callers(case, workload.namespace, stopped_at)
    affected += presumed
    facts = {"missedBy": affected[0].short_ref if affected else "", "plannedWork": describe_maintenance(case, workload)}
    queue_client = _find_affected_queue_client(case, workload, events)
    confidence = (
        estimate(Basis.REPORTED, quotes)
        if quotes
        else estimate(Basis.OBSERVED, needed)
        if needed or presumed
        else estimate(Basis.OBSERVED, gaps=2, impact=recently_serving or queue_client)
    )
    caller_names = ", ".join(sorted({w.ref for w, _ in quotes} | {w.ref for w in callers})[:3])
    tail = f"; {caller_names} calls it" if caller_names else describe_presumed_caller(presumed)
    tail += f"; messages pile up at {', '.join(queues)}, which it consumes from" if queues else ""
    tail += (
        f"; {queue_client.ref}, which shares a queue or database with it, is now failing"
        if queue_client and not affected
        else ""
    )
    tail += f"; alert {alerts[0]} is firing for it" if alerts else ""
    if any("downscaler" in key for key in fields.strings(workload.object, "metadata", "annotations")):
        tail += "; a downscaler did this on a schedule (annotations downscaler/uptime, downscaler/exclude)"
    for hpa in case.topology.autoscalers(workload.object) if services else ():
        # https://kubernetes.io/docs/tasks/run-application/horizontal-pod-autoscale/#implicit-maintenance-mode-deactivation
        minimum = fields.integer(hpa, "spec", "minReplicas") or 1
        tail += (
            f"; its HPA is inactive at zero replicas: scale it up and the HPA takes over, with a minimum of {minimum}"
        )
    return Finding(
        cause=Cause.SCALED_TO_ZERO,
        object=workload.target,
        confidence=confidence,
        summary=f"{workload.ref} is scaled to zero{tail}",
        evidence=(
            citing.cite_object(workload.object, "spec.replicas"),
            *(quote for _, quote in quotes[:3]),
            *(c for s in services[:2] for c in endpoints.cite_endpoints(case, s)[:1]),
            *(citing.cite_event(e) for e in events[:1]),
            *(backlog.citation for backlog in list(queues.values())[:1]),
        ),
        facts=workload.facts() | {name: value for name, value in facts.items() if value},
        affected=frozenset({workload.ref, *(reference(s) for s in services), *(w.ref for w in affected)}),
    )


def _find_affected_queue_client(case: Case, worker: Workload, events: Sequence[Object]) -> Workload | None:
    """Return a workload that feeds the worker's queue and started failing when the worker was scaled down.

    The call graph does not show this impact because queue consumers have no callers.
    """
    stopped_at = fields.parse_moment(event_time(events[0])) if events else None
    if stopped_at is None:
        return None
    return next(
        (
            w
            for w in case.workloads
            if fails_since(case, w, stopped_at, MAX_ALERT_LAG) and worker.ref in find_data_producers(case, w)
        ),
        None,
    )


def _is_long_idle(case: Case, workload: Workload, callers: list[Workload]) -> bool:
    """Return True if the scale-down predates the retained events and all callers have logs that would show an
    impact.
    """
    has_events = any(
        case.is_fresh(e) for e in case.evidence.list_objects(kinds.EVENT) if fields.namespace(e) == workload.namespace
    )
    callers_have_logs = all(any(log.lines for pod in w.active_pods for log in case.logs(pod)) for w in callers)
    return has_events and callers_have_logs and not case.events(workload.object)
