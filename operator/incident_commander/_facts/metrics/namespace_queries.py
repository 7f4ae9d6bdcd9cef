"""PromQL queries for request health and resource saturation across a namespace and its nodes.

Request queries are a union over the common sources of ``requests.catalogue``, and are empty without instrumentation.
Series carry ``namespace`` and ``pod``, or the workload labels of a mesh or ingress; node series carry ``instance``.
"""

import re
from collections.abc import Iterable, Sequence

from incident_commander._core.ports import Object, Query
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.requests.namespace import ERRORS, LATENCY, RATE, list_common_expressions
from incident_commander._facts.metrics.symptoms.tree import format_node
from incident_commander._facts.promql import trace_queries
from incident_commander._facts.promql.queries import RATE_WINDOW_SECONDS, equals, matches, sum_once
from incident_commander._facts.promql.queue_catalogue import FAMILIES, System
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Matcher, Selector

MAX_QUERIED_NODES = 20
"""Maximum nodes included in node queries."""

_BY_POD = "namespace, pod"

_BROKERS = frozenset({System.RABBITMQ, System.KAFKA})
"""Diagnosis can attribute these backlogs to their broker. The others are read per consumer."""

_REPLICATION_LAG = (
    *("pg_replication_lag_seconds", "pg_replication_lag", "cnpg_pg_replication_lag"),
    *("mysql_slave_status_seconds_behind_master", "mysql_slave_status_seconds_behind_source"),
    *("mongodb_mongod_replset_member_replication_lag", "mongodb_rs_members_replicationLag"),
)
"""Replication lag metrics, in seconds."""

DATABASE_SESSIONS = "database_sessions"
SESSIONS = ("pg_stat_activity_count", "cnpg_backends_total")
"""Sessions of PostgreSQL by ``usename``, ``application_name`` and ``state``: collector/pg_stat_activity.go of
https://github.com/prometheus-community/postgres_exporter, and the default queries of CloudNativePG."""
SESSION_LIMIT = "pg_settings_max_connections"


def build_namespace_queries(namespace: str, nodes: Sequence[Object]) -> Iterable[Query]:
    """Yield all range queries for a namespace and its nodes: thirteen, or ten if no node is known."""
    yield request_latency(namespace)
    yield request_rate(namespace)
    yield request_errors(namespace)
    yield _union(trace_queries.SERVICE_GRAPH_GAP, trace_queries.iter_graph_gaps(namespace), namespace, "ms")
    yield queue_messages(namespace)
    yield replication_lag(namespace)
    yield database_sessions(namespace)
    pods = f'{equals("namespace", namespace)},container!="",container!="POD"'
    yield _build_pod_query(
        "pods_cpu_usage", namespace, sum_once(_BY_POD, f"rate(container_cpu_usage_seconds_total{{{pods}}}[%s])")
    )
    throttled, periods = (f"container_cpu_cfs_{name}periods_total{{{pods}}}[%s]" for name in ("throttled_", ""))
    by = "sum by (namespace, pod)"
    yield _build_pod_query(
        "pods_cpu_throttled", namespace, f"{by} (increase({throttled})) / {by} (increase({periods}))"
    )
    dropped = (
        f"rate(container_network_{direction}_packets_dropped_total{{{equals('namespace', namespace)}}}[%s])"
        for direction in ("receive", "transmit")
    )
    yield _build_pod_query("pods_packets_dropped", namespace, " + ".join(sum_once(_BY_POD, rate) for rate in dropped))
    if instances := _instance_matcher(nodes):
        idle = f'rate(node_cpu_seconds_total{{{instances},mode="idle"}}[%s])'
        yield _build_node_query("node_cpu_percent", f"100 * (1 - avg by (instance) ({idle}))", "percent")
        busy = f"rate(node_disk_io_time_seconds_total{{{instances}}}[%s])"
        yield _build_node_query("node_disk_busy", f"max by (instance) ({busy})", "ratio")
        retransmitted, sent = (
            f"sum by (instance) (rate(node_netstat_Tcp_{name}{{{instances}}}[%s]))"
            for name in ("RetransSegs", "OutSegs")
        )
        yield _build_node_query("node_tcp_retransmitted_ratio", f"{retransmitted} / ({sent} > 0)", "ratio")


