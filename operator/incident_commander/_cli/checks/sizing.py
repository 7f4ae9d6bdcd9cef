"""Compare each component's memory limit with the memory that a cluster of this size needs."""

import math
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, ok, skipped, warn
from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.journal.watched import WRITERS
from incident_commander.api import kinds
from incident_commander.api.quantity import parse_quantity
from incident_commander.api.role import Role

_CHECK = "Memory limits"
_HEADROOM = 1.5
"""The advised limit as a multiple of the estimate, because real pods are larger than the benchmark's."""
_LIMIT_STEP_MIB = 128


@dataclass(frozen=True, slots=True)
class MemoryUse:
    """A component's peak memory with full change journals, as a linear function of the cluster's pods."""

    base_mib: int
    mib_per_thousand_pods: float

    def estimate_mib(self, pods: int) -> int:
        """Return the expected peak."""
        return round(self.base_mib + self.mib_per_thousand_pods * pods / 1000)


MEMORY_USE: Mapping[str, MemoryUse] = {
    "gateway": MemoryUse(119, 0.3),
    "coordinator": MemoryUse(202, 4.8),
    "executor": MemoryUse(156, 0.4),
    "detector": MemoryUse(122, 4.4),
    **{f"agent-{role}": MemoryUse(224, 0.8) for role in Role if role not in WRITERS},
    **{f"agent-{role}": MemoryUse(248, 3.0) for role in WRITERS},
}
"""By the name of the Deployment. See "A month of churn" in bench/README.md for the measurements."""


async def count_pods(cluster: Cluster) -> int | Unread:
    """Count the cluster's pods without listing them. Raises ``ClusterError``."""
    count = await cluster.count(kinds.POD) if isinstance(cluster, KubernetesCluster) else None
    return Unread("the API server reports no count") if count is None else count


def check_memory_limits(facts: Facts) -> Iterator[Finding]:
    """Warn about each component whose limit is below the estimate, and name the chart value to raise."""
    deployments = facts.list_objects(kinds.DEPLOYMENT)
    if isinstance(deployments, Unread) or facts.pod_count is None:
        return
    limits = {fields.name(obj): _read_limit_mib(obj) for obj in deployments if fields.name(obj) in MEMORY_USE}
    if not limits:
        return
    if isinstance(facts.pod_count, Unread):
        advice = "request `list` permission on all pods, or see Sizing in docs/reference/installation.md"
        yield skipped(_CHECK, f"the cluster's pods cannot be counted: {facts.pod_count.message}", advice)
        return
    estimates = {name: MEMORY_USE[name].estimate_mib(facts.pod_count) for name in limits}
    outgrown = [name for name, limit in limits.items() if limit < estimates[name]]
    if not outgrown:
        yield ok(_CHECK, f"above the estimates for {facts.pod_count:,} pods")
        return
    needs = (f"{name} needs about {estimates[name]} MiB (limit {limits[name]:.0f} MiB)" for name in outgrown)
    values = (f"{_get_chart_value(name)} to {_advise_limit_mib(estimates[name])}Mi" for name in outgrown)
    yield warn(_CHECK, f"with {facts.pod_count:,} pods, {', '.join(needs)}", f"raise {', '.join(values)}")


def _read_limit_mib(deployment: Object) -> float:
    """Return the operator container's memory limit, or infinity if it has none."""
    limit = fields.text(deployment, "spec", "template", "spec", "containers", 0, "resources", "limits", "memory")
    return float(parse_quantity(limit)) / 2**20 if limit else math.inf


def _get_chart_value(deployment: str) -> str:
    return f"{deployment.replace('agent-', 'agents.')}.resources.limits.memory"


def _advise_limit_mib(estimate_mib: int) -> int:
    return math.ceil(estimate_mib * _HEADROOM / _LIMIT_STEP_MIB) * _LIMIT_STEP_MIB
