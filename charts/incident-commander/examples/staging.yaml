# Same monitoring and NetworkPolicies as production.yaml, but with single replicas, no TLS for the webhook, node actions
# enabled, and CRDs updated by the setup hook.
prometheus:
  url: http://prometheus-operated.monitoring:9090
actions:
  CordonNode: true
  DrainNode: true
  UncordonNode: true
gateway:
  replicas: 1
metrics:
  serviceMonitor:
    enabled: true
    additionalLabels: {release: kube-prometheus-stack}
grafanaDashboard:
  enabled: true
prometheusRule:
  enabled: true
  # URL where you publish docs/runbooks/alerts. Alerts link to it.
  runbookBaseUrl: https://wiki.example.com/incident-commander/alerts
  additionalLabels: {release: kube-prometheus-stack}
networkPolicies:
  alertsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
  metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
