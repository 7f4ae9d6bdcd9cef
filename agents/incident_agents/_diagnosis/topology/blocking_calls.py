"""The calls that requests wait for."""

import re

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.calls import build_call_graph

BACKGROUND_SERVICE = re.compile(
    r"\b(?:consul|eureka|nacos|zookeeper|etcd|apollo|config-?server|discovery-?server"
    r"|jaeger|zipkin|tempo|otel|opentelemetry|skywalking|statsd|prometheus|fluent-?(?:d|bit)|vector|loki)\b",
    re.IGNORECASE,
)


def build_blocking_call_graph(case: Case) -> dict[str, frozenset[str]]:
    """Return the call graph restricted to calls that requests wait for.

    Database replication, service discovery and telemetry run in the background and are excluded.
    """
    store_kinds = {w.ref: stores.detect_datastore(w) for w in case.workloads}
    background = {w.ref for w in case.workloads if BACKGROUND_SERVICE.search(w.image)}
    return {
        ref: frozenset(
            callee
            for callee in callees - background
            if not store_kinds.get(ref) or store_kinds.get(callee) != store_kinds[ref]
        )
        for ref, callees in build_call_graph(case).items()
    }
