"""Find the workloads that read, mount, call or are scaled by an object. Pure."""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.backends import list_backend_names
from incident_commander._facts.kube.mounts import get_sources, keys_read, pod_spec
from incident_commander._facts.kube.owners import list_owner_chain, scale_target
from incident_commander._facts.kube.ownership import Objects, list_claims
from incident_commander._facts.kube.revisions import Revision, list_revisions
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander._facts.metrics.queues.bindings import Binding
from incident_commander._facts.metrics.queues.producers import select_producers
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.graph.build import find_direct_callers
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.plan import Step

WORKLOAD_KINDS = (
    kinds.DEPLOYMENT,
    kinds.STATEFUL_SET,
    kinds.DAEMON_SET,
    kinds.CRON_JOB,
    kinds.JOB,
    kinds.REPLICA_SET,
    kinds.POD,
)


@dataclass(frozen=True, slots=True)
class Dependant:
    """A top-level workload or bare pod, with its pods and the reason why a write affects it."""

    workload: Object
    dependency: Dependency
    pods: Sequence[Object] = ()
    revisions: Sequence[Revision] = ()
    """A client's revisions, newest first, if they were read."""


def find_dependants(target: Object, objects: Objects) -> list[Dependant]:
    """Return the workloads that use the target, that it scales or constrains, or that own it."""
    kind, name = fields.text(target, "kind"), fields.name(target)
    active = (obj for obj in _active_workloads(objects) if fields.namespace(obj) == fields.namespace(target))
    if kind == "ConfigMap":
        readers = (obj for obj in active if (kinds.CONFIG_MAP, name) in get_sources(obj))
        return group_by_owner(readers, Dependency.READER, objects)
    if kind == "PersistentVolumeClaim":
        users = (obj for obj in active if name in list_claims({"spec": pod_spec(obj)}))
        return group_by_owner(users, Dependency.VOLUME_USER, objects)
    if kind == "Service":
        backends = group_by_owner(Topology(objects).pods_of(target), Dependency.BACKEND, objects)
        return [*backends, *find_clients([target], objects, Dependency.CLIENT)]
    if kind in ("Ingress", "HTTPRoute"):
        names, topology = list_backend_names(target), Topology(objects)
        services = filter(None, (topology.find(kinds.SERVICE, fields.namespace(target), backend) for backend in names))
        routed = (pod for service in services for pod in topology.pods_of(kinds.SERVICE.body(**service)))
        return group_by_owner(routed, Dependency.BACKEND, objects)
    if kind in ("ResourceQuota", "LimitRange"):
        return group_by_owner(active, Dependency.CONSTRAINED, objects)
    if kind == "NetworkPolicy":
        selector = fields.mapping(target, "spec", "podSelector")
        running = (obj for obj in active if obj["kind"] == "Pod")
        selected = (pod for pod in running if matches_selector(fields.strings(pod, "metadata", "labels"), selector))
        return group_by_owner(selected, Dependency.CONSTRAINED, objects)
    if kind == "HorizontalPodAutoscaler":
        return group_by_owner(filter(None, [scale_target(target, objects)]), Dependency.SCALE_TARGET, objects)
    owners = group_by_owner([target], Dependency.OWNER, objects)
    return [owner for owner in owners if reference(owner.workload) != reference(target)]


def find_key_readers(step: Step, objects: Objects) -> list[Dependant]:
    """Return the workloads that read a ConfigMap key which the step changes."""
    paths = [op.path.split("/")[2:] for op in step.operations if not op.path.startswith("/metadata")]

    def is_reader(obj: Object) -> bool:
        keys = keys_read(pod_spec(obj), (kinds.CONFIG_MAP, step.target.name))
        return any(keys is None or keys.intersection(path or keys) for path in paths)

    local = (obj for obj in _active_workloads(objects) if fields.namespace(obj) == step.target.namespace)
    is_config = step.target.kind == "ConfigMap"
    return group_by_owner(filter(is_reader, local), Dependency.READER, objects) if is_config else []


def find_operands(resource: Object, objects: Objects) -> list[Dependant]:
    """Return the workloads and bare pods that a custom resource owns.

    An intermediate custom resource, such as a StrimziPodSet, cannot be read. Its pods are included if one of their
    labels has the resource's name as its value.
    """
    operands, topology = {}, Topology(objects)
    for pod in (obj for obj in _active_workloads(objects) if obj["kind"] == "Pod"):
        top = list_owner_chain(pod, objects)[-1]
        is_labelled = fields.name(resource) in fields.strings(pod, "metadata", "labels").values()
        for ref in fields.items(top, "metadata", "ownerReferences"):
            is_custom = kinds.custom_kind(fields.text(ref, "apiVersion"), fields.text(ref, "kind")) is not None
            if ref.get("uid") == fields.text(resource, "metadata", "uid") or (is_custom and is_labelled):
                operands[reference(top)] = top
    return [Dependant(top, Dependency.OPERAND, topology.pods_of(top)) for _, top in sorted(operands.items())]


def find_clients(
    services: Collection[Object], objects: Objects, dependency: Dependency, *, workloads: Collection[str] = ()
) -> list[Dependant]:
    """Return the workloads that have the address of one of the Services in their settings.

    Those whose ServiceProfile declares one of the Services, or one of the referenced ``workloads``, are included.
    """
    if not services and not workloads:
        return []
    topology = Topology(objects)
    callers = find_direct_callers(topology, services, workloads)
    clients = (obj for obj in _active_workloads(objects) if reference(topology.top(obj)) in callers)
    grouped = _group(clients, dependency, topology) if callers else []
    return [replace(client, revisions=list_revisions(client.workload, objects)) for client in grouped]


def find_producers(consumed: Sequence[Binding], objects: Objects) -> list[Dependant]:
    """Return the workloads that may produce for one of the consumed queues."""
    topology = Topology(objects)
    tops = {reference(top): top for top in map(topology.top, _active_workloads(objects))}
    grouped = _group(select_producers(consumed, tops.values(), objects), Dependency.CLIENT, topology)
    return [replace(producer, revisions=list_revisions(producer.workload, objects)) for producer in grouped]


def group_by_owner(members: Iterable[Object], dependency: Dependency, objects: Objects) -> list[Dependant]:
    """Return one entry for each top-level owner of the members, sorted by reference."""
    return _group(members, dependency, Topology(objects))


def _group(members: Iterable[Object], dependency: Dependency, topology: Topology) -> list[Dependant]:
    owners = {reference(owner): owner for owner in map(topology.top, members)}
    return [Dependant(owner, dependency, topology.pods_of(owner)) for _, owner in sorted(owners.items())]


def _active_workloads(objects: Objects) -> Iterable[Object]:
    listed = (
        obj if "kind" in obj and "apiVersion" in obj else kind.body(**obj)
        for kind in WORKLOAD_KINDS
        for obj in objects.get(kind.resource, ())
    )
    return (obj for obj in listed if not _is_retired(obj))


def _is_retired(obj: Object) -> bool:
    """Return True for a finished pod or Job and for an old ReplicaSet: they start no more containers."""
    if obj["kind"] == "Job":
        return any(fields.condition(obj, end).get("status") == "True" for end in ("Complete", "Failed"))
    if obj["kind"] == "ReplicaSet":
        return fields.integer(obj, "spec", "replicas") == 0
    return obj["kind"] == "Pod" and (pods.is_finished(obj) or pods.is_terminating(obj))
