"""Read the links between the objects of a namespace."""

from contextlib import suppress
from datetime import datetime
from functools import partial

from incident_commander._core.ports import Clock, Cluster
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._facts.kube.rollouts import ready_pods
from incident_commander._facts.logs.ingress_controllers import is_controller
from incident_commander._facts.metrics.service.profiles import read_profiles
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.applications import index_applications
from incident_commander._facts.workloads.dependencies import Link, list_links
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander._processes.coordinator.relations.roots import NamespaceTopology
from incident_commander.api import kinds
from incident_commander.errors import Forbidden

_CACHE_SECONDS, _MAX_CACHED_NAMESPACES = 5.0, 64
_KINDS = (
    kinds.POD,
    kinds.SERVICE,
    kinds.DEPLOYMENT,
    kinds.STATEFUL_SET,
    kinds.DAEMON_SET,
    kinds.REPLICA_SET,
    kinds.HORIZONTAL_POD_AUTOSCALER,
)


class Topologies:
    """A short-lived cache of the links between objects in each namespace, shared by the Incidents of one outage."""

    def __init__(self, cluster: Cluster, clock: Clock) -> None:
        self._cluster = cluster
        self._clock = clock
        self._cache: LoadingCache[str, NamespaceTopology] = LoadingCache(
            clock, _MAX_CACHED_NAMESPACES, lambda _: _CACHE_SECONDS
        )

    def now(self) -> datetime:
        """Return the coordinator's current time."""
        return self._clock.now()

    async def links(self, namespace: str) -> tuple[Link, ...]:
        """Return the cached dependency links between a namespace's objects. Raises ``ClusterError``."""
        return (await self.get(namespace)).links

    async def get(self, namespace: str) -> NamespaceTopology:
        """Return the namespace's cached topology. Raises ``ClusterError``."""
        return await self._cache.get(namespace, partial(self._read, namespace))

    async def _read(self, namespace: str) -> NamespaceTopology:
        objects = {kind.resource: await self._cluster.list(kind, namespace) for kind in _KINDS}
        objects[kinds.SERVICE_PROFILE.resource] = await read_profiles(self._cluster, namespace)
        if any(map(is_controller, objects[kinds.POD.resource])):
            with suppress(Forbidden):
                objects[kinds.INGRESS.resource] = await self._cluster.list(kinds.INGRESS, namespace)
        workloads = [obj for kind in LONG_RUNNING_KINDS for obj in objects.get(kind.resource, ())]
        deployed = index_applications([*workloads, *objects[kinds.SERVICE.resource]])
        return NamespaceTopology(
            list_links(objects),
            frozenset(reference(obj) for obj in workloads if ready_pods(obj)),
            {reference(obj): application for application, members in deployed.items() for obj in members},
        )
