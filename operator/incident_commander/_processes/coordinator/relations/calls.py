"""Find the calls between failing workloads, across namespaces, from the addresses in their pod templates."""

from collections import defaultdict
from collections.abc import Collection
from functools import partial

from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.metrics.service.profiles import read_profiles
from incident_commander._facts.workloads.calls import list_configured_hosts
from incident_commander._facts.workloads.graph.build import select_configured_calls
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds
from incident_commander.errors import Forbidden, NotFound

_CACHE_SECONDS, _MAX_CACHED = 60.0, 256
_MAX_PEERS = 50


class PeerCalls:
    """Reads each workload and its namespace's Services at most once a minute."""

    def __init__(self, cluster: Cluster, clock: Clock) -> None:
        self._cluster = cluster
        self._workloads: LoadingCache[str, Object | None] = LoadingCache(clock, _MAX_CACHED, lambda _: _CACHE_SECONDS)
        self._namespaces: LoadingCache[str, Objects] = LoadingCache(clock, _MAX_CACHED, lambda _: _CACHE_SECONDS)

    async def classify(self, workload: str, peers: Collection[str]) -> tuple[set[str], set[str]]:
        """Return the workload's direct and indirect callers and dependencies. Peers in a cycle with it are neither."""
        if not peers:
            return set(), set()
        objects: dict[str, list[Object]] = defaultdict(list)
        known: set[str] = set()
        for ref in dict.fromkeys((workload, *sorted(peers)[:_MAX_PEERS])):
            if (obj := await self._get_workload(ref)) and (kind := kinds.find_kind_by_name(obj["kind"])):
                known.add(ref)
                objects[kind.resource].append(obj)
                objects[kinds.POD.resource].append(_build_pod(obj))
        for namespace in sorted({fields.namespace(pod) for pod in objects[kinds.POD.resource]}):
            listed = await self._namespaces.get(namespace, partial(self._read_namespace, namespace))
            for resource, items in listed.items():
                objects[resource] += items
        calls = select_configured_calls(Topology(objects))
        callers, dependencies = known & {*calls.list_callers(workload)}, known & {*calls.list_callees(workload)}
        return callers - dependencies, dependencies - callers

    async def list_hosts(self, workload: str) -> frozenset[str]:
        """Return the hosts that the workload is configured to call."""
        return list_configured_hosts(fields.mapping(await self._get_workload(workload), "spec", "template"))

    async def _get_workload(self, ref: str) -> Object | None:
        return await self._workloads.get(ref, partial(self._read_workload, ref))

    async def _read_workload(self, ref: str) -> Object | None:
        """Return the identity and pod template of the workload ``Kind/namespace/name``."""
        kind_name, _, key = ref.partition("/")
        namespace, _, name = key.partition("/")
        if (kind := kinds.find_kind_by_name(kind_name)) is None or not name:
            return None
        try:
            obj = await self._cluster.get(kind, namespace, name)
        except NotFound, Forbidden:
            return None
        metadata = {"name": name, "namespace": namespace, "labels": fields.strings(obj, "metadata", "labels")}
        return kind.body(metadata=metadata, spec={"template": fields.mapping(obj, "spec", "template")})

    async def _read_namespace(self, namespace: str) -> Objects:
        return {
            kinds.SERVICE.resource: await self._cluster.list(kinds.SERVICE, namespace),
            kinds.SERVICE_PROFILE.resource: await read_profiles(self._cluster, namespace),
        }


def _build_pod(workload: Object) -> Object:
    """Return a pod that represents the workload, so that its real pods need not be listed."""
    template, name = fields.mapping(workload, "spec", "template"), fields.name(workload)
    metadata = {
        "name": f"{workload['kind']}.{name}",
        "namespace": fields.namespace(workload),
        "labels": fields.strings(template, "metadata", "labels"),
        "ownerReferences": [
            {"apiVersion": workload["apiVersion"], "kind": workload["kind"], "name": name, "controller": True}
        ],
    }
    return kinds.POD.body(metadata=metadata, spec=fields.mapping(template, "spec"))
