"""Memory: is the limit too low for what the container needs, or does the container never give back?

Told apart by the working set before each kill: a container that needs more than it may have runs into its
limit at once and stays flat; one that leaks grows steadily for as long as it lives.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import timedelta
from decimal import ROUND_CEILING, Decimal

from incident_agents.diagnosis.analysers.running.limit_origins import Origin, at_setter, origin
from incident_agents.diagnosis.analysers.running.memory_users import User, replaying, user
from incident_agents.diagnosis.analysers.running.series_makers import series_makers
from incident_agents.diagnosis.case import Case, grouped
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload
from incident_agents.diagnosis.metrics.measures import Measure, measure_of
from incident_agents.diagnosis.metrics.working_sets import Cite, working_set
from incident_agents.diagnosis.topology.injectors import annotation
from incident_agents.diagnosis.topology.nodes import killed_for_node
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.quantity import format_memory, parse_quantity
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.series import Growth, Points, changes, growths, inline, samples
from incident_commander.ports import Object

QUESTION = Question(
    topic="memory",
    causes={Cause.APPLICATION_ERROR, Cause.CRASH_LOOP, Cause.MEMORY_LEAK, Cause.MEMORY_LIMIT_TOO_LOW},
    needs=Needs(measures=(Measure.MEMORY,)),
)

_MIB = 1024 * 1024
_SIGKILL = 137
_QUICK = timedelta(seconds=120)
"""Killed within this time after its start: the limit does not even hold what starting takes."""

_LONG, _AGAIN = timedelta(hours=1), 5
"""Killed again and again, each time after so long: what starting and working take was there all the while."""
_MAYBE, _STEADY, _EVERY_POINT = 0.5, 0.85, 0.95
"""Of the steadiness of growth."""
_SOON = 0.5
"""Hours."""


@dataclass(frozen=True, slots=True)
class _Use:
    """One container and what is known of its memory."""

    workload: Workload
    pod: Object
    container: pods.Container
    limit: int | None
    killed: str
    """Path of the termination by the OOM killer, or empty."""
    lived: timedelta | None
    """How long the container lived before that."""
    shapes: tuple[Growth, ...]
    peak: int | None
    points: Points
    cite: Cite | None
    """Of the series that the points are of; None when there is none."""


@dataclass(frozen=True, slots=True)
class _Verdict:
    cause: Cause
    confidence: int
    words: str
    shape: Growth | None = None


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each workload and container that was killed for its memory or is about to be."""
    for uses in grouped(_uses(case), lambda use: (use.workload.ref, use.container.name)).values():
        use = max(uses, key=_order)
        most = max((other.peak or 0 for other in uses), default=0)
        gathers = use.killed and replaying(case, use.pod, use.container) is not None
        makers = list(series_makers(case, use.workload)) if gathers else []
        yield from makers
        if use.killed and _unlimited(use) and not any(_leaks(shape, None) for shape in use.shapes):
            yield _of_full_node(case, use)
            continue
        for verdict in _after_kill(use) if use.killed else _before_kill(use):
            finding = _with_reason(case, use, _finding(use, verdict, most))
            like_any_cache = verdict.words == _FULL and not case.unwell(use.pod) and not _alerted(case)
            but_once = use.killed and verdict.shape is None and _got_over(case, use)
            finding = replace(finding, depends_on=finding.depends_on.union(*(maker.about for maker in makers)))
            yield replace(finding, confidence=min(finding.confidence, 44)) if like_any_cache or but_once else finding


def _unlimited(use: _Use) -> bool:
    """Whether it is known to have no limit: a table of pods does not show any."""
    shown = fields.text(use.container.spec, "image")
    return bool(shown) and use.limit is None and not fields.text(use.pod, "spec", "resources", "limits", "memory")


