"""Leave Deployments, standalone pods and nodes that are unrelated to the target out of a large collection. Pure.

Deployments are judged by their status, templates and Events, so their pods need not be downloaded. The pod selector is
negative: whatever was not shown to be healthy and unrelated is still read. Failing peers are then sampled.
"""

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.collect.peer_sample import iter_symptoms, select_surplus
from incident_commander._facts.collect.retention import Retention
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.authors import last_alteration
from incident_commander._facts.kube.cache import cached_per_version
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.kube.ownership import Objects, selects_template
from incident_commander._facts.kube.revisions import get_revision_number
from incident_commander._facts.kube.rollouts import is_fully_rolled_out
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander._facts.workloads.possible_calls import (
    PossibleCalls,
    extract_hosts,
    list_hosts,
    list_mentioned_hosts,
)
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds

MIN_OMITTED = 100
"""Fewer pods or nodes than this are cheap enough to analyse."""
MIN_PEERS = 5
"""Idle nodes that are retained for comparison."""
_MIN_SURPLUS = 5
"""Fewer surplus Deployments than this do not justify narrowing a small namespace."""
_MAX_HASHES = 400
"""Keeps the request line below the 8 KiB that proxies commonly allow."""
_HASH_LABEL = "pod-template-hash"
_HASH = re.compile(r"[a-z0-9]{1,10}")
_MAX_POD_NAME_PREFIX, _POD_NAME_SUFFIX = 58, 5
"""The lengths of the two parts of a generated name (apiserver's storage/names/generate.go)."""
_RELEASE_WINDOW = timedelta(hours=1)
"""Deployments released this shortly before the target, or later, may be part of the same change."""

Precondition = Callable[[Object, Topology], bool]
"""Decides from a target workload and its controllers whether the collection may be narrowed."""


def is_degraded(workload: Object, topology: Topology) -> bool:
    """Return True if the workload has pods that are not ready."""
    return _count(workload, "readyReplicas") < _count(workload, "replicas") or _count(workload, "numberUnavailable") > 0


def is_rollout_failing(workload: Object, topology: Topology) -> bool:
    """Return True if no pod of a Deployment's newest revision is ready, and all older pods are.

    The older pods are a control group: they have the same clients and neighbouring workloads.
    """
    active = sorted(topology.list_active_replica_sets(workload), key=get_revision_number)
    if len(active) < 2 or _count(active[-1], "readyReplicas"):
        return False
    return not any(is_degraded(older, topology) for older in active[:-1])


def is_settled(workload: Object, topology: Topology) -> bool:
    """Return True if a Deployment has finished its rollout and all desired pods are available."""
    return len(topology.list_active_replica_sets(workload)) == 1 and is_fully_rolled_out(workload)


