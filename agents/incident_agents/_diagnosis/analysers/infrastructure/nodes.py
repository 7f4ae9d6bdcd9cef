"""Nodes that are not ready, cordoned or under resource pressure."""

import re
from collections.abc import Iterator, Sequence

from incident_agents._diagnosis.analysers.infrastructure.host_processes import find_host_memory_use
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding, build_workload_finding
from incident_agents._diagnosis.metrics.working_sets import working_set
from incident_agents._diagnosis.topology.nodes import (
    find_affected_refs,
    find_pods_blocked_on_volumes,
    find_system_oom_events,
    list_node_pods,
    list_nodes,
    was_killed_by_node_oom,
)
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.metrics.series import to_arrays
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.health import PRESSURES
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.quantity import format_memory
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="nodes and their components",
    causes={Cause.MEMORY_LEAK, Cause.NODE_CORDONED, Cause.NODE_NOT_READY, Cause.NODE_PRESSURE},
    needs=Needs(kinds=(kinds.NODE,), events=True),
)

_MAX_EVENTS = 4
_PULL_FAILED = re.compile(r"Failed to pull image\b")
_DISK_FULL = get_phrases("DiskFull")


def analyse(case: Case) -> Iterator[Finding]:
    """Yield findings for each unhealthy node. Ranking decides whether they are relevant to the target."""
    for node in list_nodes(case):
        ready = fields.condition(node, "Ready")
        if ready and fields.text(ready, "status") != "True":
            yield _build_finding(case, node, Cause.NODE_NOT_READY, "Ready", "is not ready", estimate(Basis.REPORTED))
            continue
        for pressure in PRESSURES:
            if fields.condition(node, pressure).get("status") == "True":
                yield _build_finding(
                    case,
                    node,
                    Cause.NODE_PRESSURE,
                    pressure,
                    f"reports {pressure}",
                    estimate(Basis.OBSERVED, "node condition"),
                )
        if fields.condition(node, "MemoryPressure").get("status") != "True":
            yield from _check_system_oom(case, node)
        if fields.condition(node, "DiskPressure").get("status") != "True":
            yield from _check_image_disk_space(case, node)
        if fields.flag(node, "spec", "unschedulable") and case.is_target(node):
            yield _build_cordoned_finding(node)


def _build_finding(case: Case, node: Object, cause: Cause, type_: str, state: str, confidence: int) -> Finding:
    """Build the finding for the unhealthy node condition ``type_``."""
    conditions = fields.items(node, "status", "conditions")
    index = next(n for n, c in enumerate(conditions) if c.get("type") == type_)
    name, reason = fields.name(node), clean_line(fields.text(conditions[index], "reason"))[:200]
    node_pods = list_node_pods(case, node)
    unready_pods = [p for p in node_pods if not pods.is_ready(p) and pods.phase(p) != "Succeeded"]
    evidence = [
        citing.cite_object(node, f"status.conditions[{index}].{field}") for field in ("status", "reason", "message")
    ]
    evidence += [citing.cite_event(e) for e in case.events(node)[:2]]
    evicted = [p for p in node_pods if fields.text(p, "status", "reason") == "Evicted"]
    evidence += [citing.cite_object(p, "status.message") for p in evicted[:2]]
    waiting = find_pods_blocked_on_volumes(case, node)
    evidence += [citing.cite_event(event) for _, event in waiting[:2]]
    suffix = f", and it holds a volume needed by {fields.name(waiting[0][0])}" if waiting else ""
    unreachable = cause is Cause.NODE_NOT_READY and (not reason or conditions[index].get("status") == "Unknown")
    stuck = [p for p in node_pods if unreachable and pods.is_terminating(p)]
    if stuck:
        more = f" and {len(stuck) - 1} more stay" if len(stuck) > 1 else " stays"
        suffix = f"; pod {fields.name(stuck[0])}{more} Terminating{suffix}"
    unready = f"; {len(unready_pods)} of its pods are not ready" if len(unready_pods) > len(stuck) else ""
    no_pods = not case.evidence.list_objects(kinds.POD)  # with no pods in the evidence, the node is the subject
    is_relevant = waiting or no_pods or any(case.workload_of(p) is not None for p in node_pods)
    if case.evidence.target is None and not is_relevant:
        confidence = estimate(confidence, impact=False)
    facts = {"node": name, "reason": reason}
    if cause is Cause.NODE_PRESSURE:
        facts["condition"] = type_
        if type_ == "MemoryPressure" and (host_use := find_host_memory_use(case, node)) is not None:
            suffix, evidence = (
                f"; most of its memory is used by {host_use.description}{suffix}",
                [host_use.citation, *evidence],
            )
            facts["remedy"] = host_use.remedy
    elif waiting:
        # https://kubernetes.io/docs/concepts/cluster-administration/node-shutdown/#non-graceful-node-shutdown
        facts["remedy"] = (
            f"Start the machine. If it stays powered off, release its volumes: `kubectl taint nodes {name} "
            "node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`"
        )
    elif stuck:
        facts["remedy"] = (
            "Restart the kubelet or start the machine. Only if it is permanently off, release its pods: `kubectl "
            f"taint nodes {name} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`"
        )
    return build_object_finding(
        cause,
        node,
        confidence=confidence,
        summary=f"node {name} {state} ({reason or 'no reason given'}){unready}{suffix}",
        evidence=evidence,
        facts=facts,
        affected=find_affected_refs(case, node),
    )


