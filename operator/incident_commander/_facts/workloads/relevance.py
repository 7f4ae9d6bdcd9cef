"""Decide from cluster objects alone whether an object is relevant to an Incident's target. Pure.

This cross-checks the diagnosis: a healthy object with no link to the target is unrelated.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.changes.workload_changes import list_changes
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.metrics.sessions import find_session_holders
from incident_commander._facts.snapshot.evidence import Evidence, build_target_ref, reference
from incident_commander._facts.workloads.dependencies import link_ingress_controllers
from incident_commander._facts.workloads.health import assess_workload_health
from incident_commander._facts.workloads.relations import Edge, Relation, build_graph
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef

_RESTART_LOOKBACK = timedelta(minutes=10)
"""A container that crashes every few minutes is ready in between."""
_RECENT_CHANGE_WINDOW = timedelta(hours=1)
_DEPENDENCY_RELATIONS = frozenset(
    {
        Relation.SELECTS,
        Relation.ROUTES,
        Relation.CALLS,
        Relation.MOUNTS,
        Relation.BINDS,
        Relation.RUNS_ON,
        Relation.SCALES,
    }
)


@dataclass(frozen=True, slots=True)
class Concern:
    """A relevance verdict, explained in ``description``. ``relevant`` is None if the object could not be read."""

    relevant: bool | None
    description: str


def assess_relevance(evidence: Evidence, ref: TargetRef) -> Concern:
    """Check whether an object is part of the target, is unhealthy, or shares a dependency link with the target."""
    kind = kinds.find_kind(ref.api_version, ref.kind)
    if kind is None or not evidence.was_collected(kind):
        return Concern(None, f"{ref} could not be read")
    target = evidence.target
    topology = Topology(evidence.objects)
    target_owner = _top_owner(topology, target) if target is not None else None
    ref_owner = _top_owner(topology, ref)
    if target_owner == ref_owner:
        return Concern(True, f"{ref} is the target, or belongs to it")
    health = assess_workload_health(ref, evidence.objects, since=evidence.captured_at - _RESTART_LOOKBACK)
    if health.exists and health.healthy is False:
        return Concern(True, f"{ref} is not healthy: {health.message}")
    if routing_fault := _describe_routing_fault(evidence, topology, ref):
        return Concern(True, routing_fault)
    if target is not None and _may_block_scheduling(topology, ref, target):
        return Concern(True, f"{ref} is cordoned, and {target} has unschedulable pods")
    # A controller's series no longer name a backend whose route is broken.
    if (target_owner, ref_owner) in {(k.effect, k.cause) for k in link_ingress_controllers(evidence.objects, topology)}:
        return Concern(True, f"{ref} is behind an Ingress, and {target} is an ingress controller")
    edges = [edge for edge in build_graph(evidence, with_implied=True).edges if edge.relation in _DEPENDENCY_RELATIONS]
    if target_owner is not None and (
        _reaches(edges, target_owner, ref_owner) or _reaches(edges, ref_owner, target_owner)
    ):
        return Concern(True, f"{ref} and {target} are linked by a dependency")
    shared = (
        _find_callees(edges, target_owner) & _find_callees(edges, ref_owner)
        if target_owner is not None
        else frozenset()
    )
    if shared and (contention := _describe_contention(evidence, topology, ref)):
        return Concern(True, f"{ref} {contention}, and calls {min(shared)} as {target} does")
    return Concern(False, f"{ref} is healthy ({health.message}) and unrelated to {target or 'the Incident'}")


def _describe_routing_fault(evidence: Evidence, topology: Topology, ref: TargetRef) -> str:
    """Explain why a Service or workload with a healthy status cannot serve requests; empty if it can."""
    obj = _find(topology, ref)
    if obj is not None and ref.kind == kinds.SERVICE.kind:
        ports = [port.get("targetPort", port.get("port")) for port in fields.items(obj, "spec", "ports")]
        backends = [pod for pod in topology.pods_of(obj) if pods.is_ready(pod)]
        declares = any(fields.items(container.spec, "ports") for pod in backends for container in pods.containers(pod))
        if declares and ports and not any(pods.exposes_port(pod, port) for pod in backends for port in ports):
            return f"{ref} targets no port that its pods expose"
    if fields.integer(obj, "spec", "replicas") == 0:
        labels = fields.strings(obj, "spec", "template", "metadata", "labels")
        for service in (
            candidate
            for candidate in evidence.list_objects(kinds.SERVICE)
            if fields.namespace(candidate) == ref.namespace
        ):
            is_backend = selects(fields.strings(service, "spec", "selector"), labels)
            if is_backend and assess_workload_health(build_target_ref(service), evidence.objects).healthy is False:
                return f"{ref} has no replicas, so that {reference(service)} has no ready endpoint"
    return ""


def _may_block_scheduling(topology: Topology, ref: TargetRef, target: TargetRef) -> bool:
    """Return True if the object is a cordoned node and the scheduler has found no node for a pod of the target."""
    workload = _find(topology, target)
    if (
        workload is None
        or ref.kind != kinds.NODE.kind
        or not fields.flag(_find(topology, ref), "spec", "unschedulable")
    ):
        return False
    return any(
        fields.condition(pod, "PodScheduled").get("reason") == "Unschedulable" for pod in topology.pods_of(workload)
    )


def _find(topology: Topology, ref: TargetRef) -> Object | None:
    """Return the Kubernetes object that ``ref`` names, or None if it was not collected."""
    kind = kinds.find_kind(ref.api_version, ref.kind)
    return topology.find(kind, ref.namespace, ref.name) if kind is not None else None


def _top_owner(topology: Topology, ref: TargetRef) -> str:
    """Return the reference of the object's top-level controller or, for an HPA, that of its scale target."""
    obj = _find(topology, ref)
    return reference(topology.top(topology.scale_target(obj) or obj)) if obj is not None else str(ref)


def _find_callees(edges: Iterable[Edge], caller: str) -> frozenset[str]:
    return frozenset(edge.target for edge in edges if edge.source == caller and edge.relation is Relation.CALLS)


def _describe_contention(evidence: Evidence, topology: Topology, ref: TargetRef) -> str:
    """Explain why the workload may be exhausting a shared dependency, or return an empty string."""
    if any(holder.name == ref.name and holder.leaks for holder in find_session_holders(evidence, ref.namespace or "")):
        return "holds most of a database's sessions in open transactions"
    return "was recently started, rolled out or scaled" if _has_recent_change(evidence, topology, ref) else ""


def _has_recent_change(evidence: Evidence, topology: Topology, ref: TargetRef) -> bool:
    """Return True if the workload is a recent Job, or was recently scaled or updated."""
    workload = _find(topology, ref)
    if ref.kind == "Job":
        created = fields.created(workload)
        return created is not None and evidence.captured_at - created <= _RECENT_CHANGE_WINDOW
    changes = list_changes(evidence, _RECENT_CHANGE_WINDOW)
    return any(str(written) == str(ref) for change in changes for written in change.objects)


def _reaches(edges: Iterable[Edge], start: str, end: str) -> bool:
    """Return True if ``start`` depends on ``end``, directly or transitively."""
    needs: dict[str, set[str]] = {}
    for edge in edges:
        needs.setdefault(edge.source, set()).add(edge.target)
    seen, pending = {start}, [start]
    while pending:
        for dependency in needs.get(pending.pop(), set()) - seen:
            seen.add(dependency)
            pending.append(dependency)
    return end in seen
