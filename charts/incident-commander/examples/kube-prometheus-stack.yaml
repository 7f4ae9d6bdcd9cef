# For kube-prometheus-stack, installed as the release kube-prometheus-stack in the namespace monitoring.
# docs/reference/installation.md has the matching values for that chart.
prometheus:
  url: http://kube-prometheus-stack-prometheus.monitoring.svc:9090

# Its Prometheus selects only ServiceMonitors and PrometheusRules with its own release label.
metrics:
  serviceMonitor:
    enabled: true
    additionalLabels: {release: kube-prometheus-stack}
prometheusRule:
  enabled: true
  additionalLabels: {release: kube-prometheus-stack}

grafanaDashboard:
  enabled: true
  namespace: monitoring
