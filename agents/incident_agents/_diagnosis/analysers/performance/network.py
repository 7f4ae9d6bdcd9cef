"""Network latency or packet loss at a workload or node slows requests.

Network metrics identify the location if there are any. Otherwise it is the localiser's origin, unless CPU starvation
explains the delay. If the origin calls an unmonitored external host, that host is the more common cause.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace

from incident_agents._diagnosis.analysers.performance.node_comparison import find_slower_node
from incident_agents._diagnosis.analysers.performance.packet_loss import find_packet_loss, is_loss, locate_network_fault
from incident_agents._diagnosis.analysers.performance.saturation import describe_cpu_headroom
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.localise.delays import (
    could_explain_delay,
    find_delay_origin,
    find_delayed,
    locate_delay,
)
from incident_agents._diagnosis.localise.span_signals import GAP
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import Movement, list_metric_changes
from incident_agents._diagnosis.metrics.slow_workloads import find_observable, find_slow_throttled_workloads
from incident_agents._diagnosis.symptoms.callees import find_data_producers
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_agents._diagnosis.symptoms.store_errors import ERRORS
from incident_agents._diagnosis.topology.blocking_calls import build_blocking_call_graph
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callees, transitive_callers
from incident_agents._diagnosis.topology.configuration import list_address_settings
from incident_agents._diagnosis.topology.external_hosts import TELEMETRY, extract_called_hosts, is_external_host
from incident_agents._diagnosis.topology.nodes import list_nodes, workloads_by_node
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="network latency and loss",
    causes={Cause.NETWORK_LATENCY, Cause.PACKET_LOSS, Cause.DEPENDENCY_SLOW},
    needs=Needs(measures=(Measure.LATENCY, Measure.LOSS, Measure.RETRANSMISSIONS)),
)

_MAX_SPURIOUS_RETRANSMIT_RATIO = 0.02
"""Fraction of segments that may be retransmitted without real packet loss."""
_SATURATED_CPU_PERCENT = 92.0
"""Node CPU utilisation that is treated as saturated."""
_MIN_DISK_RISE_FACTOR = 2.0
_SLOW_CALL = get_phrases("SlowCall")
"""Log messages about slow but completed calls. They are routine unless the caller itself is slow."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield the most likely location of a network fault, unless CPU starvation explains the latency."""
    metrics = list_metric_changes(case)
    losses = find_packet_loss(metrics)
    slow = find_delayed(case)
    if slow and _has_high_latency(slow) and (node := find_slower_node(case)) and not _is_node_overloaded(metrics, node):
        finding = _build_finding(case, node, slow, estimate(Basis.OBSERVED, "other nodes"), losses)
        yield replace(
            finding, summary=f"{finding.summary[:900]}; pods of the same workloads on other nodes are not slow"
        )
        return
    if (measured_fault := locate_network_fault(case, metrics)) is not None:
        ref, measurement = measured_fault
        has_latency = any(m.measure is Measure.LATENCY and not m.alerted for m in metrics)
        confidence = estimate(Basis.OBSERVED, measurement, slow, impact=slow or not has_latency)
        if (
            is_loss(measurement)
            and measurement.unit == "ratio"
            and measurement.after < _MAX_SPURIOUS_RETRANSMIT_RATIO
            and _find_busy_workloads(metrics)
        ):
            confidence = estimate(confidence, impact=False)  # a CPU-starved peer acknowledges late
        yield _build_finding(
            case, ref, slow, confidence, {ref: measurement} if is_loss(measurement) else {}, measurement
        )
        return
    if not _has_high_latency(slow) or (location := locate_delay(case)) is None:
        return
    starved = (*_find_cpu_starved(case, metrics), *find_slow_throttled_workloads(metrics))
    if any(could_explain_delay(case, ref) for ref in starved):
        return
    nodes = {node for node, hosted in workloads_by_node(case).items() if hosted & slow.keys()}
    losses = {ref: loss for ref, loss in losses.items() if ref in {location, *nodes, *slow}}
    location = max(losses, key=lambda ref: losses[ref].peak, default=location)
    origin = find_delay_origin(case)
    lacks_cpu = not losses and not _has_cpu_data(metrics, slow.keys())
    note = _NO_CPU_METRICS_NOTE if lacks_cpu else ""
    is_saturated = _has_saturated_node(metrics, nodes)
    if losses or (origin and any(shift.signal.quantity is GAP for shift in origin.changes)):
        confidence = estimate(Basis.OBSERVED, alternatives=lacks_cpu, impact=not is_saturated)
        finding = _build_finding(case, location, slow, confidence, losses)
        yield replace(finding, summary=f"{finding.summary}{note}"[:1000])
        return
    if all(m.measure is Measure.LATENCY for m in slow.get(location, ())):  # a delay alone does not explain errors
        has_baseline = _has_latency_baseline(slow)  # otherwise only alert names indicate latency
        is_plausible = (has_baseline or len(slow) > 1) and not (is_saturated or _may_wait_for_new_code(case, location))
        confidence = estimate(Basis.CIRCUMSTANTIAL, has_baseline and not lacks_cpu, impact=is_plausible)
        summary = (
            f"requests are slow ({_format_names(slow)}), possibly because of network latency at {location}; "
            f"no network measurement confirms this, and a slow handler or dependency looks the same{note}"
        )
        yield replace(_build_finding(case, location, slow, confidence, {}), summary=summary)
    if location in slow and (external := _check_external_dependency(case, location, slow)):
        yield external


