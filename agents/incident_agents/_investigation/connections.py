"""Which objects could explain which symptoms, according to the dependency graph."""

from collections import defaultdict

from incident_agents._diagnosis.attribution.outages import build_request_graph
from incident_agents._investigation.scope import Scope
from incident_agents._investigation.shared_links import iter_shared_links
from incident_agents._investigation.tools.analysis import find_symptoms
from incident_agents._investigation.tools.support.changes import list_entries
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import pod_spec, read_by
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.text.reachability import find_reachable
from incident_commander._facts.workloads.relations import Relation, build_graph
from incident_commander.api import kinds

_AFFECTS_ALL = (kinds.RESOURCE_QUOTA.kind, kinds.LIMIT_RANGE.kind)


def connect_to_symptoms(scope: Scope) -> dict[str, list[str]]:
    """Map each object in scope to the symptoms that it is connected to.

    Edges apply in both directions, because a client can overload a shared dependency. Sharing a node or a
    ServiceAccount is not a connection. An alert that names no object is connected to everything, and so is a deleted
    object, whose edges are gone. A shared object is connected only through the workloads that depend on it.
    """
    evidence = scope.case.evidence
    neighbours: dict[str, set[str]] = defaultdict(set)
    for edge in build_graph(evidence).edges:
        neighbours[edge.source].add(edge.target)
        if edge.relation not in (Relation.RUNS_ON, Relation.RUNS_AS):
            neighbours[edge.target].add(edge.source)
    for caller, callees in build_request_graph(scope.case).items():
        for callee in callees:
            neighbours[caller].add(callee)
            neighbours[callee].add(caller)
    objects = {
        reference(obj): obj
        for resource, listed in evidence.objects.items()
        for obj in listed
        if resource != kinds.EVENT.resource and scope.includes(reference(obj))
    }
    for ref, obj in objects.items():
        if owner := find_controller(obj):
            parent = f"{owner.kind}/{fields.namespace(obj)}/{owner.name}"
            neighbours[ref].add(parent)
            neighbours[parent].add(ref)
    # The evidence has no Secrets, and not every ConfigMap.
    uncollected = {entry.ref for entry in list_entries(scope) if scope.includes(entry.ref)}
    for workload in (workload for workload in scope.case.workloads if scope.includes(workload.ref)):
        for kind, name in read_by(pod_spec(workload.object)):
            ref = f"{kind.kind}/{workload.namespace}/{name}"
            neighbours[workload.ref].add(ref)
            uncollected.add(ref)
    shared = set()
    for dependent, ref in iter_shared_links(scope):
        neighbours[dependent].add(ref)
        shared.add(ref)
    known = dict.fromkeys([*objects, *sorted(uncollected), *sorted(shared)])
    reach = {
        row.symptom: find_reachable(row.object, neighbours.__getitem__) | {row.object} if row.object else known.keys()
        for row in find_symptoms(scope)
    }
    deleted = (entry.ref for entry in list_entries(scope) if entry.version.is_deletion and scope.includes(entry.ref))
    connected = {
        ref: [symptom for symptom, refs in reach.items() if ref in refs or ref.partition("/")[0] in _AFFECTS_ALL]
        for ref in known
    }
    return connected | {ref: list(reach) for ref in deleted if ref not in objects}
