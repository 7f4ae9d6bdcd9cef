"""A workload or node saturates its CPU or disk, or is throttled, compared with its baseline."""

import re
from collections.abc import Iterator, Mapping, Sequence
from math import inf

from incident_agents._diagnosis.analysers.performance.traffic_surges import MIN_LOAD_PER_SECOND, Surge, list_surges
from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding, build_workload_finding
from incident_agents._diagnosis.localise.delays import could_explain_delay
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import Movement, is_new, list_metric_changes
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.slow_statements import make_statement_ref, slow_statements
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.topology.nodes import list_node_pods
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="CPU",
    causes={Cause.CPU_SATURATED, Cause.DISK_SATURATED, Cause.TRAFFIC_SURGE},
    needs=Needs(measures=(Measure.CPU,)),
)

_MIN_RISE_FACTOR, _MIN_INCREASE_CORES, _MIN_THROTTLING_INCREASE = 2.5, 0.05, 0.15
_NODE_BUSY_PERCENT = 85.0
_NEAR_LIMIT_RATIO = 0.8
"""Fraction of the CPU limit below which usage, averaged over minutes, does not indicate throttling."""
_CPU_LIMIT_PATH = ("resources", "limits", "cpu")
_MAX_LISTED_NAMES = 5
_HIGH_THROTTLED_RATIO = 0.25
"""The threshold of the Kubernetes mixin's CPUThrottlingHigh alert."""
_MAX_IDLE_CORES = 0.25
_MIN_USUAL_REQUESTS_PER_SECOND = 0.05
_MAX_STARTUP_CORES = 0.5
"""CPU usage that is normal shortly after startup."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload and node whose CPU usage or load increased."""
    by_subject = group_by(list_metric_changes(case), lambda movement: movement.subject)
    for subject, metrics in by_subject.items():
        if subject.startswith("Node/"):
            yield from _check_node(case, subject, metrics)
        else:
            yield from _check_workload(case, subject, metrics)
    yield from _check_surges(case, list_surges(case), by_subject)


def _check_workload(case: Case, subject: str, metrics: list[Movement]) -> Iterator[Finding]:
    """Check a workload's metrics for increased CPU usage or throttling."""
    workload = case.by_ref.get(subject)
    if workload is None:
        return
    cpu = [m for m in metrics if m.measure is Measure.CPU and _has_risen(m, _MIN_RISE_FACTOR, _MIN_INCREASE_CORES)]
    throttled = [
        m
        for m in metrics
        if m.measure is Measure.THROTTLING and _has_risen(m, _MIN_RISE_FACTOR, _MIN_THROTTLING_INCREASE)
    ]
    if not cpu and not throttled:
        return
    slow = [m for m in metrics if m.measure is Measure.LATENCY and _has_latency_risen(m)]
    measured = any(not m.alerted for m in cpu + throttled)
    benign_reason = describe_cpu_headroom(workload, cpu) if not throttled else ""
    if not (benign_reason or throttled or slow) and all(
        is_new(workload, m) and m.peak < _MAX_STARTUP_CORES for m in cpu
    ):
        benign_reason = ", but it is still low"
    if not (benign_reason or cpu or slow) and _is_throttling_harmless(metrics, throttled):
        benign_reason = ", but its latency has not increased"
    if not (benign_reason or throttled or slow) and _are_callers_unaffected(case, workload):
        benign_reason = ", but its callers' latency has not increased"
    if not benign_reason and workload.kind in ("Job", "CronJob") and workload.ref not in case.target_refs:
        benign_reason = ", which is normal for a batch job"
    if not benign_reason and all(_is_from_replaced_pod(workload, m, metrics) for m in cpu + throttled):
        benign_reason = ", in a pod that has since been replaced"
    if not (benign_reason or throttled) and _is_nearly_idle(metrics):
        benign_reason = ", but it is still nearly idle"
    if not (benign_reason or could_explain_delay(case, subject)):
        benign_reason = ", which does not explain the slow workloads"
    confidence = estimate(Basis.OBSERVED, cpu and throttled, slow, measured, gaps=1)
    top = max((m for m in cpu or throttled), key=lambda m: m.rise_factor)
    if top.before is None and not slow:
        confidence = estimate(confidence, gaps=1)  # throttling alerts also fire for healthy workloads
    metric_label = "its CPU usage" if cpu else "its fraction of throttled periods"
    detail = (
        f"{metric_label} rose from {top.before:.3g} to {top.after:.3g}"
        if top.before is not None
        else "reported by an alert"
    )
    cited = [m.citation for m in sorted(cpu + throttled + slow, key=lambda m: m.alerted)]
    facts = {"usage": f"{top.after:.3g}", "baseline": f"{top.before:.3g}"} if top.before is not None else {}
    # A single slow query can be the reason for a database's CPU usage.
    statement = {make_statement_ref(workload)} if slow_statements(case, workload).is_single_query else set()
    problem = (
        "uses more CPU than before" if benign_reason else f"is short of CPU{' and throttled' if throttled else ''}"
    )
    yield build_workload_finding(
        Cause.CPU_SATURATED,
        workload,
        list(workload.ready[:1]),
        confidence=estimate(confidence, impact=not benign_reason),
        summary=Summary(f"{workload.ref} {problem}", f"{detail}{benign_reason}"),
        evidence=cited,
        facts=facts,
        depends_on=statement,
    )


