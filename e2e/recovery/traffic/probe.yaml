# A blackbox exporter that requests the service at each scrape.
apiVersion: v1
kind: ConfigMap
metadata: {name: blackbox, namespace: $NAMESPACE}
data:
  # The service responds to a few requests with 404 by design.
  blackbox.yml: |
    modules:
      http_2xx:
        prober: http
        timeout: 8s
        http: {preferred_ip_protocol: ip4, valid_status_codes: [200, 404]}
---
apiVersion: v1
kind: Service
metadata:
  name: blackbox
  namespace: $NAMESPACE
  annotations: {probe-target: "http://$NAME.$NAMESPACE.svc.cluster.local/orders"}
spec:
  selector: {app: blackbox}
  ports: [{name: probe, port: 9115}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: blackbox, namespace: $NAMESPACE}
spec:
  selector: {matchLabels: {app: blackbox}}
  template:
    metadata: {labels: {app: blackbox}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      containers:
        - name: blackbox
          image: docker.io/local/reference-edge:1
          command: [prometheus-blackbox-exporter, --config.file=/config/blackbox.yml]
          env: [{name: GOMAXPROCS, value: "1"}]
          volumeMounts: [{name: config, mountPath: /config}]
          resources: {requests: {cpu: 5m, memory: 32Mi}}
      volumes: [{name: config, configMap: {name: blackbox}}]