def _of_full_node(case: Case, use: _Use) -> Finding:
    """https://kubernetes.io/docs/concepts/scheduling-eviction/node-pressure-eviction/#node-out-of-memory-behavior"""
    name, node = use.container.name, f"its node {fields.text(use.pod, 'spec', 'nodeName')}".rstrip()
    shown = (f"{use.killed}.reason", f"{use.container.path}.restartCount")
    return of_workload(
        Cause.CRASH_LOOP,
        use.workload,
        [use.pod],
        name,
        confidence=44 if _got_over(case, use) else 76,
        summary=f"container {name} has no memory limit, and was killed (OOMKilled) because {node} ran out of memory",
        evidence=[citing.of_object(use.pod, path) for path in shown],
        facts={
            "exitCode": str(_SIGKILL),
            "remedy": f"Set resources.requests.memory of {name} to what it needs, so that it gets a node with room. "
            "See who fills the node: kubectl top pods -A --sort-by=memory",
            "avoid": "a higher limit: it has none",
        },
    )


def _order(use: _Use) -> tuple[bool, int, int]:
    return bool(use.killed), len(use.shapes), use.container.restarts


def _uses(case: Case) -> Iterator[_Use]:
    for workload in case.workloads:
        for pod in workload.living:
            for container in pods.containers(pod):
                killed, lived = _oom(case, pod, container)
                points, cite = working_set(case, workload, pod, container.name)
                if killed or len(points):
                    limit = int(fields.quantity(container.spec, "resources", "limits", "memory") or 0) or None
                    peak = int(max(samples(points)[1].tolist(), default=0)) or None
                    shapes = growths(points)
                    yield _Use(workload, pod, container, limit, killed, lived, shapes, peak, points, cite)


def _oom(case: Case, pod: Object, container: pods.Container) -> tuple[str, timedelta | None]:
    for state in ("state", "lastState"):
        ended = fields.mapping(container.status, state, "terminated")
        killed = fields.integer(ended, "exitCode") == _SIGKILL and _seen_before(case, pod, container)
        if (fields.text(ended, "reason") != "OOMKilled" and not killed) or killed_for_node(case, pod, container.name):
            continue
        started, finished = fields.moment(ended, "startedAt"), fields.moment(ended, "finishedAt")
        if container.waiting == "CrashLoopBackOff" or case.fresh(finished):
            lived = finished - started if started is not None and finished is not None else None
            return f"{container.path}.{state}.terminated", lived
    return "", None


def _seen_before(case: Case, pod: Object, container: pods.Container) -> bool:
    """Whether an alert says that this container was killed for its memory: the kubelet forgets the end before the last,
    and containerd misses some (https://github.com/containerd/containerd/issues/8180).
    """
    return any(
        "oom" in alert.name.lower()
        and (alert.labels.get("pod"), alert.labels.get("container")) == (fields.name(pod), container.name)
        for alert in case.alerts
    )


def _leaks(found: Growth, limit: int | None) -> bool:
    """Steady growth that matters: a tenth of the limit (or of what is used) from early to late."""
    return found.steadiness >= _STEADY and found.growth >= 0.1 * (limit or found.peak)


def _runs_out(found: Growth, limit: int) -> bool:
    """Near its limit, and at this pace there soon: a short recording sees only the last part of the way."""
    steady = found.steadiness >= _EVERY_POINT and found.growth >= 0.01 * limit
    return steady and found.last >= 0.9 * limit and found.last + found.per_hour * _SOON >= limit


def _flat(found: Growth, limit: int) -> bool:
    return abs(found.growth) <= 0.06 * limit and found.last >= 0.8 * limit


