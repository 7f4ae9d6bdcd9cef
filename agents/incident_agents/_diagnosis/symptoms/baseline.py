"""Check that a finding is what sets the failing workload apart from healthy peers and from its own past."""

from collections.abc import Sequence

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, Outcome
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import list_metric_changes
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callees
from incident_commander._facts.logs.addresses import CONNECTION_FAILURES
from incident_commander.api.causes import Cause
from incident_commander.api.statement import CitationKind

_PROXIES = ("istio-proxy", "linkerd-proxy", "envoy")
_MIN_RISE_FACTOR, _MIN_SLOWDOWN_FACTOR, _MIN_SLOWDOWN_MILLISECONDS = 1.3, 2.0, 5.0


def check_baseline(case: Case, finding: Finding, rivals: Sequence[Finding]) -> Outcome:
    """Check that the finding sets the workload apart from its own past or from healthy workloads.

    A rollout, ConfigMap edit or metric shift passes. An error that follows from a connectivity fault fails, as does
    load that cannot explain the slowdown. ``rivals`` holds all findings. None means undecided.
    """
    facts, workloads = finding.facts, finding.list_workloads(case)
    if finding.cause is Cause.APPLICATION_ERROR and (rival := _find_connectivity_cause(finding, rivals)):
        return False, f"the logged error follows from {rival.cause} in the same workload"
    if finding.cause is Cause.TRAFFIC_SURGE and "client" not in facts and (objection := _refute_surge(case, finding)):
        return False, objection
    if finding.cause is Cause.HPA_AT_MAXIMUM and case.evidence.target is None and len(workloads) == 1:
        ref = workloads[0].ref
        if _is_flat(case, ref, Measure.CPU, Measure.REQUESTS) or _is_flat(case, ref, Measure.LATENCY):
            return False, "the workload's load or latency is the same as before"
    if finding.cause is Cause.DNS_RESOLUTION_FAILURE:
        failing = {
            ref for ref, errors in case.connection_errors.items() if any(error.is_dns_failure for error in errors)
        }
        if failing == {str(finding.object)} and any(
            any(case.listen_to(w)) for w in case.workloads if w.ref not in failing
        ):
            return True, "no other workload logs failed lookups"
    if facts.get("recentRollout") == "true" and "servedRevision" in facts:
        return True, "an earlier revision was healthy"
    if "changedConfigMap" in facts:
        return True, "the configuration changed shortly before the failure"
    return (True, "the metric differs from its earlier level") if "baseline" in facts else None


def _find_connectivity_cause(finding: Finding, rivals: Sequence[Finding]) -> Finding | None:
    """Return the workload's own connectivity fault, if the finding only quotes failed connections or a mesh proxy."""
    lines = [citation for citation in finding.evidence if citation.kind is CitationKind.LOG]
    others = (line for line in lines if line.source.container not in _PROXIES or line.source.is_previous)
    if not lines or not all(CONNECTION_FAILURES.search(line.value) for line in others):
        return None
    causes = (r for r in rivals if r.cause.record.blocks_connections and r.confidence >= CONFIDENCE_THRESHOLD)
    return next((cause for cause in causes if str(finding.object) in cause.affected), None)


def _refute_surge(case: Case, finding: Finding) -> str:
    """Return the reason why more requests do not explain the latency, or an empty string."""
    latencies = sorted((m for m in list_metric_changes(case) if m.measure is Measure.LATENCY), key=lambda m: m.increase)
    delays = {
        m.subject: m.increase
        for m in latencies
        if m.alerted or (m.rise_factor >= _MIN_SLOWDOWN_FACTOR and m.increase >= _MIN_SLOWDOWN_MILLISECONDS)
    }
    callers = {
        ref for ref in finding.depends_on if str(finding.object) in build_call_graph(case).get(ref, ())
    } or finding.depends_on
    if callers and callers <= delays.keys():
        return "the callers are slow at their usual request rate, so the extra requests are probably retries"
    # A delay originates where no dependency accounts for at least half of it.
    origins = (
        ref
        for ref in delays
        if ref in case.by_ref
        and not any(
            2 * delays.get(callee, -1) >= delays[ref] for callee in transitive_callees(build_call_graph(case), ref)
        )
    )
    origin = max(origins, key=lambda ref: delays[ref], default=None)
    if origin is not None and (
        _is_flat(case, origin, Measure.REQUESTS)
        or finding.affected.isdisjoint({origin, *transitive_callees(build_call_graph(case), origin)})
    ):
        return "the largest delay starts in a workload that the extra requests do not reach"
    return ""


def _is_flat(case: Case, ref: str, *measures: Measure) -> bool:
    """Return True if the workload has metrics of these kinds and none has risen."""
    metrics = [m for m in list_metric_changes(case) if m.subject == ref and m.measure in measures]
    return bool(metrics) and all(m.rise_factor < _MIN_RISE_FACTOR and not m.alerted for m in metrics)
