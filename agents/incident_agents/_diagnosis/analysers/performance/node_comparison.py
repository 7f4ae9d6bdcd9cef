"""Detection of a slow node by comparing the latency of replicas across nodes."""

from collections.abc import Iterator
from statistics import median

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.metrics.exporters import get_readings
from incident_agents._diagnosis.metrics.exporters.series import Labels, get_pod_name
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import get_counters
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.series import Points

_WINDOW_POINTS, _MIN_SLOWDOWN_FACTOR, _MIN_INCREASE_MS = 5, 1.5, 5.0
_MIN_WORKLOADS = 2
"""A single workload may have a slow pod for reasons unrelated to the node."""


def find_slower_node(case: Case) -> str:
    """Return the reference of the one node whose pods slowed down more than replicas elsewhere, or an empty string."""
    slow_counts: dict[str, int] = {}
    for workload, slowdowns in _slowdowns_by_pod(case):
        for node in {fields.text(p, "spec", "nodeName") for p in workload.active_pods} - {""}:
            is_on_node = {fields.name(p): fields.text(p, "spec", "nodeName") == node for p in workload.active_pods}
            here = [factor for pod, factor in slowdowns.items() if is_on_node[pod]]
            elsewhere = [factor for pod, factor in slowdowns.items() if not is_on_node[pod]]
            if here and elsewhere and min(here) >= _MIN_SLOWDOWN_FACTOR * max(elsewhere):
                slow_counts[node] = slow_counts.get(node, 0) + 1
    worst = sorted(slow_counts, key=lambda node: -slow_counts[node])[:2]
    is_outlier = len(worst) == 1 or (len(worst) > 1 and slow_counts[worst[0]] >= 2 * slow_counts[worst[1]])
    return f"Node/{worst[0]}" if worst and is_outlier and slow_counts[worst[0]] >= _MIN_WORKLOADS else ""


def _slowdowns_by_pod(case: Case) -> Iterator[tuple[Workload, dict[str, float]]]:
    """Yield each multi-replica workload with the ratio of current to initial latency for each pod."""
    names = {fields.name(p) for w in case.workloads if len(w.active_pods) > 1 for p in w.active_pods}

    def pod(labels: Labels) -> str:
        name = get_pod_name(labels)
        return name if name in names else ""

    latencies = {r.subject: r.points for r in get_readings(get_counters(case), pod)[0] if r.measure is Measure.LATENCY}
    for workload in case.workloads:
        slowdowns = {
            name: _slowdown_factor(latencies[name])
            for p in workload.active_pods
            if (name := fields.name(p)) in latencies
        }
        if len(slowdowns) > 1:
            yield workload, slowdowns


def _slowdown_factor(points: Points) -> float:
    values = [value for _, value in points]
    first, last = median(values[:_WINDOW_POINTS]), median(values[-_WINDOW_POINTS:])
    return last / first if first > 0 and last - first >= _MIN_INCREASE_MS else 1.0
