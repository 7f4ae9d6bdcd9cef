# Model-written, in the format of `helm template`. Every secret value contains "tangerine".
---
# Source: shop/templates/disabled.yaml
---
apiVersion: v1
kind: Secret
metadata: {name: shop}
stringData: {licence: tangerine}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shop}
data:
  LOG_LEVEL: info
  START: 12:30
  OPERATOR: =
  app.yaml: |
    password: tangerine-file
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: &labels {app: web}
  annotations:
spec:
  replicas: 2
  selector: {matchLabels: *labels}
  template:
    metadata:
      labels: {<<: *labels, tier: front}
    spec:
      serviceAccountName: web
      nodeSelector: {pool: gpu}
      containers:
        - name: web
          image: registry.example:5000/shop/web:1.4@sha256:0123456789abcdef
          args: [serve, tangerine]
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /ready, port: http}}
          envFrom: [{configMapRef: {name: shop}}, {secretRef: {name: extra, optional: true}}]
          env:
            - {name: DATABASE_URL, value: "postgres://shop:tangerine-url@db:5432/shop"}
            - {name: TOKEN, valueFrom: {secretKeyRef: {name: external, key: token}}}
          resources:
            limits: {cpu: 0.5, memory: 48Mi, nvidia.com/gpu: 1}
          volumeMounts: [{name: uploads, mountPath: /uploads}]
      volumes: [{name: uploads, persistentVolumeClaim: {claimName: uploads}}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
