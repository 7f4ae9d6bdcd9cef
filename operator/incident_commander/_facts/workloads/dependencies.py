"""Derive dependency links between objects, to show which are affected when one fails. Pure."""

import enum
from collections.abc import Iterator
from dataclasses import dataclass

from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.backends import list_backend_names
from incident_commander._facts.kube.ownership import Objects, list_claims
from incident_commander._facts.logs.ingress_controllers import is_controller
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.graph.build import select_configured_calls
from incident_commander._facts.workloads.graph.edges import EdgeSource
from incident_commander._facts.workloads.lost_pods import is_replaced
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds


class Relation(enum.StrEnum):
    """Why one object needs another."""

    RUNS_ON = "runs on"
    MOUNTS = "mounts"
    SELECTS = "selects"
    SCALES = "scales"
    CALLS = "calls"
    FAILS_WITH = "fails with"
    """From a diagnosis rather than from the objects."""


@dataclass(frozen=True, slots=True)
class Link:
    """A dependency of ``effect`` on ``cause`` (both ``Kind/namespace/name``), explained in ``description``."""

    effect: str
    cause: str
    relation: Relation
    description: str


def list_links(objects: Objects) -> tuple[Link, ...]:
    """Return the distinct dependency links among the given objects."""
    topology = Topology(objects)
    all_links = [
        *_link_pods(objects, topology),
        *_link_services(objects, topology),
        *_link_autoscalers(objects, topology),
    ]
    all_links += (*iter_calls(objects, topology), *link_ingress_controllers(objects, topology))
    return tuple({(link.effect, link.cause, link.relation): link for link in reversed(all_links)}.values())[::-1]


def _link_pods(objects: Objects, topology: Topology) -> Iterator[Link]:
    for pod in objects.get(kinds.POD.resource, ()):
        top = reference(topology.top(pod))
        node = fields.text(pod, "spec", "nodeName")
        if node and not pods.is_ready(pod) and not is_replaced(pod, topology):
            # A ready pod is not affected by its node.
            yield Link(top, f"Node/{node}", Relation.RUNS_ON, f"its pod {fields.name(pod)} is not ready on node {node}")
        for claim in list_claims(pod):
            ref = f"PersistentVolumeClaim/{fields.namespace(pod)}/{claim}"
            yield Link(top, ref, Relation.MOUNTS, f"its pod {fields.name(pod)} mounts the claim {claim}")


def _link_services(objects: Objects, topology: Topology) -> Iterator[Link]:
    for service in objects.get(kinds.SERVICE.resource, ()):
        for backend in map(reference, topology.list_backends(service)):
            reason = f"the Service {fields.name(service)} selects its pods"
            yield Link(reference(service), backend, Relation.SELECTS, reason)


def _link_autoscalers(objects: Objects, topology: Topology) -> Iterator[Link]:
    for hpa in objects.get(kinds.HORIZONTAL_POD_AUTOSCALER.resource, ()):
        target = topology.scale_target(hpa)
        if target is not None:
            yield Link(reference(hpa), reference(target), Relation.SCALES, f"the HPA {fields.name(hpa)} scales it")


def link_ingress_controllers(objects: Objects, topology: Topology) -> Iterator[Link]:
    """Link each controller to the backends of its own namespace's Ingresses."""
    pods_of_controllers = filter(is_controller, objects.get(kinds.POD.resource, ()))
    for namespace, controller in sorted(
        {(fields.namespace(p), reference(topology.top(p))) for p in pods_of_controllers}
    ):
        for ingress in (i for i in objects.get(kinds.INGRESS.resource, ()) if fields.namespace(i) == namespace):
            services = (topology.find(kinds.SERVICE, namespace, name) for name in sorted(list_backend_names(ingress)))
            backends = (reference(b) for service in filter(None, services) for b in topology.list_backends(service))
            reason = f"it serves the Ingress {fields.name(ingress)}"
            yield from (Link(controller, ref, Relation.CALLS, reason) for ref in backends if ref != controller)


def iter_calls(objects: Objects, topology: Topology) -> Iterator[Link]:
    """Yield a link from each workload to the workloads that it is configured or declared to call."""
    for edge in select_configured_calls(topology, objects.get(kinds.SERVICE.resource, ())).edges:
        if edge.target != edge.origin and not edge.target.startswith("Service/"):
            if edge.source is EdgeSource.PROFILE:
                reason = "its ServiceProfile declares the dependency"
            else:
                reason = f"it is configured with the address of the Service {edge.address.rpartition('/')[2]}"
            yield Link(edge.origin, edge.target, Relation.CALLS, reason)
