"""Host processes outside Kubernetes, such as agents or backups, that use up a node's memory.

The kernel's OOM report lists all processes. Those in pods are recognised by their oom_score_adj:
https://kubernetes.io/docs/concepts/scheduling-eviction/node-pressure-eviction/#node-out-of-memory-behavior
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.metrics.subjects import get_subject_resolver
from incident_agents._diagnosis.topology.nodes import list_node_pods
from incident_commander._core.ports import Object, Series
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.matcher import filter_lines_containing
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.statement import Citation

_ROW = re.compile(
    r"\[ *\d+\] +\d+ +\d+ +\d+ +(?P<pages>\d+) [ \d]*? (?P<adjusted>-?\d+)"
    r" +(?P<name>(?!-?\d+ )\S{1,40}(?: \S{1,40})?)\s*$"
)
"""A row of the OOM report's process table (``dump_task`` in mm/oom_kill.c)."""
_PAGE_BYTES = 4096
_POD_OOM_SCORES = (-998, -997)
"""The oom_score_adj of sandboxes, static pods and Guaranteed pods. Other pods have positive values."""
_MIN_MEMORY_RATIO = 0.25
"""The fraction of the node's memory that a host process must use to be reported."""
_AVAILABLE, _WORKING_SET = "node_memory_MemAvailable_bytes", "container_memory_working_set_bytes"


@dataclass(frozen=True, slots=True)
class HostMemoryUse:
    """Memory use outside Kubernetes. ``description`` completes "most of its memory is used by"."""

    description: str
    remedy: str
    citation: Citation


def find_host_memory_use(case: Case, node: Object) -> HostMemoryUse | None:
    """Return the largest host process if it uses much of the node's memory, or else the total from metrics."""
    capacity = float(fields.quantity(node, "status", "capacity", "memory") or 0)
    if not capacity:
        return None
    used, name, cited = max(_parse_oom_reports(case, node), default=(0.0, "", None), key=lambda row: row[0])
    if cited is not None and used >= _MIN_MEMORY_RATIO * capacity:
        return HostMemoryUse(
            f"{name}, a process outside of Kubernetes ({_format_gib(used)})",
            f"Restart {name} on node {fields.name(node)} and limit its memory (systemctl set-property NAME.service "
            "MemoryMax=2G), or reserve memory for it in the kubelet (systemReserved).",
            cited,
        )
    return _estimate_from_metrics(case, node, capacity)


def _parse_oom_reports(case: Case, node: Object) -> Iterator[tuple[float, str, Citation]]:
    """Yield the resident bytes, name and citation of each host process in the node's OOM reports."""
    for note in case.evidence.notes:
        lines = filter_lines_containing(note.lines, ("oom_score_adj",))
        if not any(lines) or not (fields.name(node) in note.name or fields.name(node) in "\n".join(note.lines[:50])):
            continue
        for line in note.lines:
            row = _ROW.search(line)
            if row is not None and int(row["adjusted"]) <= 0 and int(row["adjusted"]) not in _POD_OOM_SCORES:
                yield int(row["pages"]) * _PAGE_BYTES, row["name"], citing.cite_note(note, line)


def _estimate_from_metrics(case: Case, node: Object, capacity: float) -> HostMemoryUse | None:
    """Estimate host memory use as capacity minus available memory and container working sets.

    Return None if metrics are incomplete or the result is below half of the capacity.
    """
    subjects = get_subject_resolver(case)
    free = [
        s for s in case.evidence.series.get(_AVAILABLE, ()) if _refers_to(subjects.resolve(s.labels), node) and s.points
    ]
    node_pods = {(fields.namespace(pod), fields.name(pod)) for pod in list_node_pods(case, node)}
    working_sets = [
        series
        for series in case.evidence.series.get(_WORKING_SET, ())
        if series.points
        and series.labels.get("container") not in (None, "", "POD")
        and (series.labels.get("namespace"), series.labels.get("pod")) in node_pods
    ]
    if not free or not working_sets or len({s.labels.get("pod") for s in working_sets}) < len(node_pods):
        return None
    host_bytes = capacity - _get_latest_value(free[0]) - sum(map(_get_latest_value, working_sets))
    if host_bytes < 2 * _MIN_MEMORY_RATIO * capacity:
        return None
    return HostMemoryUse(
        f"processes outside of Kubernetes ({_format_gib(host_bytes)})",
        f"Find the process on node {fields.name(node)} (ps aux --sort=-rss | head), and restart or limit it: host "
        "services have no memory limit by default.",
        citing.cite_series(_AVAILABLE, free[0], _format_gib(_get_latest_value(free[0]))),
    )


def _refers_to(subject: str, node: Object) -> bool:
    return subject == f"{kinds.NODE.kind}/{fields.name(node)}"


def _get_latest_value(series: Series) -> float:
    return series.points[-1][1]


def _format_gib(amount: float) -> str:
    return f"{amount / 2**30:.1f} GiB"