def _check_system_oom(case: Case, node: Object) -> Iterator[Finding]:
    """Yield a finding if a system OOM killed containers below their limits before the kubelet reported pressure."""
    events = find_system_oom_events(case, fields.name(node))
    killed = [
        (pod, container, termination[0])
        for pod in (list_node_pods(case, node) if events else ())
        for container in pods.containers(pod)
        if (termination := container.termination()) is not None
        and fields.integer(termination[1], "exitCode") == _SIGKILL_EXIT_CODE
        and (fields.text(termination[1], "reason") == "Error" or was_killed_by_node_oom(case, pod, container.name))
        and case.fresh(fields.moment(termination[1], "finishedAt"))
    ]
    if not killed:
        return
    pod, container, path = killed[0]
    evidence = [citing.cite_event(events[0]), citing.cite_object(pod, f"{path}.exitCode")]
    if fields.text(container.spec, "resources", "requests", "memory"):
        evidence.append(citing.cite_object(pod, f"{container.spec_path}.resources.requests.memory"))
    name, host_use = fields.name(node), find_host_memory_use(case, node)
    if host_use is None and (consumer := _find_top_unlimited_container(case, node)) is not None:
        yield _build_unlimited_container_finding(
            case, node, *consumer, killed=[pod for pod, _, _ in killed], evidence=evidence
        )
        return
    detail = (
        f"most of the memory is used by {host_use.description}"
        if host_use is not None
        else "its pods use more than they request"
    )
    kills = (fields.moment(last[1], "finishedAt") for _, victim, _ in killed if (last := victim.termination()))
    ended_at = max(filter(None, kills), default=None)
    yield build_object_finding(
        Cause.NODE_PRESSURE,
        node,
        confidence=estimate(Basis.OBSERVED, alternatives=1),
        summary=(
            f"node {name} ran out of memory, and containers that were below their own limits were killed "
            f"({fields.name(pod)}/{container.name}): {detail}"
        ),
        evidence=evidence,
        facts={
            "node": name,
            "reason": "SystemOOM",
            "condition": "MemoryPressure",
            "remedy": host_use.remedy
            if host_use is not None
            else "Raise memory requests to match actual usage, or add nodes.",
            "avoid": "raising limits: the node would fill up even sooner",
        },
        affected=find_affected_refs(case, node, ended_at) | {reference(p) for p, _, _ in killed},
    )


