"""Network round-trip times from the blackbox exporter, excluding application processing time."""

from collections.abc import Callable

from incident_agents._diagnosis.metrics.exporters.series import ByMetric, Conversions, Labels, build_reading
from incident_agents._diagnosis.metrics.measures import Measure


def _is_tcp_probe(labels: Labels) -> bool:
    """Return True for a TCP probe, whose target is ``host:port`` rather than a URL."""
    target = labels.get("target") or labels.get("instance", "")
    return ":" in target and "://" not in target


_METRICS: dict[str, Callable[[Labels], bool]] = {
    "probe_icmp_duration_seconds": lambda labels: labels.get("phase") == "rtt",
    "probe_http_duration_seconds": lambda labels: labels.get("phase") == "connect",
    "probe_duration_seconds": _is_tcp_probe,
}


def iter_probe_readings(metrics: ByMetric) -> Conversions:
    """Yield round-trip time readings for nodes and Service backends."""
    for metric, is_round_trip in _METRICS.items():
        if metric in metrics:
            trips = (s for s in metrics[metric] if s.subject and is_round_trip(s.labels))
            readings = [
                build_reading([s], Measure.ROUND_TRIP, [(t, v * 1e3) for t, v in s.series.points], "ms") for s in trips
            ]
            yield [metric], readings
