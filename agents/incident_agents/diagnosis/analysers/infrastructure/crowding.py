"""Who takes what all processes of a node share: process IDs, open files, connections.

Whoever gets none complains, though it has few itself. cAdvisor counts them by container, ``ps`` names the dead ones.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace

from incident_agents.diagnosis.analysers.infrastructure.node_notes import with_nodes
from incident_agents.diagnosis.case import Case, grouped
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import reference, target_of
from incident_commander.evidence.logs.matcher import holding
from incident_commander.ports import Object

_COUNTED: Mapping[str, tuple[str, ...]] = {
    "threads": ("container_threads", "container_processes"),
    "openFiles": ("container_file_descriptors",),
    "connections": ("container_sockets",),
}
"""By the fact ``resource``: https://github.com/google/cadvisor/blob/master/docs/storage/prometheus.md"""
_LEFT = {
    "threads": "has no process IDs left",
    "openFiles": "has no file descriptors left",
    "connections": "has no connections left",
}
_MUCH, _MOST = 1000, 0.5
"""Of one pod, and of all that was counted on the node."""
_DEFUNCT = re.compile(
    r"^\s*(?P<count>\d{1,7})\s+Z\S*\s+\[?(?P<many>[\w.-]{1,60})|\[?(?P<one>[\w.-]{1,60})\]? <defunct>"
)
"""``ps -eo stat,comm | sort | uniq -c``, and plain ``ps``."""
_DEAD = 100
_SURER = 8
_NODES = 2
"""Workloads on one node that get none are not each to blame."""


@dataclass(frozen=True, slots=True)
class _Crowder:
    """``words`` go on after the node's name. ``workload`` is None where only its processes are known."""

    words: str
    workload: Workload | None
    cited: tuple[Citation, ...]
    short: str = ""


def at_crowder(case: Case, findings: Iterable[Finding]) -> Iterator[Finding]:
    """The findings; of used-up limits about whoever uses them up on the same node, or about the node itself."""
    found = list(findings)
    short = [
        one for one in found if one.cause is Cause.RESOURCE_LIMIT_REACHED and one.facts.get("resource") in _COUNTED
    ]
    places = grouped(short, lambda one: (_node(case, one), one.facts["resource"])) if short else {}
    for one in found:
        node = _node(case, one) if one in short else ""
        same = places.get((node, one.facts.get("resource", "")), [])
        yield _blamed(case, one, node, len({str(other.object) for other in same})) if node else one


def _node(case: Case, finding: Finding) -> str:
    place = finding.object.namespace if finding.object is not None else None
    return fields.text(case.find(kinds.POD, place or "", finding.facts.get("pod", "")), "spec", "nodeName")


def _blamed(case: Case, finding: Finding, name: str, many: int) -> Finding:
    node = case.find(kinds.NODE, "", name) or {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}}
    resource = finding.facts["resource"]
    dead = _dead(case, node) if resource == "threads" else None
    crowder = _by_figures(case, name, resource, dead) or dead
    if crowder is None and many < _NODES:
        return finding
    who = crowder.workload if crowder is not None else None
    if who is not None and finding.object == who.target:
        return finding
    words = crowder.words if crowder is not None else f"{_LEFT[resource]} for {many} workloads"
    facts = {**(who.facts() if who is not None else {"node": name}), "resource": resource}
    return replace(
        finding,
        object=who.target if who is not None else target_of(node),
        confidence=min(finding.confidence + _SURER, 94),
        summary=f"node {name} {words}: {finding.summary}",
        evidence=(*finding.evidence[:2], *(crowder.cited if crowder is not None else ()), *finding.evidence[2:]),
        facts=facts | {"remedy": _remedy(name, who, dead=dead is not None), "avoid": finding.facts.get("avoid", "")},
        about=finding.about | {reference(node)} | ({who.ref} if who is not None else set()),
        settled=False,
    )


def _remedy(node: str, who: Workload | None, *, dead: bool) -> str:
    whom = f"{who.short} in {who.namespace}" if who is not None else f"who has them on {node} (ps -eLf)"
    if dead:
        return Remedy(
            f"Restart {whom}: it leaves dead processes behind. Give it an init that reaps them: "
            "tini, or shareProcessNamespace.",
            target=whom,
        )
    return Remedy(
        f"Restart {whom}, and find what it never gives back; podPidsLimit keeps a pod from taking all.", target=whom
    )


def _by_figures(case: Case, node: str, resource: str, dead: _Crowder | None) -> _Crowder | None:
    here = {(fields.namespace(p), fields.name(p)): p for p in case.evidence.of(kinds.POD) if _is_on(p, node)}
    for metric in _COUNTED[resource]:
        rows = [
            (series.points[-1][1], series, here[place])
            for series in case.evidence.series.get(metric, ())
            if series.points and (place := (series.labels.get("namespace", ""), series.labels.get("pod", ""))) in here
        ]
        most, series, pod = max(rows, key=lambda row: row[0], default=(0.0, None, None))
        if series is None or pod is None or most < _MUCH or most < _MOST * sum(row[0] for row in rows):
            continue
        workload = case.workload_of(pod)
        words = f"{_LEFT[resource]}: pod {fields.name(pod)} has {most:.0f}"
        cited = (citing.of_series(metric, series, f"{most:.0f}"), *(dead.cited if dead is not None else ()))
        return _Crowder(words + (f" ({dead.short})" if dead is not None else ""), workload, cited)
    return None


def _is_on(pod: Object, node: str) -> bool:
    return fields.text(pod, "spec", "nodeName") == node


def _dead(case: Case, node: Object) -> _Crowder | None:
    """Programs that ended, and whom nobody has asked how: each keeps its process ID."""
    nodes = {fields.name(one): one for one in case.evidence.of(kinds.NODE)} | {fields.name(node): node}
    counts: Counter[str] = Counter()
    cited: dict[str, Citation] = {}
    for note in case.evidence.notes:
        if not any(holding(note.lines, ("defunct",))):
            continue
        for at, line in with_nodes(note, nodes):
            row = _DEFUNCT.search(line) if fields.name(at) == fields.name(node) else None
            if row is not None:
                name = row["many"] or row["one"]
                counts[name] += int(row["count"] or 1)
                cited[name] = citing.of_note(note, line)
    name, many = next(iter(counts.most_common(1)), ("", 0))
    words = f"{_LEFT['threads']}: {many} processes of {name} are dead, and nobody has asked how they ended"
    return _Crowder(words, None, (cited[name],), f"{many} dead ones of {name}") if many >= _DEAD else None
