"""Queries about a namespace and its nodes, whoever is the target: how requests fare, and who is short of what.

Requests are found under the names that client libraries, frameworks, gRPC, Istio, Linkerd, Envoy and ingress-nginx give
them; each answer is a union of what is there, and empty where nobody measures requests. Latency is the mean (sum by
count), because buckets of histograms differ between libraries, and a mean moves with whatever holds requests up.
Series carry ``namespace`` and ``pod``, or the labels by which a mesh or an ingress names a workload; those of nodes
carry ``instance``.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from incident_commander.evidence import fields
from incident_commander.evidence.queries import RATE_WINDOW_SECONDS, equals, matches
from incident_commander.ports import Object, Query

MOST_NODES = 20
"""Nodes whose load is asked for."""

_WINDOW = f"[{RATE_WINDOW_SECONDS}s]"
_BY_POD = "namespace, pod"
_BY_MESH = "destination_workload_namespace, destination_workload"
_BY_LINKERD = "namespace, deployment"
_BY_INGRESS = "exported_namespace, exported_service, ingress"

_TIMERS: tuple[tuple[str, str, int], ...] = (
    ("http_request_duration_seconds", _BY_POD, 1000),  # client libraries of Go, Node, .NET
    ("http_server_request_duration_seconds", _BY_POD, 1000),  # OpenTelemetry, ASP.NET Core
    ("http_server_requests_seconds", _BY_POD, 1000),  # Micrometer
    ("flask_http_request_duration_seconds", _BY_POD, 1000),
    ("grpc_server_handling_seconds", _BY_POD, 1000),
    ("istio_request_duration_milliseconds", _BY_MESH, 1),
    ("response_latency_ms", _BY_LINKERD, 1),
    ("nginx_ingress_controller_request_duration_seconds", _BY_INGRESS, 1000),
    ("envoy_http_downstream_rq_time", _BY_POD, 1),
)
"""Name without ``_sum`` and ``_count``, the labels that name who answers, and how many of its units are 1/1000 s."""

_COUNTERS: tuple[tuple[str, str, tuple[str, ...], str], ...] = (
    ("http_requests_total", _BY_POD, ("code", "status", "status_code"), "5.."),
    ("http_request_duration_seconds_count", _BY_POD, ("code", "status_code", "status"), "5.."),
    ("http_server_requests_seconds_count", _BY_POD, ("status",), "5.."),
    ("http_server_request_duration_seconds_count", _BY_POD, ("http_response_status_code",), "5.."),
    ("flask_http_request_total", _BY_POD, ("status",), "5.."),
    ("http_requests_received_total", _BY_POD, ("code",), "5.."),
    ("grpc_server_handled_total", _BY_POD, ("grpc_code",), "Unknown|DeadlineExceeded|Internal|Unavailable|DataLoss"),
    ("istio_requests_total", _BY_MESH, ("response_code",), "5..|0"),
    ("response_total", _BY_LINKERD, ("classification",), "failure"),
    ("nginx_ingress_controller_requests", _BY_INGRESS, ("status",), "5.."),
    ("envoy_http_downstream_rq_xx", _BY_POD, ("envoy_response_code_class",), "5"),
)
"""A counter of requests, the labels that name who answers, which label tells how a request ended (whichever of them
is there), and what it says of one that failed."""

_QUEUES: tuple[tuple[str, str], ...] = (
    ("rabbitmq_queue_messages", "namespace, pod, queue"),
    ("rabbitmq_detailed_queue_messages", "namespace, pod, queue"),
    ("kafka_consumergroup_lag", "namespace, pod, consumergroup, topic"),
    ("kafka_consumergroup_group_lag", "namespace, pod, group, topic"),
)
"""What waits in queues, and the labels of one queue. An exporter without labels of queues gives their sum."""


_REPLICAS = (
    *("pg_replication_lag_seconds", "pg_replication_lag", "cnpg_pg_replication_lag"),
    *("mysql_slave_status_seconds_behind_master", "mysql_slave_status_seconds_behind_source"),
    *("mongodb_mongod_replset_member_replication_lag", "mongodb_rs_members_replicationLag"),
)
"""Seconds that a replica is behind its primary, as exporters call them."""

DATABASE_SESSIONS = "database_sessions"
SESSIONS = ("pg_stat_activity_count", "cnpg_backends_total")
"""Sessions of PostgreSQL by ``usename``, ``application_name`` and ``state``: collector/pg_stat_activity.go of
https://github.com/prometheus-community/postgres_exporter, and the default queries of CloudNativePG."""
SESSION_LIMIT = "pg_settings_max_connections"


