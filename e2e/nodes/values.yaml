# Adapts the chart's production example, or its defaults, to a cluster without a registry, cert-manager or the Prometheus operator.
imagePullSecrets: []
prometheus:
  tokenSecret: {name: ""}
  caSecret: {name: ""}
gateway:
  tls:
    certManager: {enabled: false}
metrics:
  serviceMonitor: {enabled: false}
prometheusRule: {enabled: false}
notifications:
  destinations:
    chat: {type: webhook, urlFile: {name: pager, key: url}}
networkPolicies:
  notificationPorts: [8080]
# The case dead-node needs these.
actions:
  CordonNode: true
  UncordonNode: true