def _may_wait_for_new_code(case: Case, location: str) -> bool:
    """Return True after a rollout of the workload, or of a dependency or queue consumer without request metrics."""
    if (workload := case.by_ref.get(location)) is None:
        return False
    awaited = transitive_callees(build_blocking_call_graph(case), location) | find_data_producers(case, workload)
    unmonitored = awaited - find_observable(list_metric_changes(case))
    return any(case.by_ref[ref].has_untried_rollout for ref in (location, *unmonitored))


def _format_names(refs: Iterable[str]) -> str:
    return ", ".join(sorted(ref.rsplit("/", 1)[-1] for ref in refs))[:500]


def _check_external_dependency(case: Case, location: str, slow: dict[str, list[Movement]]) -> Finding | None:
    """Return a finding about the external hosts that the slow workload calls, if any."""
    workload = case.by_ref.get(location)
    addresses = list_address_settings(case, workload) if workload is not None and _has_latency_baseline(slow) else ()
    external = [
        s
        for s in addresses
        if s.is_certain and is_external_host(case, s.address.host) and not _is_off_request_path(s.name)
    ]
    if workload is None or any(find_recent_matches(case, workload, error.phrases) for error in ERRORS):
        return None  # its log already identifies the failing dependency
    slow_calls = [
        (log, line, host)
        for log, line in find_recent_matches(case, workload, _SLOW_CALL)
        for host in extract_called_hosts(line)
    ]
    slow_calls = [call for call in slow_calls if is_external_host(case, call[2])] if _has_latency_baseline(slow) else []
    hosts = list(dict.fromkeys([*(host for _, _, host in slow_calls), *(s.address.host for s in external)]))
    if not hosts or (workload.has_untried_rollout and not slow_calls):
        return None  # a configured address alone does not outweigh new code
    return Finding(
        cause=Cause.DEPENDENCY_SLOW,
        object=None,
        confidence=estimate(Basis.CIRCUMSTANTIAL, "healthy dependencies"),
        summary=(
            f"{workload.ref} is slow, but its in-cluster dependencies are not: "
            f"it {'waits' if slow_calls else 'may be waiting'} for {' or '.join(hosts[:3])}, "
            "outside the cluster and not monitored"
        ),
        evidence=(
            *(m.citation for m in slow[location][:2]),
            *(citing.cite_log(log, line) for log, line, _ in slow_calls[-2:]),
            *(s.citation for s in external[:3]),
        ),
        facts={"dependency": hosts[0], "dependent": workload.short_ref},
        affected=frozenset({location, *(slow.keys() & transitive_callers(build_call_graph(case), location))}),
    )


def _is_off_request_path(name: str) -> bool:
    """Return True if the variable name denotes a telemetry or browser URL, which requests do not wait for."""
    return any(pattern.search(name.replace("_", " ")) for pattern in (TELEMETRY, _BROWSER_URL_NAME))


_BROWSER_URL_NAME = re.compile(
    r"\b(?:public|frontend|site|web|cors|origins?|redirect|callback|return|docs?|help|support|logo|images?|assets?|cdn"
    r"|home ?page|terms|privacy)\b",
    re.IGNORECASE,
)

_NO_CPU_METRICS_NOTE = "; there are no CPU metrics, so CPU starvation is not ruled out"


def _has_cpu_data(metrics: list[Movement], slow: Iterable[str]) -> bool:
    """Return True if a slow workload has CPU metrics, or if all data comes from alerts, which would cover CPU too."""
    with_cpu = {m.subject for m in metrics if m.measure in (Measure.CPU, Measure.THROTTLING)}
    return any(ref in with_cpu for ref in slow) or all(m.alerted for m in metrics)


