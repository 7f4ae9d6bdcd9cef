"""The queues that workloads consume and produce."""

from collections.abc import Iterator
from functools import partial

from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.queues.bindings import BINDING_KINDS, Bindings, Origin, Role, Strength
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.graph.edges import Edge, EdgeKind, EdgeSource
from incident_commander._facts.workloads.graph.inventory import Inventory

_KINDS = {Role.CONSUMES: EdgeKind.CONSUMES, Role.PRODUCES: EdgeKind.PRODUCES}
_SOURCES = {
    Origin.PROFILE: EdgeSource.PROFILE,
    Origin.KEDA: EdgeSource.KEDA,
    Origin.HPA: EdgeSource.HPA,
    Origin.METRICS: EdgeSource.METRICS,
    Origin.SETTINGS: EdgeSource.SETTINGS,
}


def find_queue_edges(inventory: Inventory) -> Iterator[Edge]:
    """Yield an edge to ``Queue/namespace/name`` for each binding that names a queue or a consumer group.

    The namespace is the workload's. Equal names in one namespace are one node, even if their brokers differ.
    """
    topology = inventory.topology
    bindings = Bindings(kind.body(**obj) for kind in BINDING_KINDS for obj in topology.list_objects(kind))
    for workload in (obj for obj in inventory.workloads if topology.top(obj) is obj):
        cite = partial(citing.cite_object, workload, "metadata.name")
        for binding in bindings.list_for(workload):
            if name := binding.queue.removeprefix("queue:") or binding.group:  # Sidekiq's key in Redis has a prefix.
                queue, is_implied = f"Queue/{fields.namespace(workload)}/{name}", binding.strength is Strength.POSSIBLE
                kind, source = _KINDS[binding.role], _SOURCES[binding.origin]
                yield Edge(reference(workload), queue, kind, source, cite, is_implied=is_implied)
