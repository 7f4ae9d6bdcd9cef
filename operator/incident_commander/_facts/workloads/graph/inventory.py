"""The objects that the graph's finders look up, indexed on first use."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import cached_property

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import skip_identical_replicas
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.graph.edges import Edge, EdgeKind, EdgeSource
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS, Topology
from incident_commander.api import kinds
from incident_commander.api.statement import Citation

Services = Mapping[tuple[str, str], Object]
"""Services by namespace and name."""

_TEMPLATED_KINDS = (*LONG_RUNNING_KINDS, kinds.ROLLOUT, kinds.CRON_JOB, kinds.JOB)


class Inventory:
    """The workloads and Services of a topology. ``services`` replaces the topology's own."""

    def __init__(self, topology: Topology, services: Iterable[Object] | None = None) -> None:
        self.topology = topology
        self._services = topology.list_objects(kinds.SERVICE) if services is None else services
        self._backends: dict[int, list[str]] = {}

    @cached_property
    def services(self) -> Services:
        """The Services that a call can be resolved to."""
        return {(fields.namespace(service), fields.name(service)): service for service in self._services}

    @cached_property
    def workloads(self) -> list[Object]:
        """The objects that have a pod template, including the Jobs of CronJobs."""
        listed = ((kind, obj) for kind in _TEMPLATED_KINDS for obj in self.topology.list_objects(kind))
        return [obj if "kind" in obj else kind.body(**obj) for kind, obj in listed]

    @cached_property
    def distinct_pods(self) -> list[Object]:
        """One pod for each workload and distinct configuration."""
        topology = self.topology
        return list(skip_identical_replicas(topology.list_objects(kinds.POD), lambda pod: id(topology.top(pod))))

    def iter_calls(
        self,
        origin: str,
        service: Object,
        source: EdgeSource,
        cite: Callable[[], Citation],
        *,
        is_implied: bool = False,
    ) -> Iterator[Edge]:
        """Yield a call to each backend of a Service, or to the Service itself if it has none."""
        if id(service) not in self._backends:
            self._backends[id(service)] = list(map(reference, self.topology.list_backends(service) or [service]))
        for target in self._backends[id(service)]:
            yield Edge(origin, target, EdgeKind.CALLS, source, cite, service, is_implied)
