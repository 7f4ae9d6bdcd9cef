apiVersion: v1
kind: Service
metadata: {name: $NAME, namespace: $NAMESPACE}
spec:
  selector: {app: $NAME}
  ports:
    - {name: http, port: 80, targetPort: 8080}
    - {name: $METRICS_PORT, port: 9464} # Prometheus scrapes "telemetry" every 15 s and "metrics" every 30 s.
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: $NAME, namespace: $NAMESPACE}
spec:
  replicas: $REPLICAS
  selector: {matchLabels: {app: $NAME}}
  template:
    metadata: {labels: {app: $NAME}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      containers:
        - name: api
          image: $IMAGE
          env: $ENV
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 128Mi}}
          readinessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 5, timeoutSeconds: 5}
          lifecycle: {preStop: {sleep: {seconds: 8}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: orders, namespace: $NAMESPACE}
spec:
  ingressClassName: $SOURCE
  rules:
    - host: $NAMESPACE.test
      http:
        paths: [{path: /, pathType: Prefix, backend: {service: {name: $NAME, port: {number: 80}}}}]
