"""Convert raw exporter metrics into comparable readings per workload or node.

Counters, histograms and summaries from client libraries, OpenTelemetry, gRPC, Istio, Linkerd, Envoy, ingress
controllers, cAdvisor and node_exporter become latencies, request rates, error ratios and utilisation. Other metrics are
classified by name in ``measures``.
"""

from collections.abc import Callable, Mapping, Sequence

from incident_agents._diagnosis.case import group_by
from incident_agents._diagnosis.metrics.exporters.blackbox import iter_probe_readings
from incident_agents._diagnosis.metrics.exporters.machines import iter_container_readings, iter_node_readings
from incident_agents._diagnosis.metrics.exporters.replaced_pods import join_replaced_pods
from incident_agents._diagnosis.metrics.exporters.requests import iter_request_readings
from incident_agents._diagnosis.metrics.exporters.series import (
    Labels,
    Reading,
    Recorded,
    as_counters,
    drop_corrupt_points,
    get_metric_name,
)
from incident_commander._core.ports import Series

__all__ = ["Reading", "as_counters", "drop_corrupt_points", "get_metric_name", "get_readings", "join_replaced_pods"]

SubjectResolver = Callable[[Labels], str]
"""A function from labels to a workload or node reference; empty if unknown."""
_CONVERTERS = (iter_request_readings, iter_container_readings, iter_node_readings, iter_probe_readings)


def get_readings(
    recorded: Mapping[str, Sequence[Series]], resolver: SubjectResolver
) -> tuple[list[Reading], frozenset[str]]:
    """Return the readings derived from recorded series, and the names of the metrics consumed."""
    entries = [
        Recorded(name, get_metric_name(name, series), series, resolver(series.labels))
        for name, group in recorded.items()
        for series in group
    ]
    by_metric = group_by(entries, lambda entry: entry.metric)
    results: list[Reading] = []
    used: set[str] = set()
    for convert in _CONVERTERS:
        for metrics, derived in convert(by_metric):
            used.update(metrics)
            results += derived
    return results, frozenset(used)