class Peers:
    """The other Deployments of a workload's namespace, divided by how much of them its diagnosis needs."""

    def __init__(self, workload: Object, objects: Objects, topology: Topology, retention: Retention) -> None:
        self._workload, self._topology, self._retention = workload, topology, retention
        self._warnings = _index_warnings(objects)
        self._warned_names = {
            fields.text(e, "involvedObject", "name") for events in self._warnings.values() for e in events
        }
        calls = PossibleCalls(topology)
        self._callees = calls.callees
        own, namespace = reference(workload), fields.namespace(workload)
        is_over_quota = fields.condition(workload, "ReplicaFailure")  # which healthy workloads use up
        deployments = () if is_over_quota else objects.get(kinds.DEPLOYMENT.resource, ())
        local = {reference(obj): obj for obj in deployments if fields.namespace(obj) == namespace}
        released_at = max(
            filter(None, map(fields.created, [workload, *topology.list_active_replica_sets(workload)])), default=None
        )
        stable = {ref for ref, obj in local.items() if self._is_stable(obj, released_at)}
        related = _find_related(own, self._callees, stable, retention.dependencies)
        related.update(*(backends for _, backends in calls.backends if own in backends))
        unrelated = {ref: obj for ref, obj in local.items() if ref not in related}
        self._unstable = [obj for ref, obj in unrelated.items() if ref not in stable]
        idle = [topology.list_active_replica_sets(obj)[0] for ref, obj in unrelated.items() if ref in stable]
        idle.sort(key=lambda obj: _count(obj, "replicas"))
        del idle[: retention.peers if len(related & stable) < retention.peers else 0]
        self.skipped = select_skippable(
            idle, objects.get(kinds.REPLICA_SET.resource, ()), is_forced=retention.is_forced
        )
        """The ReplicaSets whose pods need not be read."""

    def select_surplus(self, with_pods: Topology, logged: Collection[str]) -> list[Object]:
        """Return the unrelated, unstable Deployments that only repeat the symptoms of more recently changed ones.

        ``logged`` names the pods whose logs will be read. Their Deployments are retained.
        """
        nodes = set(map(_get_node, with_pods.pods_of(self._workload)))
        dependencies = self._callees.get(reference(self._workload), set())
        required, optional = [], []
        for peer in sorted(self._unstable, key=lambda obj: str(_get_progress_time(obj)), reverse=True):
            own_pods = with_pods.pods_of(peer)
            symptoms = {
                (is_degraded(peer, with_pods), bool(own_pods), *sorted(dependencies & self._callees[reference(peer)])),
                *iter_symptoms(fields.name(peer), own_pods, self._list_warnings(peer), nodes),
            }
            if any(fields.name(pod) in logged for pod in own_pods):
                required.append((peer, symptoms))
            else:
                optional.append((peer, symptoms))
        retained = {id(peer) for peer, _ in required}
        surplus = [peer for peer in select_surplus(required + optional) if id(peer) not in retained]
        return surplus if self.skipped or self._retention.is_forced or len(surplus) >= _MIN_SURPLUS else []

    def select_standalone(self, with_pods: Topology) -> list[Object]:
        """Return the healthy pods that have no owner or Service and are unrelated to the workload, if they are many."""
        ownerless = [pod for pod in with_pods.list_objects(kinds.POD) if not pod["metadata"].get("ownerReferences")]
        if len(ownerless) < MIN_OMITTED or fields.condition(self._workload, "ReplicaFailure"):
            return []
        own, services = with_pods.pods_of(self._workload), with_pods.list_objects(kinds.SERVICE)
        exposed = {id(pod) for service in services for pod in with_pods.pods_of(service)}
        own_services = (service for service in services if selects_template(service, self._workload))
        own_hosts = {host for obj in (*own, *own_services) for host in list_hosts(obj)}
        called = {host for pod in own for host in list_mentioned_hosts(pod, with_pods)}
        return [
            pod
            for pod in ownerless
            if id(pod) not in exposed and _is_pod_healthy(pod) and fields.name(pod) not in self._warned_names
            if called.isdisjoint(list_hosts(pod)) and own_hosts.isdisjoint(list_mentioned_hosts(pod, with_pods))
        ][self._retention.peers :]

    def _is_stable(self, deployment: Object, released_at: datetime | None) -> bool:
        """Return True if a Deployment is settled, has no warning and was not changed around ``released_at``."""
        if not is_settled(deployment, self._topology) or self._list_warnings(deployment):
            return False
        configs = (
            self._topology.find(kind, fields.namespace(deployment), name) for kind, name in get_sources(deployment)
        )
        changes: list[datetime | None] = [edit.at for config in configs if (edit := last_alteration(config))]
        if get_revision_number(self._topology.list_active_replica_sets(deployment)[0]) != 1:
            changes.append(_get_progress_time(deployment))
        return all(at and released_at and at < released_at - _RELEASE_WINDOW for at in changes)

    def _list_warnings(self, deployment: Object) -> list[Object]:
        active = self._topology.list_active_replica_sets(deployment)
        names = map(fields.name, (deployment, *active, *self._topology.autoscalers(deployment)))
        return [
            event for name in (*names, *map(_get_pod_name_prefix, active)) for event in self._warnings.get(name, ())
        ]