def _after_kill(use: _Use) -> list[_Verdict]:
    leaking = next((s for s in reversed(use.shapes) if _leaks(s, use.limit)), None)
    if leaking is not None:
        sure = 82 + (6 if sum(_leaks(s, use.limit) for s in use.shapes) > 1 else 0)
        return [
            _Verdict(Cause.MEMORY_LEAK, sure, "grew steadily until it was killed for it", leaking),
            _Verdict(Cause.MEMORY_LIMIT_TOO_LOW, 40, "was killed at its memory limit", leaking),
        ]
    if use.limit is not None and any(_flat(s, use.limit) for s in use.shapes):
        return [_Verdict(Cause.MEMORY_LIMIT_TOO_LOW, 86, "works flat at its memory limit and was killed there")]
    if use.lived is not None and use.lived <= _QUICK:
        again = 6 if use.container.restarts >= 2 else 0
        words = f"was killed at its memory limit {use.lived.total_seconds():.0f} s after its start"
        return [_Verdict(Cause.MEMORY_LIMIT_TOO_LOW, 80 + again, words)]
    if use.lived is not None and use.lived >= _LONG and use.container.restarts >= _AGAIN:
        words = f"was killed at its memory limit {use.container.restarts} times, the last time after {use.lived}"
        return [_Verdict(Cause.MEMORY_LEAK, 62, words), _Verdict(Cause.MEMORY_LIMIT_TOO_LOW, 46, words)]
    few = "was killed at its memory limit; there are too few points to see whether it grows"
    return [_Verdict(Cause.MEMORY_LIMIT_TOO_LOW, 58, few), _Verdict(Cause.MEMORY_LEAK, 46, few)]


def _before_kill(use: _Use) -> list[_Verdict]:
    """Not killed yet: only what is close to its limit is worth a word."""
    if use.limit is None or not use.shapes:
        return []
    now = use.shapes[-1]
    if now.last >= 0.7 * use.limit and _MAYBE <= now.steadiness < _STEADY:
        now = _since_it_changed(use.points) or now
    if (_leaks(now, use.limit) or _runs_out(now, use.limit)) and now.last >= 0.7 * use.limit:
        sure = 62 + (10 if now.last >= 0.85 * use.limit else 0)
        return [_Verdict(Cause.MEMORY_LEAK, sure, "grows steadily toward its memory limit", now)]
    if now.last >= 0.95 * use.limit and abs(now.growth) <= 0.06 * use.limit:
        return [_Verdict(Cause.MEMORY_LIMIT_TOO_LOW, 56, _FULL)]
    return []


def _since_it_changed(points: Points) -> Growth | None:
    """The last run without what was before its change: who begins to leak was steady until then."""
    change = changes(points)
    found = growths([(at, value) for at, value in points if at >= change.at]) if change is not None else ()
    return found[-1] if found else None


_FULL = "works within a twentieth of its memory limit"


def _alerted(case: Case) -> bool:
    """Whether somebody was called for memory."""
    return any(measure_of(alert.name) is Measure.MEMORY or "oom" in alert.name.lower() for alert in case.alerts)


def _describe_limit(limit: Decimal | None) -> str:
    return f"limit of {format_memory(limit)}" if limit is not None else "limit not known"


def _finding(use: _Use, verdict: _Verdict, most: int) -> Finding:
    name = use.container.name
    changed = "resources" in use.workload.changed(name) and use.workload.recent_rollout
    ended = ("reason", "finishedAt") if use.killed else ()
    evidence = [citing.of_object(use.pod, f"{use.killed}.{part}") for part in ended]
    if use.limit is not None:
        evidence.append(citing.of_object(use.pod, f"{use.container.spec_path}.resources.limits.memory"))
    evidence.append(citing.of_object(use.pod, f"{use.container.path}.restartCount"))
    if use.cite is not None and use.peak is not None:
        grown = f", {_size(verdict.shape.per_hour)}/h" if verdict.shape is not None else ""
        evidence.append(use.cite(f"peak {_size(use.peak)}{grown} ({name}) {inline(use.points)}"))
    marked = annotation(name, "limits.memory") if not use.workload.template_of(name) else ""
    added = use.workload.lacks(name) or bool(marked)
    facts = {
        "memoryLimit": format_memory(use.limit) if use.limit is not None else "",
        "suggestedMemoryLimit": "" if added else suggested_limit(use.limit, most),
        "peakMemory": format_memory(use.peak) if use.peak is not None else "",
    }
    if verdict.cause is Cause.MEMORY_LEAK and verdict.shape is not None:
        facts["growthPerHour"] = format_memory(_whole_mib(Decimal(verdict.shape.per_hour)))
    limit = _describe_limit(use.limit)
    parts = use.workload.changed(name) if use.workload.recent_rollout else []
    tail = f"; the newest revision changed its {', '.join(parts)}" if parts else ""
    if added:
        tail = f"; the template of {use.workload.ref} does not have it: its limit is set where it is injected"
        tail = tail if use.workload.lacks(name) else ""
        how = f": annotation {marked} in the pod template" if marked else ""
        facts["remedy"] = f"Raise the memory limit of {name} where it is injected{how}."
        facts["avoid"] = f"a higher limit in {use.workload.ref}: its template does not have that container"
    return of_workload(
        verdict.cause,
        use.workload,
        [use.pod],
        name,
        confidence=verdict.confidence + (6 if changed and verdict.cause is Cause.MEMORY_LIMIT_TOO_LOW else 0),
        summary=f"container {name} {verdict.words} ({limit}){tail}",
        evidence=evidence,
        facts=facts,
    )


