"""PromQL for the span metrics and service graphs of the OpenTelemetry Collector and Tempo.

Only series with the ``k8s.namespace.name`` dimension are read. A plain ``namespace`` label is that of the scraped
collector, and a service name may exist in several namespaces.
"""

from collections.abc import Iterator

from incident_commander._facts.promql.queries import RATE_WINDOW_SECONDS, equals

SERVICE_GRAPH_GAP = "service_graph_gap_milliseconds"
_COLLECTOR_TIMERS = {"duration_milliseconds": 1, "duration_seconds": 1000}
_PRODUCERS = (
    ("traces_span_metrics_", "service_name", _COLLECTOR_TIMERS),
    ("", "service_name", _COLLECTOR_TIMERS),
    ("traces_spanmetrics_", "service", {"latency": 1000}),
)
"""The metric prefix, the service label, and each histogram's factor to milliseconds."""


def iter_span_latencies(namespace: str) -> Iterator[str]:
    """Yield expressions for each service's mean latency in milliseconds."""
    for prefix, label, timers in _PRODUCERS:
        for name, factor in timers.items():
            total, count = (_sum_served(f"{prefix}{name}_{part}", label, namespace) for part in ("sum", "count"))
            yield f"{factor} * {total} / ({count} > 0)"


def iter_span_rates(namespace: str) -> Iterator[str]:
    """Yield expressions for each service's requests per second."""
    return (_sum_served(f"{prefix}calls_total", label, namespace) for prefix, label, _ in _PRODUCERS)


def iter_span_errors(namespace: str) -> Iterator[str]:
    """Yield expressions for each service's error ratio."""
    for (prefix, label, _), total in zip(_PRODUCERS, iter_span_rates(namespace), strict=True):
        errors = _sum_served(f"{prefix}calls_total", label, namespace, ',status_code="STATUS_CODE_ERROR"')
        yield f"({errors} or 0 * {total}) / ({total} > 0)"


def iter_graph_gaps(namespace: str) -> Iterator[str]:
    """Yield expressions for each edge's mean client latency minus its server latency, in milliseconds."""
    for prefixes in ("server_", "client_"), ("",):
        where = ",".join(equals(f"{prefix}k8s_namespace_name", namespace) for prefix in prefixes)
        label = f"{prefixes[0]}k8s_namespace_name"
        client, server, count = (
            _sum_rate(f"traces_service_graph_request_{name}", f"{label}, client, server", where)
            for name in ("client_seconds_sum", "server_seconds_sum", "server_seconds_count")
        )
        yield f'label_replace(1000 * ({client} - {server}) / ({count} > 0), "namespace", "$1", "{label}", "(.*)")'


def _sum_served(metric: str, label: str, namespace: str, more: str = "") -> str:
    where = f'{equals("k8s_namespace_name", namespace)},span_kind="SPAN_KIND_SERVER"{more}'
    return _sum_rate(metric, f"k8s_namespace_name, {label}", where)


def _sum_rate(metric: str, by: str, where: str) -> str:
    return f"sum by ({by}) (rate({metric}{{{where}}}[{RATE_WINDOW_SECONDS}s]))"
