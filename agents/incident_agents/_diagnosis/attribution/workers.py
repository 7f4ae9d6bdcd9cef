"""Explain a worker's failing queue when no change does."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import ceil

from incident_agents._diagnosis.attribution.outages import Outage, build_request_graph, find_outages, list_outages
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.failure.fit import list_fits
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.alerts import is_firing
from incident_agents._diagnosis.topology.calls import transitive_callees
from incident_agents._diagnosis.topology.dependencies import get_dependency_graph
from incident_agents._diagnosis.topology.stores import detect_datastore
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object, Query
from incident_commander._core.tables.cause.facts import FITS
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.owners import custom_owner
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.metrics.symptoms.reader import SYMPTOM_QUERY
from incident_commander._facts.metrics.workers.health import QueueHealth, QueueState
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._facts.workloads.graph.edges import QUEUES, EdgeKind
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_BROKERS = ("amqp", "kafka", "redis", "nats")
_HEADROOM, _MAX_SCALE_FACTOR = 1.25, 4
"""Spare capacity drains the backlog. The limit bounds the load that one step adds to the worker's dependencies."""
_EFFECTS = (Cause.MESSAGE_QUEUE_BACKLOG, Cause.APPLICATION_ERROR)
"""The findings about a worker that its backlog, or its last error before a hang, would also produce."""


def iter_queue_findings(case: Case, confident: Sequence[Finding]) -> Iterator[tuple[Outage | None, Finding]]:
    """Yield the state of the target's worst alerted queue, unless its pods or another finding explain it."""
    worker = case.by_ref.get(str(case.evidence.target))
    symptom = next((s for s in case.evidence.symptoms if s.queue and s.fingerprint), None)
    if not (worker and symptom and (health := symptom.queue) and worker.ready) or case.list_unhealthy_pods(worker):
        return
    outage = next((outage for outage in find_outages(case) if outage.symptom is symptom), None)
    cited = outage.cite() if outage else citing.cite_metric(Query(SYMPTOM_QUERY, symptom.promql), health.describe())
    callees = transitive_callees(build_request_graph(case), worker.ref) - {worker.ref}
    dependencies = [case.by_ref[ref] for ref in sorted(callees & case.by_ref.keys())]
    if any(_is_rival(case, finding, worker, dependencies, health) for finding in confident):
        return
    suspect = _find_failing_dependency(case, worker, dependencies, health)
    if suspect or health.state is QueueState.BROKER_DOWN:
        yield outage, _blame_dependency(worker, suspect, health, cited)
    elif health.state is QueueState.STALLED or (health.state is QueueState.SLOWED and health.has_lost_consumers):
        yield outage, _build_stall(worker, health, cited)
    elif health.state is QueueState.OUTPACED:
        yield outage, _build_overload(case, worker, health, cited)
    elif health.state is QueueState.SLOWED:
        advice = f"Find what slows {worker.short_ref}, starting with its dependencies"
        yield outage, _build_backlog(worker, health, cited, "no change or rise in demand explains that", advice)
    elif health.state is QueueState.CATCHING_UP:
        yield outage, _build_backlog(worker, health, cited, "it is catching up", "Wait for the backlog to drain")


def find_queue(case: Case, finding: Finding) -> QueueHealth | None:
    """Return the alerted queue, if the finding rests on it, or if no pod and no other alert shows a failure."""
    queues = {s.fingerprint: s.queue for s in case.evidence.symptoms if s.queue and s.fingerprint}
    if not queues:
        return None
    if cited := next((o for o in find_outages(case) if o.symptom.queue and o.cite() in finding.evidence), None):
        return cited.symptom.queue
    has_other_alert = any(is_firing(case, alert) and alert.fingerprint not in queues for alert in case.alerts)
    has_failing_pods = any(map(case.list_unhealthy_pods, finding.list_workloads(case)))
    return None if has_other_alert or has_failing_pods else next(iter(queues.values()))


def list_producers(case: Case, worker: Workload) -> set[str]:
    """Return the workloads that publish to the worker's queues. Their changes can make messages unprocessable."""
    graph = get_dependency_graph(case).select(QUEUES)
    queues = (edge.target for edge in graph.list_edges_from(worker.ref) if edge.kind is EdgeKind.CONSUMES)
    return {edge.origin for queue in queues for edge in graph.list_edges_to(queue) if edge.kind is EdgeKind.PRODUCES}


def _is_rival(
    case: Case, finding: Finding, worker: Workload, dependencies: Sequence[Workload], health: QueueHealth
) -> bool:
    """Return True if the finding locates the fault. A broker that still takes messages only lost one client."""
    if finding.affected.isdisjoint(w.ref for w in (worker, *dependencies)):
        return False
    subject = case.by_ref.get(str(finding.object))
    if subject and subject is not worker and detect_datastore(subject) in _BROKERS:
        return health.state is QueueState.BROKER_DOWN or not subject.ready or bool(case.list_unhealthy_pods(subject))
    if finding.object and finding.object.kind == kinds.HORIZONTAL_POD_AUTOSCALER.kind:
        return health.state is QueueState.OUTPACED
    return finding.cause not in _EFFECTS or (subject is not None and subject is not worker)


