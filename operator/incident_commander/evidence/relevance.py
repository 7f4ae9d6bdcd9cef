"""What an object has to do with the one that was asked about: shown by the objects, and not by any diagnosis. Pure.

A second look beside the diagnosis, which may be wrong: what is well, and tied to nothing that suffers, is a bystander.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import timedelta

from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.evidence import fields, pods
from incident_commander.evidence.evidence import Evidence, reference, target_of
from incident_commander.evidence.graph import Edge, Relation, graph
from incident_commander.evidence.health import workload_health
from incident_commander.evidence.owners import selects
from incident_commander.evidence.rescalings import rescaling
from incident_commander.evidence.revisions import revisions
from incident_commander.evidence.sessions import holders
from incident_commander.evidence.topology import Topology
from incident_commander.ports import Object

_ENDED_WITHIN = timedelta(minutes=10)
"""A container that crashes every few minutes is ready in between."""
_LATELY = timedelta(hours=1)
_NEEDS = frozenset(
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
    """``concerned`` None: it cannot be told, since the object could not be read."""

    concerned: bool | None
    words: str


def concern(evidence: Evidence, ref: TargetRef) -> Concern:
    """Whether the object is the target, belongs to it, is sick itself, or is tied to it by who needs whom."""
    kind = kinds.kind_of(ref.api_version, ref.kind)
    if kind is None or not evidence.asked(kind):
        return Concern(None, f"{ref} could not be read")
    target = evidence.target
    topology = Topology(evidence.objects)
    own = _top(topology, target) if target is not None else None
    its = _top(topology, ref)
    if own == its:
        return Concern(True, f"{ref} is the target, or belongs to it")
    health = workload_health(ref, evidence.objects, since=evidence.captured_at - _ENDED_WITHIN)
    if health.exists and health.healthy is False:
        return Concern(True, f"{ref} is not healthy: {health.message}")
    if dead_end := _dead_end(evidence, topology, ref):
        return Concern(True, dead_end)
    edges = [edge for edge in graph(evidence).edges if edge.relation in _NEEDS]
    if own is not None and (_reaches(edges, own, its) or _reaches(edges, its, own)):
        return Concern(True, f"{ref} and {target} need each other")
    shared = _called(edges, own) & _called(edges, its) if own is not None else frozenset()
    if shared and (greed := _greed(evidence, topology, ref)):
        return Concern(True, f"{ref} {greed}, and calls {min(shared)} as {target} does")
    return Concern(
        False, f"{ref} is well ({health.message}), and nothing ties it to {target or 'what was asked about'}"
    )


def _dead_end(evidence: Evidence, topology: Topology, ref: TargetRef) -> str:
    """Why calls cannot be served, of a Service or a workload that no status calls sick; else the empty string."""
    found = _find(topology, ref)
    if found is not None and ref.kind == kinds.SERVICE.kind:
        ports = [port.get("targetPort", port.get("port")) for port in fields.items(found, "spec", "ports")]
        behind = [pod for pod in topology.pods_of(found) if pods.ready(pod)]
        declares = any(fields.items(one.spec, "ports") for pod in behind for one in pods.containers(pod))
        if declares and ports and not any(pods.offers(pod, port) for pod in behind for port in ports):
            return f"{ref} leads to no port that its pods have"
    if fields.integer(found, "spec", "replicas") == 0:
        labels = fields.strings(found, "spec", "template", "metadata", "labels")
        for service in (one for one in evidence.of(kinds.SERVICE) if fields.namespace(one) == ref.namespace):
            own = selects(fields.strings(service, "spec", "selector"), labels)
            if own and workload_health(target_of(service), evidence.objects).healthy is False:
                return f"{ref} has no replicas, so that {reference(service)} has no ready endpoint"
    return ""


def _find(topology: Topology, ref: TargetRef) -> Object | None:
    kind = kinds.kind_of(ref.api_version, ref.kind)
    return topology.find(kind, ref.namespace, ref.name) if kind is not None else None


def _top(topology: Topology, ref: TargetRef) -> str:
    """Its top controller; an autoscaler stands for what it scales."""
    found = _find(topology, ref)
    return reference(topology.top(topology.scale_target(found) or found)) if found is not None else str(ref)


def _called(edges: Iterable[Edge], caller: str) -> frozenset[str]:
    return frozenset(edge.target for edge in edges if edge.source == caller and edge.relation is Relation.CALLS)


def _greed(evidence: Evidence, topology: Topology, ref: TargetRef) -> str:
    """Why it may take what others lack, or the empty string."""
    if any(one.name == ref.name and one.leaks for one in holders(evidence, ref.namespace or "")):
        return "keeps most sessions of a database in open transactions"
    return "was started, released or scaled lately" if _is_new(evidence, topology, ref) else ""


def _is_new(evidence: Evidence, topology: Topology, ref: TargetRef) -> bool:
    """Whether a Job, a scaling or a revision but the first came lately."""
    found = _find(topology, ref)
    if found is None or rescaling(evidence, found) is not None:
        return found is not None
    known = revisions(found, evidence.objects)
    since = fields.created(found) if ref.kind == "Job" else known[0].since if len(known) > 1 else None
    return since is not None and evidence.captured_at - since <= _LATELY


def _reaches(edges: Iterable[Edge], start: str, end: str) -> bool:
    """Whether ``start`` needs ``end``, at any distance."""
    needs: dict[str, set[str]] = {}
    for edge in edges:
        needs.setdefault(edge.source, set()).add(edge.target)
    seen, left = {start}, [start]
    while left:
        for found in needs.get(left.pop(), set()) - seen:
            seen.add(found)
            left.append(found)
    return end in seen
