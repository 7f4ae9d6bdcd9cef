"""A container's memory limit is too low, or the container leaks memory.

The working set before each OOM kill distinguishes the two. With a limit that is too low, usage reaches it quickly and
stays flat. With a leak, usage grows steadily over the container's lifetime.
"""

import math
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import timedelta
from decimal import ROUND_CEILING, Decimal

from incident_agents._diagnosis.analysers.running.cardinality import find_cardinality_source
from incident_agents._diagnosis.analysers.running.memory_users import (
    MemoryConsumer,
    cite_wal_replay,
    find_memory_consumer,
)
from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.metrics.measures import Measure, measure_of
from incident_agents._diagnosis.metrics.working_sets import Cite, working_set
from incident_agents._diagnosis.reasons.limit_origins import Origin, attribute_to_autoscaler, find_limit_origin
from incident_agents._diagnosis.topology.injectors import get_annotation
from incident_agents._diagnosis.topology.nodes import was_killed_by_node_oom
from incident_agents._diagnosis.workload import Workload, describe_parts
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.metrics.series import Growth, Points, detect_change, inline, measure_growth, to_arrays
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause
from incident_commander.api.quantity import format_memory, parse_quantity

QUESTION = Question(
    topic="memory",
    causes={Cause.APPLICATION_ERROR, Cause.CRASH_LOOP, Cause.MEMORY_LEAK, Cause.MEMORY_LIMIT_TOO_LOW},
    needs=Needs(measures=(Measure.MEMORY,)),
)

_MIB = 1024 * 1024
_SIGKILL_EXIT_CODE = 137
_STARTUP_WINDOW = timedelta(seconds=120)
"""An OOM kill within this time means that the limit is too low even for startup."""

_MIN_LEAK_UPTIME, _MIN_LEAK_RESTARTS = timedelta(hours=1), 5
"""Repeated kills after this much uptime suggest a leak, because the limit was enough for startup and normal work."""
_WEAK_TREND, _STEADY_TREND, _MONOTONIC_TREND = 0.5, 0.85, 0.95
"""Thresholds for ``Growth.steadiness``."""
_FORECAST_HOURS = 0.5
"""How far ahead memory growth is extrapolated."""


@dataclass(frozen=True, slots=True)
class _MemoryUsage:
    """A container's memory limit, usage and last OOM kill."""

    workload: Workload
    pod: Object
    container: pods.Container
    limit: int | None
    killed: str
    """Field path of the OOM termination in the pod, or empty."""
    uptime: timedelta | None
    """The container's uptime when it was killed."""
    trends: tuple[Growth, ...]
    peak: int | None
    points: Points
    cite: Cite | None
    """Builds a citation of the working set series. None without a series."""


@dataclass(frozen=True, slots=True)
class _Verdict:
    cause: Cause
    confidence: int
    description: str
    trend: Growth | None = None


def analyse(case: Case) -> Iterator[Finding]:
    """Yield findings for each container that was OOM-killed or is close to its memory limit."""
    for usages in group_by(_collect_usage(case), lambda usage: (usage.workload.ref, usage.container.name)).values():
        usage = max(usages, key=_severity_key)
        peak = max((other.peak or 0 for other in usages), default=0)
        replays_wal = usage.killed and cite_wal_replay(case, usage.pod, usage.container) is not None
        cardinality_findings = list(find_cardinality_source(case, usage.workload)) if replays_wal else []
        yield from cardinality_findings
        if usage.killed and _has_no_limit(usage) and not any(_is_leaking(trend, None) for trend in usage.trends):
            yield _build_node_oom_finding(usage)
            continue
        for verdict in _classify_oom_kill(usage) if usage.killed else _classify_near_limit(usage):
            finding = _add_explanation(case, usage, verdict, _build_finding(usage, verdict, peak))
            likely_cache = (
                verdict.cause is Cause.MEMORY_LIMIT_TOO_LOW
                and not usage.killed
                and not case.is_unhealthy(usage.pod)
                and not _has_memory_alert(case)
            )
            finding = replace(
                finding, depends_on=finding.depends_on.union(*(source.affected for source in cardinality_findings))
            )
            yield replace(finding, confidence=estimate(finding.confidence, impact=False)) if likely_cache else finding


def _has_no_limit(usage: _MemoryUsage) -> bool:
    """Return True if the container is known to have no memory limit. kubectl table output does not show limits."""
    image = fields.text(usage.container.spec, "image")
    return bool(image) and usage.limit is None and not fields.text(usage.pod, "spec", "resources", "limits", "memory")