_SIGKILL_EXIT_CODE = 137
_MIN_MEMORY_RATIO = 0.25
"""The fraction of node memory that a container without a limit must use to be considered the cause."""


def _find_top_unlimited_container(
    case: Case, node: Object
) -> tuple[Workload, Object, pods.Container, float, Citation] | None:
    """Return the container without a memory limit that has the highest peak usage, if that usage is significant."""
    capacity = float(fields.quantity(node, "status", "capacity", "memory") or 0)
    candidates = []
    for pod in list_node_pods(case, node):
        workload = case.workload_of(pod)
        for container in pods.containers(pod) if workload is not None else ():
            if workload is None or fields.quantity(container.spec, "resources", "limits", "memory"):
                continue
            points, cite = working_set(case, workload, pod, container.name)
            if cite is not None and len(points):
                used = float(to_arrays(points)[1].max())
                candidates.append(
                    (workload, pod, container, used, cite(f"{format_memory(int(used))} ({container.name})"))
                )
    largest = max(candidates, key=lambda candidate: candidate[3], default=None)
    return largest if largest is not None and capacity and largest[3] >= _MIN_MEMORY_RATIO * capacity else None


def _build_unlimited_container_finding(
    case: Case,
    node: Object,
    workload: Workload,
    pod: Object,
    container: pods.Container,
    used: float,
    cited: Citation,
    *,
    killed: Sequence[Object],
    evidence: Sequence[Citation],
) -> Finding:
    """Build the finding for a container without a memory limit that caused others on its node to be OOM-killed."""
    size = format_memory(int(used) // _MIB * _MIB)
    return build_workload_finding(
        Cause.MEMORY_LEAK,
        workload,
        [pod],
        container.name,
        confidence=estimate(Basis.REPORTED),
        summary=(
            f"container {container.name} has no memory limit and uses {size} on node {fields.name(node)}, so the "
            f"kernel is killing other containers ({fields.name(killed[0])})"
        ),
        evidence=[cited, *evidence],
        facts={
            "peakMemory": size,
            "remedy": (
                f"Restart that pod to free the memory: `kubectl delete pod {fields.name(pod)} "
                f"-n {fields.namespace(pod)}`. Then give {container.name} a memory limit and investigate its usage."
            ),
        },
        affected=[*killed, *(w for p in killed if (w := case.workload_of(p)) is not None), node],
    )


_MIB = 1024 * 1024


def _check_image_disk_space(case: Case, node: Object) -> Iterator[Finding]:
    """Yield a finding if an image pull runs out of disk space before the kubelet reports DiskPressure."""
    waiting = [
        (pod, event)
        for pod in list_node_pods(case, node)
        for event in case.events(pod, "Failed")[:_MAX_EVENTS]
        if not pods.is_ready(pod)
        and _PULL_FAILED.match(message := fields.text(event, "message"))
        and _DISK_FULL.search(message)
    ]
    if waiting:
        name, (pod, event) = fields.name(node), waiting[0]
        yield build_object_finding(
            Cause.NODE_PRESSURE,
            node,
            confidence=estimate(Basis.OBSERVED, alternatives=1),
            summary=f"node {name} has too little disk space for an image that {fields.name(pod)} needs",
            evidence=(citing.cite_event(event),),
            facts={
                "node": name,
                "reason": "NoSpaceLeft",
                "condition": "DiskPressure",
                "remedy": f"Free space on node {name} (crictl rmi --prune removes unused images), or expand its disk.",
            },
            affected=[pod for pod, _ in waiting],
        )


def _build_cordoned_finding(node: Object) -> Finding:
    name = fields.name(node)
    return build_object_finding(
        Cause.NODE_CORDONED,
        node,
        confidence=estimate(Basis.OBSERVED, gaps=2),
        summary=f"node {name} is ready but cordoned: no new pods are scheduled on it",
        evidence=(citing.cite_object(node, "spec.unschedulable"),),
        facts={"node": name},
    )
