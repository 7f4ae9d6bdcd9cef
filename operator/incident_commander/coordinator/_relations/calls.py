"""Find the calls between failing workloads, across namespaces, from the addresses in their pod templates."""

from __future__ import annotations

from collections.abc import Collection
from functools import partial

from incident_commander.api import kinds
from incident_commander.errors import Forbidden, NotFound
from incident_commander.evidence._workloads.calls import list_configured_hosts
from incident_commander.evidence.dependencies import iter_calls
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube.topology import Topology
from incident_commander.evidence.reachability import find_reachable
from incident_commander.ports import Clock, Cluster, Object
from incident_commander.ports.cache import LoadingCache

_CACHE_SECONDS, _MAX_CACHED = 60.0, 256
_MAX_PEERS = 50


class PeerCalls:
    """Reads each workload and its namespace's Services at most once a minute."""

    def __init__(self, cluster: Cluster, clock: Clock) -> None:
        self._cluster = cluster
        self._templates: LoadingCache[str, Object | None] = LoadingCache(clock, _MAX_CACHED, lambda _: _CACHE_SECONDS)
        self._services: LoadingCache[str, list[Object]] = LoadingCache(clock, _MAX_CACHED, lambda _: _CACHE_SECONDS)

    async def classify(self, workload: str, peers: Collection[str]) -> tuple[set[str], set[str]]:
        """Return the workload's direct and indirect callers and dependencies. Peers in a cycle with it are neither."""
        if not peers:
            return set(), set()
        pods = {
            ref: pod
            for ref in (workload, *sorted(peers)[:_MAX_PEERS])
            if (pod := await self._templates.get(ref, partial(self._read_template, ref))) is not None
        }
        services: list[Object] = []
        for namespace in sorted({fields.namespace(pod) for pod in pods.values()}):
            services += await self._services.get(namespace, partial(self._cluster.list, kinds.SERVICE, namespace))
        objects = {kinds.POD.resource: list(pods.values()), kinds.SERVICE.resource: services}
        owners = {reference(pod): ref for ref, pod in pods.items()}
        calls = [(owners[link.effect], owners[link.cause]) for link in iter_calls(objects, Topology(objects))]
        callers = find_reachable(workload, lambda ref: (caller for caller, callee in calls if callee == ref))
        dependencies = find_reachable(workload, lambda ref: (callee for caller, callee in calls if caller == ref))
        return set(callers - dependencies), set(dependencies - callers)

    async def list_hosts(self, workload: str) -> frozenset[str]:
        """Return the hosts that the workload is configured to call."""
        return list_configured_hosts(await self._templates.get(workload, partial(self._read_template, workload)) or {})

    async def _read_template(self, ref: str) -> Object | None:
        """Return a pod that represents the workload ``Kind/namespace/name``."""
        kind_name, _, key = ref.partition("/")
        namespace, _, name = key.partition("/")
        if (kind := kinds.find_kind_by_name(kind_name)) is None or not name:
            return None
        try:
            template = fields.mapping(await self._cluster.get(kind, namespace, name), "spec", "template")
        except (NotFound, Forbidden):
            return None
        labels = fields.strings(template, "metadata", "labels")
        metadata = {"name": f"{kind_name}.{name}", "namespace": namespace, "uid": ref, "labels": labels}
        return kinds.POD.body(metadata=metadata, spec=fields.mapping(template, "spec"))
