"""The stored path from the alert to the suspect, for display. Pure."""

from collections.abc import Sequence
from itertools import pairwise

from incident_commander._facts.redaction.tenancy import OTHER_NAMESPACE
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.summary.subject import Subject
from incident_commander._reporting.views.base import View
from incident_commander.api.incident import Incident
from incident_commander.api.suspect_path import (
    PathChange,
    PathEdge,
    PathEdgeKind,
    PathHealth,
    PathNode,
    split_ref,
)

_RELATIONS = {
    PathEdgeKind.CALLS: "calls",
    PathEdgeKind.CALLED_BY: "is called by",
    PathEdgeKind.CONSUMES: "consumes from",
    PathEdgeKind.CONSUMED_BY: "is consumed by",
    PathEdgeKind.PRODUCES: "produces to",
    PathEdgeKind.PRODUCED_BY: "is fed by",
    PathEdgeKind.SHARES_STORE: "shares a store with",
    PathEdgeKind.USES: "uses",
    PathEdgeKind.RUNS_ON: "runs on",
    PathEdgeKind.AFFECTED_BY: "is affected by",
    PathEdgeKind.INDIRECT: "is indirectly linked to",
}
_NO_RELATION = "has no known dependency on"
_HEALTH_WORDS: dict[PathHealth | None, str] = {
    PathHealth.READY: "ready",
    PathHealth.COMPLETED: "completed",
    PathHealth.DEGRADED: "degraded",
    PathHealth.UNHEALTHY: "unhealthy",
    PathHealth.SCALED_TO_ZERO: "no replicas",
}


class PathNodeView(View):
    """One object on the path from the alert to the suspect."""

    kind: str
    name: str
    """Empty if the object is in a namespace that the Incident's readers may not see."""
    namespace: str
    """Empty unless it differs from the Incident's namespace."""
    health: PathHealth | None = None
    """The health when diagnosed. Absent if the kind has none, such as a ConfigMap."""
    change: PathChange | None = None
    edge: PathEdge | None = None
    relation: str = ""
    """The edge to the next object in words, such as `calls`. Empty for the last object."""


def build_path(incident: Incident) -> list[PathNodeView]:
    """Return the redacted path to the cause that the summary presents. Empty if the diagnosis stored none."""
    suspect = Subject(incident).suspect
    if suspect is None or suspect.explanation is None or not suspect.explanation.path:
        return []
    nodes = redact_for_audience(suspect.explanation.path, incident)
    return [_build_node_view(node, incident, is_last=node is nodes[-1]) for node in nodes]


def describe_path(path: Sequence[PathNodeView]) -> str:
    """Return the path as one sentence, such as ``Deployment/web (degraded) calls Deployment/cart (unhealthy)``."""
    clauses = (f"{node.relation} {_describe_node(following)}" for node, following in pairwise(path))
    return f"{_describe_node(path[0])} {', which '.join(clauses)}".rstrip()


def _build_node_view(node: PathNode, incident: Incident, *, is_last: bool) -> PathNodeView:
    kind, namespace, name = split_ref(node.ref)
    relation = "" if is_last else _describe_edge(node.edge)
    if OTHER_NAMESPACE in node.ref:
        health = PathHealth.UNKNOWN
        return PathNodeView(kind=kind, name="", namespace="", health=health, edge=node.edge, relation=relation)
    return PathNodeView(
        kind=kind,
        name=name,
        namespace="" if namespace == incident.metadata.namespace else namespace,
        health=node.health,
        change=node.change,
        edge=node.edge,
        relation=relation,
    )


def _describe_edge(edge: PathEdge | None) -> str:
    if edge is None:
        return _NO_RELATION
    return f"possibly {_RELATIONS[edge.kind]}" if edge.implied else _RELATIONS[edge.kind]


def _describe_node(node: PathNodeView) -> str:
    if not node.name:
        return f"a {node.kind} in another namespace"
    ref = "/".join(filter(None, (node.kind, node.namespace, node.name)))
    change = f"{node.change.kind.lower()} at {node.change.at:%H:%M}Z" if node.change else ""
    state = ", ".join(filter(None, (_HEALTH_WORDS.get(node.health), change)))
    return f"{ref} ({state})" if state else ref
