"""An application, its runtime or the kernel reports memory exhaustion, but no container was OOM-killed."""

import re
from collections.abc import Iterable, Iterator

from incident_agents._diagnosis.analysers.running.memory_users import find_fixed_heap
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import Movement, is_new, list_metric_changes
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches, has_worker_timeouts
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.redaction.structured import get_message
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="memory",
    causes={Cause.MEMORY_LIMIT_TOO_LOW},
    needs=Needs(logs=True),
)

_HEAP, _KILLED = get_phrases("HeapFull"), get_phrases("KilledForMemory")
_HEAP_ERROR = re.compile("heap|GC overhead", re.IGNORECASE)
"""Metaspace and direct buffers have limits of their own."""
_RUNTIME_LIMIT_ADVICE = (
    "Raise the runtime's memory limit (Java -Xmx or MaxRAMPercentage, Node --max-old-space-size, PHP memory_limit) "
    "and keep the container's limit above it, or find out why usage grows."
)
_MIN_GC_TIME_RATIO, _MIN_RISE_FACTOR = 0.1, 3.0
"""Time spent in garbage collection is abnormal at or above the JVM's own target (GCTimeRatio)."""
_SEVERE_GC_TIME_RATIO = 0.25
"""Abnormal even for new pods without a baseline."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload with memory errors or excessive GC.

    The ``memory`` analyser covers OOM kills.
    """
    for workload in case.workloads:
        heap, killed = (find_recent_matches(case, workload, pattern, min_matches=1) for pattern in (_HEAP, _KILLED))
        killed = [] if killed and has_worker_timeouts(case, workload) else killed
        if (heap or killed) and not any(map(pods.was_oom_killed, workload.active_pods)):
            yield _build_log_finding(case, workload, heap or killed, heap_full=bool(heap))
        elif (gc_time := _find_gc_pressure(case).get(workload.ref)) is not None:
            yield _build_gc_finding(workload, gc_time)


@cached_per_case
def _find_gc_pressure(case: Case) -> dict[str, Movement]:
    """Return the GC time metric of each workload where it is much higher than before and still elevated."""
    return {
        m.subject: m
        for m in list_metric_changes(case)
        if m.measure is Measure.COLLECTING and m.after >= _MIN_GC_TIME_RATIO and not m.passes
        if m.rise_factor >= _MIN_RISE_FACTOR
        or (m.after >= _SEVERE_GC_TIME_RATIO and (w := case.by_ref.get(m.subject)) is not None and is_new(w, m))
    }


def _build_gc_finding(workload: Workload, gc_time: Movement) -> Finding:
    before = f", up from {gc_time.before or 0:.0%}" if gc_time.rise_factor >= _MIN_RISE_FACTOR else ""
    return build_workload_finding(
        Cause.MEMORY_LIMIT_TOO_LOW,
        workload,
        confidence=estimate(Basis.OBSERVED, gc_time.after >= 2 * _MIN_GC_TIME_RATIO),
        summary=(
            f"{workload.ref} is short of memory: it spends {min(gc_time.after, 1.0):.0%} of its time in garbage "
            f"collection{before}"
        ),
        evidence=[gc_time.citation],
        facts=_advise_on_fixed_heap(each for pod in workload.active_pods for each in pods.containers(pod)),
    )


def _advise_on_fixed_heap(containers: Iterable[pods.Container]) -> dict[str, str]:
    """Return the facts that replace the advice to raise the container's limit, if an option fixes the heap's size."""
    option = next(filter(None, map(find_fixed_heap, containers)), "")
    if not option:
        return {}
    return {
        "remedy": f"Find out why the heap fills up, or raise {option} within the container's limit.",
        "avoid": f"a higher container limit alone: it does not enlarge the heap that {option} sets",
    }


def _build_log_finding(case: Case, workload: Workload, matches: list[tuple[Log, str]], *, heap_full: bool) -> Finding:
    """Build the finding for a logged heap exhaustion or OOM kill of a process inside the container."""
    log, line = matches[-1]
    pod = next(p for p in workload.active_pods if fields.name(p) == log.pod)
    container = pods.container(pod, log.container)
    unhealthy = case.is_unhealthy(pod)
    evidence = [citing.cite_log(log_, text) for log_, text in matches[:3]]
    if container is not None and container.restarts:
        evidence.append(citing.cite_object(pod, f"{container.path}.restartCount"))
    limit = fields.text(container.spec, "resources", "limits", "memory") if container is not None else ""
    problem, facts = "one of its processes was OOM-killed", {"memoryLimit": limit}
    if heap_full:
        facts["remedy"] = _RUNTIME_LIMIT_ADVICE
        if container is not None and _HEAP_ERROR.search(line):
            facts |= _advise_on_fixed_heap([container])
        problem = "it reached the runtime's memory limit, not the container's"
    return build_workload_finding(
        Cause.MEMORY_LIMIT_TOO_LOW,
        workload,
        [pod],
        log.container,
        confidence=estimate(Basis.OBSERVED) if unhealthy else estimate(Basis.INTERPRETED, alternatives=1),
        summary=f"container {log.container} runs out of memory: {problem}: {get_message(line, 300)}",
        evidence=evidence,
        facts=facts,
    )
