"""Add to a leak whether the workload's dependencies are healthy. Only then does a restart have a proof."""

from dataclasses import replace

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.topology.dependencies import get_dependency_graph
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.workloads.graph.edges import DEPENDENCIES, EdgeSource
from incident_commander._fixes.planning.autonomy.way_back import DEPENDENCIES_FACT, LEAK_CAUSES
from incident_commander.api import kinds


def add_dependency_health(case: Case, finding: Finding) -> Finding:
    """Add the fact ``dependenciesHealthy``, unless a dependency is unknown or unhealthy."""
    workload = case.by_ref.get(str(finding.object))
    if workload is None or finding.cause not in LEAK_CAUSES or not _are_dependencies_healthy(case, workload):
        return finding
    return replace(finding, facts={**finding.facts, DEPENDENCIES_FACT: "true"})


def _are_dependencies_healthy(case: Case, workload: Workload) -> bool:
    edges = [edge for edge in get_dependency_graph(case).select(DEPENDENCIES).edges if edge.origin == workload.ref]
    reads_secret = any(kind == kinds.SECRET for kind, _ in get_sources(workload.object))
    if reads_secret and not any(edge.source is EdgeSource.PROFILE for edge in edges):
        return False
    targets = [case.by_ref.get(edge.target) for edge in edges if edge.target != workload.ref]
    return all(target and target.ready and not case.list_unhealthy_pods(target) for target in targets)
