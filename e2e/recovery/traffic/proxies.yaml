# One Traefik and one HAProxy for all services, in a namespace of their own.
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: traefik}
spec: {controller: traefik.io/ingress-controller}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: recovery-traefik}
rules:
  - apiGroups: ["", discovery.k8s.io, networking.k8s.io]
    resources: [services, secrets, nodes, endpointslices, ingresses, ingressclasses]
    verbs: [get, list, watch]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: traefik, namespace: $NAMESPACE}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: recovery-traefik}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: recovery-traefik}
subjects: [{kind: ServiceAccount, name: traefik, namespace: $NAMESPACE}]
---
apiVersion: v1
kind: Service
metadata: {name: traefik, namespace: $NAMESPACE}
spec:
  selector: {app: traefik}
  ports: [{name: http, port: 80, targetPort: 8000}, {name: $METRICS_PORT, port: 8080}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: traefik, namespace: $NAMESPACE}
spec:
  selector: {matchLabels: {app: traefik}}
  template:
    metadata: {labels: {app: traefik}}
    spec:
      serviceAccountName: traefik
      enableServiceLinks: false
      containers:
        - name: traefik
          image: docker.io/local/reference-edge:1
          command: [traefik]
          args:
            - --global.checkNewVersion=false
            - --entryPoints.web.address=:8000
            - --providers.kubernetesIngress
            - --metrics.prometheus
          env: [{name: GOMAXPROCS, value: "1"}]
          resources: {requests: {cpu: 100m}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: haproxy, namespace: $NAMESPACE}
data:
  backends.cfg: $BACKENDS
  haproxy.cfg: |
    global
      maxconn 400
      nbthread 1
    defaults
      mode http
      option http-server-close
      timeout connect 5s
      timeout client 60s
      timeout server 30s
    frontend telemetry
      bind :8080
      http-request use-service prometheus-exporter
    frontend http
      bind :8000
      use_backend %[req.hdr(host),field(1,.)]_orders-api_http
---
apiVersion: v1
kind: Service
metadata: {name: haproxy, namespace: $NAMESPACE}
spec:
  selector: {app: haproxy}
  ports: [{name: http, port: 80, targetPort: 8000}, {name: $METRICS_PORT, port: 8080}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: haproxy, namespace: $NAMESPACE}
spec:
  selector: {matchLabels: {app: haproxy}}
  template:
    metadata: {labels: {app: haproxy}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: haproxy
          image: docker.io/local/reference-edge:1
          command: [haproxy, -f, /config/haproxy.cfg, -f, /config/backends.cfg]
          volumeMounts: [{name: config, mountPath: /config}]
          resources: {requests: {cpu: 100m}}
      volumes: [{name: config, configMap: {name: haproxy}}]