def select_skippable(
    candidates: Sequence[Object], replica_sets: Iterable[Object], *, is_forced: bool = False
) -> list[Object]:
    """Return the candidates whose pods a selector can exclude, or nothing if that would save little.

    ``replica_sets`` are all those of the namespace. A hash that another ReplicaSet has would exclude its pods too.
    """
    largest = sorted(candidates, key=lambda obj: -_count(obj, "replicas"))[:_MAX_HASHES]
    names = set(map(fields.name, largest))
    needed = {_get_hash(obj) for obj in replica_sets if fields.name(obj) not in names}
    skipped = [obj for obj in largest if _HASH.fullmatch(_get_hash(obj)) and _get_hash(obj) not in needed]
    return skipped if is_forced or sum(_count(obj, "replicas") for obj in skipped) >= MIN_OMITTED else []


def format_exclusion(replica_sets: Collection[Object]) -> str | None:
    """Return a label selector for all pods except those of the ReplicaSets, or None to match all."""
    return f"{_HASH_LABEL} notin ({','.join(sorted(map(_get_hash, replica_sets)))})" if replica_sets else None


def logs_mention_omitted(evidence: Evidence) -> bool:
    """Return True if a log names an omitted object, which may then be a dependency configured in a Secret."""
    return bool(evidence.omitted_hosts) and any(
        not evidence.omitted_hosts.isdisjoint(extract_hosts(log.lines)) for log in evidence.logs
    )


def list_needed_nodes(workload: Object, objects: Objects) -> set[str]:
    """Return the nodes that run the workload or any unready pod."""
    unready = (pod for pod in objects[kinds.POD.resource] if not pods.is_ready(pod) and not pods.is_finished(pod))
    return {_get_node(pod) for pod in (*Topology(objects).pods_of(workload), *unready)}


def has_unscheduled_pod(listed: Iterable[Object]) -> bool:
    """Return True if a pod waits for a node. The reason depends on what healthy workloads use."""
    return any(not _get_node(pod) and not pods.is_finished(pod) for pod in listed)


def find_omitted(skipped: Sequence[Object], objects: Objects) -> list[Object]:
    """Return the objects that belong only to the ``skipped`` ReplicaSets or Deployments, and idle, healthy nodes."""
    topology, warned = Topology(objects), _index_warnings(objects)
    deployments = list(map(topology.top, skipped))
    replica_sets = [obj for owner in deployments for obj in topology.list_owned(owner, kinds.REPLICA_SET)]
    omitted = [*deployments, *replica_sets]
    omitted += [pod for owner in deployments for pod in topology.list_owned(owner, kinds.POD)]
    omitted += [autoscaler for owner in deployments for autoscaler in topology.autoscalers(owner)]
    refs = set(map(reference, omitted))
    omitted += [
        service
        for service, backends in (PossibleCalls(topology).backends if skipped else ())
        if backends
        and backends <= refs
        and fields.name(service) not in warned
        and refs.issuperset(map(reference, topology.pods_of(service)))
    ]
    needed = {*warned, *map(_get_node, objects.get(kinds.POD.resource, ()))}
    nodes = [n for n in objects.get(kinds.NODE.resource, ()) if fields.name(n) not in needed and _is_node_healthy(n)]
    omitted += nodes[MIN_PEERS:] if len(nodes) >= MIN_OMITTED else []
    refs = {
        *map(reference, omitted),
        *(f"Pod/{fields.namespace(obj)}/{_get_pod_name_prefix(obj)}" for obj in replica_sets),
    }
    attached = (kinds.EVENT, kinds.ENDPOINTS, kinds.ENDPOINT_SLICE, kinds.LEASE) if refs else ()
    return omitted + [obj for k in attached for obj in objects.get(k.resource, ()) if _get_subject(k, obj) in refs]


