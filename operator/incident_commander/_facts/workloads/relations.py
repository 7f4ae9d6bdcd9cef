"""Build a graph of the relations between objects, with a citation for each edge.

Pods are collapsed into their top-level controller to keep diagrams small.
"""

import enum
from collections.abc import Iterator
from dataclasses import dataclass

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.backends import iter_route_backends
from incident_commander._facts.kube.mounts import (
    Use,
    iter_env_references,
    iter_volume_references,
)
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander._facts.workloads.graph.build import build_dependency_graph
from incident_commander._facts.workloads.graph.edges import KNOWN_CALLS, REQUEST_PATHS, Selection
from incident_commander._facts.workloads.graph.inventory import Inventory
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS, Topology
from incident_commander.api import kinds
from incident_commander.api.statement import Citation


class Relation(enum.StrEnum):
    """The meaning of an edge, read from source to target."""

    SELECTS = "selects"
    ROUTES = "routes to"
    CALLS = "calls"
    MOUNTS = "mounts"
    READS = "reads"
    RUNS_ON = "runs on"
    BINDS = "is bound to"
    SCALES = "scales"
    FILTERS = "filters"
    RUNS_AS = "runs as"


@dataclass(frozen=True, slots=True)
class Edge:
    """``source`` and ``target`` are ``Kind/namespace/name``; ``evidence`` is where the relation was read."""

    source: str
    relation: Relation
    target: str
    evidence: Citation


@dataclass(frozen=True, slots=True)
class Graph:
    """An object graph. ``unhealthy`` holds the workloads with unready pods and the Services without pods."""

    nodes: tuple[str, ...]
    edges: tuple[Edge, ...]
    unhealthy: frozenset[str]


def build_graph(evidence: Evidence, *, with_implied: bool = False) -> Graph:
    """Build the graph of all objects in the evidence. Referenced objects that were not read are included.

    Its calls come from the dependency graph. ``with_implied`` adds those that the evidence only suggests.
    """
    seen: dict[tuple[str, Relation, str], Edge] = {}
    topology = Topology(evidence.objects)
    calls = _iter_selected_calls(evidence, topology, REQUEST_PATHS if with_implied else KNOWN_CALLS)
    for edge in (*_build_edges(evidence, topology), *calls):
        if edge.source != edge.target:
            seen.setdefault((edge.source, edge.relation, edge.target), edge)
    edges = tuple(sorted(seen.values(), key=lambda e: (e.source, e.relation, e.target)))
    unhealthy = {
        reference(topology.top(p))
        for p in evidence.list_objects(kinds.POD)
        if not pods.is_ready(p) and pods.phase(p) != "Succeeded"
    }
    nodes = {end for edge in edges for end in (edge.source, edge.target)}
    nodes |= {
        reference(topology.top(o)) for kind in (kinds.POD, *LONG_RUNNING_KINDS) for o in evidence.list_objects(kind)
    }
    nodes |= {reference(service) for service in evidence.list_objects(kinds.SERVICE)}
    return Graph(tuple(sorted(nodes)), edges, frozenset(unhealthy | _find_empty_services(evidence, topology)))


def _find_empty_services(evidence: Evidence, topology: Topology) -> set[str]:
    """Return the Services that select no pods; empty unless the pod list is complete."""
    single_node = evidence.target is not None and evidence.target.kind == kinds.NODE.kind
    if single_node or not evidence.was_collected(kinds.POD) or kinds.POD.resource in evidence.partial:
        return set()
    with_selector = (s for s in evidence.list_objects(kinds.SERVICE) if fields.strings(s, "spec", "selector"))
    return {reference(s) for s in with_selector if not topology.pods_of(s)}