def _has_high_latency(slow: dict[str, list[Movement]]) -> bool:
    """Return True if any workload has high latency. Errors alone do not indicate a network delay."""
    return any(m.measure is Measure.LATENCY for moves in slow.values() for m in moves)


def _has_latency_baseline(slow: dict[str, list[Movement]]) -> bool:
    """Return True if latency has before and after values, from a series or an alert."""
    return any(m.measure is Measure.LATENCY and m.before is not None for moves in slow.values() for m in moves)


def _has_saturated_node(metrics: list[Movement], nodes: set[str]) -> bool:
    """Return True if any of the nodes has saturated CPU."""
    return any(
        m.measure is Measure.CPU and m.subject in nodes and m.after >= _SATURATED_CPU_PERCENT and not m.alerted
        for m in metrics
    )


def _is_node_overloaded(metrics: list[Movement], node: str) -> bool:
    """Return True if the node has saturated CPU or much higher disk load. Either also slows its pods."""
    disk = any(
        m.measure is Measure.DISK and m.subject == node and m.rise_factor >= _MIN_DISK_RISE_FACTOR for m in metrics
    )
    return disk or _has_saturated_node(metrics, {node})


_MIN_INCREASE = {Measure.CPU: 0.08, Measure.THROTTLING: 0.15}
"""In cores and as a fraction of CFS periods. The ``saturation`` analyser reports such increases."""


def _find_busy_workloads(metrics: list[Movement]) -> frozenset[str]:
    """Return the workloads that are throttled or use much more CPU than before."""
    return frozenset(
        m.subject
        for m in metrics
        if m.measure in (Measure.THROTTLING, Measure.CPU)
        and not m.subject.startswith("Node/")
        and (m.alerted or (m.rise_factor >= 2.5 and m.increase >= _MIN_INCREASE[m.measure]))
    )


def _find_cpu_starved(case: Case, metrics: list[Movement]) -> Iterator[str]:
    """Yield the busy workloads that are throttled or may be close to their CPU limit."""
    for ref in _find_busy_workloads(metrics):
        cpu_metrics = [m for m in metrics if m.subject == ref and m.measure in (Measure.THROTTLING, Measure.CPU)]
        throttled = any(
            m.measure is Measure.THROTTLING and (m.alerted or m.after >= _MIN_THROTTLED_RATIO) for m in cpu_metrics
        )
        workload = case.by_ref.get(ref)
        if (
            throttled
            or workload is None
            or not describe_cpu_headroom(workload, [m for m in cpu_metrics if m.measure is Measure.CPU])
        ):
            yield ref


_MIN_THROTTLED_RATIO = 0.05
"""Fraction of CFS periods."""


def _build_finding(
    case: Case,
    location: str,
    slow: dict[str, list[Movement]],
    confidence: int,
    losses: dict[str, Movement],
    measurement: Movement | None = None,
) -> Finding:
    """Build a latency or packet loss finding. ``measurement`` is a network metric from the location itself."""
    cause = Cause.PACKET_LOSS if losses else Cause.NETWORK_LATENCY
    problem = "packet loss" if losses else "network latency"
    evidence = [measurement.citation] if measurement is not None else []
    evidence += [m.citation for m in slow.get(location, [])[:3]]
    evidence += [m.citation for m in losses.values()][:2]
    evidence += [m.citation for ref, moves in slow.items() if ref != location for m in moves[:1]]
    reason = (
        f"{measurement.name} {measurement.description}"
        if measurement is not None
        else f"this best explains the slow workloads ({_format_names(slow)})"
    )
    summary = f"{problem} at {location}: {reason}"
    graph, delayed = build_call_graph(case), workloads_by_node(case).get(location, {location})
    reached = delayed.union(*(transitive_callers(graph, ref).union(graph.get(ref, ())) for ref in delayed))
    about = frozenset({location, *(slow.keys() & reached)})
    if location.startswith("Node/"):
        name = location.removeprefix("Node/")
        object_ = next((build_target_ref(n) for n in list_nodes(case) if fields.name(n) == name), None)
        return Finding(cause, object_, confidence, summary, tuple(evidence), {"node": name}, about)
    workload = case.by_ref.get(location)
    if workload is None:
        raise LookupError(location)
    slowest = max(slow.get(location, []), key=lambda m: m.increase, default=None)
    facts = {}
    if slowest is not None and slowest.before is not None:
        key = "loss" if losses else "latency"
        facts = {key: f"{slowest.after:.4g}", "baseline": f"{slowest.before:.4g}"}
    return build_workload_finding(
        cause, workload, confidence=confidence, summary=summary, evidence=evidence, facts=facts, affected=about
    )
