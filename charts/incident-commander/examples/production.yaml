# High availability (two replicas of each component, on different nodes), TLS for the webhook and restrictive NetworkPolicies.
image:
  repository: registry.example.com/platform/incident-commander
imagePullSecrets: [{name: registry}]
prometheus:
  url: https://prometheus.monitoring.svc:9090
  tokenSecret: {name: incident-commander-prometheus, key: token}
  caSecret: {name: incident-commander-prometheus, key: ca.crt}
gateway:
  tls:
    certManager:
      enabled: true
      issuerRef: {name: internal-ca, kind: ClusterIssuer}
coordinator:
  replicas: 2
notifications:
  destinations:
    chat: {type: slack, urlFile: {name: incident-commander-slack, key: url}}
executor:
  replicas: 2
agents:
  replicas: 2
requireSeparateNodes: true
crds:
  # Cluster administrators update the CRDs; an upgrade fails until they have done so.
  install: false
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
  prometheusTo: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
priorityClassName: system-cluster-critical
