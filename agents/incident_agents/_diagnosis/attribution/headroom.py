"""Estimate whether a workload's other pods can take over the requests of one that is replaced."""

from collections.abc import Sequence

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.metrics.containers import read_container_metric
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.metrics.series import get_recent_median
from incident_commander._facts.snapshot.evidence import QueryResult

_MAX_UTILISATION = 0.9
_RECENT_POINTS = 3


def explain_missing_headroom(case: Case, peers: Sequence[Object]) -> str:
    """Return why the pods are not known to have the CPU for one more pod's requests, or an empty string.

    The text has no measured value, because every voter must derive the same one.
    """
    growth = (len(peers) + 1) / len(peers)
    for pod in peers:
        utilisation = _measure_utilisation(case, pod)
        if utilisation is None:
            return "the other pods' CPU usage is unknown, so they may be overloaded until the replacement is ready"
        if utilisation * growth > _MAX_UTILISATION:
            return "the other pods would reach their CPU limit until the replacement is ready; add a replica first"
    return ""


def _measure_utilisation(case: Case, pod: Object) -> float | None:
    """Return the highest ratio of CPU usage to limit in the pod: 0 without limits, and None without metrics."""
    limits = {
        fields.text(container.spec, "name"): float(limit)
        for container in pods.containers(pod)
        if container.running and (limit := fields.quantity(container.spec, "resources", "limits", "cpu"))
    }
    by_container = read_container_metric(case, "container_cpu_usage")
    ratios = [
        usage / limit
        for name, limit in limits.items()
        if (usage := _read_usage(case, by_container, pod=fields.name(pod), container=name)) is not None
    ]
    if len(ratios) == len(limits):
        return max(ratios, default=0.0)
    # Only the target is measured by container. Elsewhere, the largest container is assumed to do all the work.
    total = _read_usage(case, case.evidence.metrics.get("pods_cpu_usage"), pod=fields.name(pod))
    return None if total is None else total / max(limits.values())


def _read_usage(case: Case, result: QueryResult | None, **labels: str) -> float | None:
    for series in result.series if result else ():
        if labels.items() <= series.labels.items():
            return get_recent_median(series.points, case.now.timestamp(), _RECENT_POINTS)
    return None