def _build_edges(evidence: Evidence, topology: Topology) -> Iterator[Edge]:
    for pod in evidence.list_objects(kinds.POD):
        yield from _build_pod_edges(pod, reference(topology.top(pod)))
    for service in evidence.list_objects(kinds.SERVICE):
        for backend in topology.list_backends(service):
            citation = citing.cite_object(service, "spec.selector")
            yield Edge(reference(service), Relation.SELECTS, reference(backend), citation)
    yield from _build_route_edges(evidence)
    for claim in evidence.list_objects(kinds.PERSISTENT_VOLUME_CLAIM):
        if volume := fields.text(claim, "spec", "volumeName"):
            citation = citing.cite_object(claim, "spec.volumeName")
            yield Edge(reference(claim), Relation.BINDS, f"PersistentVolume/{volume}", citation)
    for hpa in evidence.list_objects(kinds.HORIZONTAL_POD_AUTOSCALER):
        if (scaled := topology.scale_target(hpa)) is not None:
            yield Edge(
                reference(hpa), Relation.SCALES, reference(scaled), citing.cite_object(hpa, "spec.scaleTargetRef")
            )
    yield from _build_policy_edges(evidence, topology)


def _build_policy_edges(evidence: Evidence, topology: Topology) -> Iterator[Edge]:
    tops: dict[str, set[str]] = {}
    for pod in evidence.list_objects(kinds.POD):
        tops.setdefault(fields.namespace(pod), set()).add(reference(topology.top(pod)))
    for policy in evidence.list_objects(kinds.NETWORK_POLICY):
        namespace = fields.namespace(policy)
        if fields.value(policy, "spec", "podSelector") == {}:
            filtered = tops.get(namespace, set())
        else:
            selector = fields.strings(policy, "spec", "podSelector", "matchLabels")
            filtered = {reference(topology.top(pod)) for pod in topology.selected(namespace, selector)}
        for top in filtered:
            yield Edge(reference(policy), Relation.FILTERS, top, citing.cite_object(policy, "spec.podSelector"))


def _build_pod_edges(pod: Object, top: str) -> Iterator[Edge]:
    namespace = fields.namespace(pod)
    if node := fields.text(pod, "spec", "nodeName"):
        yield Edge(top, Relation.RUNS_ON, f"Node/{node}", citing.cite_object(pod, "spec.nodeName"))
    account = fields.text(pod, "spec", "serviceAccountName")
    if account and account != "default":
        citation = citing.cite_object(pod, "spec.serviceAccountName")
        yield Edge(top, Relation.RUNS_AS, f"ServiceAccount/{namespace}/{account}", citation)
    for n, volume in enumerate(fields.items(pod, "spec", "volumes")):
        if claim := fields.text(volume, "persistentVolumeClaim", "claimName"):
            citation = citing.cite_object(pod, f"spec.volumes[{n}].persistentVolumeClaim.claimName")
            yield Edge(top, Relation.MOUNTS, f"PersistentVolumeClaim/{namespace}/{claim}", citation)
        if "projected" not in volume:  # every pod has one, for its token
            yield from _build_config_edges(
                pod, top, Relation.MOUNTS, f"spec.volumes[{n}]", iter_volume_references(volume)
            )
    for part in ("initContainers", "containers"):
        for n, container in enumerate(fields.items(pod, "spec", part)):
            yield from _build_config_edges(
                pod, top, Relation.READS, f"spec.{part}[{n}]", iter_env_references(container)
            )


def _build_config_edges(pod: Object, top: str, relation: Relation, at: str, uses: Iterator[Use]) -> Iterator[Edge]:
    for use in uses:
        used = f"{use.kind.kind}/{fields.namespace(pod)}/{use.name}"
        yield Edge(top, relation, used, citing.cite_object(pod, f"{at}.{use.path}"))


def _build_route_edges(evidence: Evidence) -> Iterator[Edge]:
    for route in (*evidence.list_objects(kinds.INGRESS), *evidence.list_objects(kinds.HTTP_ROUTE)):
        for backend in iter_route_backends(route):
            if backend.is_service and backend.name:
                citation = citing.cite_object(route, backend.path.partition("[")[0])
                yield Edge(reference(route), Relation.ROUTES, f"Service/{backend.namespace}/{backend.name}", citation)


def _iter_selected_calls(evidence: Evidence, topology: Topology, selection: Selection) -> Iterator[Edge]:
    cited: set[tuple[str, str]] = set()
    for call in build_dependency_graph(evidence, Inventory(topology)).select(selection).edges:
        if not call.is_uninspected and (call.origin, call.address) not in cited:
            cited.add((call.origin, call.address))
            yield Edge(call.origin, Relation.CALLS, call.address, call.cite())
