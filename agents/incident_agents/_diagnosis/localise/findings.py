"""Report the localised workload, and detect the findings that the measurement contradicts."""

from dataclasses import replace

from incident_agents._diagnosis.attribution.outages import build_request_graph, find_outages
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import MAX_REMARK_CONFIDENCE
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.localise.delays import locate_delay
from incident_agents._diagnosis.localise.ranking import localise
from incident_agents._diagnosis.localise.span_signals import GAP
from incident_agents._diagnosis.metrics.movements import list_metric_changes
from incident_agents._diagnosis.metrics.slow_workloads import find_observable
from incident_agents._diagnosis.topology.calls import transitive_callees
from incident_commander.api.causes import Cause
from incident_commander.api.statement import LOCALISER, CitationKind

_MAX_CHANGES = 3


def add_location(case: Case, unknown: Finding) -> Finding:
    """Add the workload that changed most to the ``Unknown`` finding. The result authorises no write.

    Unhealthy pods, or a target without a ready pod, are a better lead than any measurement. Without traces, a quoted
    error is better than a weak one.
    """
    top = next(iter(localise(case)), None)
    down = (w for w in case.workloads if w.ref in case.target_refs and w.active_pods and not w.ready)
    if top is None or any(case.is_in_scope(w.ref, w.namespace) for w in (*down, *(w for w, _ in case.unhealthy_pods))):
        return unknown
    changes = top.changes[:_MAX_CHANGES]
    # The summary opens with the alert's own measurement, and a second figure for those requests would contradict it.
    is_measured = any(outage.workload.ref == top.workload.ref for outage in find_outages(case)[:1])
    shown = "; ".join(c.describe() for c in changes if not (is_measured and c.signal.quantity.source == "requests"))
    description = f"{top.workload.ref}: {shown}" if shown else top.workload.ref
    cited = tuple(change.signal.cite(change.describe()) for change in changes)
    if top.confidence <= MAX_REMARK_CONFIDENCE:
        summary = f"{unknown.summary}; the largest change, which may be unrelated, is at {description}"
        hinted = replace(unknown, summary=summary, evidence=(*unknown.evidence, *cited))
        keeps_object = case.evidence.target or (unknown.facts and not case.evidence.spans)
        return hinted if keeps_object else replace(hinted, object=top.workload.target, analyser=LOCALISER)
    remedy = f"Check the logs, recent changes and dependencies of {top.workload.ref}."
    return replace(
        unknown,
        object=top.workload.target,
        confidence=top.confidence,
        summary=f"the problem begins at {description}; {unknown.summary}",
        evidence=(*cited, *unknown.evidence),
        facts=unknown.facts if unknown.facts and unknown.object == top.workload.target else {"remedy": remedy},
        analyser=LOCALISER,
    )


def contradicts_location(case: Case, finding: Finding) -> bool:
    """Return True if the finding disagrees with the measurement."""
    if not (case.alerts or case.evidence.spans):
        return False  # no location would be reported in a finding's place
    return (_is_contradicted if finding.cause.record.performance else _is_unlinked_signature)(case, finding)


def _is_unlinked_signature(case: Case, finding: Finding) -> bool:
    """Return True if only the log of healthy pods supports the finding, and the measured problem begins elsewhere."""
    if {c.kind for c in finding.evidence} != {CitationKind.LOG} or str(finding.object) not in case.by_ref:
        return False
    if any(not w.ready or case.list_unhealthy_pods(w) for w in finding.list_workloads(case)):
        return False
    origin = next(iter(localise(case)), None)
    if origin is None or origin.confidence <= MAX_REMARK_CONFIDENCE:
        return False
    measured = [s.signal.quantity for s in origin.changes if s.signal.quantity.source != "logs"]
    symptoms, linked = [quantity for quantity in measured if quantity.symptom], {origin.workload.ref}
    if all(quantity.is_inherited or quantity.symptom == "failing" for quantity in symptoms):
        # The origin may pass on the error of a callee, or of a consumer behind a queue that degraded with it.
        graph = build_request_graph(case)
        callees = transitive_callees(graph, origin.workload.ref)
        linked |= callees | {s.workload.ref for s in localise(case) if graph[s.workload.ref] & callees}
    return bool(symptoms) and linked.isdisjoint({str(finding.object), *finding.affected, *finding.depends_on})


def _is_contradicted(case: Case, finding: Finding) -> bool:
    """Return True if the problem begins elsewhere or is of another kind, or if traces show no problem."""
    origin, subject = next(iter(localise(case)), None), str(finding.object)
    if origin is None or not origin.is_significant or origin.changes[0].signal.quantity.source == "logs":
        # Throttling at a limit needs no baseline, so traces that show no change do not refute it.
        return _is_traced(case) and finding.cause is not Cause.CPU_THROTTLED
    main = origin.changes[0].signal.quantity
    if finding.cause is Cause.NETWORK_LATENCY:
        has_gap = any(shift.signal.quantity is GAP for shift in origin.changes)
        if main.symptom != "slow" or not (main is GAP or main.is_inherited) or (_is_traced(case) and not has_gap):
            return True
        if subject == locate_delay(case):
            return subject == origin.workload.ref and origin.confidence <= MAX_REMARK_CONFIDENCE
    if finding.cause is Cause.TRAFFIC_SURGE or subject not in case.by_ref:
        return origin.workload.ref not in finding.affected
    is_callee = subject in build_request_graph(case)[origin.workload.ref]
    if main.is_inherited and is_callee and subject not in find_observable(list_metric_changes(case)):
        return False  # a callee without request metrics is only visible in its callers
    return origin.workload.ref != subject


def _is_traced(case: Case) -> bool:
    """Return True if there are spans from before the alert to compare with."""
    alerted_at = (case.symptom_at or case.now).timestamp()
    return any(span.start < alerted_at for span in case.evidence.spans)
