"""Options offered to a language model: candidate target workloads and similar imported incidents."""

from incident_commander._core.ports import Clock, Cluster
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.collect.gatherer import poll_target
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.health import WorkloadHealth, assess_workload_health
from incident_commander._reporting.history.imported import Imported
from incident_commander._reporting.history.meaning import select_embedding_candidates
from incident_commander._reporting.history.memory import build_search_pattern
from incident_commander._reporting.llm.classification import WORKLOADS, rank_candidates
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.pattern import Pattern


async def list_candidates(cluster: Cluster, incident: Incident, operator_namespace: str) -> list[TargetRef]:
    """List likely targets in the Incident's namespace, or cluster-wide if it has none. Raises ``ClusterError``."""
    namespace = incident.metadata.namespace
    scope = None if namespace == operator_namespace else namespace
    workloads = []
    for kind in WORKLOADS:
        async for page in iter_pages(cluster, kind, namespace=scope):
            for stored in page:
                name, workload_namespace = (fields.text(stored, "metadata", key) for key in ("name", "namespace"))
                workloads.append(
                    TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=workload_namespace, name=name)
                )
    return rank_candidates(incident, workloads)


async def list_comparable_patterns(cluster: Cluster, incident: Incident, operator_namespace: str) -> list[Pattern]:
    """Return a search summary of the Incident and the imported post-mortems that share words with it.

    Raises ``ClusterError``.
    """
    pattern = build_search_pattern(incident)
    return (
        select_embedding_candidates(pattern, await Imported(cluster, operator_namespace).read())
        if pattern is not None
        else []
    )


async def read_health(cluster: Cluster, clock: Clock, target: TargetRef) -> WorkloadHealth:
    """Read the target and evaluate its current health."""
    evidence = await poll_target(cluster, clock, target, target.namespace or "")
    return assess_workload_health(target, evidence.objects)