def _build_node_oom_finding(usage: _MemoryUsage) -> Finding:
    """Build a finding for a container without a limit that was killed when its node ran out of memory.

    https://kubernetes.io/docs/concepts/scheduling-eviction/node-pressure-eviction/#node-out-of-memory-behavior
    """
    name, node = usage.container.name, f"its node {fields.text(usage.pod, 'spec', 'nodeName')}".rstrip()
    cited_paths = (f"{usage.killed}.reason", f"{usage.container.path}.restartCount")
    return build_workload_finding(
        Cause.CRASH_LOOP,
        usage.workload,
        [usage.pod],
        name,
        confidence=estimate(Basis.OBSERVED),
        summary=f"container {name} has no memory limit, and was killed (OOMKilled) because {node} ran out of memory",
        evidence=[citing.cite_object(usage.pod, path) for path in cited_paths],
        facts={
            "exitCode": str(_SIGKILL_EXIT_CODE),
            "remedy": (
                f"Set resources.requests.memory of {name} to what it needs, so that it gets a node with enough "
                "capacity. Find the largest consumers: `kubectl top pods -A --sort-by=memory`"
            ),
            "avoid": "a higher limit: the container has no limit",
        },
    )


def _severity_key(usage: _MemoryUsage) -> tuple[bool, int, int]:
    return bool(usage.killed), len(usage.trends), usage.container.restarts


def _collect_usage(case: Case) -> Iterator[_MemoryUsage]:
    for workload in case.workloads:
        for pod in workload.active_pods:
            for container in pods.containers(pod):
                killed, uptime = _find_oom_kill(case, pod, container)
                points, cite = working_set(case, workload, pod, container.name)
                if killed or len(points):
                    limit = int(fields.quantity(container.spec, "resources", "limits", "memory") or 0) or None
                    peak = int(max(to_arrays(points)[1].tolist(), default=0)) or None
                    trends = measure_growth(points)
                    yield _MemoryUsage(workload, pod, container, limit, killed, uptime, trends, peak, points, cite)


def _find_oom_kill(case: Case, pod: Object, container: pods.Container) -> tuple[str, timedelta | None]:
    """Return the status path of a recent OOM kill and the uptime before it; the path is empty if none."""
    for state in ("state", "lastState"):
        terminated = fields.mapping(container.status, state, "terminated")
        killed = fields.integer(terminated, "exitCode") == _SIGKILL_EXIT_CODE and _has_oom_alert(case, pod, container)
        if (fields.text(terminated, "reason") != "OOMKilled" and not killed) or was_killed_by_node_oom(
            case, pod, container.name
        ):
            continue
        started, finished = fields.moment(terminated, "startedAt"), fields.moment(terminated, "finishedAt")
        if container.waiting == "CrashLoopBackOff" or case.fresh(finished) or case.is_oom_looping(container):
            uptime = finished - started if started is not None and finished is not None else None
            return f"{container.path}.{state}.terminated", uptime
    return "", None


def _has_oom_alert(case: Case, pod: Object, container: pods.Container) -> bool:
    """Return True if an alert reports an OOM kill of this container.

    The kubelet retains only the last termination, and containerd misses some OOM kills
    (https://github.com/containerd/containerd/issues/8180).
    """
    return any(
        "oom" in alert.name.lower()
        and (alert.labels.get("pod"), alert.labels.get("container")) == (fields.name(pod), container.name)
        for alert in case.alerts
    )


def _is_leaking(trend: Growth, limit: int | None) -> bool:
    """Return True if usage grew steadily by at least 10% of the limit, or of the peak if there is no limit."""
    return trend.monotonicity >= _STEADY_TREND and trend.growth >= 0.1 * (limit or trend.peak)


def _will_reach_limit(trend: Growth, limit: int) -> bool:
    """Return True if usage is near the limit and will reach it soon. A short series shows only the end of a leak."""
    steady = trend.monotonicity >= _MONOTONIC_TREND and trend.growth >= 0.01 * limit
    return steady and trend.last >= 0.9 * limit and trend.last + trend.per_hour * _FORECAST_HOURS >= limit


def _is_flat_near_limit(trend: Growth, limit: int) -> bool:
    return abs(trend.growth) <= 0.06 * limit and trend.last >= 0.8 * limit


