"""Assemble the path that an explanation stores, within its length limit and its readers' namespaces."""

from collections.abc import Sequence

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.suspect_path.ends import PathEnd, find_end, find_start
from incident_agents._diagnosis.suspect_path.group import assess_shared_health, find_shared_route
from incident_agents._diagnosis.suspect_path.route import Step, find_route
from incident_agents._diagnosis.suspect_path.states import assess_node_health, find_node_change
from incident_commander._facts.redaction.tenancy import SHARED_NAMESPACES
from incident_commander._facts.snapshot import citing
from incident_commander._facts.workloads.shared_changes import SharedChange
from incident_commander.api.suspect_path import (
    MAX_PATH_NODES,
    PathEdge,
    PathEdgeKind,
    PathHealth,
    PathNode,
    split_ref,
)

_MAX_REF_LENGTH = 1024


def build_path(case: Case, finding: Finding) -> list[PathNode] | None:
    """Return the objects from the alert to the finding's suspect. None without an Incident or without either end."""
    end = find_end(case, finding) if case.incident is not None else None
    if end is None or (start := find_start(case, end)) is None:
        return None
    shared = finding.shared_change
    steps = _abridge(case, find_shared_route(case, start, shared) if shared else find_route(case, start, end))
    refs, edges = [start, *(step.ref for step in steps)], [*(step.edge for step in steps), None]
    return [_build_node(case, ref, edge, end, shared) for ref, edge in zip(refs, edges, strict=True)]


def _abridge(case: Case, route: Sequence[Step]) -> list[Step]:
    """Replace the objects that are hidden or exceed the limit with an Indirect edge. The suspect always remains."""
    shown = [index for index, step in enumerate(route) if step is route[-1] or _is_visible(case, step.ref)]
    del shown[MAX_PATH_NODES - 2 : -1]
    indirect = PathEdge(kind=PathEdgeKind.INDIRECT)
    return [route[n] if n == 0 or n - 1 in shown else Step(indirect, route[n].ref) for n in shown]


def _build_node(case: Case, ref: str, edge: PathEdge | None, end: PathEnd, shared: SharedChange | None) -> PathNode:
    """Describe one object. Of a hidden one, which is an end, the Incident has only the name."""
    redacted = citing.redact_and_truncate(ref, _MAX_REF_LENGTH)
    if not _is_visible(case, ref):
        return PathNode(ref=redacted, health=PathHealth.UNKNOWN, edge=edge)
    health = (assess_shared_health(shared, ref) if shared else None) or assess_node_health(case, ref)
    return PathNode(ref=redacted, health=health, change=find_node_change(case, ref, end), edge=edge)


def _is_visible(case: Case, ref: str) -> bool:
    """Return True if the Incident's readers may see the object's health and changes."""
    own = case.incident.metadata.namespace if case.incident is not None else None
    _, namespace, _ = split_ref(ref)
    return namespace in {"", own, *case.evidence.group_namespaces, *SHARED_NAMESPACES}
