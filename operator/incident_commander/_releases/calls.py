"""The calls between a namespace's workloads. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from incident_commander.api import kinds
from incident_commander.evidence._workloads.calls import list_configured_services
from incident_commander.evidence.dependencies import iter_calls
from incident_commander.evidence.evidence import Evidence, reference
from incident_commander.evidence.kube.mounts import get_sources
from incident_commander.evidence.kube.topology import LONG_RUNNING_KINDS, Topology
from incident_commander.ports import Object


class CallGraph:
    """The calls that the workloads' configuration shows. Results list the nearest first."""

    def __init__(self, evidence: Evidence) -> None:
        self.topology = Topology(evidence.objects)
        self.workloads = {reference(w): w for kind in LONG_RUNNING_KINDS for w in evidence.list_objects(kind)}
        self._calls = sorted({(link.effect, link.cause) for link in iter_calls(evidence.objects, self.topology)})

    def list_callers(self, workload: Object) -> list[Object]:
        """Return the workloads whose requests pass through this one."""
        return self._follow(workload, [(callee, caller) for caller, callee in self._calls])

    def list_callees(self, workload: Object, *, is_direct: bool = False) -> list[Object]:
        """Return the workloads that this one's requests reach."""
        return self._follow(workload, [call for call in self._calls if not is_direct or call[0] == reference(workload)])

    def list_neighbours(self, client: Object) -> list[Object]:
        """Return the workloads that a Job or workload is configured to call, then those with the same inputs.

        A common ConfigMap or Secret may hold the address of a common database.
        """
        topology = self.topology
        called, sources = list_configured_services(client, topology), get_sources(client).keys()
        services = filter(None, (topology.find(kinds.SERVICE, *key) for key in sorted(called)))
        peers = (
            workload
            for workload in self.workloads.values()
            if sources & get_sources(workload).keys() or called & list_configured_services(workload, topology)
        )
        return [*(backend for service in services for backend in topology.select_workloads(service)), *peers]

    def _follow(self, workload: Object, edges: Sequence[tuple[str, str]]) -> list[Object]:
        reached = [reference(workload)]
        for ref in reached:
            reached += [target for source, target in edges if source == ref and target not in reached]
        return [self.workloads[ref] for ref in reached[1:] if ref in self.workloads]
