"""Separate the labels that describe an exporter from those that name the object it reports on.

The Prometheus Operator adds the scrape target's ``namespace``, ``pod``, ``container`` and ``service`` to every series.
With ``honorLabels``, a series keeps its own values, so one alert can mix both.
"""

from collections.abc import Mapping

from incident_commander._lazy_regex import compile_lazily

OBJECT_LABELS = (
    *("deployment", "statefulset", "daemonset", "replicaset", "job_name", "cronjob", "horizontalpodautoscaler"),
    *("persistentvolumeclaim", "poddisruptionbudget", "resourcequota", "limitrange", "ingress", "endpointslice"),
    *("networkpolicy", "configmap"),
)
"""Labels that name a namespaced object and never come from the scrape target."""

_STATE_METRICS = "state-metrics"
_NODE_EXPORTERS = ("node-exporter", "windows-exporter", "smartctl-exporter", "node-problem-detector")
_APPLICATION_EXPORTERS = compile_lazily(
    "(postgres|pgbouncer|mysqld?|mongodb|redis|memcached|kafka|rabbitmq|nats|elasticsearch|opensearch|consul|"
    "nginx|apache|haproxy|jmx|celery)-exporter"
)
"""Exporters that usually run in their application's namespace, or as its sidecar."""
_EXPORTERS = compile_lazily(
    f"{_STATE_METRICS}|{'|'.join(_NODE_EXPORTERS)}|{_APPLICATION_EXPORTERS.pattern}|"
    "kubelet|cadvisor|blackbox|pushgateway|metrics-server|telegraf|(otel|opentelemetry)-?collector|"
    "(snmp|statsd|cloudwatch|stackdriver|json|sql|ssl|x509-certificate|event|process)-exporter"
)


def find_exporter_labels(labels: Mapping[str, str]) -> set[str]:
    """Return the names of the labels that describe the exporter; empty if an application reports on itself."""
    exporter = _identify_exporter(labels)
    if not exporter:
        return set()
    if exporter in _NODE_EXPORTERS:
        return {"job", "namespace", "pod", "container", "service"}
    if _APPLICATION_EXPORTERS.fullmatch(exporter):
        return {"job", *(name for name in ("pod", "container", "service") if "exporter" in labels.get(name, ""))}
    pod, service = labels.get("pod", ""), labels.get("service", "")
    is_behind_service = bool(service) and pod.startswith(f"{service}-")
    has_own_name = exporter in pod or (exporter == _STATE_METRICS and exporter in labels.get("container", ""))
    is_own_pod = exporter != "kubelet" and (is_behind_service or has_own_name) and not _is_pod_metric(labels)
    if pod and not is_own_pod:
        return {"job", "service"}
    if any(map(labels.get, OBJECT_LABELS)):
        return {"job", "pod", "container", "service"}
    if exporter == _STATE_METRICS and service and not (is_behind_service or exporter in service or "node" in labels):
        return {"job", "pod", "container"}  # A kube_service_* series has its own service label.
    return {"job", "namespace", "pod", "container", "service"} if pod else {"job", "service"}


def _identify_exporter(labels: Mapping[str, str]) -> str:
    """Return the name of the known exporter that produced the series, or an empty string."""
    if match := _EXPORTERS.search(f"{labels.get('job', '')} {labels.get('service', '')}"):
        return match[0]
    # A container named like an exporter may instead be the alert's subject, or a sidecar in the subject's pod.
    match = _EXPORTERS.search(labels.get("container", ""))
    if match is None or not (labels.get("job") or labels.get("endpoint")):
        return ""
    if match[0] == _STATE_METRICS:
        return match[0]
    has_own_pod = match[0] in _NODE_EXPORTERS or match[0] in labels.get("pod", match[0])
    return match[0] if has_own_pod and not _is_pod_metric(labels) else ""


def _is_pod_metric(labels: Mapping[str, str]) -> bool:
    """Return True for kube-state-metrics' pod series. Some of kubernetes-mixin's pod alerts aggregate ``uid`` away."""
    return "uid" in labels or labels.get("alertname", "").startswith(("KubePod", "KubeContainer"))
