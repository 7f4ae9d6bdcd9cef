"""Convert cAdvisor, JVM and node_exporter metrics into readings."""

import re
from collections.abc import Sequence

from incident_agents._diagnosis.case import group_by
from incident_agents._diagnosis.metrics.exporters.series import (
    ByMetric,
    Conversions,
    Recorded,
    build_reading,
    divide_series,
    get_pod_name,
    group_by_subject,
    sum_rates,
)
from incident_agents._diagnosis.metrics.measures import Measure
from incident_commander._facts.metrics.series import compute_rates

_USAGE = ("container_cpu_usage_seconds_total", "container_cpu_time_seconds_total", "k8s_pod_cpu_time_seconds_total")
_THROTTLED = "container_cpu_cfs_throttled_periods_total"
_PERIODS = "container_cpu_cfs_periods_total"
_PERIODS_PER_SECOND = 10.0
_PAUSES = re.compile(r"(?:^|_)jvm_gc_(?:pause|duration|collection)_seconds_sum$")
"""Garbage collection time from Micrometer, OpenTelemetry and the Prometheus Java client."""


def iter_container_readings(metrics: ByMetric) -> Conversions:
    """Yield per-pod readings for CPU cores, throttling ratio and the fraction of time in garbage collection."""
    for metric in _USAGE:
        if metric in metrics:
            used = _group_containers(metrics[metric])
            yield [metric], [build_reading(group, Measure.CPU, sum_rates(group), "cores") for group in used.values()]
    if _THROTTLED in metrics:
        periods = {pod: group for (_, pod), group in _group_containers(metrics.get(_PERIODS, ())).items()}
        readings = []
        for (_, pod), group in _group_containers(metrics[_THROTTLED]).items():
            throttled = divide_series(sum_rates(group), sum_rates(periods.get(pod, ())))
            points = throttled or [(t, v / _PERIODS_PER_SECOND) for t, v in sum_rates(group)]
            readings.append(build_reading(group, Measure.THROTTLING, points, "ratio"))
        yield [_THROTTLED, _PERIODS], readings
    elif _PERIODS in metrics:
        yield [_PERIODS], []
    for metric in filter(_PAUSES.search, metrics):
        paused = _group_by_pod(metrics[metric]).values()
        yield [metric], [build_reading(group, Measure.COLLECTING, sum_rates(group), "ratio") for group in paused]


def _group_by_pod(series: Sequence[Recorded]) -> dict[tuple[str, str], list[Recorded]]:
    """Group series by subject and pod."""
    return group_by(
        (entry for entry in series if entry.subject), lambda entry: (entry.subject, get_pod_name(entry.labels))
    )


def _group_containers(series: Sequence[Recorded]) -> dict[tuple[str, str], list[Recorded]]:
    """Group cAdvisor series by subject and pod, preferring real containers over pod totals and pause containers."""
    return {
        pod: [s for s in group if s.labels.get("container", "") not in ("", "POD")] or group[:1]
        for pod, group in _group_by_pod(series).items()
    }


_NODE_CPU = "node_cpu_seconds_total"
_RATIOS = {
    "node_disk_io_time_seconds_total": Measure.DISK,
    "node_pressure_io_waiting_seconds_total": Measure.DISK,
    "node_pressure_io_stalled_seconds_total": Measure.DISK,
}
_SENT, _RETRANSMITTED = "node_netstat_Tcp_OutSegs", "node_netstat_Tcp_RetransSegs"
_PER_SECOND = {
    "node_network_receive_drop_total": Measure.LOSS,
    "node_network_transmit_drop_total": Measure.LOSS,
    "node_network_receive_errs_total": Measure.LOSS,
    "node_network_transmit_errs_total": Measure.LOSS,
}


def iter_node_readings(metrics: ByMetric) -> Conversions:
    """Yield per-node readings for CPU percentage, disk utilisation, TCP retransmissions and packet loss.

    Retransmissions are a ratio if the number of sent segments is known, otherwise a rate.
    """
    if _NODE_CPU in metrics:
        readings = []
        for group in group_by_subject(metrics[_NODE_CPU]).values():
            idle = dict(sum_rates(s for s in group if s.labels.get("mode") == "idle"))
            modes = {s.labels.get("mode") for s in group}
            cores = len({s.labels.get("cpu") for s in group if s.labels.get("mode") == "idle"})
            total = dict(sum_rates(group)) if len(modes) > 1 else dict.fromkeys(idle, float(cores))
            busy = [(t, 100 * (1 - idle[t] / total[t])) for t in sorted(idle) if total.get(t)]
            readings.append(build_reading(group, Measure.CPU, busy, "percent"))
        yield [_NODE_CPU], readings
    if _RETRANSMITTED in metrics:
        sent = {subject: sum_rates(group) for subject, group in group_by_subject(metrics.get(_SENT, ())).items()}
        readings = []
        for subject, group in group_by_subject(metrics[_RETRANSMITTED]).items():
            fraction = divide_series(sum_rates(group), sent.get(subject, ()))
            points, unit = (fraction, "ratio") if fraction else (sum_rates(group), "per second")
            readings.append(build_reading(group, Measure.RETRANSMISSIONS, points, unit))
        yield [_RETRANSMITTED, _SENT], readings
    for table, unit in ((_RATIOS, "ratio"), (_PER_SECOND, "per second")):
        for metric, measure in table.items():
            if metric in metrics:
                node_series = (entry for entry in metrics[metric] if entry.subject)
                yield (
                    [metric],
                    [
                        build_reading([entry], measure, compute_rates(entry.series.points), unit)
                        for entry in node_series
                    ],
                )
