"""Check that Prometheus keeps the series that diagnosis, verification and forecasts query."""

from collections.abc import Iterator
from typing import NamedTuple

from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, ok, unknown, warn


class _Requirement(NamedTuple):
    """A metric's purpose. It is required only if the expression ``condition`` has a result."""

    purpose: str
    condition: str = "kube_pod_info"


_REQUIRED = {
    "kube_pod_status_ready": _Requirement("readiness history"),
    "kube_pod_status_phase": _Requirement("readiness history"),
    "kube_pod_container_status_restarts_total": _Requirement("restart history"),
    "kube_pod_init_container_status_restarts_total": _Requirement("sidecar restarts", "kube_pod_init_container_info"),
    "kube_pod_container_resource_limits": _Requirement("memory forecasts"),
    "container_cpu_usage_seconds_total": _Requirement("CPU diagnosis"),
    **dict.fromkeys(
        ("container_cpu_cfs_periods_total", "container_cpu_cfs_throttled_periods_total"),
        _Requirement("CPU throttling", 'kube_pod_container_resource_limits{resource="cpu"}'),
    ),
    **dict.fromkeys(
        (f"kubelet_volume_stats_{name}_bytes" for name in ("used", "available", "capacity")),
        _Requirement("volume usage", "kube_pod_spec_volumes_persistentvolumeclaims_info"),
    ),
    "up": _Requirement("verifying that an alert resolved"),
}
_OWN_LABELS = "honoured labels"
QUERIES = {
    **{name: f"count({name}) or absent({required.condition})" for name, required in _REQUIRED.items()},
    _OWN_LABELS: 'count(kube_pod_info{exported_namespace=""}) or absent(kube_pod_info)',
}
"""PromQL queries that are empty if something is missing."""


def check_series(facts: Facts) -> Iterator[Finding]:
    """Report series that are dropped, or stored under the exporter's namespace."""
    results = {name: facts.metrics[name] for name in QUERIES if name in facts.metrics}
    if not results or not facts.metrics.get("kube-state-metrics"):  # check_prometheus reports a missing source.
        return
    if error := next((result for result in results.values() if isinstance(result, Unread)), None):
        yield unknown("Series", error.message, "retry when Prometheus responds")
    elif all(results.values()):
        yield ok("Series", "no required series is missing")
    if missing := [name for name in _REQUIRED if not results.get(name)]:
        purposes = dict.fromkeys(_REQUIRED[name].purpose for name in missing)
        yield warn(
            "Series",
            f"Prometheus lacks {', '.join(missing)}, needed for {', '.join(purposes)}",
            "check metricRelabelings, remote-write filters and kube-state-metrics' allowlist "
            "(docs/reference/installation.md)",
        )
    if not results.get(_OWN_LABELS):
        yield warn(
            "Series",
            "kube-state-metrics' series carry the exporter's namespace, so queries for a workload find nothing",
            "set honorLabels: true in its ServiceMonitor, or honor_labels: true in its scrape job",
        )