def _is_nearly_idle(metrics: Sequence[Movement]) -> bool:
    """Return True if a workload has no alert, hardly any requests and little CPU usage."""
    rates = [max(m.after, m.before or 0.0) for m in metrics if m.measure is Measure.REQUESTS]
    is_busy = any(m.alerted or (m.measure is Measure.CPU and m.after >= _MAX_IDLE_CORES) for m in metrics)
    return bool(rates) and sum(rates) < MIN_LOAD_PER_SECOND and not is_busy


def _describe_rise(rate: Movement, possessive: str) -> str:
    """State a request rate as a multiple of the usual one, unless that is too low to divide by."""
    if rate.before is not None and rate.before < _MIN_USUAL_REQUESTS_PER_SECOND:
        return f"{rate.after:,.1f} requests per second, after almost none before"
    return f"{rate.rise_factor:.1f} times {possessive} usual requests"


def _check_surges(
    case: Case, candidates: Sequence[Surge], by_subject: Mapping[str, Sequence[Movement]]
) -> Iterator[Finding]:
    """Yield a finding if a traffic surge overloads or slows a workload that it reaches.

    The finding is about the entry point or, if there are several, the most overloaded workload.
    """
    harmful = [(surge, overload) for surge in candidates if (overload := _find_overload_metrics(surge, by_subject))]
    if not harmful:
        return
    surge = max((candidate for candidate, _ in harmful), key=lambda candidate: candidate.requests.rise_factor)
    request_rate, overload = surge.requests, list({id(m): m for _, metrics in harmful for m in metrics}.values())
    worst = case.by_ref.get(
        max(overload, key=lambda m: (m.measure is Measure.THROTTLING, m.after, m.rise_factor)).subject
    )
    workload = surge.workload if len(harmful) == 1 or worst is None else worst
    names = sorted({m.subject.rsplit("/", 1)[-1] for m in overload})
    more = f" and {len(names) - _MAX_LISTED_NAMES} more" if len(names) > _MAX_LISTED_NAMES else ""
    description = (
        f"{surge.workload.ref} gets {_describe_rise(request_rate, 'its')}, and "
        f"{', '.join(names[:_MAX_LISTED_NAMES])}{more}"
    )
    if workload is not surge.workload:
        description = f"{len(harmful)} workloads get up to {_describe_rise(request_rate, 'their')}, and {workload.ref}"
    is_overloaded = any(m.subject == workload.ref for m in overload)
    confidence = estimate(Basis.OBSERVED, request_rate.rise_factor >= _MIN_RISE_FACTOR, is_overloaded, gaps=1)
    yield build_workload_finding(
        Cause.TRAFFIC_SURGE,
        workload,
        list(workload.ready[:1]),
        confidence=confidence,
        summary=f"{description} cannot keep up",
        evidence=[request_rate.citation, *(m.citation for m in sorted(overload, key=lambda m: -m.rise_factor)[:3])],
        facts={"rate": f"{request_rate.after:.3g}", "baseline": f"{request_rate.before:.3g}"},
        affected=frozenset[str]().union(*(candidate.reached for candidate, _ in harmful)),
        depends_on=frozenset[str]().union(*(candidate.steady_callers for candidate, _ in harmful)),
    )


def _find_overload_metrics(surge: Surge, by_subject: Mapping[str, Sequence[Movement]]) -> list[Movement]:
    return [
        m
        for ref in surge.reached
        for m in by_subject.get(ref, ())
        if _shows_overload(m) and not _predates_surge(m, surge.requests)
    ]


