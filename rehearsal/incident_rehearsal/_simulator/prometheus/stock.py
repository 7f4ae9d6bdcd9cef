"""Monitoring as kube-prometheus-stack sets it up: slow alerts, and the Prometheus Operator's target labels."""

from incident_rehearsal._simulator.prometheus.rules import DEFAULT_RULES, Rule

SCRAPE_SECONDS = 30.0
FOR_SECONDS = 900.0
STATE_METRICS_TARGET = {
    "namespace": "monitoring",
    "pod": "prometheus-kube-state-metrics-6d8f7c9b5d-x2k4q",
    "container": "kube-state-metrics",
    "service": "prometheus-kube-state-metrics",
    "endpoint": "http",
    "instance": "10.244.9.7:8080",
}
"""With ``honorLabels``, a series gets those that it lacks. A Deployment's alert therefore names the exporter's pod."""
KUBELET_TARGET = {"service": "prometheus-kubelet", "endpoint": "https-metrics", "instance": "192.168.0.10:10250"}
DROPPED_PREFIX = "container_spec_"

_SHORT = {rule.alert: rule.expression for rule in DEFAULT_RULES}
_WARNINGS = {
    "KubePodCrashLooping": _SHORT["KubePodCrashLooping"].replace("[2m]", "[5m]"),
    "KubePodNotReady": 'count by (namespace, pod, job) (kube_pod_status_ready{condition="true"} == 0 '
    'unless on (namespace, pod) kube_pod_status_phase{phase=~"Succeeded|Failed"} == 1 '
    'unless on (namespace, pod) kube_pod_owner{owner_kind="Job"})',
    "KubeDeploymentReplicasMismatch": f"{_SHORT['KubeDeploymentReplicasMismatch']} "
    "and changes(kube_deployment_status_replicas_updated[10m]) == 0",
    "KubeDeploymentRolloutStuck": 'kube_deployment_status_condition{condition="Progressing",status="false"} == 1',
    "KubeStatefulSetReplicasMismatch": "kube_statefulset_replicas != kube_statefulset_status_replicas_ready "
    "and changes(kube_statefulset_status_replicas_updated[10m]) == 0",
    **{alert: _SHORT[alert] for alert in ("KubeJobFailed", "KubeHpaMaxedOut", "KubeNodeNotReady")},
}
STOCK_RULES: tuple[Rule, ...] = (
    *(Rule(alert, expression, FOR_SECONDS) for alert, expression in _WARNINGS.items()),
    Rule("CPUThrottlingHigh", _SHORT["CPUThrottlingHigh"], FOR_SECONDS, "info"),
)
"""Rules with the names, delays, severities and labels of kubernetes-mixin's. Pass them with ``target_labels=True``."""
