"""The workload that resolves names for the whole cluster."""

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.workload import Workload

NAMES = ("kube-dns", "coredns")
"""The name or ``k8s-app`` label of cluster DNS in all distributions."""


@cached_per_case
def cluster_dns(case: Case) -> Workload | None:
    """Return the cluster DNS Deployment, or None if it is not in the evidence."""
    for workload in (w for w in case.workloads if w.kind == "Deployment"):
        named = workload.namespace == "kube-system" and workload.name in NAMES
        if named or workload.labels.get("k8s-app") in NAMES:
            return workload
    return None
