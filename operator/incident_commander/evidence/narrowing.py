"""Leave healthy, unrelated Deployments and nodes out of a voter's analysis. Pure.

The input is the complete lists, so each omitted object has been seen to be healthy.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.evidence import fields, pods
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.mounts import pod_spec, read_by
from incident_commander.evidence.owners import Objects
from incident_commander.evidence.topology import LONG_RUNNING_KINDS, Topology
from incident_commander.ports import Object

MIN_PEERS = 5
"""Unrelated Deployments and nodes that are retained for comparison."""
_DNS_LABEL = re.compile(r"[a-z0-9][a-z0-9-]*")


def find_unrelated(target: TargetRef, objects: Objects) -> set[str]:
    """Return the references of the objects to omit.

    Nothing is omitted unless the target has an unready pod and every pod has a node: quota and scheduling failures
    depend on what healthy workloads use.
    """
    topology, all_pods = Topology(objects), objects.get(kinds.POD.resource, ())
    kind = kinds.find_kind(target.api_version, target.kind)
    workload = topology.find(kind, target.namespace, target.name) if kind and kind in LONG_RUNNING_KINDS else None
    if workload is None or all(map(pods.is_ready, topology.pods_of(workload))) or not all(map(_get_node, all_pods)):
        return set()
    warned = {
        fields.text(event, "involvedObject", "name")
        for event in objects.get(kinds.EVENT.resource, ())
        if event.get("type") != "Normal"
    }
    backends = {
        fields.name(service): {reference(topology.top(pod)) for pod in topology.pods_of(service)}
        for service in objects.get(kinds.SERVICE.resource, ())
    }
    related = _find_related(workload, all_pods, backends, topology)
    families = [
        family
        for deployment in objects.get(kinds.DEPLOYMENT.resource, ())
        if reference(deployment) not in related and (family := _list_healthy_family(deployment, topology, warned))
    ]
    omitted = {reference(obj) for family in families[MIN_PEERS:] for obj in family}
    omitted |= {f"Service/{target.namespace}/{name}" for name, refs in backends.items() if refs and refs <= omitted}
    needed = warned | {_get_node(pod) for pod in all_pods if reference(pod) not in omitted}
    nodes = [n for n in objects.get(kinds.NODE.resource, ()) if fields.name(n) not in needed and _is_node_healthy(n)]
    return omitted | {reference(node) for node in nodes[MIN_PEERS:]}


def get_subject(obj: Object) -> str:
    """Return the reference of an object or, for an Event, of its involved object."""
    involved = fields.mapping(obj, "involvedObject")
    return reference({"kind": involved.get("kind"), "metadata": involved} if involved else obj)


def _find_related(
    workload: Object, all_pods: Sequence[Object], backends: dict[str, set[str]], topology: Topology
) -> set[str]:
    """Return the workload, its callers, the other backends of its Services, and its transitive dependencies.

    Any mention of a Service's name in a container's settings or ConfigMaps is treated as a call.
    """
    callees: dict[str, set[str]] = {}
    for pod in {reference(topology.owner(pod) or pod): pod for pod in all_pods}.values():
        spec = pod_spec(pod)
        settings = [container.get(key) for container in pods.all_containers(spec) for key in ("env", "command", "args")]
        configs = (topology.find(kind, fields.namespace(pod), name) for kind, name in read_by(spec))
        text = " ".join([str(settings), *(v for config in configs for v in fields.strings(config, "data").values())])
        called = (backends.get(name, ()) for name in _DNS_LABEL.findall(text.replace("\\n", " ").lower()))
        callees.setdefault(reference(topology.top(pod)), set()).update(*called)
    own = reference(workload)
    related, pending = {own}, [own]
    while pending:
        reached = callees.get(pending.pop(), set()) - related
        related |= reached
        pending += reached
    callers = {caller for caller, refs in callees.items() if own in refs}
    return related.union(callers, *(refs for refs in backends.values() if own in refs))


def _list_healthy_family(deployment: Object, topology: Topology, warned: set[str]) -> list[Object]:
    """Return a Deployment with its ReplicaSets, pods and HPAs, or nothing if any of them shows a problem."""
    members = topology.list_owned(deployment, kinds.POD)
    family = [
        deployment,
        *topology.list_owned(deployment, kinds.REPLICA_SET),
        *members,
        *topology.autoscalers(deployment),
    ]
    statuses = (status for pod in members for status in fields.items(pod, "status", "containerStatuses"))
    is_healthy = (
        0 < len(members) == fields.integer(deployment, "spec", "replicas")
        and all(map(pods.is_ready, members))
        and not any(status.get("restartCount") for status in statuses)
        and warned.isdisjoint(map(fields.name, family))
    )
    return family if is_healthy else []


def _is_node_healthy(node: Object) -> bool:
    active = [c.get("type") for c in fields.items(node, "status", "conditions") if c.get("status") == "True"]
    return active == ["Ready"] and not fields.flag(node, "spec", "unschedulable")


def _get_node(pod: Object) -> str:
    return fields.text(pod, "spec", "nodeName")