def request_latency(namespace: str) -> Query:
    """Build the query for mean request latency in milliseconds, per server."""
    parts = [*list_common_expressions(LATENCY, namespace), *trace_queries.iter_span_latencies(namespace)]
    return _union(LATENCY, parts, namespace, "ms")


def request_rate(namespace: str) -> Query:
    """Build the query for requests per second, per server."""
    parts = [*list_common_expressions(RATE, namespace), *trace_queries.iter_span_rates(namespace)]
    return _union(RATE, parts, namespace, "requests per second")


def request_errors(namespace: str) -> Query:
    """Build the query for the server error ratio (0 to 1), per server.

    Counters without a status label are excluded.
    """
    parts = [*list_common_expressions(ERRORS, namespace), *trace_queries.iter_span_errors(namespace)]
    return _union(ERRORS, parts, namespace, "ratio")


def queue_messages(namespace: str) -> Query:
    """Build the query for message backlog, per queue or consumer group. Without those labels it is a total."""
    parts = []
    for family in (family for family in FAMILIES if family.systems <= _BROKERS):
        waiting = family.backlog[0]
        selector = Selector(
            (Matcher(METRIC_NAME, "=", waiting.name), Matcher("namespace", "=", namespace), *waiting.matchers)
        )
        parts.append(sum_once(", ".join((_BY_POD, *family.labels)), f"{format_node(selector)} >= 0"))
    return Query("queue_messages", " or ".join(parts), {"namespace": namespace}, "messages")


def replication_lag(namespace: str) -> Query:
    """Build the query for each database replica's lag in seconds."""
    parts = [f"max by (namespace, pod) ({name}{{{equals('namespace', namespace)}}})" for name in _REPLICATION_LAG]
    return Query("replication_lag_seconds", " or ".join(parts), {"namespace": namespace}, "seconds")


def database_sessions(namespace: str) -> Query:
    """Build the query for PostgreSQL sessions by user, application and state.

    Series without a state hold ``max_connections``. Duplicate scrapes are counted once.
    """
    scope, by = equals("namespace", namespace), "namespace, pod, usename, application_name, state"
    scrape = "job, instance, container, prometheus_replica"
    parts = [f"(max by ({by}) (sum by ({by}, {scrape}) ({name}{{{scope}}})) > 0)" for name in SESSIONS]
    limits = (f"{SESSION_LIMIT}{{{scope}}}", f'cnpg_pg_settings_setting{{{scope},name="max_connections"}}')
    parts += [f"max by (namespace, pod) ({limit})" for limit in limits]
    return Query(DATABASE_SESSIONS, " or ".join(parts), {"namespace": namespace}, "sessions")


def _union(name: str, parts: Iterable[str], namespace: str, unit: str) -> Query:
    """Build one query that joins the PromQL expressions with ``or``."""
    params = {"namespace": namespace, "window": str(RATE_WINDOW_SECONDS)}
    return Query(name, " or ".join(f"({part})" for part in parts), params, unit)


def _build_pod_query(name: str, namespace: str, template: str) -> Query:
    unit = {"pods_cpu_usage": "cores", "pods_cpu_throttled": "ratio"}.get(name, "packets per second")
    window = str(RATE_WINDOW_SECONDS)
    return Query(name, template.replace("%s", f"{window}s"), {"namespace": namespace, "window": window}, unit)


def _build_node_query(name: str, template: str, unit: str) -> Query:
    window = str(RATE_WINDOW_SECONDS)
    return Query(name, template.replace("%s", f"{window}s"), {"window": window}, unit)


def _instance_matcher(nodes: Sequence[Object]) -> str:
    """Return an ``instance`` matcher for the nodes' names and addresses, with an optional port."""
    names: dict[str, None] = {}
    for node in nodes[:MAX_QUERIED_NODES]:
        names[fields.name(node)] = None
        for address in fields.items(node, "status", "addresses"):
            names[fields.text(address, "address")] = None
    known = sorted(re.escape(name) for name in names if name)
    return matches("instance", f"({'|'.join(known)})(:[0-9]+)?") if known else ""