def _classify_oom_kill(usage: _MemoryUsage) -> list[_Verdict]:
    """Distinguish a memory leak from a limit that is too low, by usage trend and uptime."""
    leaking = next((s for s in reversed(usage.trends) if _is_leaking(s, usage.limit)), None)
    if leaking is not None:
        confidence = estimate(Basis.OBSERVED, usage.killed, sum(_is_leaking(s, usage.limit) for s in usage.trends) > 1)
        return [
            _Verdict(Cause.MEMORY_LEAK, confidence, "used steadily more memory until it was OOM-killed", leaking),
            _Verdict(
                Cause.MEMORY_LIMIT_TOO_LOW,
                estimate(Basis.CIRCUMSTANTIAL, alternatives=1),
                "was killed at its memory limit",
                leaking,
            ),
        ]
    if usage.limit is not None and any(_is_flat_near_limit(s, usage.limit) for s in usage.trends):
        return [
            _Verdict(
                Cause.MEMORY_LIMIT_TOO_LOW,
                estimate(Basis.REPORTED),
                "was OOM-killed with stable usage at its memory limit",
            )
        ]
    if usage.uptime is not None and usage.uptime <= _STARTUP_WINDOW:
        description = f"was killed at its memory limit {usage.uptime.total_seconds():.0f} s after starting"
        return [
            _Verdict(
                Cause.MEMORY_LIMIT_TOO_LOW, estimate(Basis.REPORTED, gaps=usage.container.restarts < 2), description
            )
        ]
    if usage.uptime is not None and usage.uptime >= _MIN_LEAK_UPTIME and usage.container.restarts >= _MIN_LEAK_RESTARTS:
        description = (
            f"was killed at its memory limit {usage.container.restarts} times, the last time after {usage.uptime}"
        )
        return [
            _Verdict(Cause.MEMORY_LEAK, estimate(Basis.CIRCUMSTANTIAL, "restart history"), description),
            _Verdict(Cause.MEMORY_LIMIT_TOO_LOW, estimate(Basis.CIRCUMSTANTIAL, gaps=1), description),
        ]
    inconclusive = "was killed at its memory limit; there are too few samples to rule out a leak"
    return [
        _Verdict(Cause.MEMORY_LIMIT_TOO_LOW, estimate(Basis.OBSERVED, alternatives=1, gaps=1), inconclusive),
        _Verdict(Cause.MEMORY_LEAK, estimate(Basis.CIRCUMSTANTIAL, gaps=1), inconclusive),
    ]


def _classify_near_limit(usage: _MemoryUsage) -> list[_Verdict]:
    """Classify a container that has not been OOM-killed. Only usage close to the limit is reported."""
    if usage.limit is None or not usage.trends:
        return []
    trend = usage.trends[-1]
    if trend.last >= 0.7 * usage.limit and _WEAK_TREND <= trend.monotonicity < _STEADY_TREND:
        trend = _growth_since_change(usage.points) or trend
    if (_is_leaking(trend, usage.limit) or _will_reach_limit(trend, usage.limit)) and trend.last >= 0.7 * usage.limit:
        confidence = estimate(Basis.OBSERVED, gaps=1 + (trend.last < 0.85 * usage.limit))
        return [_Verdict(Cause.MEMORY_LEAK, confidence, "grows steadily toward its memory limit", trend)]
    if trend.last >= 0.95 * usage.limit and abs(trend.growth) <= 0.06 * usage.limit:
        return [
            _Verdict(Cause.MEMORY_LIMIT_TOO_LOW, estimate(Basis.CIRCUMSTANTIAL), "is within 5% of its memory limit")
        ]
    return []


def _growth_since_change(points: Points) -> Growth | None:
    """Return the growth since the series' change point, ignoring stable usage before a leak began."""
    change = detect_change(points)
    trends = measure_growth([(at, value) for at, value in points if at >= change.at]) if change is not None else ()
    return trends[-1] if trends else None


def _has_memory_alert(case: Case) -> bool:
    """Return True if any alert is about memory."""
    return any(measure_of(alert.name) is Measure.MEMORY or "oom" in alert.name.lower() for alert in case.alerts)


def _describe_limit(limit: int | None) -> str:
    return f"limit of {format_memory(limit)}" if limit is not None else "limit not known"


def _get_limit_annotation(usage: _MemoryUsage) -> str:
    name = usage.container.name
    return get_annotation(name, "limits.memory") if not usage.workload.template_of(name) else ""


def _is_injected(usage: _MemoryUsage) -> bool:
    return usage.workload.is_injected(usage.container.name) or bool(_get_limit_annotation(usage))


def _format_summary(usage: _MemoryUsage, verdict: _Verdict, limit_origin: str = "") -> str:
    name = usage.container.name
    limit = ", ".join(filter(None, (_describe_limit(usage.limit), limit_origin)))
    parts = usage.workload.changed(name) if usage.workload.recent_rollout else []
    tail = f"; the newest revision changed its {describe_parts(parts)}" if parts else ""
    if _is_injected(usage):
        tail = f"; it is not in the template of {usage.workload.ref}: its limit is set where it is injected"
        tail = tail if usage.workload.is_injected(name) else ""
    return f"container {name} {verdict.description} ({limit}){tail}"