def list_pod_events(listed: Iterable[Object], objects: Objects) -> list[Object]:
    """Return the Events about these pods."""
    uids = {fields.text(pod, "metadata", "uid") for pod in listed}
    events = objects.get(kinds.EVENT.resource, ()) if uids else ()
    return [event for event in events if fields.text(event, "involvedObject", "uid") in uids]


def _get_subject(kind: kinds.Kind, obj: Object) -> str:
    """Return the reference of the object that this one describes. A pod's name loses its generated suffix."""
    if kind == kinds.EVENT:
        involved = fields.mapping(obj, "involvedObject")
        subject = reference({"kind": involved.get("kind"), "metadata": involved})
        return subject[:-_POD_NAME_SUFFIX] if involved.get("kind") == kinds.POD.kind else subject
    if kind == kinds.LEASE:
        return f"Node/{fields.name(obj)}"
    service = fields.text(obj, "metadata", "labels", "kubernetes.io/service-name") or fields.name(obj)
    return f"Service/{fields.namespace(obj)}/{service}"


def _find_related(own: str, callees: Mapping[str, set[str]], stable: set[str], nearest: int) -> set[str]:
    """Return a workload, its direct callers and dependencies, and its ``nearest`` dependencies.

    Farther callers and dependencies are included only on a path to a workload that is not ``stable``.
    """
    callers: dict[str, set[str]] = {}
    for caller, refs in callees.items():
        for ref in refs:
            callers.setdefault(ref, set()).add(caller)
    related = {own}
    for level in _iter_levels({own}, callees):
        if len(related) > nearest:
            break
        related |= level
    for outward, inward in ((callees, callers), (callers, callees)):
        reachable = {own}.union(*_iter_levels({own}, outward)) - {own}
        unstable = reachable - stable
        related |= outward.get(own, set()) | (reachable & unstable.union(*_iter_levels(unstable, inward)))
    return related


def _iter_levels(start: set[str], edges: Mapping[str, set[str]]) -> Iterator[set[str]]:
    """Yield the workloads at each distance from ``start``, nearest first."""
    visited, level = set(start), start
    while level := {ref for source in level for ref in edges.get(source, ()) if ref not in visited}:
        visited |= level
        yield level


def _index_warnings(objects: Objects) -> dict[str, list[Object]]:
    """Return the Warning Events by their object's name. A pod's name loses its generated suffix."""
    warnings: dict[str, list[Object]] = {}
    for event in objects.get(kinds.EVENT.resource, ()):
        if event.get("type") != "Normal":
            involved = fields.mapping(event, "involvedObject")
            name = fields.text(involved, "name")
            warnings.setdefault(name[:-_POD_NAME_SUFFIX] if involved.get("kind") == "Pod" else name, []).append(event)
    return warnings


@cached_per_version
def _get_progress_time(deployment: Object) -> datetime | None:
    """Return when the rollout last progressed. A rollback reuses an old ReplicaSet, whose age does not date it."""
    return fields.moment(fields.condition(deployment, "Progressing"), "lastUpdateTime")


@cached_per_version
def _is_pod_healthy(pod: Object) -> bool:
    return pods.is_ready(pod) and not any(
        s.get("restartCount") for s in fields.items(pod, "status", "containerStatuses")
    )


def _is_node_healthy(node: Object) -> bool:
    active = [c.get("type") for c in fields.items(node, "status", "conditions") if c.get("status") == "True"]
    return active == ["Ready"] and not fields.flag(node, "spec", "unschedulable")


def _count(workload: Object, status_field: str) -> int:
    return fields.integer(workload, "status", status_field) or 0


def _get_hash(replica_set: Object) -> str:
    return fields.text(replica_set, "spec", "template", "metadata", "labels", _HASH_LABEL)


def _get_pod_name_prefix(replica_set: Object) -> str:
    return f"{fields.name(replica_set)}-"[:_MAX_POD_NAME_PREFIX]


def _get_node(pod: Object) -> str:
    return fields.text(pod, "spec", "nodeName")