def around(namespace: str, nodes: Sequence[Object]) -> Iterable[Query]:
    """All of them: twelve range queries, or nine when no node is known."""
    yield request_latency(namespace)
    yield request_rate(namespace)
    yield request_errors(namespace)
    yield queue_messages(namespace)
    yield replication_lag(namespace)
    yield database_sessions(namespace)
    pods = f'{equals("namespace", namespace)},container!="",container!="POD"'
    yield _of_pods(
        "pods_cpu_usage", namespace, f"sum by (namespace, pod) (rate(container_cpu_usage_seconds_total{{{pods}}}[%s]))"
    )
    throttled, periods = (f"container_cpu_cfs_{name}periods_total{{{pods}}}[%s]" for name in ("throttled_", ""))
    by = "sum by (namespace, pod)"
    yield _of_pods("pods_cpu_throttled", namespace, f"{by} (increase({throttled})) / {by} (increase({periods}))")
    dropped = (
        f"rate(container_network_{way}_packets_dropped_total{{{equals('namespace', namespace)}}}[%s])"
        for way in ("receive", "transmit")
    )
    yield _of_pods("pods_packets_dropped", namespace, " + ".join(f"{by} ({one})" for one in dropped))
    if instances := _instances(nodes):
        idle = f'rate(node_cpu_seconds_total{{{instances},mode="idle"}}[%s])'
        yield _of_nodes("node_cpu_percent", f"100 * (1 - avg by (instance) ({idle}))", "percent")
        busy = f"rate(node_disk_io_time_seconds_total{{{instances}}}[%s])"
        yield _of_nodes("node_disk_busy", f"max by (instance) ({busy})", "ratio")
        again, sent = (
            f"sum by (instance) (rate(node_netstat_Tcp_{name}{{{instances}}}[%s]))"
            for name in ("RetransSegs", "OutSegs")
        )
        yield _of_nodes("node_tcp_retransmitted_ratio", f"{again} / ({sent} > 0)", "ratio")


def request_latency(namespace: str) -> Query:
    """Mean duration of requests, in milliseconds, by who answers them."""
    parts = []
    for name, by, factor in _TIMERS:
        where = _where(by, namespace)
        took, count = (f"sum by ({by}) (rate({name}_{part}{{{where}}}{_WINDOW}))" for part in ("sum", "count"))
        mean = f"{took} / ({count} > 0)"
        parts.append(f"{factor} * {mean}" if factor != 1 else mean)
    return _union("request_latency_milliseconds", parts, namespace, "ms")


def request_rate(namespace: str) -> Query:
    """Requests per second, by who answers them."""
    parts = [f"sum by ({by}) (rate({name}{{{_where(by, namespace)}}}{_WINDOW}))" for name, by, _, _ in _COUNTERS]
    return _union("request_rate", parts, namespace, "requests per second")


def request_errors(namespace: str) -> Query:
    """Share of requests that failed on the server's side, 0 to 1, by who answers them.

    A counter that does not tell how requests ended is left out: of it nothing is known.
    """
    parts = []
    for name, by, labels, failed in _COUNTERS:
        where = _where(by, namespace)
        for label in labels:
            every = f'sum by ({by}) (rate({name}{{{where},{label}!=""}}{_WINDOW}))'
            bad = f"sum by ({by}) (rate({name}{{{where},{matches(label, failed)}}}{_WINDOW}))"
            # A counter of failures does not exist before the first one: until then there were none.
            parts.append(f"({bad} or 0 * {every}) / ({every} > 0)")
    return _union("request_error_ratio", parts, namespace, "ratio")


def queue_messages(namespace: str) -> Query:
    """Messages that wait, by queue, or by consumer group and topic."""
    parts = [f"sum by ({by}) ({name}{{{equals('namespace', namespace)}}})" for name, by in _QUEUES]
    return Query("queue_messages", " or ".join(parts), {"namespace": namespace}, "messages")


def replication_lag(namespace: str) -> Query:
    """How far each replica is behind its primary."""
    parts = [f"max by (namespace, pod) ({name}{{{equals('namespace', namespace)}}})" for name in _REPLICAS]
    return Query("replication_lag_seconds", " or ".join(parts), {"namespace": namespace}, "seconds")


def database_sessions(namespace: str) -> Query:
    """Who has how many sessions, in which state; without a state, how many there may be. Two scrapes count once."""
    here, by = equals("namespace", namespace), "namespace, pod, usename, application_name, state"
    scrape = "job, instance, container, prometheus_replica"
    parts = [f"(max by ({by}) (sum by ({by}, {scrape}) ({name}{{{here}}})) > 0)" for name in SESSIONS]
    limits = (f"{SESSION_LIMIT}{{{here}}}", f'cnpg_pg_settings_setting{{{here},name="max_connections"}}')
    parts += [f"max by (namespace, pod) ({limit})" for limit in limits]
    return Query(DATABASE_SESSIONS, " or ".join(parts), {"namespace": namespace}, "sessions")


def _where(by: str, namespace: str) -> str:
    more = {_BY_MESH: ',reporter=~"destination|waypoint"', _BY_LINKERD: ',direction="inbound"'}
    return equals(by.split(",", 1)[0], namespace) + more.get(by, "")


def _union(name: str, parts: Iterable[str], namespace: str, unit: str) -> Query:
    params = {"namespace": namespace, "window": str(RATE_WINDOW_SECONDS)}
    return Query(name, " or ".join(f"({part})" for part in parts), params, unit)


def _of_pods(name: str, namespace: str, template: str) -> Query:
    unit = {"pods_cpu_usage": "cores", "pods_cpu_throttled": "ratio"}.get(name, "packets per second")
    window = str(RATE_WINDOW_SECONDS)
    return Query(name, template.replace("%s", f"{window}s"), {"namespace": namespace, "window": window}, unit)


def _of_nodes(name: str, template: str, unit: str) -> Query:
    window = str(RATE_WINDOW_SECONDS)
    return Query(name, template.replace("%s", f"{window}s"), {"window": window}, unit)


def _instances(nodes: Sequence[Object]) -> str:
    """The node exporters of the nodes: ``instance`` is an address or a name of the node, mostly with a port."""
    names: dict[str, None] = {}
    for node in nodes[:MOST_NODES]:
        names[fields.name(node)] = None
        for address in fields.items(node, "status", "addresses"):
            names[fields.text(address, "address")] = None
    known = sorted(re.escape(name) for name in names if name)
    return matches("instance", f"({'|'.join(known)})(:[0-9]+)?") if known else ""