def _shows_overload(metric: Movement) -> bool:
    if metric.measure is Measure.LATENCY:
        return _has_latency_risen(metric)
    min_increase = {Measure.THROTTLING: _MIN_THROTTLING_INCREASE, Measure.CPU: _MIN_INCREASE_CORES}.get(metric.measure)
    return min_increase is not None and _has_risen(metric, 2.0, min_increase)


def _has_latency_risen(metric: Movement) -> bool:
    return _has_risen(metric, 2.0, 5.0)


def _predates_surge(symptom: Movement, requests: Movement) -> bool:
    """Return True if the symptom began before the request rate rose, which suggests retries."""
    symptom_change, rate_change = symptom.change, requests.change
    return symptom_change is not None and rate_change is not None and symptom_change.latest < rate_change.earliest


def _is_from_replaced_pod(workload: Workload, increase: Movement, metrics: list[Movement]) -> bool:
    """Return True if all current pods were created after the increase and measure less than half its level."""
    if increase.since is None or not workload.active_pods:
        return False
    created_at = {fields.name(pod): fields.created(pod) for pod in workload.active_pods}
    current = [m for m in metrics if m.name == increase.name and m.points and m.labels.get("pod") in created_at]
    later = all(at is not None and at.timestamp() > increase.since for at in created_at.values())
    return (
        later
        and {m.labels["pod"] for m in current} == created_at.keys()
        and all(m.points[-1][1] < increase.after / 2 for m in current)
    )


def _is_throttling_harmless(metrics: list[Movement], throttled: list[Movement]) -> bool:
    """Return True if throttling is mild and latency is measured, so that any impact would be visible."""
    has_latency = any(m.measure is Measure.LATENCY and not m.alerted for m in metrics)
    return has_latency and all(not m.alerted and m.after < _HIGH_THROTTLED_RATIO for m in throttled)


def _are_callers_unaffected(case: Case, workload: Workload) -> bool:
    """Return True if the workload's callers have latency metrics and none has increased."""
    callers = {ref for ref, callees in build_call_graph(case).items() if workload.ref in callees}
    latencies = [m for m in list_metric_changes(case) if m.measure is Measure.LATENCY and m.subject in callers]
    return any(not m.alerted for m in latencies) and not any(_has_latency_risen(m) for m in latencies)


def describe_cpu_headroom(workload: Workload, cpu: list[Movement]) -> str:
    """Return a summary clause if peak CPU usage is well below the limit, otherwise an empty string."""
    limits = [
        sum(float(fields.quantity(c, *_CPU_LIMIT_PATH) or inf) for c in fields.items(pod, "spec", "containers"))
        for pod in workload.active_pods
    ]
    # A new pod's usage is underreported until it has run for a full rate window.
    used = [m for m in cpu if not m.alerted and not is_new(workload, m) and not _RELATIVE_METRIC.search(m.name)]
    peak = max((m.peak for m in used), default=None)
    if not limits or peak is None or min(limits) == inf or peak >= _NEAR_LIMIT_RATIO * min(limits):
        return ""
    return f", which is {peak / min(limits):.0%} of its limit"


_RELATIVE_METRIC = re.compile(r"process_cpu_usage|utili[sz]ation|percent|pct", re.IGNORECASE)
"""Names of metrics that are ratios or percentages and cannot be compared with a limit in cores."""


def _has_risen(metric: Movement, min_factor: float, min_increase: float) -> bool:
    return metric.alerted or (metric.rise_factor >= min_factor and metric.increase >= min_increase)


def _check_node(case: Case, subject: str, metrics: list[Movement]) -> Iterator[Finding]:
    """Yield findings for a node's saturated CPU (percent of all cores) or disks (percent or ratio)."""
    node = case.find(kinds.NODE, "", subject.removeprefix("Node/"))
    causes = {Measure.CPU: Cause.CPU_SATURATED, Measure.DISK: Cause.DISK_SATURATED}
    for m in metrics:
        busy = m.after >= _NODE_BUSY_PERCENT or (m.measure is Measure.DISK and 0.9 <= m.after <= 1.0)
        if node is None or m.measure not in causes or m.before is None or not busy or m.rise_factor < 1.3:
            continue
        yield build_object_finding(
            causes[m.measure],
            node,
            confidence=estimate(Basis.OBSERVED),
            summary=f"node {fields.name(node)} is busy: {m.name} is {m.after:.3g}, up from {m.before:.3g}",
            evidence=(m.citation,),
            facts={"node": fields.name(node), "usage": f"{m.after:.3g}", "baseline": f"{m.before:.3g}"},
            affected=map(case.workload_of, list_node_pods(case, node)),
        )