def _build_finding(usage: _MemoryUsage, verdict: _Verdict, peak: int) -> Finding:
    """Build the finding for a memory verdict, with usage evidence and a suggested limit."""
    name = usage.container.name
    changed = "resources" in usage.workload.changed(name) and usage.workload.recent_rollout
    termination_fields = ("reason", "finishedAt") if usage.killed else ()
    evidence = [citing.cite_object(usage.pod, f"{usage.killed}.{part}") for part in termination_fields]
    if usage.limit is not None:
        evidence.append(citing.cite_object(usage.pod, f"{usage.container.spec_path}.resources.limits.memory"))
    evidence.append(citing.cite_object(usage.pod, f"{usage.container.path}.restartCount"))
    if usage.cite is not None and usage.peak is not None:
        growth_rate = f", {_format_mib(verdict.trend.per_hour)}/h" if verdict.trend is not None else ""
        evidence.append(usage.cite(f"peak {_format_mib(usage.peak)}{growth_rate} ({name}) {inline(usage.points)}"))
    limit_annotation, injected = _get_limit_annotation(usage), _is_injected(usage)
    facts = {
        "memoryLimit": format_memory(usage.limit) if usage.limit is not None else "",
        "suggestedMemoryLimit": "" if injected else suggested_limit(usage.limit, peak),
        "peakMemory": format_memory(usage.peak) if usage.peak is not None else "",
    }
    if verdict.cause is Cause.MEMORY_LEAK and verdict.trend is not None:
        facts["growthPerHour"] = format_memory(_round_up_to_mib(Decimal(verdict.trend.per_hour)))
    if injected:
        hint = f": annotation {limit_annotation} in the pod template" if limit_annotation else ""
        facts["remedy"] = f"Raise the memory limit of {name} where it is injected{hint}."
        facts["avoid"] = f"a higher limit in {usage.workload.ref}: its template does not have that container"
    return build_workload_finding(
        verdict.cause,
        usage.workload,
        [usage.pod],
        name,
        confidence=estimate(verdict.confidence, timing=changed and verdict.cause is Cause.MEMORY_LIMIT_TOO_LOW),
        summary=_format_summary(usage, verdict),
        evidence=evidence,
        facts=facts,
    )


def _add_explanation(case: Case, usage: _MemoryUsage, verdict: _Verdict, finding: Finding) -> Finding:
    """Add the source of the limit and the memory consumer to the finding."""
    if not usage.killed or usage.limit is None:
        return finding
    consumer = find_memory_consumer(case, usage.workload, usage.pod, usage.container, usage.limit)
    too_low = finding.cause is Cause.MEMORY_LIMIT_TOO_LOW
    set_by = find_limit_origin(case, usage.workload, usage.pod, usage.container, "memory") if too_low else None
    if consumer is None and set_by is None:
        return finding
    facts = _merge_advice(finding, consumer, set_by)
    summary = _format_summary(usage, verdict, set_by.description if set_by is not None else "")
    if consumer is not None:
        summary += "; " + consumer.description
    cited = (*(consumer.citations if consumer is not None else ()), *(set_by.citations if set_by is not None else ()))
    finding = replace(
        finding,
        confidence=max(finding.confidence, estimate(Basis.OBSERVED, usage.killed)) if too_low else finding.confidence,
        summary=summary,
        evidence=(*finding.evidence[:2], *cited, *finding.evidence[2:]),
        facts={fact: value for fact, value in facts.items() if value},
    )
    return attribute_to_autoscaler(finding, set_by)


def _merge_advice(finding: Finding, consumer: MemoryConsumer | None, set_by: Origin | None) -> dict[str, str]:
    """Return the finding's facts with advice about the autoscaler, the application or the limit, in that priority."""
    facts = dict(finding.facts)
    suggested = facts.get("suggestedMemoryLimit")
    if suggested:
        required = max(
            consumer.needs if consumer is not None else 0, int(set_by.before or 0) if set_by is not None else 0
        )
        facts["suggestedMemoryLimit"] = format_memory(
            _round_up_to_mib(max(parse_quantity(suggested), Decimal(required)))
        )
    for reason in (consumer, set_by):
        if reason is not None:
            facts |= {
                "remedy": reason.remedy or facts.get("remedy", ""),
                "avoid": reason.avoid or facts.get("avoid", ""),
            }
    if (consumer is not None and consumer.hidden) or (set_by is not None and set_by.autoscaler is not None):
        facts["suggestedMemoryLimit"] = ""
    return facts


def suggested_limit(limit: int | None, peak: int | None) -> str:
    """Return twice the limit, or 1.5 times the observed peak if that is higher.

    The peak of an OOM-killed container is capped by its limit and understates what it needs.
    """
    wanted = max(Decimal(limit or 0) * 2, Decimal(peak or 0) * 3 / 2)
    return format_memory(_round_up_to_mib(wanted)) if wanted else ""


def _round_up_to_mib(size: Decimal) -> int:
    return int((size / _MIB).to_integral_value(ROUND_CEILING)) * _MIB


def _format_mib(value: float) -> str:
    return f"{math.ceil(value / _MIB)}Mi"
