# In no group. Callers know only the Service's name, so the workload's name and its changes must stay private.
apiVersion: v1
kind: Service
metadata:
  name: geo
  labels: {app: atlas-tiles}
spec:
  selector: {app: atlas-tiles}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: metrics, port: 9100, targetPort: 9100}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: atlas-tiles
  labels: {app: atlas-tiles}
spec:
  replicas: 1
  selector:
    matchLabels: {app: atlas-tiles}
  template:
    metadata:
      labels: {app: atlas-tiles}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: atlas-tiles
          image: docker.io/local/reference-platform:1
          command: [python, /app/backend.py]
          env:
            - {name: SITE, value: '${MARKER}-eu1'}
            - {name: TILESET_EDITION, value: '${MARKER}-0'}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 192Mi}
          ports: [{containerPort: 8000}]
          readinessProbe:
            tcpSocket: {port: 8000}
            timeoutSeconds: 8
          lifecycle:
            preStop:
              sleep: {seconds: 3}