def _find_failing_dependency(
    case: Case, worker: Workload, dependencies: Sequence[Workload], health: QueueHealth
) -> Workload | None:
    """Return a dependency whose pods or requests fail, or that the worker's new, recurring errors name."""
    if health.state.is_served:
        return None
    degraded = {outage.workload.ref for outage in list_outages(case)}
    errors = " ".join(message.line for message, fit in list_fits(case, worker) if fit in FITS and message.recurs)
    for dependency in dependencies:
        tolerated = 0 if detect_datastore(dependency) else len(dependency.ready)  # Any member may hold the data.
        if dependency.ref in degraded or len(case.list_unhealthy_pods(dependency)) > tolerated:
            return dependency
    for dependency in dependencies:
        if detect_datastore(dependency) in _BROKERS:
            if health.state is QueueState.BROKER_DOWN:
                return dependency
        elif re.search(rf"(?<![\w-]){re.escape(dependency.name)}(?![\w-])", errors):
            return dependency
    return None


def _blame_dependency(worker: Workload, dependency: Workload | None, health: QueueHealth, cited: Citation) -> Finding:
    name = dependency.name if dependency else f"the broker of queue {health.queue}"
    cause = f"its dependency {dependency.ref} fails or is slow" if dependency else "its broker or exporter may be down"
    return Finding(
        Cause.DEPENDENCY_SLOW if health.consumed_rate else Cause.DEPENDENCY_DOWN,
        dependency.target if dependency else None,
        estimate(Basis.OBSERVED, alternatives=1),
        f"at {worker.ref}, {health.describe()}; {cause}",
        (cited,),
        facts={"dependency": name, "dependent": worker.name},
        affected=frozenset(w.ref for w in (worker, dependency) if w),
        explanation=cause,
    )


def _build_stall(worker: Workload, health: QueueHealth, cited: Citation) -> Finding:
    lost = " and have lost their connection to the broker" if health.has_lost_consumers else ""
    cause = f"its consumers have stalled{lost}, although its pods are ready and no change explains it"
    finding = build_workload_finding(
        Cause.CONSUMER_STALLED,
        worker,
        worker.ready[:1],
        confidence=estimate(Basis.OBSERVED, "baseline", health.has_lost_consumers, alternatives=1),
        summary=f"at {worker.ref}, {health.describe()}; {cause}",
        evidence=[cited],
        facts={"unproven": "a restart interrupts the messages in progress, and does not help if a dependency hangs"},
    )
    return replace(finding, explanation=cause)


def _build_backlog(worker: Workload, health: QueueHealth, cited: Citation, cause: str, advice: str) -> Finding:
    finding = build_workload_finding(
        Cause.MESSAGE_QUEUE_BACKLOG,
        worker,
        confidence=estimate(Basis.OBSERVED, "baseline", alternatives=1),
        summary=f"at {worker.ref}, {health.describe()}; {cause}",
        evidence=[cited],
        facts={"dependency": worker.name, "remedy": Remedy(advice)},
    )
    return replace(finding, explanation=cause)


def _build_overload(case: Case, worker: Workload, health: QueueHealth, cited: Citation) -> Finding:
    """Suggest the replicas that would keep up, through the autoscaler. An HPA with an owner is left to that owner."""
    current = desired_pods(worker.object)
    factor = min(_MAX_SCALE_FACTOR, _HEADROOM * health.arrival_rate / (health.consumed_rate or health.usual_rate))
    replicas, hpa = max(current + 1, ceil(current * factor)), _find_autoscaler(case, worker)
    cause = f"demand exceeds the capacity of its {current} replica{'s' * (current != 1)}"
    if hpa and (ownership := custom_owner(hpa)):
        owner = ownership[0]
        advice = f"Let {owner.kind} {owner.name} scale {worker.short_ref} to {replicas} replicas"
        return _build_backlog(worker, health, cited, cause, advice)
    finding = _build_backlog(worker, health, cited, cause, f"Run {replicas} replicas of {worker.short_ref}")
    facts = {
        "suggestedReplicas": str(replicas),
        "missingReplicas": str(replicas - current),
        "unproven": "the demand may be a passing burst, and more consumers add load to their dependencies",
    }
    if hpa:
        # Equal bounds would disable the autoscaler, and fire the alerts about its maximum.
        facts["suggestedMaxReplicas"] = str(max(replicas + 1, fields.integer(hpa, "spec", "maxReplicas") or 0))
        finding = replace(finding, object=build_target_ref(hpa), affected=finding.affected | {reference(hpa)})
    return replace(finding, facts={**finding.facts, **facts})


def _find_autoscaler(case: Case, worker: Workload) -> Object | None:
    for hpa in case.evidence.list_objects(kinds.HORIZONTAL_POD_AUTOSCALER):
        if (scaled := case.topology.scale_target(hpa)) and reference(scaled) == worker.ref:
            return hpa
    return None
