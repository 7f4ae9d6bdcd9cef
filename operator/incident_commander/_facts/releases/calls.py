"""A namespace's workloads as release analysis selects them from the dependency graph. Pure."""

from collections.abc import Iterable

from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander._facts.workloads.graph.build import build_object_graph
from incident_commander._facts.workloads.graph.edges import CONFIGURED_CALLS, STORES
from incident_commander._facts.workloads.graph.inventory import Inventory
from incident_commander._facts.workloads.topology import Topology


class CallGraph:
    """Resolves the configured calls and shared stores to workloads. Results list the nearest first."""

    def __init__(self, evidence: Evidence) -> None:
        self.topology = Topology(evidence.objects)
        self.workloads = {reference(workload): workload for workload in self.topology.workloads}
        self._inventory = Inventory(self.topology)
        self._graph = build_object_graph(self._inventory)

    def list_callers(self, workload: Object) -> list[Object]:
        """Return the workloads whose requests pass through this one."""
        return self._resolve(self._graph.select(CONFIGURED_CALLS).list_callers(reference(workload)))

    def list_callees(self, workload: Object, *, is_direct: bool = False) -> list[Object]:
        """Return the workloads that this one's requests reach."""
        calls = self._graph.select(CONFIGURED_CALLS)
        return self._resolve(calls.list_callees(reference(workload), is_direct=is_direct))

    def list_neighbours(self, client: Object) -> list[Object]:
        """Return the workloads that a Job or workload is configured to call, then those that may share its store."""
        stores, ref = self._graph.select(STORES), reference(client)
        used = {edge.target for edge in stores.list_edges_from(ref)}
        services = (service for _, service in sorted(self._inventory.services.items()) if reference(service) in used)
        backends = (backend for service in services for backend in self.topology.select_workloads(service))
        called = self.list_callees(self.topology.top(client), is_direct=True)
        return [*backends, *called, *self._resolve(stores.list_sharing(ref))]

    def _resolve(self, refs: Iterable[str]) -> list[Object]:
        return [self.workloads[ref] for ref in refs if ref in self.workloads]
