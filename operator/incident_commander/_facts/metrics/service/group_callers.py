"""Find the workloads in the other namespaces of a group that call a workload."""

from collections.abc import Sequence
from contextlib import suppress

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.namespace_groups import read_group_namespaces
from incident_commander._facts.kube.ownership import selects_template
from incident_commander._facts.redaction.trim import trim
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.calls import list_configured_services
from incident_commander._facts.workloads.graph.build import select_configured_calls
from incident_commander._facts.workloads.graph.declared import list_declared_names
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS, Topology
from incident_commander.api import kinds
from incident_commander.errors import Forbidden, NotFound

_WORKLOAD_KINDS = tuple(dict.fromkeys((*LONG_RUNNING_KINDS, kinds.ROLLOUT)))


async def read_group_callers(cluster: Cluster, workload: Object, limit: int) -> list[Object]:
    """Return up to ``limit`` workloads that are configured to call one of its Services. Raises ``ClusterError``.

    A client that may not list ConfigMaps misses the addresses in them.
    """
    own = fields.namespace(workload)
    others = sorted(await read_group_namespaces(cluster, own) - {own})
    listed = await _list(cluster, kinds.SERVICE, own) if others else []
    services = [service for service in listed if selects_template(service, workload)]
    callers: list[Object] = []
    for namespace in others:
        if services and len(callers) < limit:
            callers += await _read_callers(cluster, namespace, services)
    return callers[:limit]


async def _read_callers(cluster: Cluster, namespace: str, services: Sequence[Object]) -> list[Object]:
    """Read a namespace's callers. Its pods are listed only if a template, ConfigMap or profile names a Service."""
    named_in = (*_WORKLOAD_KINDS, kinds.CONFIG_MAP, kinds.SERVICE_PROFILE)
    objects = {kind.resource: await _list(cluster, kind, namespace) for kind in named_in}
    topology, keys = Topology(objects), {(fields.namespace(s), fields.name(s)) for s in services}
    workloads = [workload for kind in _WORKLOAD_KINDS for workload in objects[kind.resource]]
    is_declared = list_declared_names(objects[kinds.SERVICE_PROFILE.resource]) & {name for _, name in keys}
    if not is_declared and all(keys.isdisjoint(list_configured_services(w, topology)) for w in workloads):
        return []
    owned = {kind.resource: await _list(cluster, kind, namespace) for kind in (kinds.REPLICA_SET, kinds.POD)}
    config_maps = [trim(kinds.CONFIG_MAP, obj, ()) for obj in objects[kinds.CONFIG_MAP.resource]]
    calls = select_configured_calls(Topology({**objects, **owned, kinds.CONFIG_MAP.resource: config_maps}), services)
    addresses = set(map(reference, services))
    origins = {edge.origin for edge in calls.edges if edge.address in addresses}
    return [workload for workload in workloads if reference(workload) in origins]


async def _list(cluster: Cluster, kind: kinds.Kind, namespace: str) -> list[Object]:
    with suppress(Forbidden, NotFound):
        return await cluster.list(kind, namespace) if await cluster.offers(kind) else []
    return []
