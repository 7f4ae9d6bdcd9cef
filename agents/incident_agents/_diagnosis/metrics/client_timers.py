"""Detect increased latency of outbound calls from client-side duration metrics."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.metrics.exporters import get_metric_name
from incident_agents._diagnosis.metrics.exporters.series import Labels, divide_series
from incident_agents._diagnosis.metrics.measures import get_millisecond_factor
from incident_agents._diagnosis.metrics.movements import get_counters
from incident_agents._diagnosis.metrics.subjects import get_subject_resolver
from incident_commander._core.ports import Series
from incident_commander._facts.metrics.series import Points, compute_rates, detect_change
from incident_commander._facts.snapshot import citing
from incident_commander.api.statement import Citation

_TIMER = re.compile(r"duration|seconds|latency|_time", re.IGNORECASE)
_PART = re.compile(r"(?P<base>\w+)_(?P<part>sum|count)")
_CLIENT_METRIC = re.compile(r"client|outbound|egress|external", re.IGNORECASE)
"""Client-side metric names. Server-side metrics carry the server's own address; meshes use labels instead."""
_PEERS = ("server_address", "client_name", "clientName", "net_peer_name", "http_host", "host", "peer")
_MESH_PEERS = ("destination_service", "destination_service_name")
_CONTROL_PLANE = re.compile(r"^(?:rest_client|etcd|apiserver|kubelet|prometheus)_")
"""Control plane client metrics, which do not measure application calls."""


@dataclass(frozen=True, slots=True)
class LatencyIncrease:
    """An increase in the latency from ``caller`` (a reference) to ``host``, in milliseconds per request."""

    caller: str
    host: str
    before: float
    after: float
    citation: Citation


@cached_per_case
def find_latency_increases(case: Case) -> Iterator[LatencyIncrease]:
    """Yield the outbound calls whose latency has increased and not recovered."""
    totals: dict[_Key, dict[str, dict[float, float]]] = {}
    sources: dict[_Key, tuple[str, Series]] = {}
    for name, group in get_counters(case).items():
        for series in group:
            metric = get_metric_name(name, series)
            timed = _TIMER.search(metric) is not None and not metric.endswith("_bucket")
            if not timed or (call := _identify_call(case, metric, series.labels)) is None:
                continue
            timer = _PART.fullmatch(metric)
            if timer is None:
                yield from _detect_increase((name, *call), list(series.points), name, series)
                continue
            key = timer["base"], *call
            part = totals.setdefault(key, {}).setdefault(timer["part"], {})
            for at, rate in compute_rates(series.points):
                part[at] = part.get(at, 0.0) + rate
            if timer["part"] == "sum":
                sources.setdefault(key, (name, series))
    for key, parts in totals.items():
        if key in sources:
            points = divide_series(sorted(parts.get("sum", {}).items()), sorted(parts.get("count", {}).items()))
            yield from _detect_increase(key, points, *sources[key])


_Key = tuple[str, str, str]
"""The metric, caller and destination host."""


def _identify_call(case: Case, metric: str, labels: Labels) -> tuple[str, str] | None:
    """Return the caller's reference and the destination host, or None if the series is not a client metric."""
    if _CONTROL_PLANE.match(metric):
        return None
    if caller := labels.get("source_workload"):
        namespace = labels.get("source_workload_namespace", "")
        host = next((labels[key] for key in _MESH_PEERS if labels.get(key)), "")
        ref = get_subject_resolver(case).resolve({"workload": caller, "namespace": namespace})
    else:
        host = next((labels[key] for key in _PEERS if labels.get(key)), "") if _CLIENT_METRIC.search(metric) else ""
        ref = get_subject_resolver(case).resolve(labels) if host else ""
    return (ref, host) if ref and host else None


def _detect_increase(key: _Key, points: Points, name: str, source: Series) -> Iterator[LatencyIncrease]:
    """Yield the latency increase of one caller and host, if any. A metric without a unit is read as milliseconds."""
    metric, ref, host = key
    change = detect_change(points)
    if change is not None and change.increased:
        unit = get_millisecond_factor(metric) or 1.0
        before, after = change.before * unit, change.after * unit
        shown = f"{before:.4g} ms before, {after:.4g} ms since per request to {host}"
        yield LatencyIncrease(ref, host, before, after, citing.cite_series(name, source, shown))
