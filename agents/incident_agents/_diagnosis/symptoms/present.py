"""The first stage of a diagnosis: establish what fails now, before looking for a cause."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import timedelta

from incident_agents._diagnosis.case import Case, cached_per_case, group_by
from incident_agents._diagnosis.confidence import MAX_REMARK_CONFIDENCE
from incident_agents._diagnosis.failure.errors import choose_error
from incident_agents._diagnosis.localise.ranking import localise
from incident_agents._diagnosis.metrics.measures import Measure, measure_of
from incident_agents._diagnosis.metrics.movements import list_metric_changes
from incident_agents._diagnosis.symptoms.alert_values import cite_recorded_gauge
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts, is_firing, is_status_alert
from incident_agents._diagnosis.symptoms.explained_alerts import find_explanation, find_unexplained_alerts
from incident_agents._diagnosis.symptoms.failure_rate import measure_failures
from incident_agents._diagnosis.symptoms.impact import unready_since
from incident_agents._diagnosis.symptoms.log_errors import assess_lines
from incident_agents._diagnosis.symptoms.rejected_requests import find_rejected_requests
from incident_agents._diagnosis.symptoms.restarts import is_pod_failing
from incident_agents._diagnosis.topology.callers import known_services
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.topology.endpoints import count_ready_endpoints
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.course import Course
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes.impact import Impact
from incident_commander.api.incident import Alert
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation

_MIN_ERROR_RATIO, _MIN_ERRORS_PER_HOUR = 0.25, 12
"""A lower ratio or rate of errors may be normal."""
_MIN_NODE_WORKLOADS, _MAX_NODE_SPREAD = 3, timedelta(minutes=5)
_MIN_BASELINE, _MIN_RISE_FACTOR, _MAX_QUIET_ERRORS = timedelta(minutes=10), 1.2, 0.01
_MIN_STUCK_AGE = timedelta(minutes=5)
_MIN_SLOW_LINES = 3
_IMPACTS: dict[Measure | None, Impact] = {Measure.ERRORS: Impact.ERRORS, Measure.LATENCY: Impact.SLOWNESS}
_SLOW_CALL = re.compile(
    r"(?i)\b(?:query|request|call|response|procedure|GET|POST)\b.{0,120}(?:ed in|took|duration|latency)[ :=]+"
    r"(?:[3-9]|[1-9]\d{1,5})(?:(?:\.\d+)? ?s(?:ec(?:ond)?s?)?|\d{3}(?:\.\d+)? ?ms)\b"
)
"""A call that took at least three seconds."""


@dataclass(frozen=True, slots=True)
class Symptom:
    """A present failure of the objects in ``refs``, or of unidentified objects if that is empty."""

    description: str
    refs: frozenset[str] = frozenset()
    is_conclusive: bool = True
    """It rules out a Healthy verdict. A user's question, for example, only justifies looking for a cause."""
    citations: tuple[Citation, ...] = ()
    suspect: TargetRef | None = None
    is_chronic: bool = False
    impact: Impact = Impact.ANY


@cached_per_case
def find_symptoms(case: Case) -> Iterator[Symptom]:
    """Yield the present symptoms, the most significant first."""
    yield from group_by_node(case)
    for workload in case.workloads:
        failing = [reference(pod) for pod in workload.active_pods if is_pod_failing(case, pod)]
        if failing or workload.health.healthy is False:  # assess_health decides whether this affects the verdict
            yield Symptom(f"{workload.ref} is unready or restarting", frozenset({workload.ref, *failing}), False)
        for ref, service in known_services(case, workload).items() if workload.active_pods else ():
            if fields.mapping(service, "spec", "selector") and count_ready_endpoints(case, service) == 0:
                yield Symptom(f"{ref} has no ready endpoints", frozenset({ref}), False)
    yield from _find_alert_symptoms(case)
    yield from _find_request_symptoms(case)
    for top in localise(case)[:1] if case.evidence.spans else ():
        if top.confidence > MAX_REMARK_CONFIDENCE:
            yield Symptom(f"{top.workload.ref} has degraded", frozenset({top.workload.ref}))
    if case.evidence.pasted:
        yield from _find_pasted_symptoms(case)
    elif not case.is_alert_triggered and (case.target_refs or case.incident is not None):
        yield Symptom("a diagnosis was requested", is_conclusive=False)