_KNOWN = 84
"""How sure it is that a limit is too low where it is known why it is so now."""


def _with_reason(case: Case, use: _Use, finding: Finding) -> Finding:
    """With who set that limit, and what fills it."""
    if not use.killed or use.limit is None:
        return finding
    fills = user(case, use.workload, use.pod, use.container, use.limit)
    too_low = finding.cause is Cause.MEMORY_LIMIT_TOO_LOW
    set_by = origin(case, use.workload, use.pod, use.container, "memory") if too_low else None
    if fills is None and set_by is None:
        return finding
    facts = _facts(finding, fills, set_by)
    words = finding.summary
    if set_by is not None:
        limit = _describe_limit(use.limit)
        words = words.replace(limit, f"{limit}, {set_by.words}", 1)
    if fills is not None:
        words = f"{words}; {fills.words}"
    cited = (*(fills.cited if fills is not None else ()), *(set_by.cited if set_by is not None else ()))
    finding = replace(
        finding,
        confidence=max(finding.confidence, _KNOWN) if too_low else finding.confidence,
        summary=words,
        evidence=(*finding.evidence[:2], *cited, *finding.evidence[2:]),
        facts={fact: value for fact, value in facts.items() if value},
    )
    return at_setter(finding, set_by)


def _facts(finding: Finding, fills: User | None, set_by: Origin | None) -> dict[str, str]:
    """What helps is what holds the reason: an autoscaler before the program, and that before a limit."""
    facts = dict(finding.facts)
    wanted = facts.get("suggestedMemoryLimit")
    if wanted:
        more = max(fills.needs if fills is not None else 0, int(set_by.before or 0) if set_by is not None else 0)
        facts["suggestedMemoryLimit"] = format_memory(_whole_mib(max(parse_quantity(wanted), Decimal(more))))
    for reason in (fills, set_by):
        if reason is not None:
            facts |= {
                "remedy": reason.remedy or facts.get("remedy", ""),
                "avoid": reason.avoid or facts.get("avoid", ""),
            }
    if (fills is not None and fills.hidden) or (set_by is not None and set_by.autoscaler is not None):
        facts["suggestedMemoryLimit"] = ""
    return facts


def suggested_limit(limit: int | None, peak: int | None) -> str:
    """Twice the limit, and at least 1.5 times the observed peak.

    A container that was killed at its limit never showed how much it needs: the peak is cut off there.
    """
    wanted = max(Decimal(limit or 0) * 2, Decimal(peak or 0) * 3 / 2)
    return format_memory(_whole_mib(wanted)) if wanted else ""


def _whole_mib(size: Decimal) -> int:
    return int((size / _MIB).to_integral_value(ROUND_CEILING)) * _MIB


def _size(value: float) -> str:
    return f"{math.ceil(value / _MIB)}Mi"


def _got_over(case: Case, use: _Use) -> bool:
    """Whether it is well again, after a kill or two."""
    return case.recovered(use.container) and use.container.restarts < 3
