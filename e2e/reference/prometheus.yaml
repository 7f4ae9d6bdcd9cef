# Prometheus and its scrapes, with the intervals, target labels and dropped series of kube-prometheus-stack.
apiVersion: v1
kind: ServiceAccount
metadata: {name: reference, namespace: monitoring}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: prometheus-reference}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: prometheus}
subjects: [{kind: ServiceAccount, name: reference, namespace: monitoring}]
---
apiVersion: v1
kind: Service
metadata: {name: prometheus-reference, namespace: monitoring}
spec:
  selector: {prometheus: reference}
  ports: [{name: web, port: 9090}]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: kube-state-metrics, namespace: monitoring}
spec:
  jobLabel: app.kubernetes.io/name
  selector: {matchLabels: {app.kubernetes.io/name: kube-state-metrics}}
  endpoints: [{port: http, honorLabels: true}]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: kubelet, namespace: monitoring}
spec:
  jobLabel: k8s-app
  namespaceSelector: {matchNames: [kube-system]}
  selector: {matchLabels: {k8s-app: kubelet}}
  endpoints:
    - &kubelet
      port: https-metrics
      scheme: https
      honorLabels: true
      bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
      tlsConfig: {insecureSkipVerify: true}
      relabelings: [{sourceLabels: [__metrics_path__], targetLabel: metrics_path}]
    - <<: *kubelet
      path: /metrics/cadvisor
      metricRelabelings:
        - action: drop
          sourceLabels: [__name__]
          regex: container_(spec.*|file_descriptors|tasks_state|threads_max|memory_(mapped_file|swap))
        - action: drop
          sourceLabels: [__name__]
          regex: container_(cpu_(load_average_10s|(cfs_throttled|system|user)_seconds_total)|fs_(io_.*|sector_.*|.*_merged_total))
        - {action: drop, sourceLabels: [id, pod], regex: ".+;"} # cgroups outside pods
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: applications, namespace: monitoring}
spec:
  namespaceSelector: {any: true}
  selector: {}
  endpoints:
    - relabelings:
        - {action: keep, sourceLabels: [__meta_kubernetes_endpointslice_port_name], regex: "metrics.*"}
        - {sourceLabels: [__meta_kubernetes_endpointslice_port_name], targetLabel: endpoint}
    - {port: telemetry, interval: 15s, scrapeTimeout: 10s}
    # The labels of a Probe resource, without a configuration reload for each copy of an application.
    - port: probe
      path: /probe
      relabelings:
        - {sourceLabels: [__meta_kubernetes_service_annotation_probe_target], targetLabel: __param_target}
        - {sourceLabels: [__param_target], targetLabel: instance}
        - {targetLabel: job, replacement: blackbox}
        - {action: labeldrop, regex: pod|container|service|endpoint}
---
apiVersion: monitoring.coreos.com/v1
kind: Prometheus
metadata: {name: reference, namespace: monitoring}
spec:
  image: docker.io/local/prometheus:3
  serviceAccountName: reference
  serviceDiscoveryRole: EndpointSlice
  scrapeInterval: 30s
  scrapeTimeout: 25s
  evaluationInterval: 30s
  serviceMonitorSelector: {}
  probeSelector: {}
  probeNamespaceSelector: {}
  ruleSelector: {}
  resources: {requests: {cpu: 100m}}
  alerting:
    alertmanagers: [{namespace: monitoring, name: alertmanager, port: http}]