@cached_per_case
def group_by_node(case: Case) -> Iterator[Symptom]:
    """Yield one symptom for independent workloads that became unready together, on one node of several."""
    nodes = {w.ref: {fields.text(p, "spec", "nodeName") for p in case.list_unhealthy_pods(w)} for w in case.workloads}
    serving = {fields.text(pod, "spec", "nodeName") for workload in case.workloads for pod in workload.ready}
    unready = {w.ref: at for w in case.workloads if (at := unready_since(case, w)) and not w.recent_rollout}
    confined = (r for r in unready if len(nodes[r]) == 1 and not any(map(nodes.get, build_call_graph(case)[r])))
    for node, refs in group_by(confined, lambda ref: min(nodes[ref])).items():
        middle = sorted(unready[ref] for ref in refs)[len(refs) // 2]
        together = frozenset(ref for ref in refs if abs(unready[ref] - middle) <= _MAX_NODE_SPREAD)
        is_only_node = all(nodes[r] <= {node, ""} for r, at in unready.items() if abs(at - middle) <= _MAX_NODE_SPREAD)
        if node and len(together) >= _MIN_NODE_WORKLOADS and serving - {node} and is_only_node:
            description = f"{len(together)} workloads became unready on node {node} at about {middle:%H:%M}Z"
            suspect = TargetRef(api_version="v1", kind="Node", name=node)
            in_scope = any(case.is_in_scope(ref, case.by_ref[ref].namespace) for ref in together)
            yield Symptom(description, together | {str(suspect)}, in_scope, suspect=suspect)
    if case.evidence.pasted and not unready:
        yield from list(_group_stuck_pods(case, serving - {""})) or _group_by_contrast(case)


def _group_by_contrast(case: Case) -> Iterator[Symptom]:
    """Yield the node on which several workloads fail, while their pods of the same revision are ready elsewhere."""
    confined: dict[str, list[str]] = {}
    for workload in case.workloads:
        failing = [pod for pod in case.list_unhealthy_pods(workload) if not pods.is_ready(pod)]
        nodes, serving = ({fields.text(p, "spec", "nodeName") for p in group} for group in (failing, workload.ready))
        has_peers = set(map(pods.get_revision_hash, failing)) <= set(map(pods.get_revision_hash, workload.ready))
        if len(nodes) == 1 and has_peers and all(nodes | serving) and nodes.isdisjoint(serving):
            confined.setdefault(min(nodes), []).append(workload.ref)
    for node, refs in confined.items():
        if len(refs) >= _MIN_NODE_WORKLOADS:
            suspect = TargetRef(api_version="v1", kind="Node", name=node)
            description = f"{len(refs)} workloads fail only on node {node}, and are ready elsewhere"
            in_scope = any(case.is_in_scope(ref, case.by_ref[ref].namespace) for ref in refs)
            yield Symptom(description, frozenset({*refs, str(suspect)}), in_scope, suspect=suspect)


def _group_stuck_pods(case: Case, serving_nodes: set[str]) -> Iterator[Symptom]:
    """Yield the node that all stuck pods share, unless it seems to be the only node. Tables show no onset times."""
    stuck = [(w.ref, fields.text(p, "spec", "nodeName")) for w in case.workloads for p in w.pods if _is_stuck(case, p)]
    refs, nodes = frozenset(ref for ref, node in stuck if node), {node for _, node in stuck if node}
    known_nodes = serving_nodes.union(map(fields.name, case.evidence.list_objects(kinds.NODE)))
    if len(refs) >= _MIN_NODE_WORKLOADS and len(nodes) == 1 and known_nodes != nodes:
        suspect = TargetRef(api_version="v1", kind="Node", name=min(nodes))
        description = f"pods of {len(refs)} workloads are stuck, all on node {suspect.name}"
        in_scope = any(case.is_in_scope(ref, case.by_ref[ref].namespace) for ref in refs)
        yield Symptom(description, refs | {str(suspect)}, in_scope, suspect=suspect)


def _is_stuck(case: Case, pod: Object) -> bool:
    """Return True for a pod that is not new and is waiting for its kubelet to start, stop or report it."""
    is_waiting = pods.phase(pod) in ("Pending", "Unknown")
    is_waiting = is_waiting and not any(c.waiting == "CrashLoopBackOff" for c in pods.containers(pod))
    is_terminating = pods.is_terminating(pod) and not pods.is_ready(pod)
    return (is_waiting or is_terminating) and case.now - (fields.created(pod) or case.now) > _MIN_STUCK_AGE


def _find_alert_symptoms(case: Case) -> Iterator[Symptom]:
    """Yield the firing alerts, except those that object status or their own series contradict."""
    workloads = {id(alert): workload.ref for alert, workload in find_workload_alerts(case)}
    unexplained = [id(alert) for alert in find_unexplained_alerts(case)]
    conclusive = set(unexplained)
    more = f" and {len(unexplained) - 1} more" if len(unexplained) > 1 else ""
    for alert in sorted(case.alerts, key=lambda alert: id(alert) not in workloads):
        explanation, ref = find_explanation(case, alert), workloads.get(id(alert))
        is_contradicted = (explanation is not None and is_status_alert(alert)) or is_flat(case, alert, ref)
        is_relevant = ref or (
            explanation is None
            and case.evidence.namespace in (None, alert.labels.get("namespace", case.evidence.namespace))
        )
        if not is_contradicted and (case.is_alert_triggered or (is_relevant and is_firing(case, alert))):
            description = f"alert {alert.name}{more} is firing{f' for {ref}' if ref else ''}"
            refs = frozenset({ref}) if ref else case.target_refs
            impact = Impact.ANY if is_status_alert(alert) else _IMPACTS.get(measure_of(alert.name), Impact.ANY)
            gauges = [*cite_recorded_gauge(alert, case.evidence.series)] if id(alert) in unexplained[:3] else []
            description += "".join(f" ({gauge.path} is {gauge.value})" for gauge in gauges)
            yield Symptom(
                description, refs, id(alert) in conclusive, (*gauges, citing.cite_alert(alert)), impact=impact
            )


def is_flat(case: Case, alert: Alert, ref: str | None) -> bool:
    """Return True for a latency or error alert if that metric has a baseline, and no workload has degraded."""
    measure, before = measure_of(alert.name), (alert.starts_at - _MIN_BASELINE).timestamp()
    is_measured = any(symptom.fingerprint == alert.fingerprint for symptom in case.evidence.symptoms)
    if is_measured or measure not in (Measure.LATENCY, Measure.ERRORS):
        return False
    metrics = [m for m in list_metric_changes(case) if (m.subject, m.measure) == (ref, measure) and len(m.points)]
    return (
        any(m.points[0][0] <= before and m.points[-1][0] > alert.starts_at.timestamp() for m in metrics)
        and all(m.rise_factor < _MIN_RISE_FACTOR for m in metrics)
        and all(measure is Measure.LATENCY or m.peak <= _MAX_QUIET_ERRORS for m in metrics)
        and not any(suspect.is_significant for suspect in localise(case))
    )


def _find_request_symptoms(case: Case) -> Iterator[Symptom]:
    """Yield the workloads whose logs show that a significant part of their work keeps failing, the worst first."""
    measured = [(failures, w) for w in case.workloads if (failures := measure_failures(case, w)) is not None]
    for failures, workload in sorted(measured, key=lambda pair: -pair[0].ratio):
        if assess_lines(case, failures.citations) >= (Course.RECENT if case.evidence.pasted else Course.PERSISTENT):
            error = choose_error(case, frozenset({workload.ref}), [failures.reason or failures.citations[0]])
            quote = f" ({extract_message(error.citation.value, 160)})" if error else ""
            is_severe = failures.ratio >= _MIN_ERROR_RATIO and failures.hourly >= _MIN_ERRORS_PER_HOUR
            yield Symptom(
                f"{workload.ref} is running, but {failures.ratio:.0%} of its log records are errors{quote}",
                frozenset({workload.ref}),
                is_severe and case.is_in_scope(workload.ref, workload.namespace),
                failures.citations,
                impact=Impact.ERRORS,
            )
    if (refused := find_rejected_requests(case)) is not None:
        yield Symptom(f"{refused.source}: {refused.description}", citations=refused.citations, suspect=refused.source)


def _find_pasted_symptoms(case: Case) -> Iterator[Symptom]:
    """Yield the exhausted capacity and slow calls that a paste states, and the paste itself."""
    for node in case.evidence.list_objects(kinds.NODE):
        used, limit = (fields.quantity(node, "status", key, "pods") for key in ("allocated", "allocatable"))
        if used and limit and used >= limit:
            yield Symptom(f"node {fields.name(node)} is full: it runs {used} of {limit} pods (maxPods)")
    for log in case.evidence.logs:
        for group in case.listen(log).remarks:
            if sum(bool(_SLOW_CALL.search(log.lines[n])) for n in group.indexes[-_MIN_SLOW_LINES:]) == _MIN_SLOW_LINES:
                yield Symptom(f"its log shows slow calls: {extract_message(group.line, 160)}")
    yield Symptom("the input was pasted as a problem report", is_conclusive=False)
