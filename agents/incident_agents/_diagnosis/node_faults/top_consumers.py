"""Attribution of exhausted node-wide resources (process IDs, open files, connections) to their top consumer.

The workload that logs the error often uses few itself. cAdvisor gives usage per container; ``ps`` shows zombies.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import estimate
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.node_faults.node_notes import with_nodes
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.matcher import filter_lines_containing
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_METRICS: Mapping[str, tuple[str, ...]] = {
    "threads": ("container_threads", "container_processes"),
    "openFiles": ("container_file_descriptors",),
    "connections": ("container_sockets",),
}
"""Metric names for each value of the ``resource`` fact:
https://github.com/google/cadvisor/blob/master/docs/storage/prometheus.md
"""
_EXHAUSTED_TEXT = {
    "threads": "has no process IDs left",
    "openFiles": "has no file descriptors left",
    "connections": "has no connections left",
}
_MIN_USAGE, _MIN_USAGE_RATIO = 1000, 0.5
"""A top consumer must reach both this count and this fraction of the node's total."""
_DEFUNCT = re.compile(
    r"^\s*(?P<count>\d{1,7})\s+Z\S*\s+\[?(?P<many>[\w.-]{1,60})|\[?(?P<one>[\w.-]{1,60})\]? <defunct>"
)
"""A zombie process in the output of ``ps -eo stat,comm | sort | uniq -c`` or plain ``ps``."""
_MIN_ZOMBIES = 100
_MIN_AFFECTED_WORKLOADS = 2
"""If this many workloads on a node hit the same limit, the node is at fault."""


@dataclass(frozen=True, slots=True)
class _Consumer:
    """The top consumer. ``detail`` follows the node's name; ``workload`` is None if only processes are known."""

    detail: str
    workload: Workload | None
    citations: tuple[Citation, ...]
    summary: str = ""


def attribute_to_top_consumer(case: Case, findings: Iterable[Finding]) -> Iterator[Finding]:
    """Yield the findings, moving those about an exhausted node-wide resource to its top consumer or the node."""
    all_findings = list(findings)
    exhausted = [
        finding
        for finding in all_findings
        if finding.cause is Cause.RESOURCE_LIMIT_REACHED and finding.facts.get("resource") in _METRICS
    ]
    by_node = (
        group_by(exhausted, lambda finding: (_get_node_name(case, finding), finding.facts["resource"]))
        if exhausted
        else {}
    )
    for finding in all_findings:
        node = _get_node_name(case, finding) if finding in exhausted else ""
        peers = by_node.get((node, finding.facts.get("resource", "")), [])
        yield _reattribute(case, finding, node, len({str(other.object) for other in peers})) if node else finding


def _get_node_name(case: Case, finding: Finding) -> str:
    namespace = finding.object.namespace if finding.object is not None else None
    return fields.text(case.find(kinds.POD, namespace or "", finding.facts.get("pod", "")), "spec", "nodeName")


def _reattribute(case: Case, finding: Finding, name: str, affected_count: int) -> Finding:
    """Attribute a resource exhaustion finding to node ``name`` or to its largest consumer, if either fits."""
    node = case.find(kinds.NODE, "", name) or {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}}
    resource = finding.facts["resource"]
    zombies = _find_zombies(case, node) if resource == "threads" else None
    consumer = _find_top_consumer(case, name, resource, zombies) or zombies
    if consumer is None and affected_count < _MIN_AFFECTED_WORKLOADS:
        return finding
    workload = consumer.workload if consumer is not None else None
    if workload is not None and finding.object == workload.target:
        return finding
    detail = consumer.detail if consumer is not None else f"{_EXHAUSTED_TEXT[resource]} for {affected_count} workloads"
    facts = {**(workload.facts() if workload is not None else {"node": name}), "resource": resource}
    return replace(
        finding,
        object=workload.target if workload is not None else build_target_ref(node),
        confidence=estimate(finding.confidence, "usage metrics"),
        summary=f"node {name} " + detail + Summary("", finding.summary),
        evidence=(*finding.evidence[:2], *(consumer.citations if consumer is not None else ()), *finding.evidence[2:]),
        facts=facts
        | {
            "remedy": _choose_remedy(name, workload, has_zombies=zombies is not None),
            "avoid": finding.facts.get("avoid", ""),
        },
        affected=finding.affected | {reference(node)} | ({workload.ref} if workload is not None else set()),
        settled=False,
    )


def _choose_remedy(node: str, workload: Workload | None, *, has_zombies: bool) -> str:
    """Return advice for a process that exhausts a node's resources."""
    consumer = (
        f"{workload.short_ref} in {workload.namespace}"
        if workload is not None
        else f"the responsible process on {node} (ps -eLf)"
    )
    if has_zombies:
        return Remedy(
            f"Restart {consumer}: it leaks zombie processes. Add an init process that reaps them (tini or "
            "shareProcessNamespace).",
            target=consumer,
        )
    return Remedy(
        f"Restart {consumer} and find its leak. The kubelet's podPidsLimit prevents one pod from using all process "
        "IDs.",
        target=consumer,
    )


def _find_top_consumer(case: Case, node: str, resource: str, zombies: _Consumer | None) -> _Consumer | None:
    """Return the pod that dominates the node's usage of a resource, according to metrics."""
    node_pods = {
        (fields.namespace(p), fields.name(p)): p for p in case.evidence.list_objects(kinds.POD) if _is_on(p, node)
    }
    for metric in _METRICS[resource]:
        rows = [
            (series.points[-1][1], series, node_pods[key])
            for series in case.evidence.series.get(metric, ())
            if series.points
            and (key := (series.labels.get("namespace", ""), series.labels.get("pod", ""))) in node_pods
        ]
        peak, series, pod = max(rows, key=lambda row: row[0], default=(0.0, None, None))
        if series is None or pod is None or peak < _MIN_USAGE or peak < _MIN_USAGE_RATIO * sum(row[0] for row in rows):
            continue
        workload = case.workload_of(pod)
        detail = Summary(_EXHAUSTED_TEXT[resource], f"pod {fields.name(pod)} has {peak:.0f}")
        cited = (citing.cite_series(metric, series, f"{peak:.0f}"), *(zombies.citations if zombies is not None else ()))
        return _Consumer(detail + (f" ({zombies.summary})" if zombies is not None else ""), workload, cited)
    return None


def _is_on(pod: Object, node: str) -> bool:
    return fields.text(pod, "spec", "nodeName") == node


def _find_zombies(case: Case, node: Object) -> _Consumer | None:
    """Return the command with the most zombie processes on the node, if there are many. Each holds a process ID."""
    nodes = {fields.name(other): other for other in case.evidence.list_objects(kinds.NODE)} | {fields.name(node): node}
    counts: Counter[str] = Counter()
    cited: dict[str, Citation] = {}
    for note in case.evidence.notes:
        if not any(filter_lines_containing(note.lines, ("defunct",))):
            continue
        for line_node, line in with_nodes(note, nodes):
            row = _DEFUNCT.search(line) if fields.name(line_node) == fields.name(node) else None
            if row is not None:
                name = row["many"] or row["one"]
                counts[name] += int(row["count"] or 1)
                cited[name] = citing.cite_note(note, line)
    name, count = next(iter(counts.most_common(1)), ("", 0))
    detail = Summary(_EXHAUSTED_TEXT["threads"], f"{count} zombie processes of {name} have not been reaped")
    return (
        _Consumer(detail, None, (cited[name],), f"{count} zombie processes of {name}")
        if count >= _MIN_ZOMBIES
        else None
    )
